# The alerts of agents and operator: each fires for what it is about. Time is in minutes.
rule_files: [../../../deploy/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:

- name: a seat that waits is told with its present reason, however often that has changed
  interval: 1m
  input_series:
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Waiting", reason="ApiServerSilent"}
    values: 1x9 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Waiting", reason="NoMemberAnswers"}
    values: _x10 1x20
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-0", phase="Voter", reason="AwaitingMembers"}
    values: 1x30
  alert_rule_test:
  - alertname: MusterSeatWaits
    eval_time: 14m
    exp_alerts: []
  - alertname: MusterSeatWaits
    eval_time: 16m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-1}
      exp_annotations:
        summary: A seat of an etcd cluster has waited for a quarter of an hour.
        description: >-
          shop/db-1 waits: NoMemberAnswers. The sentence is in the answer of kubectl muster why db --namespace shop
        failure_mode: A seat waits for long

- name: seats that wait for a person
  interval: 1m
  input_series:
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Refused", reason="WrongCluster"}
    values: 1x20
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="gone", pod="gone-0", phase="Lost", reason="ClusterLost"}
    values: 1x20
  alert_rule_test:
  - alertname: MusterSeatRefused
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-1, reason: WrongCluster}
      exp_annotations:
        summary: A seat of an etcd cluster does not start what is on its volume.
        description: shop/db-1 waits for a person, with the reason WrongCluster.
        failure_mode: A volume of another cluster
  - alertname: MusterClusterLost
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: gone}
      exp_annotations:
        summary: No volume holds the data of an etcd cluster.
        description: 'shop/gone does not start: none of its volumes has its data.'
        failure_mode: Every volume is gone

- name: conditions of clusters, by the operator that holds the Lease
  interval: 1m
  input_series:
  - series: muster_operator_cluster_conditions{job="muster-operator", condition="QuorumLost", status="True", reason="QuorumLost"}
    values: 2x30
  - series: muster_operator_cluster_conditions{job="muster-operator", condition="Stalled", status="True", reason="InvalidSpec"}
    values: 1x30
  - series: muster_operator_cluster_conditions{job="muster-operator", condition="Degraded", status="True", reason="Unschedulable"}
    values: 3x30
  - series: muster_operator_cluster_conditions{job="muster-operator", condition="Degraded", status="False", reason="AsExpected"}
    values: 9x30
  alert_rule_test:
  - alertname: MusterQuorumLost
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: etcd clusters have no quorum.
        description: '2 EtcdClusters have no quorum. Their names: kubectl get etcdcluster --all-namespaces'
        failure_mode: The quorum is lost for a while
  - alertname: MusterClusterStalled
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning, reason: InvalidSpec}
      exp_annotations:
        summary: EtcdClusters wait for a person.
        description: >-
          1 EtcdClusters are Stalled with the reason InvalidSpec. Their names: kubectl get etcdcluster --all-namespaces
        failure_mode: A spec that cannot work
  - alertname: MusterClusterDegraded
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, reason: Unschedulable}
      exp_annotations:
        summary: Something that should work in an EtcdCluster does not.
        description: >-
          3 EtcdClusters are Degraded with the reason Unschedulable. Their names: kubectl get etcdcluster --all-namespaces
        failure_mode: A pod does not run

- name: certificates by the part of their life that is left
  interval: 1m
  input_series:
  # 90 days, of which one is left.
  - series: muster_agent_certificate_end_timestamp_seconds{job="muster-agent", namespace="shop", cluster="db", pod="db-0", certificate="peer"}
    values: 86400x30
  - series: muster_agent_certificate_begin_timestamp_seconds{job="muster-agent", namespace="shop", cluster="db", pod="db-0", certificate="peer"}
    values: -7689600x30
  # Two hours, of which half is left.
  - series: muster_agent_certificate_end_timestamp_seconds{job="muster-agent", namespace="shop", cluster="short", pod="short-0", certificate="peer"}
    values: 3600x30
  - series: muster_agent_certificate_begin_timestamp_seconds{job="muster-agent", namespace="shop", cluster="short", pod="short-0", certificate="peer"}
    values: -3600x30
  # Ten years, of which one is left.
  - series: muster_agent_certificate_end_timestamp_seconds{job="muster-agent", namespace="shop", cluster="long", pod="long-0", certificate="peer"}
    values: 31536000x30
  - series: muster_agent_certificate_begin_timestamp_seconds{job="muster-agent", namespace="shop", cluster="long", pod="long-0", certificate="peer"}
    values: -283824000x30
  alert_rule_test:
  - alertname: MusterCertificateExpiring
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, certificate: peer}
      exp_annotations: &ends
        summary: A certificate of an etcd cluster ends soon, and was not renewed.
        description: The certificate peer of shop/db ends in 23h 48m 0s. Members and clients refuse each other then.
        failure_mode: Certificates are not renewed
    - exp_labels: {severity: critical, namespace: shop, cluster: db, certificate: peer}
      exp_annotations: *ends

- name: a database that fills, and what etcd refuses writes for
  interval: 1m
  input_series:
  - series: etcd_mvcc_db_total_size_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1700x30
  - series: etcd_mvcc_db_total_size_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 1500x30
  - series: etcd_server_quota_backend_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 2000x30
  - series: etcd_server_quota_backend_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 2000x30
  - series: muster_agent_etcd_alarm{job="muster-agent", namespace="shop", cluster="full", pod="full-0", alarm="NOSPACE"}
    values: 0x9 1x20
  - series: muster_agent_etcd_alarm{job="muster-agent", namespace="shop", cluster="full", pod="full-0", alarm="CORRUPT"}
    values: 0x30
  - series: muster_agent_etcd_alarm{job="muster-agent", namespace="shop", cluster="torn", pod="torn-0", alarm="CORRUPT"}
    values: 0x9 1x20
  alert_rule_test:
  - alertname: MusterDatabaseNearlyFull
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: The database of an etcd cluster comes near its quota.
        description: The database of shop/db-0 has reached 85% of its quota. When it is full, etcd refuses writes.
        failure_mode: The database comes near its quota
  - alertname: MusterDatabaseFull
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: full}
      exp_annotations:
        summary: The database of an etcd cluster is full.
        description: 'etcd refuses writes to shop/full: a database has reached its quota (alarm NOSPACE).'
        failure_mode: The database comes near its quota
  - alertname: MusterMembersDiffer
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: torn}
      exp_annotations:
        summary: The members of an etcd cluster have different data.
        description: Clients of shop/torn may read what is wrong. With its alarm CORRUPT, etcd refuses them.
        failure_mode: Members have different data

- name: backups that fail for an hour
  interval: 1m
  input_series:
  - series: muster_operator_cluster_conditions{job="muster-operator", condition="BackedUp", status="False", reason="BackupFailed"}
    values: 0x9 2x90
  - series: muster_operator_cluster_conditions{job="muster-operator", condition="BackedUp", status="True", reason="BackedUp"}
    values: 9x99
  alert_rule_test:
  - alertname: MusterBackupsFail
    eval_time: 60m
    exp_alerts: []
  - alertname: MusterBackupsFail
    eval_time: 75m
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: An etcd cluster lacks backups.
        description: >-
          2 EtcdClusters lack a backup for an hour: the last one has failed, or a schedule brings none. The causes:
          kubectl get etcdbackups,etcdbackupschedules --all-namespaces
        failure_mode: A backup fails

- name: a CA rotation with a day left, and one that is held for a month
  interval: 1m
  input_series:
  - series: muster_operator_ca_rotation_deadline_timestamp_seconds{job="muster-operator", namespace="shop", cluster="db"}
    values: 86400x10
  - series: muster_operator_ca_rotation_deadline_timestamp_seconds{job="muster-operator", namespace="shop", cluster="held"}
    values: 2592000x10
  alert_rule_test:
  - alertname: MusterCARotation
    eval_time: 2m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db}
      exp_annotations:
        summary: The clients of an etcd cluster must reload their certificates.
        description: >-
          The CA of shop/db is being rotated. Clients that have not reloaded their
          certificates by 1970-01-02 00:00:00 +0000 UTC are refused. The condition CARotation says what to do.
        failure_mode: The CA is being rotated

- name: a full disk, and an agent that does not answer
  interval: 1m
  input_series:
  - series: muster_agent_volume_free_bytes{job="muster-agent", namespace="shop", cluster="db", pod="db-0"}
    values: 5x30
  - series: muster_agent_volume_size_bytes{job="muster-agent", namespace="shop", cluster="db", pod="db-0"}
    values: 100x30
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-1"}
    values: 0x30
  alert_rule_test:
  - alertname: MusterVolumeAlmostFull
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: The disk of an etcd member is nearly full.
        description: Only 5% of the volume of shop/db-0 is free.
        failure_mode: The disk of a member is full
  - alertname: MusterAgentDown
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-1}
      exp_annotations:
        summary: The agent of an etcd member does not answer.
        description: The agent in shop/db-1 does not answer. etcd does not need it to serve.
        failure_mode: An agent is down

- name: an operator that stands by, sees nothing and fails
  interval: 1m
  input_series:
  - series: muster_operator_leading{job="muster-operator"}
    values: 0x30
  - series: muster_operator_unwatched_namespaces{job="muster-operator"}
    values: 2x30
  - series: muster_operator_reconciliations_total{job="muster-operator", result="write"}
    values: 0+1x40
  - series: muster_operator_reconciliations_total{job="muster-operator", result="blocked"}
    values: 0+1x40
  alert_rule_test:
  - alertname: MusterOperatorDown
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: No operator works.
        description: No operator holds the Lease, or none can be scraped. etcd clusters run on, and nobody changes them.
        failure_mode: The operator is down
  - alertname: MusterOperatorUnwatched
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: The operator does not see changes.
        description: In 2 namespaces the API server does not let the operator watch, or does not answer.
        failure_mode: The operator may not watch
  - alertname: MusterReconciliationsFail
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, result: write}
      exp_annotations:
        summary: The operator fails again and again.
        description: >-
          Reconciliations have failed for a quarter of an hour, with the result write. The operator's log names the clusters.
        failure_mode: The operator fails for a cluster

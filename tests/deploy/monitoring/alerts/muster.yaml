# The alerts of agents and operator: each fires for what it is about. Time is in minutes.
rule_files: [../../../../deploy/monitoring/alerts.yaml]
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
        summary: An etcd pod has been waiting for 15 minutes.
        description: >-
          shop/db-1 is waiting with reason NoMemberAnswers. For details, run: kubectl muster why db --namespace shop
        failure_mode: A seat is stuck waiting
        runbook: docs/troubleshooting/failure-modes.md#a-seat-is-stuck-waiting

- name: a voter that stays sick is reported
  interval: 1m
  input_series:
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Voter", reason="CannotServe"}
    values: 1x9 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Voter", reason="DiskStalled"}
    values: _x10 1x20
  alert_rule_test:
  - alertname: MusterSeatWaits
    eval_time: 16m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-1}
      exp_annotations:
        summary: An etcd pod has been waiting for 15 minutes.
        description: >-
          shop/db-1 is waiting with reason DiskStalled. For details, run: kubectl muster why db --namespace shop
        failure_mode: A seat is stuck waiting
        runbook: docs/troubleshooting/failure-modes.md#a-seat-is-stuck-waiting

- name: a member that locks new clients out is reported
  interval: 1m
  input_series:
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Voter", reason="CertificateUnusable"}
    values: 1x20
  alert_rule_test:
  - alertname: MusterSeatWaits
    eval_time: 16m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-1}
      exp_annotations:
        summary: An etcd pod has been waiting for 15 minutes.
        description: >-
          shop/db-1 is waiting with reason CertificateUnusable. For details, run: kubectl muster why db --namespace shop
        failure_mode: A seat is stuck waiting
        runbook: docs/troubleshooting/failure-modes.md#a-seat-is-stuck-waiting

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
        summary: An agent refuses to start etcd on its volume.
        description: >-
          shop/db-1 does not start etcd, with reason WrongCluster. For the fix, run: kubectl muster why db --namespace shop
        failure_mode: A volume holds foreign data
        runbook: docs/troubleshooting/failure-modes.md#a-volume-holds-foreign-data
  - alertname: MusterClusterLost
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: gone}
      exp_annotations:
        summary: An etcd cluster has lost all of its volumes.
        description: >-
          shop/gone cannot start because none of its volumes holds its data. Bring a volume back, or restore a backup.
        failure_mode: All volumes are lost
        runbook: docs/troubleshooting/failure-modes.md#all-volumes-are-lost

- name: conditions of clusters, by the operator that holds the Lease
  interval: 1m
  input_series:
  - series: muster_operator_cluster_problem{job="muster-operator", namespace="shop", cluster="db", condition="QuorumLost", reason="QuorumLost"}
    values: 1x30
  - series: muster_operator_cluster_problem{job="muster-operator", namespace="shop", cluster="typo", condition="Stalled", reason="InvalidSpec"}
    values: 1x30
  - series: muster_operator_cluster_problem{job="muster-operator", namespace="shop", cluster="large", condition="Degraded", reason="Unschedulable"}
    values: 1x30
  alert_rule_test:
  - alertname: MusterQuorumLost
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: db}
      exp_annotations:
        summary: An etcd cluster has lost quorum.
        description: >-
          shop/db has lost quorum and cannot accept writes. For details, run: kubectl muster why db --namespace shop
        failure_mode: Quorum is lost
        runbook: docs/troubleshooting/failure-modes.md#quorum-is-lost
  - alertname: MusterClusterStalled
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: typo, reason: InvalidSpec}
      exp_annotations:
        summary: An EtcdCluster needs manual intervention.
        description: >-
          shop/typo is Stalled with reason InvalidSpec. For details, run: kubectl muster why typo --namespace shop
        failure_mode: The spec is invalid
        runbook: docs/troubleshooting/failure-modes.md#the-spec-is-invalid
  - alertname: MusterClusterDegraded
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: large, reason: Unschedulable}
      exp_annotations:
        summary: An EtcdCluster is degraded.
        description: >-
          shop/large is Degraded with reason Unschedulable. For details, run: kubectl muster why large --namespace shop
        failure_mode: A pod does not run
        runbook: docs/troubleshooting/failure-modes.md#a-pod-does-not-run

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
        summary: An etcd certificate expires soon.
        description: >-
          The peer certificate of shop/db expires in 23h 48m 0s and has not been renewed. Peer and client connections will then
          fail. Check the operator, or renew the certificate if you provide it.
        failure_mode: Certificates are not renewed
        runbook: docs/troubleshooting/failure-modes.md#certificates-are-not-renewed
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
        summary: An etcd database is approaching its space quota.
        description: >-
          The database of shop/db-0 uses 85% of its space quota. At the quota, etcd rejects writes. Compact and defragment it,
          or raise the quota.
        failure_mode: The database is near its quota
        runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota
  - alertname: MusterDatabaseFull
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: full}
      exp_annotations:
        summary: An etcd database is full.
        description: >-
          shop/full rejects writes because a database has reached its space quota (NOSPACE alarm). Compact and defragment it, or
          raise the quota.
        failure_mode: The database is near its quota
        runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota
  - alertname: MusterMembersDiffer
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: torn}
      exp_annotations:
        summary: etcd members have inconsistent data.
        description: >-
          Members of shop/torn have inconsistent data. Reads may be wrong, and with the CORRUPT alarm etcd rejects all clients.
          Find the members with: kubectl muster why torn --namespace shop
        failure_mode: Members have inconsistent data
        runbook: docs/troubleshooting/failure-modes.md#members-have-inconsistent-data

# The clock starts at 0, which is also the value without a repair, so the series begin after a day.
- name: a repair, which is reported for a day
  interval: 5m
  input_series:
  - series: muster_agent_repair_timestamp_seconds{job="muster-agent", namespace="shop", cluster="db", pod="db-0"}
    values: _x288 0 0 87000x300
  - series: muster_agent_repair_timestamp_seconds{job="muster-agent", namespace="shop", cluster="db", pod="db-1"}
    values: _x288 0x302
  alert_rule_test:
  - alertname: MusterMemberRepaired
    eval_time: 24h5m
  - alertname: MusterMemberRepaired
    eval_time: 24h10m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: An etcd member has set its data aside.
        description: >-
          shop/db-0 had corrupt or differing data, and has set it aside to rejoin as a new member. Writes that only it had are gone
          from the cluster. For details, run: kubectl muster doctor db --namespace shop
        failure_mode: A member has repaired itself
        runbook: docs/troubleshooting/failure-modes.md#a-member-has-repaired-itself
  - alertname: MusterMemberRepaired
    eval_time: 48h15m

- name: backups that fail for an hour, counted for each cluster and across reasons
  interval: 1m
  input_series:
  - series: muster_operator_cluster_problem{job="muster-operator", namespace="shop", cluster="db", condition="BackedUp", reason="BackupFailed"}
    values: _x10 1x29 stale
  - series: muster_operator_cluster_problem{job="muster-operator", namespace="shop", cluster="db", condition="BackedUp", reason="BackupOverdue"}
    values: _x40 1x59
  - series: muster_operator_cluster_problem{job="muster-operator", namespace="shop", cluster="later", condition="BackedUp", reason="BackupFailed"}
    values: _x40 1x59
  alert_rule_test:
  - alertname: MusterBackupsFail
    eval_time: 60m
    exp_alerts: []
  - alertname: MusterBackupsFail
    eval_time: 75m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db}
      exp_annotations:
        summary: etcd backups are failing.
        description: >-
          The latest backup of shop/db failed or is overdue, and none has succeeded for an hour. Find the cause with:
          kubectl get etcdbackups.etcd.etcd.io,etcdbackupschedules.etcd.etcd.io --namespace shop
        failure_mode: A backup fails
        runbook: docs/troubleshooting/failure-modes.md#a-backup-fails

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
        summary: etcd clients must reload their certificates.
        description: >-
          The CA of shop/db is being rotated. Clients that have not reloaded their certificates by 1970-01-02 00:00:00 +0000 UTC
          will be rejected. Follow the message in the CARotation condition.
        failure_mode: The CA is being rotated
        runbook: docs/troubleshooting/failure-modes.md#the-ca-is-being-rotated

- name: a lost member that waits for a person, and one whose healing starts and is then held
  interval: 1m
  input_series:
  - series: muster_operator_healing{job="muster-operator", namespace="shop", cluster="manual", reason="MemberProbablyLost"}
    values: 1x20
  - series: muster_operator_healing{job="muster-operator", namespace="shop", cluster="held", reason="HealingStarted"}
    values: 1x4 stale
  - series: muster_operator_healing{job="muster-operator", namespace="shop", cluster="held", reason="HealingHeld"}
    values: _x5 1x15
  alert_rule_test:
  - alertname: MusterMemberLost
    eval_time: 9m
    exp_alerts: []
  - alertname: MusterMemberLost
    eval_time: 11m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: manual}
      exp_annotations:
        summary: An etcd member has lost its node and is not being replaced.
        description: >-
          A member of shop/manual is probably gone for good, and healing is manual, held or stuck. Follow the message in the
          Healing condition.
        failure_mode: A member is lost with its node
        runbook: docs/troubleshooting/failure-modes.md#a-member-is-lost-with-its-node
    - exp_labels: {severity: warning, namespace: shop, cluster: held}
      exp_annotations:
        summary: An etcd member has lost its node and is not being replaced.
        description: >-
          A member of shop/held is probably gone for good, and healing is manual, held or stuck. Follow the message in the
          Healing condition.
        failure_mode: A member is lost with its node
        runbook: docs/troubleshooting/failure-modes.md#a-member-is-lost-with-its-node

- name: a healing that waits for half an hour and then succeeds calls nobody
  interval: 1m
  input_series:
  - series: muster_operator_healing{job="muster-operator", namespace="shop", cluster="db", reason="HealingScheduled"}
    values: 1x29 stale
  - series: muster_operator_healing{job="muster-operator", namespace="shop", cluster="db", reason="HealingStarted"}
    values: _x30 1 1 stale
  - series: muster_operator_healing{job="muster-operator", namespace="shop", cluster="db", reason="ReplacingVolume"}
    values: _x32 1 stale
  alert_rule_test:
  - alertname: MusterMemberLost
    eval_time: 29m
    exp_alerts: []
  - alertname: MusterMemberLost
    eval_time: 32m
    exp_alerts: []
  - alertname: MusterMemberLost
    eval_time: 45m
    exp_alerts: []

- name: a PVC is deleted under its running pod, and another is replaced on purpose
  interval: 30s
  input_series:
  - series: muster_operator_volume_terminating{job="muster-operator", namespace="shop", cluster="db"}
    values: 1x10
  - series: muster_operator_volume_terminating{job="muster-operator", namespace="shop", cluster="replaced"}
    values: _x3 1 stale
  alert_rule_test:
  - alertname: MusterVolumeTerminating
    eval_time: 2m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: db}
      exp_annotations:
        summary: The PVC of an etcd member is being deleted.
        description: >-
          A member of shop/db loses its data when its pod terminates. Follow the message in the VolumeTerminating condition
          before you delete a pod or drain a node.
        failure_mode: A PVC is being deleted
        runbook: docs/troubleshooting/failure-modes.md#a-pvc-is-being-deleted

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
        summary: An etcd volume is almost full.
        description: >-
          Only 5% of the volume of shop/db-0 is free. Raise spec.storage.size.
        failure_mode: A volume is full
        runbook: docs/troubleshooting/failure-modes.md#a-volume-is-full
  - alertname: MusterAgentDown
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-1}
      exp_annotations:
        summary: A Muster agent is down.
        description: >-
          The agent in shop/db-1 cannot be scraped. etcd can serve without it. Check the log of the agent container.
        failure_mode: An agent is down
        runbook: docs/troubleshooting/failure-modes.md#an-agent-is-down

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
        summary: The Muster operator is down.
        description: >-
          No operator holds the Lease, or none can be scraped. etcd clusters keep running, but spec changes have no effect.
          Check the operator Deployment.
        failure_mode: The operator is down
        runbook: docs/troubleshooting/failure-modes.md#the-operator-is-down
  - alertname: MusterOperatorUnwatched
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: The Muster operator cannot watch resources.
        description: >-
          The operator misses changes in 2 namespace(s) because its watches are denied or time out. Check its RBAC permissions
          and the API server.
        failure_mode: The operator cannot watch resources
        runbook: docs/troubleshooting/failure-modes.md#the-operator-cannot-watch-resources
  - alertname: MusterReconciliationsFail
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, result: write}
      exp_annotations:
        summary: Reconciliation keeps failing.
        description: >-
          Reconciliations have been failing for 15 minutes with result write. Check the operator log for the affected clusters
          and the error.
        failure_mode: Reconciliation keeps failing
        runbook: docs/troubleshooting/failure-modes.md#reconciliation-keeps-failing

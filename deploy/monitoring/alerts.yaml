# The alerts, as a rules file for Prometheus. `make generate` makes the PrometheusRule and the chart's copy from it.
# docs/guides/monitoring.md explains each alert and the labels that the queries expect. `failure_mode` is the title of a row in
# docs/troubleshooting/failure-modes.md.
groups:

# The alerts of etcd's own mixin, under its names, so that runbooks and silences for them fit.
- name: etcd
  rules:

  # A member counts as down if it was not seen once in ten minutes: a roll-out takes them one after the other. A pod without a
  # node has no address to scrape, but the other members fail to send to it.
  - alert: etcdMembersDown
    expr: |
      count by (namespace, cluster) (
        max_over_time(up{job="muster-etcd"}[10m]) == 0
      )
      or
      count by (namespace, cluster) (
        count by (namespace, cluster, To) (
          min_over_time(rate(etcd_network_peer_sent_failures_total{job="muster-etcd"}[2m])[10m:1m]) > 0.01
        )
      )
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Members of an etcd cluster are down.
      description: '{{ $value }} members of {{ $labels.namespace }}/{{ $labels.cluster }} have been down for 20 minutes.'
      failure_mode: A pod does not run

  # Members without a pod have no `up`, so the quorum is that of the member list, also if no agent is left to tell it. Agents of
  # an earlier release do not: then it is that of the pods.
  - alert: etcdInsufficientMembers
    expr: |
      sum by (namespace, cluster) (up{job="muster-etcd"})
      < on (namespace, cluster)
      floor(
        (
          (
            max by (namespace, cluster) (muster_agent_voters{job="muster-agent"})
            or
            max by (namespace, cluster) (last_over_time(muster_agent_voters{job="muster-agent"}[1h]))
            or
            count by (namespace, cluster) (up{job="muster-etcd"})
            and
            max by (namespace, cluster) (up{job="muster-agent"}) == 1
          )
          > 0
        ) / 2
      ) + 1
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: An etcd cluster has fewer members than a quorum.
      description: >-
        Only {{ $value }} members of {{ $labels.namespace }}/{{ $labels.cluster }} can be reached, fewer than a quorum: nobody
        can write.
      failure_mode: The quorum is lost for a while

  - alert: etcdNoLeader
    expr: min by (namespace, cluster, pod) (etcd_server_has_leader{job="muster-etcd"}) == 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: A member of an etcd cluster sees no leader.
      description: '{{ $labels.namespace }}/{{ $labels.pod }} sees no leader: its clients can neither write nor read.'
      failure_mode: The quorum is lost for a while

  # Each member that starts explains one change: a roll-out moves the leader as often as it has to.
  - alert: etcdHighNumberOfLeaderChanges
    expr: |
      max by (namespace, cluster) (increase(etcd_server_leader_changes_seen_total{job="muster-etcd"}[15m]))
      - on (namespace, cluster)
      (
        count by (namespace, cluster) (time() - process_start_time_seconds{job="muster-etcd"} < 900)
        or
        0 * max by (namespace, cluster) (etcd_server_has_leader{job="muster-etcd"})
      )
      >= 4
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The leader of an etcd cluster changes often.
      description: >-
        {{ $labels.namespace }}/{{ $labels.cluster }} has had {{ $value | humanize }} elections within 15 minutes that no restart
        explains. Slow disks, a slow network or too little CPU are the usual causes.
      failure_mode: The disk of a member, or of all, is slow

  # Changes of the membership are refused until the cluster is ready for them, and agents ask again. A stream ends with
  # Unavailable when its member restarts, and few streams end otherwise. A learner refuses most requests.
  - alert: etcdHighNumberOfFailedGRPCRequests
    expr: |
      100 * sum by (namespace, cluster, pod, grpc_service, grpc_method) (
        rate(grpc_server_handled_total{job="muster-etcd", grpc_service!="etcdserverpb.Cluster", grpc_type="unary", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m])
        or
        rate(grpc_server_handled_total{job="muster-etcd", grpc_type!="unary", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|DataLoss|DeadlineExceeded"}[5m])
      )
      / sum by (namespace, cluster, pod, grpc_service, grpc_method) (rate(grpc_server_handled_total{job="muster-etcd"}[5m]))
      > 1
      unless on (namespace, cluster, pod) etcd_server_is_learner{job="muster-etcd"} == 1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Requests to an etcd cluster fail.
      description: >-
        {{ $value | humanize }} % of the {{ $labels.grpc_method }} requests to {{ $labels.namespace }}/{{ $labels.pod }} fail.
      failure_mode: Requests fail or take long

  - alert: etcdHighNumberOfFailedGRPCRequests
    expr: |
      100 * sum by (namespace, cluster, pod, grpc_service, grpc_method) (
        rate(grpc_server_handled_total{job="muster-etcd", grpc_service!="etcdserverpb.Cluster", grpc_type="unary", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m])
        or
        rate(grpc_server_handled_total{job="muster-etcd", grpc_type!="unary", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|DataLoss|DeadlineExceeded"}[5m])
      )
      / sum by (namespace, cluster, pod, grpc_service, grpc_method) (rate(grpc_server_handled_total{job="muster-etcd"}[5m]))
      > 5
      unless on (namespace, cluster, pod) etcd_server_is_learner{job="muster-etcd"} == 1
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: Requests to an etcd cluster fail.
      description: >-
        {{ $value | humanize }} % of the {{ $labels.grpc_method }} requests to {{ $labels.namespace }}/{{ $labels.pod }} fail.
      failure_mode: Requests fail or take long

  # etcd 3.5 and 3.6 measure their requests only with --metrics=extensive, and 3.7 does always.
  - alert: etcdGRPCRequestsSlow
    expr: |
      (
        histogram_quantile(0.99, sum by (le, namespace, cluster, pod, grpc_method) (
          rate(grpc_server_handling_seconds_bucket{job="muster-etcd", grpc_service!="etcdserverpb.Cluster", grpc_method!~"Defragment|Downgrade", grpc_type="unary"}[5m])
        ))
        or on (namespace, cluster, pod)
        label_replace(
          histogram_quantile(0.99, sum by (le, namespace, cluster, pod, type) (
            rate(etcd_server_request_duration_seconds_bucket{job="muster-etcd", type!~"Cluster.*|Downgrade.*"}[5m])
          )),
          "grpc_method", "$1", "type", "(.*)"
        )
      ) > 0.15
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: Requests to an etcd cluster are slow.
      description: >-
        One in a hundred {{ $labels.grpc_method }} requests to {{ $labels.namespace }}/{{ $labels.pod }} takes longer than
        {{ $value | humanizeDuration }}.
      failure_mode: Requests fail or take long

  - alert: etcdMemberCommunicationSlow
    expr: |
      histogram_quantile(0.99, sum by (le, namespace, cluster, pod, To) (
        rate(etcd_network_peer_round_trip_time_seconds_bucket{job="muster-etcd"}[5m])
      )) > 0.15
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Members of an etcd cluster are slow to reach each other.
      description: >-
        The way from {{ $labels.namespace }}/{{ $labels.pod }} to member {{ $labels.To }} and back takes
        {{ $value | humanizeDuration }}.
      failure_mode: Requests fail or take long

  - alert: etcdHighNumberOfFailedProposals
    expr: sum by (namespace, cluster, pod) (rate(etcd_server_proposals_failed_total{job="muster-etcd"}[15m])) > 5
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Writes to an etcd cluster fail.
      description: '{{ $value | humanize }} proposals of {{ $labels.namespace }}/{{ $labels.pod }} fail each second.'
      failure_mode: Requests fail or take long

  - alert: etcdHighFsyncDurations
    expr: |
      histogram_quantile(0.99, sum by (le, namespace, cluster, pod) (
        rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="muster-etcd"}[5m])
      )) > 0.5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The disk of an etcd member is slow.
      description: >-
        One in a hundred syncs of the log of {{ $labels.namespace }}/{{ $labels.pod }} takes longer than
        {{ $value | humanizeDuration }}.
      failure_mode: The disk of a member, or of all, is slow

  - alert: etcdHighFsyncDurations
    expr: |
      histogram_quantile(0.99, sum by (le, namespace, cluster, pod) (
        rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="muster-etcd"}[5m])
      )) > 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: The disk of an etcd member is slow.
      description: >-
        One in a hundred syncs of the log of {{ $labels.namespace }}/{{ $labels.pod }} takes longer than
        {{ $value | humanizeDuration }}.
      failure_mode: The disk of a member, or of all, is slow

  - alert: etcdHighCommitDurations
    expr: |
      histogram_quantile(0.99, sum by (le, namespace, cluster, pod) (
        rate(etcd_disk_backend_commit_duration_seconds_bucket{job="muster-etcd"}[5m])
      )) > 0.25
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The disk of an etcd member is slow.
      description: >-
        One in a hundred commits of the database of {{ $labels.namespace }}/{{ $labels.pod }} takes longer than
        {{ $value | humanizeDuration }}.
      failure_mode: The disk of a member, or of all, is slow

  - alert: etcdDatabaseQuotaLowSpace
    expr: |
      max by (namespace, cluster, pod) (last_over_time(etcd_mvcc_db_total_size_in_bytes{job="muster-etcd"}[5m]))
      / max by (namespace, cluster, pod) (last_over_time(etcd_server_quota_backend_bytes{job="muster-etcd"}[5m]))
      > 0.95
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: The database of an etcd cluster is nearly full.
      description: >-
        The database of {{ $labels.namespace }}/{{ $labels.pod }} has reached {{ $value | humanizePercentage }} of its quota. When
        it is full, etcd refuses writes.
      failure_mode: The database comes near its quota

  # A member that has just joined has received its database at once, which is no growth.
  - alert: etcdExcessiveDatabaseGrowth
    expr: |
      max by (namespace, cluster, pod) (
        predict_linear(etcd_mvcc_db_total_size_in_bytes{job="muster-etcd"}[4h], 4 * 3600)
        > etcd_server_quota_backend_bytes{job="muster-etcd"}
        and
        time() - process_start_time_seconds{job="muster-etcd"} > 3600
      )
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The database of an etcd cluster grows fast.
      description: >-
        If it grows on as in the last four hours, the database of {{ $labels.namespace }}/{{ $labels.pod }} reaches its quota
        within four hours.
      failure_mode: The database comes near its quota

  - alert: etcdDatabaseHighFragmentationRatio
    expr: |
      max by (namespace, cluster, pod) (
        last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job="muster-etcd"}[5m])
        / last_over_time(etcd_mvcc_db_total_size_in_bytes{job="muster-etcd"}[5m])
        < 0.5
        and
        last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job="muster-etcd"}[5m]) > 100 * 1024 * 1024
      )
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The database of an etcd cluster is mostly free space.
      description: >-
        Only {{ $value | humanizePercentage }} of the database of {{ $labels.namespace }}/{{ $labels.pod }} is in use: defragment
        it.
      failure_mode: The database comes near its quota

# What Muster's agents and operator know.
- name: muster
  rules:

  # The reason may change while a seat waits, so it is looked up when the alert is told.
  - alert: MusterSeatWaits
    expr: |
      max by (namespace, cluster, pod) (
        muster_agent_seat{job="muster-agent", phase!~"Voter|Left|Refused|Lost"}
        or
        muster_agent_seat{job="muster-agent", phase="Voter", reason=~"ApiServer.*|EtcdNotAnswering|QuorumAtRisk|WritingBirthRecord"}
      )
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: A seat of an etcd cluster has waited for a quarter of an hour.
      description: >-
        {{ $labels.namespace }}/{{ $labels.pod }} waits:
        {{ with printf "muster_agent_seat{namespace='%s',pod='%s'}" $labels.namespace $labels.pod | query }}{{ (first .).Labels.reason }}{{ end }}.
        The sentence is in the answer of kubectl muster why {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: A seat waits for long

  - alert: MusterSeatRefused
    expr: max by (namespace, cluster, pod, reason) (muster_agent_seat{job="muster-agent", phase="Refused"})
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: A seat of an etcd cluster does not start what is on its volume.
      description: '{{ $labels.namespace }}/{{ $labels.pod }} waits for a person, with the reason {{ $labels.reason }}.'
      failure_mode: A volume of another cluster

  - alert: MusterClusterLost
    expr: max by (namespace, cluster) (muster_agent_seat{job="muster-agent", phase="Lost"})
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: No volume holds the data of an etcd cluster.
      description: '{{ $labels.namespace }}/{{ $labels.cluster }} does not start: none of its volumes has its data.'
      failure_mode: Every volume is gone

  - alert: MusterQuorumLost
    expr: sum(muster_operator_cluster_conditions{job="muster-operator", condition="QuorumLost", status="True"}) > 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: etcd clusters have no quorum.
      description: '{{ $value }} EtcdClusters have no quorum. Their names: kubectl get etcdcluster --all-namespaces'
      failure_mode: The quorum is lost for a while

  - alert: MusterClusterStalled
    expr: sum by (reason) (muster_operator_cluster_conditions{job="muster-operator", condition="Stalled", status="True"}) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: EtcdClusters wait for a person.
      description: >-
        {{ $value }} EtcdClusters are Stalled with the reason {{ $labels.reason }}. Their names:
        kubectl get etcdcluster --all-namespaces
      failure_mode: A spec that cannot work

  - alert: MusterClusterDegraded
    expr: sum by (reason) (muster_operator_cluster_conditions{job="muster-operator", condition="Degraded", status="True"}) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Something that should work in an EtcdCluster does not.
      description: >-
        {{ $value }} EtcdClusters are Degraded with the reason {{ $labels.reason }}. Their names:
        kubectl get etcdcluster --all-namespaces
      failure_mode: A pod does not run

  - alert: MusterDatabaseNearlyFull
    expr: |
      max by (namespace, cluster, pod) (last_over_time(etcd_mvcc_db_total_size_in_bytes{job="muster-etcd"}[5m]))
      / max by (namespace, cluster, pod) (last_over_time(etcd_server_quota_backend_bytes{job="muster-etcd"}[5m]))
      > 0.8
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The database of an etcd cluster comes near its quota.
      description: >-
        The database of {{ $labels.namespace }}/{{ $labels.pod }} has reached {{ $value | humanizePercentage }} of its quota. When
        it is full, etcd refuses writes.
      failure_mode: The database comes near its quota

  # etcd has no metric of its alarms.
  - alert: MusterDatabaseFull
    expr: max by (namespace, cluster) (muster_agent_etcd_alarm{job="muster-agent", alarm="NOSPACE"}) == 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The database of an etcd cluster is full.
      description: >-
        etcd refuses writes to {{ $labels.namespace }}/{{ $labels.cluster }}: a database has reached its quota (alarm NOSPACE).
      failure_mode: The database comes near its quota

  - alert: MusterMembersDiffer
    expr: >-
      max by (namespace, cluster) (
      muster_agent_data_differs{job="muster-agent"} or muster_agent_etcd_alarm{job="muster-agent", alarm="CORRUPT"}
      ) == 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The members of an etcd cluster have different data.
      description: >-
        Clients of {{ $labels.namespace }}/{{ $labels.cluster }} may read what is wrong. With its alarm CORRUPT, etcd refuses them.
      failure_mode: Members have different data

  # The next backup may be good: then there is nothing left to do.
  - alert: MusterBackupsFail
    expr: sum(muster_operator_cluster_conditions{job="muster-operator", condition="BackedUp", status="False"}) > 0
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: An etcd cluster lacks backups.
      description: >-
        {{ $value }} EtcdClusters lack a backup for an hour: the last one has failed, or a schedule brings none. The causes:
        kubectl get etcdbackups,etcdbackupschedules --all-namespaces
      failure_mode: A backup fails

  # Certificates are renewed when a third of their life is left, which may be minutes or years: alerts go by the part that is
  # left, and begin a month before the end at the earliest. With the usual 90 days that is two weeks, and two days.
  - alert: MusterCertificateExpiring
    expr: |
      min by (namespace, cluster, certificate) (
        muster_agent_certificate_end_timestamp_seconds{job="muster-agent"} - time()
        < 1 / 6 * (
          muster_agent_certificate_end_timestamp_seconds{job="muster-agent"}
          - muster_agent_certificate_begin_timestamp_seconds{job="muster-agent"}
        )
      ) < 30 * 86400
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: A certificate of an etcd cluster ends soon, and was not renewed.
      description: >-
        The certificate {{ $labels.certificate }} of {{ $labels.namespace }}/{{ $labels.cluster }} ends in
        {{ $value | humanizeDuration }}. Members and clients refuse each other then.
      failure_mode: Certificates are not renewed

  - alert: MusterCertificateExpiring
    expr: |
      min by (namespace, cluster, certificate) (
        muster_agent_certificate_end_timestamp_seconds{job="muster-agent"} - time()
        < 1 / 40 * (
          muster_agent_certificate_end_timestamp_seconds{job="muster-agent"}
          - muster_agent_certificate_begin_timestamp_seconds{job="muster-agent"}
        )
      ) < 7 * 86400
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: A certificate of an etcd cluster ends soon, and was not renewed.
      description: >-
        The certificate {{ $labels.certificate }} of {{ $labels.namespace }}/{{ $labels.cluster }} ends in
        {{ $value | humanizeDuration }}. Members and clients refuse each other then.
      failure_mode: Certificates are not renewed

  # A rotation that is held for months alerts a week before the hold ends.
  - alert: MusterCARotation
    expr: |
      min by (namespace, cluster) (muster_operator_ca_rotation_deadline_timestamp_seconds{job="muster-operator"})
      < time() + 7 * 86400
    labels:
      severity: warning
    annotations:
      summary: The clients of an etcd cluster must reload their certificates.
      description: >-
        The CA of {{ $labels.namespace }}/{{ $labels.cluster }} is being rotated. Clients that have not reloaded their
        certificates by {{ $value | humanizeTimestamp }} are refused. The condition CARotation says what to do.
      failure_mode: The CA is being rotated

  - alert: MusterVolumeAlmostFull
    expr: |
      min by (namespace, cluster, pod) (
        muster_agent_volume_free_bytes{job="muster-agent"} / muster_agent_volume_size_bytes{job="muster-agent"}
      ) < 0.1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The disk of an etcd member is nearly full.
      description: Only {{ $value | humanizePercentage }} of the volume of {{ $labels.namespace }}/{{ $labels.pod }} is free.
      failure_mode: The disk of a member is full

  - alert: MusterAgentDown
    expr: max by (namespace, cluster, pod) (up{job="muster-agent"}) == 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: The agent of an etcd member does not answer.
      description: 'The agent in {{ $labels.namespace }}/{{ $labels.pod }} does not answer. etcd does not need it to serve.'
      failure_mode: An agent is down

  - alert: MusterOperatorDown
    expr: absent(muster_operator_leading{job="muster-operator"} == 1)
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: No operator works.
      description: No operator holds the Lease, or none can be scraped. etcd clusters run on, and nobody changes them.
      failure_mode: The operator is down

  - alert: MusterOperatorUnwatched
    expr: sum(muster_operator_unwatched_namespaces{job="muster-operator"}) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The operator does not see changes.
      description: In {{ $value }} namespaces the API server does not let the operator watch, or does not answer.
      failure_mode: The operator may not watch

  # A conflict means that somebody else was quicker. A cluster that waits for a person is blocked, and Stalled says so.
  - alert: MusterReconciliationsFail
    expr: |
      sum by (result) (
        increase(muster_operator_reconciliations_total{job="muster-operator", result!~"ok|conflict|blocked"}[10m])
      ) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: The operator fails again and again.
      description: >-
        Reconciliations have failed for a quarter of an hour, with the result {{ $labels.result }}. The operator's log names the
        clusters.
      failure_mode: The operator fails for a cluster

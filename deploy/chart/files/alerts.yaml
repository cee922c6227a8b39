# Generated from deploy/monitoring/alerts.yaml. The spec of the PrometheusRule.
groups:

# These alerts use the names from the etcd mixin, so existing runbooks and silences apply.
- name: etcd
  rules:

  # A member counts as down only after 10 minutes without a successful scrape, so rollouts do not trigger the alert. An
  # unscheduled pod has no scrape target; it is detected by the other members' send failures.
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
      summary: etcd members are down.
      description: >-
        {{ $value }} member(s) of {{ $labels.namespace }}/{{ $labels.cluster }} have been down for 20 minutes. Find the cause
        with: kubectl muster why {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: A pod does not run
      runbook: docs/troubleshooting/failure-modes.md#a-pod-does-not-run

  # Members without a pod have no `up` series, so quorum is computed from the member list, or from its last known size if no
  # agent is running. If the agents do not export muster_agent_voters, the number of pods is used.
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
      summary: An etcd cluster has too few members for quorum.
      description: >-
        {{ $labels.namespace }}/{{ $labels.cluster }} cannot accept writes: only {{ $value }} member(s) are reachable, which is
        less than quorum. Bring the missing members back.
      failure_mode: Quorum is lost
      runbook: docs/troubleshooting/failure-modes.md#quorum-is-lost

  - alert: etcdNoLeader
    expr: min by (namespace, cluster, pod) (etcd_server_has_leader{job="muster-etcd"}) == 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: An etcd member has no leader.
      description: >-
        {{ $labels.namespace }}/{{ $labels.pod }} has no leader, so it cannot serve writes or linearizable reads. Check the
        other members and the network.
      failure_mode: Quorum is lost
      runbook: docs/troubleshooting/failure-modes.md#quorum-is-lost

  # One leader change is discounted for each restarted member, because a rollout moves leadership.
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
      summary: An etcd cluster changes its leader frequently.
      description: >-
        {{ $labels.namespace }}/{{ $labels.cluster }} had {{ $value | humanize }} leader changes in 15 minutes that were not
        caused by restarts. Check for slow disks, network latency or too little CPU.
      failure_mode: A disk is slow
      runbook: docs/troubleshooting/failure-modes.md#a-disk-is-slow

  # Expected errors are excluded: membership changes that etcd rejects until it is ready for them, streams that close with
  # Unavailable when a member restarts, and requests to learners.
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
      summary: gRPC requests to etcd are failing.
      description: >-
        {{ $value | humanize }}% of {{ $labels.grpc_method }} requests to {{ $labels.namespace }}/{{ $labels.pod }} are failing.
        Check disk latency, network latency, CPU and client load.
      failure_mode: Requests fail or are slow
      runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow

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
      summary: gRPC requests to etcd are failing.
      description: >-
        {{ $value | humanize }}% of {{ $labels.grpc_method }} requests to {{ $labels.namespace }}/{{ $labels.pod }} are failing.
        Check disk latency, network latency, CPU and client load.
      failure_mode: Requests fail or are slow
      runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow

  # etcd 3.5 and 3.6 export request latency only with --metrics=extensive; 3.7 always does.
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
      summary: gRPC requests to etcd are slow.
      description: >-
        The 99th percentile latency of {{ $labels.grpc_method }} requests to {{ $labels.namespace }}/{{ $labels.pod }} is
        {{ $value | humanizeDuration }}. Check disk latency, network latency, CPU and client load.
      failure_mode: Requests fail or are slow
      runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow

  - alert: etcdMemberCommunicationSlow
    expr: |
      histogram_quantile(0.99, sum by (le, namespace, cluster, pod, To) (
        rate(etcd_network_peer_round_trip_time_seconds_bucket{job="muster-etcd"}[5m])
      )) > 0.15
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: Communication between etcd members is slow.
      description: >-
        The 99th percentile round-trip time from {{ $labels.namespace }}/{{ $labels.pod }} to member {{ $labels.To }} is
        {{ $value | humanizeDuration }}. Check the network between their nodes.
      failure_mode: Requests fail or are slow
      runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow

  - alert: etcdHighNumberOfFailedProposals
    expr: sum by (namespace, cluster, pod) (rate(etcd_server_proposals_failed_total{job="muster-etcd"}[15m])) > 5
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: etcd proposals are failing.
      description: >-
        {{ $value | humanize }} proposals per second are failing on {{ $labels.namespace }}/{{ $labels.pod }}. Check disk
        latency, network latency, CPU and client load.
      failure_mode: Requests fail or are slow
      runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow

  - alert: etcdHighFsyncDurations
    expr: |
      histogram_quantile(0.99, sum by (le, namespace, cluster, pod) (
        rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="muster-etcd"}[5m])
      )) > 0.5
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: etcd WAL fsyncs are slow.
      description: >-
        The 99th percentile WAL fsync duration of {{ $labels.namespace }}/{{ $labels.pod }} is {{ $value | humanizeDuration }}.
        Check what else uses the disk.
      failure_mode: A disk is slow
      runbook: docs/troubleshooting/failure-modes.md#a-disk-is-slow

  - alert: etcdHighFsyncDurations
    expr: |
      histogram_quantile(0.99, sum by (le, namespace, cluster, pod) (
        rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="muster-etcd"}[5m])
      )) > 1
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: etcd WAL fsyncs are slow.
      description: >-
        The 99th percentile WAL fsync duration of {{ $labels.namespace }}/{{ $labels.pod }} is {{ $value | humanizeDuration }}.
        Check what else uses the disk.
      failure_mode: A disk is slow
      runbook: docs/troubleshooting/failure-modes.md#a-disk-is-slow

  - alert: etcdHighCommitDurations
    expr: |
      histogram_quantile(0.99, sum by (le, namespace, cluster, pod) (
        rate(etcd_disk_backend_commit_duration_seconds_bucket{job="muster-etcd"}[5m])
      )) > 0.25
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: etcd backend commits are slow.
      description: >-
        The 99th percentile backend commit duration of {{ $labels.namespace }}/{{ $labels.pod }} is
        {{ $value | humanizeDuration }}. Check what else uses the disk.
      failure_mode: A disk is slow
      runbook: docs/troubleshooting/failure-modes.md#a-disk-is-slow

  - alert: etcdDatabaseQuotaLowSpace
    expr: |
      max by (namespace, cluster, pod) (last_over_time(etcd_mvcc_db_total_size_in_bytes{job="muster-etcd"}[5m]))
      / max by (namespace, cluster, pod) (last_over_time(etcd_server_quota_backend_bytes{job="muster-etcd"}[5m]))
      > 0.95
    for: 10m
    labels:
      severity: critical
    annotations:
      summary: An etcd database has almost reached its space quota.
      description: >-
        The database of {{ $labels.namespace }}/{{ $labels.pod }} uses {{ $value | humanizePercentage }} of its space quota. At
        the quota, etcd rejects writes. Compact and defragment it, or raise the quota.
      failure_mode: The database is near its quota
      runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota

  # Members that started in the last hour are excluded: receiving the initial snapshot is not growth.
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
      summary: An etcd database is growing quickly.
      description: >-
        At the growth rate of the last 4 hours, the database of {{ $labels.namespace }}/{{ $labels.pod }} will reach its space
        quota within 4 hours. Check client writes and compaction.
      failure_mode: The database is near its quota
      runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota

  # Far from the quota, the agents leave a large file as it is, because etcd reuses its free pages.
  - alert: etcdDatabaseHighFragmentationRatio
    expr: |
      max by (namespace, cluster, pod) (
        last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job="muster-etcd"}[5m])
        / last_over_time(etcd_mvcc_db_total_size_in_bytes{job="muster-etcd"}[5m])
        < 0.5
        and
        last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job="muster-etcd"}[5m]) > 100 * 1024 * 1024
        and
        last_over_time(etcd_mvcc_db_total_size_in_bytes{job="muster-etcd"}[5m])
        > last_over_time(etcd_server_quota_backend_bytes{job="muster-etcd"}[5m]) / 2
      )
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: An etcd database is fragmented.
      description: >-
        Only {{ $value | humanizePercentage }} of the database of {{ $labels.namespace }}/{{ $labels.pod }} is in use.
        Defragment it with: kubectl muster defrag {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: The database is near its quota
      runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota

# Alerts specific to Muster.
- name: muster
  rules:

  # The reason can change during the wait, so the description looks it up instead of using a label.
  - alert: MusterSeatWaits
    expr: |
      max by (namespace, cluster, pod) (
        muster_agent_seat{job="muster-agent", phase!~"Voter|Left|Refused|Lost"}
        or
        muster_agent_seat{job="muster-agent", phase="Voter", reason=~"ApiServer.*|CannotServe|CertificateUnusable|DiskStalled|EtcdNotAnswering|QuorumAtRisk|WritingBirthRecord"}
      )
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: An etcd pod has been waiting for 15 minutes.
      description: >-
        {{ $labels.namespace }}/{{ $labels.pod }} is waiting with reason
        {{ with printf "muster_agent_seat{namespace='%s',pod='%s'}" $labels.namespace $labels.pod | query }}{{ (first .).Labels.reason }}{{ end }}.
        For details, run: kubectl muster why {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: A seat is stuck waiting
      runbook: docs/troubleshooting/failure-modes.md#a-seat-is-stuck-waiting

  - alert: MusterSeatRefused
    expr: max by (namespace, cluster, pod, reason) (muster_agent_seat{job="muster-agent", phase="Refused"})
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: An agent refuses to start etcd on its volume.
      description: >-
        {{ $labels.namespace }}/{{ $labels.pod }} does not start etcd, with reason {{ $labels.reason }}. For the fix, run:
        kubectl muster why {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: A volume holds foreign data
      runbook: docs/troubleshooting/failure-modes.md#a-volume-holds-foreign-data

  - alert: MusterClusterLost
    expr: max by (namespace, cluster) (muster_agent_seat{job="muster-agent", phase="Lost"})
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: An etcd cluster has lost all of its volumes.
      description: >-
        {{ $labels.namespace }}/{{ $labels.cluster }} cannot start because none of its volumes holds its data. Bring a volume
        back, or restore a backup.
      failure_mode: All volumes are lost
      runbook: docs/troubleshooting/failure-modes.md#all-volumes-are-lost

  - alert: MusterQuorumLost
    expr: max by (namespace, cluster) (muster_operator_cluster_problem{job="muster-operator", condition="QuorumLost"}) > 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: An etcd cluster has lost quorum.
      description: >-
        {{ $labels.namespace }}/{{ $labels.cluster }} has lost quorum and cannot accept writes. For details, run:
        kubectl muster why {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: Quorum is lost
      runbook: docs/troubleshooting/failure-modes.md#quorum-is-lost

  - alert: MusterClusterStalled
    expr: max by (namespace, cluster, reason) (muster_operator_cluster_problem{job="muster-operator", condition="Stalled"}) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: An EtcdCluster needs manual intervention.
      description: >-
        {{ $labels.namespace }}/{{ $labels.cluster }} is Stalled with reason {{ $labels.reason }}. For details, run:
        kubectl muster why {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: The spec is invalid
      runbook: docs/troubleshooting/failure-modes.md#the-spec-is-invalid

  - alert: MusterClusterDegraded
    expr: max by (namespace, cluster, reason) (muster_operator_cluster_problem{job="muster-operator", condition="Degraded"}) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: An EtcdCluster is degraded.
      description: >-
        {{ $labels.namespace }}/{{ $labels.cluster }} is Degraded with reason {{ $labels.reason }}. For details, run:
        kubectl muster why {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: A pod does not run
      runbook: docs/troubleshooting/failure-modes.md#a-pod-does-not-run

  # Healing that is only scheduled needs nobody. The reason is dropped, so that a change of it does not restart the wait.
  - alert: MusterMemberLost
    expr: max by (namespace, cluster) (muster_operator_healing{job="muster-operator", reason!="HealingScheduled"}) > 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: An etcd member has lost its node and is not being replaced.
      description: >-
        A member of {{ $labels.namespace }}/{{ $labels.cluster }} is probably gone for good, and healing is manual, held or
        stuck. Follow the message in the Healing condition.
      failure_mode: A member is lost with its node
      runbook: docs/troubleshooting/failure-modes.md#a-member-is-lost-with-its-node

  # Replacing a volume on purpose takes less than a minute.
  - alert: MusterVolumeTerminating
    expr: max by (namespace, cluster) (muster_operator_volume_terminating{job="muster-operator"}) > 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: The PVC of an etcd member is being deleted.
      description: >-
        A member of {{ $labels.namespace }}/{{ $labels.cluster }} loses its data when its pod terminates. Follow the message in
        the VolumeTerminating condition before you delete a pod or drain a node.
      failure_mode: A PVC is being deleted
      runbook: docs/troubleshooting/failure-modes.md#a-pvc-is-being-deleted

  - alert: MusterDatabaseNearlyFull
    expr: |
      max by (namespace, cluster, pod) (last_over_time(etcd_mvcc_db_total_size_in_bytes{job="muster-etcd"}[5m]))
      / max by (namespace, cluster, pod) (last_over_time(etcd_server_quota_backend_bytes{job="muster-etcd"}[5m]))
      > 0.8
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: An etcd database is approaching its space quota.
      description: >-
        The database of {{ $labels.namespace }}/{{ $labels.pod }} uses {{ $value | humanizePercentage }} of its space quota. At
        the quota, etcd rejects writes. Compact and defragment it, or raise the quota.
      failure_mode: The database is near its quota
      runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota

  # etcd does not export its alarms as metrics, so the agents do.
  - alert: MusterDatabaseFull
    expr: max by (namespace, cluster) (muster_agent_etcd_alarm{job="muster-agent", alarm="NOSPACE"}) == 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: An etcd database is full.
      description: >-
        {{ $labels.namespace }}/{{ $labels.cluster }} rejects writes because a database has reached its space quota (NOSPACE
        alarm). Compact and defragment it, or raise the quota.
      failure_mode: The database is near its quota
      runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota

  - alert: MusterMembersDiffer
    expr: >-
      max by (namespace, cluster) (
      muster_agent_data_differs{job="muster-agent"} or muster_agent_etcd_alarm{job="muster-agent", alarm="CORRUPT"}
      ) == 1
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: etcd members have inconsistent data.
      description: >-
        Members of {{ $labels.namespace }}/{{ $labels.cluster }} have inconsistent data. Reads may be wrong, and with the
        CORRUPT alarm etcd rejects all clients. Find the members with: kubectl muster why {{ $labels.cluster }}
        --namespace {{ $labels.namespace }}
      failure_mode: Members have inconsistent data
      runbook: docs/troubleshooting/failure-modes.md#members-have-inconsistent-data

  # A repair is too short for MusterMembersDiffer. The alert also ends when the old data is deleted.
  - alert: MusterMemberRepaired
    expr: >-
      time() - max by (namespace, cluster, pod) (muster_agent_repair_timestamp_seconds{job="muster-agent"}) < 24 * 3600
    labels:
      severity: warning
    annotations:
      summary: An etcd member has set its data aside.
      description: >-
        {{ $labels.namespace }}/{{ $labels.pod }} had corrupt or differing data, and has set it aside to rejoin as a new member.
        Writes that only it had are gone from the cluster. For details, run: kubectl muster doctor {{ $labels.cluster }}
        --namespace {{ $labels.namespace }}
      failure_mode: A member has repaired itself
      runbook: docs/troubleshooting/failure-modes.md#a-member-has-repaired-itself

  # The alert waits an hour, because the next backup may succeed.
  - alert: MusterBackupsFail
    expr: max by (namespace, cluster) (muster_operator_cluster_problem{job="muster-operator", condition="BackedUp"}) > 0
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: etcd backups are failing.
      description: >-
        The latest backup of {{ $labels.namespace }}/{{ $labels.cluster }} failed or is overdue, and none has succeeded for an
        hour. Find the cause with: kubectl get etcdbackups.etcd.etcd.io,etcdbackupschedules.etcd.etcd.io --namespace
        {{ $labels.namespace }}
      failure_mode: A backup fails
      runbook: docs/troubleshooting/failure-modes.md#a-backup-fails

  # The operator reports this, so it also fires for an archiver that has no pod to scrape.
  - alert: MusterNotArchiving
    expr: max by (namespace, cluster) (muster_operator_cluster_problem{job="muster-operator", condition="Archiving"}) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: Continuous backups are failing.
      description: >-
        The archiver of {{ $labels.namespace }}/{{ $labels.cluster }} is behind or not running. Find the cause with:
        kubectl get etcdbackupschedules.etcd.etcd.io --namespace {{ $labels.namespace }}
      failure_mode: Continuous backup falls behind
      runbook: docs/troubleshooting/failure-modes.md#continuous-backup-falls-behind

  # Twice the longest interval. After a hibernation, the lag is large until the archiver has reached etcd.
  - alert: MusterArchiveLag
    expr: max by (namespace, cluster, schedule) (muster_archive_lag_seconds{job="muster-archiver"}) > 600
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: A continuous backup is far behind.
      description: >-
        The writes to {{ $labels.namespace }}/{{ $labels.cluster }} of the last {{ $value | humanizeDuration }} are not in the
        store. Find the cause with: kubectl logs deployment/{{ $labels.schedule }}-archiver --namespace {{ $labels.namespace }}
      failure_mode: Continuous backup falls behind
      runbook: docs/troubleshooting/failure-modes.md#continuous-backup-falls-behind

  # A gap cannot be repaired, so the alert ends after an hour.
  - alert: MusterArchiveGap
    expr: |
      time() - max by (namespace, cluster, schedule) (muster_archive_last_gap_timestamp_seconds{job="muster-archiver"} > 0) < 3600
    labels:
      severity: warning
    annotations:
      summary: A continuous backup has a new gap.
      description: >-
        Some revisions of {{ $labels.namespace }}/{{ $labels.cluster }} were not archived and cannot be restored. See which with:
        kubectl muster backups {{ $labels.cluster }} --namespace {{ $labels.namespace }}
      failure_mode: Continuous backup has a gap
      runbook: docs/troubleshooting/failure-modes.md#continuous-backup-has-a-gap

  # Pruning runs every 10 min. Its failures do not affect the lag, or the condition Archiving.
  - alert: MusterArchiveStoreErrors
    expr: |
      sum by (namespace, cluster, schedule) (increase(muster_archive_store_errors_total{job="muster-archiver"}[15m])) > 0
      and max by (namespace, cluster, schedule) (muster_archive_lag_seconds{job="muster-archiver"}) <= 600
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: An archiver's requests to its store keep failing.
      description: >-
        The continuous backup of {{ $labels.namespace }}/{{ $labels.cluster }} is current, but may not be pruned. See the store's
        error with: kubectl logs deployment/{{ $labels.schedule }}-archiver --namespace {{ $labels.namespace }}
      failure_mode: Continuous backup is not pruned
      runbook: docs/troubleshooting/failure-modes.md#continuous-backup-is-not-pruned

  # Certificates are renewed with a third of their validity left, which may be minutes or years. The thresholds are therefore
  # fractions, capped at 30 and 7 days. For the default 90 days, they are about 15 days and 2 days.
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
      summary: An etcd certificate expires soon.
      description: >-
        The {{ $labels.certificate }} certificate of {{ $labels.namespace }}/{{ $labels.cluster }} expires in
        {{ $value | humanizeDuration }} and has not been renewed. Peer and client connections will then fail. Check the
        operator, or renew the certificate if you provide it.
      failure_mode: Certificates are not renewed
      runbook: docs/troubleshooting/failure-modes.md#certificates-are-not-renewed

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
      summary: An etcd certificate expires soon.
      description: >-
        The {{ $labels.certificate }} certificate of {{ $labels.namespace }}/{{ $labels.cluster }} expires in
        {{ $value | humanizeDuration }} and has not been renewed. Peer and client connections will then fail. Check the
        operator, or renew the certificate if you provide it.
      failure_mode: Certificates are not renewed
      runbook: docs/troubleshooting/failure-modes.md#certificates-are-not-renewed

  # A rotation that is held for months alerts only in the last week of the hold.
  - alert: MusterCARotation
    expr: |
      min by (namespace, cluster) (muster_operator_ca_rotation_deadline_timestamp_seconds{job="muster-operator"})
      < time() + 7 * 86400
    labels:
      severity: warning
    annotations:
      summary: etcd clients must reload their certificates.
      description: >-
        The CA of {{ $labels.namespace }}/{{ $labels.cluster }} is being rotated. Clients that have not reloaded their
        certificates by {{ $value | humanizeTimestamp }} will be rejected. Follow the message in the CARotation condition.
      failure_mode: The CA is being rotated
      runbook: docs/troubleshooting/failure-modes.md#the-ca-is-being-rotated

  - alert: MusterVolumeAlmostFull
    expr: |
      min by (namespace, cluster, pod) (
        muster_agent_volume_free_bytes{job="muster-agent"} / muster_agent_volume_size_bytes{job="muster-agent"}
      ) < 0.1
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: An etcd volume is almost full.
      description: >-
        Only {{ $value | humanizePercentage }} of the volume of {{ $labels.namespace }}/{{ $labels.pod }} is free. Raise
        spec.storage.size.
      failure_mode: A volume is full
      runbook: docs/troubleshooting/failure-modes.md#a-volume-is-full

  - alert: MusterAgentDown
    expr: max by (namespace, cluster, pod) (up{job="muster-agent"}) == 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: A Muster agent is down.
      description: >-
        The agent in {{ $labels.namespace }}/{{ $labels.pod }} cannot be scraped. etcd can serve without it. Check the log of
        the agent container.
      failure_mode: An agent is down
      runbook: docs/troubleshooting/failure-modes.md#an-agent-is-down

  - alert: MusterOperatorDown
    expr: absent(muster_operator_leading{job="muster-operator"} == 1)
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The Muster operator is down.
      description: >-
        No operator holds the Lease, or none can be scraped. etcd clusters keep running, but spec changes have no effect. Check
        the operator Deployment.
      failure_mode: The operator is down
      runbook: docs/troubleshooting/failure-modes.md#the-operator-is-down

  - alert: MusterOperatorUnwatched
    expr: sum(muster_operator_unwatched_namespaces{job="muster-operator"}) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: The Muster operator cannot watch resources.
      description: >-
        The operator misses changes in {{ $value }} namespace(s) because its watches are denied or time out. Check its RBAC
        permissions and the API server.
      failure_mode: The operator cannot watch resources
      runbook: docs/troubleshooting/failure-modes.md#the-operator-cannot-watch-resources

  # Conflicts with a concurrent write are harmless. Blocked clusters are covered by MusterClusterStalled.
  - alert: MusterReconciliationsFail
    expr: |
      sum by (result) (
        increase(muster_operator_reconciliations_total{job="muster-operator", result!~"ok|conflict|blocked"}[10m])
      ) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Reconciliation keeps failing.
      description: >-
        Reconciliations have been failing for 15 minutes with result {{ $labels.result }}. Check the operator log for the
        affected clusters and the error.
      failure_mode: Reconciliation keeps failing
      runbook: docs/troubleshooting/failure-modes.md#reconciliation-keeps-failing

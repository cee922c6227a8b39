# The alerts under the names of etcd's mixin: each fires for what it is about. Time is in minutes.
rule_files: [../../../../deploy/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:

- name: a member that is down counts once, however it is noticed
  interval: 1m
  input_series:
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1x60
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 1x9 0x50
  # db-2 has no node, so there is nothing to scrape.
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="bank", cluster="db", pod="db-0", To="c2"}
    values: 0x9 0+20x50
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="bank", cluster="db", pod="db-1", To="c2"}
    values: 0x9 0+20x50
  alert_rule_test:
  - alertname: etcdMembersDown
    eval_time: 25m
    exp_alerts: []
  - alertname: etcdMembersDown
    eval_time: 35m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db}
      exp_annotations:
        summary: etcd members are down.
        description: >-
          1 member(s) of shop/db have been down for 20 minutes. Find the cause with: kubectl muster why db --namespace shop
        failure_mode: A pod does not run
        runbook: docs/troubleshooting/failure-modes.md#a-pod-does-not-run
    - exp_labels: {severity: warning, namespace: bank, cluster: db}
      exp_annotations:
        summary: etcd members are down.
        description: >-
          1 member(s) of bank/db have been down for 20 minutes. Find the cause with: kubectl muster why db --namespace bank
        failure_mode: A pod does not run
        runbook: docs/troubleshooting/failure-modes.md#a-pod-does-not-run

- name: the quorum is that of the member list, also if some pods are not there at all
  interval: 1m
  input_series:
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1x20
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-0"}
    values: 3x20
  - series: up{job="muster-etcd", namespace="shop", cluster="pair", pod="pair-0"}
    values: 1x20
  - series: up{job="muster-etcd", namespace="shop", cluster="pair", pod="pair-1"}
    values: 1x20
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="pair", pod="pair-0"}
    values: 3x20
  # Agents of an earlier release.
  - series: up{job="muster-etcd", namespace="shop", cluster="old", pod="old-0"}
    values: 1x20
  - series: up{job="muster-etcd", namespace="shop", cluster="old", pod="old-1"}
    values: 0x20
  - series: up{job="muster-etcd", namespace="shop", cluster="old", pod="old-2"}
    values: 0x20
  - series: up{job="muster-agent", namespace="shop", cluster="old", pod="old-0"}
    values: 1x20
  # Its only node is lost.
  - series: up{job="muster-etcd", namespace="shop", cluster="lone", pod="lone-0"}
    values: 1 0x20
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="lone", pod="lone-0"}
    values: 1 stale
  # Not founded yet: the image of etcd is on its way, and here that of the agent, too.
  - series: up{job="muster-etcd", namespace="shop", cluster="new", pod="new-0"}
    values: 0x20
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="new", pod="new-0"}
    values: 0x20
  - series: up{job="muster-etcd", namespace="shop", cluster="newer", pod="newer-0"}
    values: 0x20
  - series: up{job="muster-agent", namespace="shop", cluster="newer", pod="newer-0"}
    values: 0x20
  alert_rule_test:
  - alertname: etcdInsufficientMembers
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: lone}
      exp_annotations:
        summary: An etcd cluster has too few members for quorum.
        description: >-
          shop/lone cannot accept writes: only 0 member(s) are reachable, which is less than quorum. Bring the missing members
          back.
        failure_mode: Quorum is lost
        runbook: docs/troubleshooting/failure-modes.md#quorum-is-lost
    - exp_labels: {severity: critical, namespace: shop, cluster: old}
      exp_annotations:
        summary: An etcd cluster has too few members for quorum.
        description: >-
          shop/old cannot accept writes: only 1 member(s) are reachable, which is less than quorum. Bring the missing members
          back.
        failure_mode: Quorum is lost
        runbook: docs/troubleshooting/failure-modes.md#quorum-is-lost
    - exp_labels: {severity: critical, namespace: shop, cluster: db}
      exp_annotations:
        summary: An etcd cluster has too few members for quorum.
        description: >-
          shop/db cannot accept writes: only 1 member(s) are reachable, which is less than quorum. Bring the missing members
          back.
        failure_mode: Quorum is lost
        runbook: docs/troubleshooting/failure-modes.md#quorum-is-lost

- name: a member without a leader, and elections that no restart explains
  interval: 1m
  input_series:
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1x4 0x20
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="slow", pod="slow-0"}
    values: 1x40
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="slow", pod="slow-0"}
    values: 1+0.5x40
  # Five elections, and four members that have started since.
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="rolled", pod="rolled-0"}
    values: 1x40
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="rolled", pod="rolled-0"}
    values: 1x11 2 2 3 3 4 4 5 5 6x20
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="rolled", pod="rolled-1"}
    values: _x12 720x28
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="rolled", pod="rolled-2"}
    values: _x14 840x26
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="rolled", pod="rolled-3"}
    values: _x16 960x24
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="rolled", pod="rolled-4"}
    values: _x18 1080x22
  alert_rule_test:
  - alertname: etcdNoLeader
    eval_time: 7m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: An etcd member has no leader.
        description: >-
          shop/db-0 has no leader, so it cannot serve writes or linearizable reads. Check the other members and the network.
        failure_mode: Quorum is lost
        runbook: docs/troubleshooting/failure-modes.md#quorum-is-lost
  - alertname: etcdHighNumberOfLeaderChanges
    eval_time: 25m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: slow}
      exp_annotations:
        summary: An etcd cluster changes its leader frequently.
        description: >-
          shop/slow had 7.5 leader changes in 15 minutes that were not caused by restarts. Check for slow disks, network latency
          or too little CPU.
        failure_mode: A disk is slow
        runbook: docs/troubleshooting/failure-modes.md#a-disk-is-slow

- name: requests that fail
  interval: 1m
  input_series:
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_type="unary", grpc_code="OK"}
    values: 0+97x30
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_type="unary", grpc_code="Unavailable"}
    values: 0+3x30
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", grpc_service="etcdserverpb.KV", grpc_method="Txn", grpc_type="unary", grpc_code="ResourceExhausted"}
    values: 0+10x30
  # An agent that waits for its turn, and watches that end with their member.
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", grpc_service="etcdserverpb.Cluster", grpc_method="MemberAdd", grpc_type="unary", grpc_code="Unavailable"}
    values: 0+10x30
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", grpc_service="etcdserverpb.Watch", grpc_method="Watch", grpc_type="bidi_stream", grpc_code="Unavailable"}
    values: 0+10x30
  # A learner, which is asked too early.
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", grpc_service="etcdserverpb.KV", grpc_method="Range", grpc_type="unary", grpc_code="Unavailable"}
    values: 0+10x30
  - series: etcd_server_is_learner{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 1x30
  - series: etcd_server_proposals_failed_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 0+600x40
  alert_rule_test:
  - alertname: etcdHighNumberOfFailedGRPCRequests
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0, grpc_service: etcdserverpb.KV, grpc_method: Put}
      exp_annotations:
        summary: gRPC requests to etcd are failing.
        description: >-
          3% of Put requests to shop/db-0 are failing. Check disk latency, network latency, CPU and client load.
        failure_mode: Requests fail or are slow
        runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0, grpc_service: etcdserverpb.KV, grpc_method: Txn}
      exp_annotations: &all
        summary: gRPC requests to etcd are failing.
        description: >-
          100% of Txn requests to shop/db-0 are failing. Check disk latency, network latency, CPU and client load.
        failure_mode: Requests fail or are slow
        runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow
    - exp_labels: {severity: critical, namespace: shop, cluster: db, pod: db-0, grpc_service: etcdserverpb.KV, grpc_method: Txn}
      exp_annotations: *all
  - alertname: etcdHighNumberOfFailedProposals
    eval_time: 35m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: etcd proposals are failing.
        description: >-
          10 proposals per second are failing on shop/db-0. Check disk latency, network latency, CPU and client load.
        failure_mode: Requests fail or are slow
        runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow

- name: slow requests, by the measurements of either release
  interval: 1m
  input_series:
  - series: grpc_server_handling_seconds_bucket{job="muster-etcd", namespace="shop", cluster="old", pod="old-0", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_type="unary", le="0.1"}
    values: 0x30
  - series: grpc_server_handling_seconds_bucket{job="muster-etcd", namespace="shop", cluster="old", pod="old-0", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_type="unary", le="0.3"}
    values: 0+100x30
  - series: grpc_server_handling_seconds_bucket{job="muster-etcd", namespace="shop", cluster="old", pod="old-0", grpc_service="etcdserverpb.KV", grpc_method="Put", grpc_type="unary", le="+Inf"}
    values: 0+100x30
  - series: etcd_server_request_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="new", pod="new-0", type="Range", le="0.1"}
    values: 0x30
  - series: etcd_server_request_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="new", pod="new-0", type="Range", le="0.3"}
    values: 0+100x30
  - series: etcd_server_request_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="new", pod="new-0", type="Range", le="+Inf"}
    values: 0+100x30
  alert_rule_test:
  - alertname: etcdGRPCRequestsSlow
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: old, pod: old-0, grpc_method: Put}
      exp_annotations:
        summary: gRPC requests to etcd are slow.
        description: >-
          The 99th percentile latency of Put requests to shop/old-0 is 298ms. Check disk latency, network latency, CPU and
          client load.
        failure_mode: Requests fail or are slow
        runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow
    - exp_labels: {severity: critical, namespace: shop, cluster: new, pod: new-0, type: Range, grpc_method: Range}
      exp_annotations:
        summary: gRPC requests to etcd are slow.
        description: >-
          The 99th percentile latency of Range requests to shop/new-0 is 298ms. Check disk latency, network latency, CPU and
          client load.
        failure_mode: Requests fail or are slow
        runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow

- name: slow disks, and a slow network
  interval: 1m
  input_series:
  - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", le="1"}
    values: 0x30
  - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", le="2"}
    values: 0+100x30
  - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", le="+Inf"}
    values: 0+100x30
  - series: etcd_disk_backend_commit_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", le="1"}
    values: 0x30
  - series: etcd_disk_backend_commit_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", le="2"}
    values: 0+100x30
  - series: etcd_disk_backend_commit_duration_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", le="+Inf"}
    values: 0+100x30
  - series: etcd_network_peer_round_trip_time_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", To="c2", le="1"}
    values: 0x30
  - series: etcd_network_peer_round_trip_time_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", To="c2", le="2"}
    values: 0+100x30
  - series: etcd_network_peer_round_trip_time_seconds_bucket{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", To="c2", le="+Inf"}
    values: 0+100x30
  alert_rule_test:
  - alertname: etcdHighFsyncDurations
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0}
      exp_annotations: &disk
        summary: etcd WAL fsyncs are slow.
        description: >-
          The 99th percentile WAL fsync duration of shop/db-0 is 1.99s. Check what else uses the disk.
        failure_mode: A disk is slow
        runbook: docs/troubleshooting/failure-modes.md#a-disk-is-slow
    - exp_labels: {severity: critical, namespace: shop, cluster: db, pod: db-0}
      exp_annotations: *disk
  - alertname: etcdHighCommitDurations
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: etcd backend commits are slow.
        description: >-
          The 99th percentile backend commit duration of shop/db-0 is 1.99s. Check what else uses the disk.
        failure_mode: A disk is slow
        runbook: docs/troubleshooting/failure-modes.md#a-disk-is-slow
  - alertname: etcdMemberCommunicationSlow
    eval_time: 20m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0, To: c2}
      exp_annotations:
        summary: Communication between etcd members is slow.
        description: >-
          The 99th percentile round-trip time from shop/db-0 to member c2 is 1.99s. Check the network between their nodes.
        failure_mode: Requests fail or are slow
        runbook: docs/troubleshooting/failure-modes.md#requests-fail-or-are-slow

- name: a database that fills, one that grows, and one that is mostly free
  interval: 1m
  input_series:
  - series: etcd_server_quota_backend_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 2000000000x200
  - series: etcd_mvcc_db_total_size_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1000000000+6000000x200
  - series: etcd_mvcc_db_total_size_in_use_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 500000000x200
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 0x200
  alert_rule_test:
  - alertname: etcdExcessiveDatabaseGrowth
    eval_time: 80m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: An etcd database is growing quickly.
        description: >-
          At the growth rate of the last 4 hours, the database of shop/db-0 will reach its space quota within 4 hours. Check
          client writes and compaction.
        failure_mode: The database is near its quota
        runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota
  - alertname: etcdDatabaseHighFragmentationRatio
    eval_time: 100m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: An etcd database is fragmented.
        description: >-
          Only 31.25% of the database of shop/db-0 is in use. Defragment it with: kubectl muster defrag db --namespace shop
        failure_mode: The database is near its quota
        runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota
  - alertname: etcdDatabaseQuotaLowSpace
    eval_time: 150m
    exp_alerts: []
  - alertname: etcdDatabaseQuotaLowSpace
    eval_time: 175m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: db, pod: db-0}
      exp_annotations:
        summary: An etcd database has almost reached its space quota.
        description: >-
          The database of shop/db-0 uses 102.5% of its space quota. At the quota, etcd rejects writes. Compact and defragment
          it, or raise the quota.
        failure_mode: The database is near its quota
        runbook: docs/troubleshooting/failure-modes.md#the-database-is-near-its-quota

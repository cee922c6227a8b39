# What the alerts are quiet about: a roll-out, a cluster that hibernates, and members that join. Each story plays every alert,
# and asks at its end whether one has fired at any time. Time is in minutes.
rule_files: [../../../../deploy/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:

# One pod after the other is replaced, five minutes each, and the leader moves on each time. The new pod has another address.
- name: a roll-out of five members
  interval: 1m
  input_series:
  - series: muster_operator_leading{job="muster-operator"}
    values: 1x60
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="old"}
    values: 1x4 0 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="new"}
    values: _x7 0 1x52
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-0", instance="old"}
    values: 1x4 0 stale
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-0", instance="new"}
    values: _x7 1x53
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="old"}
    values: 1x4 stale
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="new"}
    values: _x8 1x52
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="old"}
    values: 3 3 3 3 3 stale
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="new"}
    values: _x8 1 1 2 2 2 2 2 3 3 3 3 3 4 4 4 4 4 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5 5
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="old"}
    values: -100000x4 stale
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="new"}
    values: _x8 480x52
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-0", instance="old"}
    values: 5x4 stale
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-0", instance="new"}
    values: _x8 5x52
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-0", instance="new", phase="Joining", reason="Resuming"}
    values: _x7 1 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-0", instance="new", phase="Voter", reason="Serving"}
    values: _x8 1x52
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="old", To="c0"}
    values: 0x4 50 100 150 200x1 200x5 stale
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="old", grpc_service="etcdserverpb.Watch", grpc_method="Watch", grpc_type="bidi_stream", grpc_code="Unavailable"}
    values: 0x3 50 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="old"}
    values: 1x9 0 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="new"}
    values: _x12 0 1x47
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-1", instance="old"}
    values: 1x9 0 stale
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-1", instance="new"}
    values: _x12 1x48
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="old"}
    values: 1x9 stale
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="new"}
    values: _x13 1x47
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="old"}
    values: 3 3 3 3 3 4 4 4 4 4 stale
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="new"}
    values: _x13 1 1 2 2 2 2 2 3 3 3 3 3 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4 4
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="old"}
    values: -100000x9 stale
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="new"}
    values: _x13 780x47
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-1", instance="old"}
    values: 5x9 stale
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-1", instance="new"}
    values: _x13 5x47
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", instance="new", phase="Joining", reason="Resuming"}
    values: _x12 1 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", instance="new", phase="Voter", reason="Serving"}
    values: _x13 1x47
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="old", To="c1"}
    values: 0x9 50 100 150 200x1 200x5 stale
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", instance="old", grpc_service="etcdserverpb.Watch", grpc_method="Watch", grpc_type="bidi_stream", grpc_code="Unavailable"}
    values: 0x8 50 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="old"}
    values: 1x14 0 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="new"}
    values: _x17 0 1x42
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-2", instance="old"}
    values: 1x14 0 stale
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-2", instance="new"}
    values: _x17 1x43
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="old"}
    values: 1x14 stale
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="new"}
    values: _x18 1x42
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="old"}
    values: 3 3 3 3 3 4 4 4 4 4 5 5 5 5 5 stale
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="new"}
    values: _x18 1 1 2 2 2 2 2 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3 3
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="old"}
    values: -100000x14 stale
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="new"}
    values: _x18 1080x42
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-2", instance="old"}
    values: 5x14 stale
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-2", instance="new"}
    values: _x18 5x42
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-2", instance="new", phase="Joining", reason="Resuming"}
    values: _x17 1 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-2", instance="new", phase="Voter", reason="Serving"}
    values: _x18 1x42
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="old", To="c2"}
    values: 0x14 50 100 150 200x1 200x5 stale
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", instance="old", grpc_service="etcdserverpb.Watch", grpc_method="Watch", grpc_type="bidi_stream", grpc_code="Unavailable"}
    values: 0x13 50 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="old"}
    values: 1x19 0 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="new"}
    values: _x22 0 1x37
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-3", instance="old"}
    values: 1x19 0 stale
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-3", instance="new"}
    values: _x22 1x38
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="old"}
    values: 1x19 stale
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="new"}
    values: _x23 1x37
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="old"}
    values: 3 3 3 3 3 4 4 4 4 4 5 5 5 5 5 6 6 6 6 6 stale
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="new"}
    values: _x23 1 1 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="old"}
    values: -100000x19 stale
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="new"}
    values: _x23 1380x37
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-3", instance="old"}
    values: 5x19 stale
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-3", instance="new"}
    values: _x23 5x37
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-3", instance="new", phase="Joining", reason="Resuming"}
    values: _x22 1 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-3", instance="new", phase="Voter", reason="Serving"}
    values: _x23 1x37
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="old", To="c3"}
    values: 0x19 50 100 150 200x1 200x5 stale
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-3", instance="old", grpc_service="etcdserverpb.Watch", grpc_method="Watch", grpc_type="bidi_stream", grpc_code="Unavailable"}
    values: 0x18 50 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="old"}
    values: 1x24 0 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="new"}
    values: _x27 0 1x32
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-4", instance="old"}
    values: 1x24 0 stale
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-4", instance="new"}
    values: _x27 1x33
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="old"}
    values: 1x24 stale
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="new"}
    values: _x28 1x32
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="old"}
    values: 3 3 3 3 3 4 4 4 4 4 5 5 5 5 5 6 6 6 6 6 7 7 7 7 7 stale
  - series: etcd_server_leader_changes_seen_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="new"}
    values: _x28 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="old"}
    values: -100000x24 stale
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="new"}
    values: _x28 1680x32
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-4", instance="old"}
    values: 5x24 stale
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-4", instance="new"}
    values: _x28 5x32
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-4", instance="new", phase="Joining", reason="Resuming"}
    values: _x27 1 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-4", instance="new", phase="Voter", reason="Serving"}
    values: _x28 1x32
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", instance="new", To="c4"}
    values: 0x24 50 100 150 200x1 200x20 stale
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-4", instance="old", grpc_service="etcdserverpb.Watch", grpc_method="Watch", grpc_type="bidi_stream", grpc_code="Unavailable"}
    values: 0x23 50 stale
  promql_expr_test: &quiet
  - expr: count_over_time(ALERTS{alertstate="firing"}[1h])
    eval_time: 59m
    exp_samples: []

# All pods end at once, and nobody is left to say anything.
- name: a cluster that hibernates
  interval: 1m
  input_series:
  - series: muster_operator_leading{job="muster-operator"}
    values: 1x60
  - series: muster_operator_cluster_conditions{job="muster-operator", condition="Ready", status="True", reason="Hibernated"}
    values: _x12 1x48
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1x9 0 stale
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-0"}
    values: 1x9 0 stale
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1x8 0 stale
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-0"}
    values: 3x9 stale
  - series: etcd_mvcc_db_total_size_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1000000000+10000000x8 stale
  - series: etcd_server_quota_backend_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 2000000000x9 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-0", phase="Voter", reason="Serving"}
    values: 1x8 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-0", phase="Waiting", reason="PodEnding"}
    values: _x9 1 stale
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", To="c1"}
    values: 0x8 50 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 1x9 0 stale
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-1"}
    values: 1x9 0 stale
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 1x8 0 stale
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-1"}
    values: 3x9 stale
  - series: etcd_mvcc_db_total_size_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 1000000000+10000000x8 stale
  - series: etcd_server_quota_backend_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 2000000000x9 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Voter", reason="Serving"}
    values: 1x8 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Waiting", reason="PodEnding"}
    values: _x9 1 stale
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", To="c2"}
    values: 0x8 50 stale
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-2"}
    values: 1x9 0 stale
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-2"}
    values: 1x9 0 stale
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-2"}
    values: 1x8 0 stale
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-2"}
    values: 3x9 stale
  - series: etcd_mvcc_db_total_size_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-2"}
    values: 1000000000+10000000x8 stale
  - series: etcd_server_quota_backend_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-2"}
    values: 2000000000x9 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-2", phase="Voter", reason="Serving"}
    values: 1x8 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-2", phase="Waiting", reason="PodEnding"}
    values: _x9 1 stale
  - series: etcd_network_peer_sent_failures_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-2", To="c0"}
    values: 0x8 50 stale
  promql_expr_test: *quiet

# A learner receives a large database, and until it votes it is asked for what only voters answer.
- name: a member that joins
  interval: 1m
  input_series:
  - series: muster_operator_leading{job="muster-operator"}
    values: 1x60
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-0"}
    values: 1x60
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-0"}
    values: 1x60
  - series: up{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: _x5 0 0 1x52
  - series: up{job="muster-agent", namespace="shop", cluster="db", pod="db-1"}
    values: _x5 1x54
  - series: muster_agent_voters{job="muster-agent", namespace="shop", cluster="db", pod="db-0"}
    values: 1x14 2x45
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Waiting", reason="WaitingForEtcdContainer"}
    values: _x5 1 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Learner", reason="CatchingUp"}
    values: _x6 1x8 stale
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-1", phase="Voter", reason="Serving"}
    values: _x15 1x44
  - series: etcd_server_is_learner{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: _x7 1x7 0x44
  - series: etcd_server_has_leader{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: _x7 1x52
  - series: process_start_time_seconds{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: _x7 420x52
  - series: etcd_mvcc_db_total_size_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: _x7 20000 700000000 1500000000x50
  - series: etcd_mvcc_db_total_size_in_use_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: _x7 20000 700000000 1500000000x50
  - series: etcd_server_quota_backend_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: _x7 2000000000x52
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", grpc_service="etcdserverpb.KV", grpc_method="Range", grpc_type="unary", grpc_code="Unavailable"}
    values: _x7 0+60x7 420x44
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-1", grpc_service="etcdserverpb.KV", grpc_method="Range", grpc_type="unary", grpc_code="OK"}
    values: _x14 0+60x45
  - series: grpc_server_handled_total{job="muster-etcd", namespace="shop", cluster="db", pod="db-0", grpc_service="etcdserverpb.Cluster", grpc_method="MemberPromote", grpc_type="unary", grpc_code="FailedPrecondition"}
    values: _x7 0+10x7 70x44
  promql_expr_test: *quiet

- name: a long defragmentation, and a fragmented file that is far from its quota
  interval: 1m
  input_series:
  - series: muster_operator_leading{job="muster-operator"}
    values: 1x30
  - series: muster_agent_seat{job="muster-agent", namespace="shop", cluster="db", pod="db-0", phase="Voter", reason="Defragmenting"}
    values: 1x30
  - series: etcd_server_quota_backend_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 8000000000x30
  - series: etcd_mvcc_db_total_size_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 2000000000x30
  - series: etcd_mvcc_db_total_size_in_use_in_bytes{job="muster-etcd", namespace="shop", cluster="db", pod="db-1"}
    values: 500000000x30
  promql_expr_test:
  - expr: ALERTS
    eval_time: 25m
    exp_samples: []

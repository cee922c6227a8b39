# The alerts of continuous backup. Time is in minutes.
rule_files: [../../../../deploy/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:

- name: a store that is down, beside an archiver with the longest interval and one that wakes
  interval: 1m
  input_series:
  - series: muster_archive_lag_seconds{job="muster-archiver", namespace="shop", cluster="db", schedule="nightly", pod="a"}
    values: 0+60x12 stale
  - series: muster_archive_lag_seconds{job="muster-archiver", namespace="shop", cluster="db", schedule="nightly", pod="b"}
    values: _x13 780+60x10
  - series: muster_archive_lag_seconds{job="muster-archiver", namespace="shop", cluster="slow", schedule="slow", pod="c"}
    values: 310x23
  - series: muster_archive_lag_seconds{job="muster-archiver", namespace="shop", cluster="woken", schedule="woken", pod="d"}
    values: _x15 86400 86460 5x6
  alert_rule_test:
  - alertname: MusterArchiveLag
    eval_time: 15m
    exp_alerts: []
  - alertname: MusterArchiveLag
    eval_time: 16m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: shop, cluster: db, schedule: nightly}
      exp_annotations:
        summary: A continuous backup is far behind.
        description: >-
          The writes to shop/db of the last 16m 0s are not in the store. Find the cause with: kubectl logs
          deployment/nightly-archiver --namespace shop
        failure_mode: Continuous backup falls behind
        runbook: docs/troubleshooting/failure-modes.md#continuous-backup-falls-behind

- name: an archiver without a pod, beside a cluster with another problem
  interval: 1m
  input_series:
  - series: muster_operator_cluster_problem{job="muster-operator", namespace="shop", cluster="db", condition="Archiving", reason="FailedCreate"}
    values: _x10 1x10
  - series: muster_operator_cluster_problem{job="muster-operator", namespace="shop", cluster="other", condition="BackedUp", reason="BackupFailed"}
    values: 1x20
  alert_rule_test:
  - alertname: MusterNotArchiving
    eval_time: 14m
    exp_alerts: []
  - alertname: MusterNotArchiving
    eval_time: 16m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db}
      exp_annotations:
        summary: Continuous backups are failing.
        description: >-
          The archiver of shop/db is behind or not running. Find the cause with: kubectl get etcdbackupschedules.etcd.etcd.io
          --namespace shop
        failure_mode: Continuous backup falls behind
        runbook: docs/troubleshooting/failure-modes.md#continuous-backup-falls-behind

- name: a gap is reported for an hour, and an archive without one never
  interval: 1m
  input_series:
  - series: muster_archive_last_gap_timestamp_seconds{job="muster-archiver", namespace="shop", cluster="db", schedule="nightly"}
    values: 0x9 600x70
  - series: muster_archive_last_gap_timestamp_seconds{job="muster-archiver", namespace="shop", cluster="whole", schedule="whole"}
    values: 0x80
  alert_rule_test:
  - alertname: MusterArchiveGap
    eval_time: 11m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, schedule: nightly}
      exp_annotations:
        summary: A continuous backup has a new gap.
        description: >-
          Some revisions of shop/db were not archived and cannot be restored. See which with: kubectl muster backups db
          --namespace shop
        failure_mode: Continuous backup has a gap
        runbook: docs/troubleshooting/failure-modes.md#continuous-backup-has-a-gap
  - alertname: MusterArchiveGap
    eval_time: 71m
    exp_alerts: []

- name: a store that refuses each deletion, beside one that failed once and one that is down
  interval: 1m
  input_series:
  - series: muster_archive_store_errors_total{job="muster-archiver", namespace="shop", cluster="db", schedule="db"}
    values: 0x9 1x9 2x9 3x9 4x9 5x9 6x9 7x9 8x9
  - series: muster_archive_lag_seconds{job="muster-archiver", namespace="shop", cluster="db", schedule="db"}
    values: 5x89
  - series: muster_archive_store_errors_total{job="muster-archiver", namespace="shop", cluster="once", schedule="once"}
    values: 0x9 3x79
  - series: muster_archive_lag_seconds{job="muster-archiver", namespace="shop", cluster="once", schedule="once"}
    values: 5x89
  - series: muster_archive_store_errors_total{job="muster-archiver", namespace="shop", cluster="down", schedule="down"}
    values: 0+6x89
  - series: muster_archive_lag_seconds{job="muster-archiver", namespace="shop", cluster="down", schedule="down"}
    values: 0+60x89
  alert_rule_test:
  - alertname: MusterArchiveStoreErrors
    eval_time: 69m
    exp_alerts: []
  - alertname: MusterArchiveStoreErrors
    eval_time: 70m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: shop, cluster: db, schedule: db}
      exp_annotations:
        summary: An archiver's requests to its store keep failing.
        description: >-
          The continuous backup of shop/db is current, but may not be pruned. See the store's error with: kubectl logs
          deployment/db-archiver --namespace shop
        failure_mode: Continuous backup is not pruned
        runbook: docs/troubleshooting/failure-modes.md#continuous-backup-is-not-pruned

# Written by `make golden`: the statuses that the operator gives an EtcdBackupSchedule.
archiver-failing:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 2
    name: nightly
  spec:
    continuous: {}
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: >-
        Deployment nightly-archiver exists and does not belong to this schedule. Delete
        the Deployment, or use a different schedule name.
      observedGeneration: 2
      reason: ForeignObject
      status: "False"
      type: Archiving
    message: >-
      Deployment nightly-archiver exists and does not belong to this schedule. Delete
      the Deployment, or use a different schedule name.
    observedGeneration: 2
cluster-hibernated:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    message: EtcdCluster db is hibernated. The backup starts once it is scaled up.
    observedGeneration: 1
    reason: Hibernated
cluster-paused:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    message: "EtcdCluster db has spec.paused: true. The backup starts once it is resumed."
    observedGeneration: 1
    reason: Paused
corrected:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 3
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
    timeZone: Europe/Vienna
  status:
    observedGeneration: 3
deleting:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    deletionTimestamp: "2025-01-01T00:00:00Z"
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    message: "EtcdBackupSchedule nightly has begun no backup in time: a successful backup was due by 2025-01-02T01:00:00Z. Check `kubectl describe cronjob nightly`."
    observedGeneration: 1
    reason: BackupOverdue
failing:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    lastFailure: "once: The store denied access."
    observedGeneration: 1
failing-cluster-paused:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    lastFailure: "once: The store denied access."
    message: "EtcdCluster db has spec.paused: true. The backup starts once it is resumed."
    observedGeneration: 1
    reason: Paused
invalid:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 2
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
    timeZone: Europe/Viena
  status:
    message: "Backups cannot be scheduled: cannot apply CronJob nightly: unknown time zone Europe/Viena."
    observedGeneration: 2
    reason: RefusedByKubernetes
invalid-stale:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 3
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
    timeZone: Europe/Vienna
  status:
    message: "Backups cannot be scheduled: cannot apply CronJob nightly: unknown time zone Europe/Viena."
    observedGeneration: 2
    reason: RefusedByKubernetes
new:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    observedGeneration: -1
overdue:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    message: "EtcdBackupSchedule nightly has begun no backup in time: a successful backup was due by 2025-01-02T01:00:00Z. Check `kubectl describe cronjob nightly`."
    observedGeneration: 1
    reason: BackupOverdue
scheduled:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    observedGeneration: 1
succeeding:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    lastCompletedAt: "2025-01-01T00:00:00Z"
    observedGeneration: 1
suspended:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 2
    name: nightly
  spec:
    schedule: 0 3 * * *
    suspend: true
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    lastFailure: "once: The store denied access."
    observedGeneration: 2
without-cluster:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackupSchedule
  metadata:
    generation: 1
    name: nightly
  spec:
    schedule: 0 3 * * *
    template:
      clusterName: db
      store:
        url: s3://bucket
  status:
    message: EtcdCluster db does not exist in this namespace. The backup starts once it does.
    observedGeneration: 1
    reason: ClusterNotRunning

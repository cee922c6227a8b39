# Written by `make golden`: the statuses that the operator gives an EtcdBackup.
completed:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
  status:
    completedAt: "2025-01-01T00:00:00Z"
    duration: 0s
    phase: Completed
    size: 20.0Ki
    snapshot:
      clusterID: "0000000000000007"
      encrypted: false
      etcdVersion: "3.6.16"
      key: ns/db/20250101T000000Z-12
      revision: 12
      sha256: abababababababababababababababababababababababababababababababab
      size: 20512
      storedSize: 900
      takenAt: "2025-01-01T00:00:00Z"
      verified: false
    startedAt: "2025-01-01T00:00:00Z"
deleting:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    deletionTimestamp: "2025-01-01T00:00:00Z"
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
  status:
    completedAt: "2025-01-01T00:00:00Z"
    duration: 0s
    phase: Completed
    size: 20.0Ki
    snapshot:
      clusterID: "0000000000000007"
      encrypted: false
      etcdVersion: "3.6.16"
      key: ns/db/20250101T000000Z-12
      revision: 12
      sha256: abababababababababababababababababababababababababababababababab
      size: 20512
      storedSize: 900
      takenAt: "2025-01-01T00:00:00Z"
      verified: false
    startedAt: "2025-01-01T00:00:00Z"
doubtful:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
  status:
    completedAt: "2025-01-01T00:00:00Z"
    duration: 0s
    message: >-
      No quorum confirmed this snapshot, so it may be missing writes. It is kept, but
      does not count as a successful backup.
    phase: Completed
    reason: SnapshotDoubtful
    size: 20.0Ki
    snapshot:
      clusterID: "0000000000000007"
      doubtful: true
      encrypted: false
      etcdVersion: "3.6.16"
      key: ns/db/20250101T000000Z-12
      revision: 12
      sha256: abababababababababababababababababababababababababababababababab
      size: 20512
      storedSize: 900
      takenAt: "2025-01-01T00:00:00Z"
      verified: false
    startedAt: "2025-01-01T00:00:00Z"
failed:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
  status:
    completedAt: "2025-01-01T00:00:00Z"
    duration: 0s
    message: The store denied access.
    phase: Failed
    reason: StoreRefused
    startedAt: "2025-01-01T00:00:00Z"
new:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
pending:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
  status:
    phase: Pending
retrying:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
  status:
    message: The store denied access. Retrying.
    phase: Running
    reason: StoreRefused
    startedAt: "2025-01-01T00:00:00Z"
running:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
  status:
    phase: Running
    startedAt: "2025-01-01T00:00:00Z"
without-cluster:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdBackup
  metadata:
    generation: 1
    name: once
  spec:
    clusterName: db
    store:
      url: s3://bucket
  status:
    message: EtcdCluster db does not exist in this namespace. The backup starts once it does.
    phase: Pending
    reason: ClusterNotRunning

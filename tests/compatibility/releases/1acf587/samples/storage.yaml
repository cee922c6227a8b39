apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  storage:
    size: 20Gi
    storageClassName: fast
    whenDeleted: Delete
    whenScaled: Delete

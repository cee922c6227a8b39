# Sets the size and StorageClass of the PVCs. A PVC is deleted when a scale-down
# removes its member, or when the EtcdCluster is deleted.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  network:
    httpPort: 2378
  storage:
    size: 20Gi
    storageClassName: fast
    whenDeleted: Delete
    whenScaled: Delete

# A single member with the default version and storage: etcd 3.6, and an 8Gi PVC
# of the default StorageClass that is kept when the EtcdCluster is deleted.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 1
  network:
    httpPort: 2378

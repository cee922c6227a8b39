# Stores the data in emptyDir volumes, for tests and caches. A deleted pod
# rejoins as a new member. If all pods are lost at once, so is the data.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  network:
    httpPort: 2378
  storage:
    ephemeral:
      sizeLimit: 4Gi

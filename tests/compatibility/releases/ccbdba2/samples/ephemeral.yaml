apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  storage:
    ephemeral:
      sizeLimit: 2Gi

# Three members, so the cluster tolerates the failure of any one of them.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  version: 3.6.18
  network:
    # Moves the JSON gateway off port 2379, which makes gRPC faster.
    httpPort: 2378
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi
  etcdOptions:
    - --quota-backend-bytes=4294967296

# One member per zone, on nodes dedicated to etcd.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  network:
    httpPort: 2378
  podTemplate:
    metadata:
      annotations:
        example.com/team: storage
    spec:
      nodeSelector:
        example.com/pool: etcd
      tolerations:
        - key: example.com/etcd
          operator: Exists
          effect: NoSchedule
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              etcd.etcd.io/cluster: etcd

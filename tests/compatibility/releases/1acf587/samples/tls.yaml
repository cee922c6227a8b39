apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
spec:
  size: 3
  tls:
    dnsNames:
      - etcd.example.com
    certificateDuration: 90d

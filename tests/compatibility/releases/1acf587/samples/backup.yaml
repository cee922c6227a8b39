apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdBackup
metadata:
  name: once
spec:
  clusterName: etcd
  store:
    url: s3://BUCKET/etcd
    secretName: store-credentials
    settings:
      AWS_REGION: eu-central-1

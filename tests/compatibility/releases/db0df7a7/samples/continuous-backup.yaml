# Nightly snapshots of the cluster etcd, and every change in between. Replace
# BUCKET, and create the Secret as in docs/guides/backup-stores.md.
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdBackupSchedule
metadata:
  name: continuous
spec:
  schedule: 0 3 * * *
  retention:
    daily: 7
  continuous:
    interval: 10s
    window: 72h
  template:
    clusterName: etcd
    store:
      url: s3://BUCKET/etcd
      secretName: store-credentials
      settings:
        AWS_REGION: eu-central-1

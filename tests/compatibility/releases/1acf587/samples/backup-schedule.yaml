apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdBackupSchedule
metadata:
  name: nightly
spec:
  schedule: 0 3 * * *
  timeZone: Europe/Vienna
  retention:
    daily: 7
    monthly: 12
  template:
    clusterName: etcd
    store:
      claimName: backups

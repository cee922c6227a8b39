# A nightly backup to the PVC "backups", which you must create. Keeps 7 daily
# and 12 monthly snapshots.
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

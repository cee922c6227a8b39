# A PVC for snapshots, and one backup of the cluster etcd to it.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 8Gi
---
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdBackup
metadata:
  name: once
spec:
  clusterName: etcd
  store:
    claimName: backups

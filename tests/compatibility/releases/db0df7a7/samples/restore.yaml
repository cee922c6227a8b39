# A new cluster restored from the EtcdBackup "once".
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: restored
spec:
  size: 3
  network:
    httpPort: 2378
  bootstrap:
    restore:
      backupName: once

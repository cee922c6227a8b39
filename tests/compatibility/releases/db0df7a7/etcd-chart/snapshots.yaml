auth: {rbac: {create: true, existingSecret: root, existingSecretPasswordKey: password}}
tls: {mode: CertManager, issuerRef: {name: ca}}
disasterRecovery:
  enabled: true
  url: s3://backups/etcd
  existingSecret: store
  cronjob: {schedule: "0 * * * *", snapshotHistoryLimit: 24}
startFromSnapshot: {enabled: true}

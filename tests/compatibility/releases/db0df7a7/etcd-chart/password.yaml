auth: {rbac: {create: true, rootPassword: second-secret, previousRootPassword: first-secret}}
disasterRecovery:
  enabled: true
  pvc: {existingClaim: backups, subPath: etcd}
leaderChange: Assisted
logFormat: json
bitnamiLabels: true

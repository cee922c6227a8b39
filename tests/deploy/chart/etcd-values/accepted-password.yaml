# A root password without TLS, and nightly snapshots on a PVC.
auth:
  rbac: {create: true, allowNoneAuthentication: false, rootPassword: open-sesame}
  token: {type: simple}
disasterRecovery:
  enabled: true
  cronjob: {schedule: "0 3 * * *", snapshotHistoryLimit: 7, resources: {limits: {}, requests: {}}}
  pvc: {existingClaim: snapshots, size: 2Gi}

auth: {rbac: {create: true, existingSecret: db-etcd}}
disasterRecovery: {enabled: true, pvc: {existingClaim: own}}
startFromSnapshot: {enabled: true, existingClaim: old, latestOf: staging/db-etcd}

# The password and the bucket's credentials are in the user's Secrets, and a new cluster starts from the latest snapshot.
auth:
  rbac: {create: true, existingSecret: root}
disasterRecovery: {enabled: true, url: s3://backups/etcd, existingSecret: store}
startFromSnapshot: {enabled: true}
service: {type: NodePort}
pdb: {minAvailable: 51%}

# Written for an early version of Bitnami's chart, and never tidied.
auth: {rbac: {enabled: false}}
statefulset: {replicaCount: 5}
resources: {limits: {}, requests: {}}
tolerations: {}
podLabels: []
metrics:
terminationGracePeriodSeconds: 45s
persistentVolumeClaimRetentionPolicy: {enabled: true, whenScaled: Retain, whenDeleted: Retain}

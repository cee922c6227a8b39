# What a missing value means. Helm removes a value that is set to null, and a whole group with it. Every other value is then empty.
# A group is filled in before its values: `pdb: null` gives the default, and `pdb.create: null` turns the budget off.
agent: {}
agent.image: {registry: registry.invalid/muster}
agent.image.repository: agent
auth: {}
auth.rbac: {}
clusterDomain: cluster.local
disasterRecovery: {}
disasterRecovery.cronjob: {}
disasterRecovery.cronjob.historyLimit: 1
disasterRecovery.cronjob.schedule: "*/30 * * * *"
disasterRecovery.cronjob.snapshotHistoryLimit: 48
disasterRecovery.pvc: {}
earlyCompaction: true
handOver: false
image: {}
image.pullPolicy: IfNotPresent
image.repository: etcd-development/etcd
image.tag: v3.6.18
metrics: {}
metrics.enabled: false
metrics.podMonitor: {}
networkPolicy: {enabled: true}
networkPolicy.enabled: false
pdb: {create: true}
persistence: {}
persistence.accessModes: [ReadWriteOnce]
persistence.enabled: true
persistence.size: 8Gi
podSecurityContext: {}
replicaCount: 3
service: {}
service.type: ClusterIP
startFromSnapshot: {}
tls: {}
tls.clientCertificates: Required
tls.mode: Disabled
upgradeCheck: {}
upgradeCheck.override: false
upgradeCheck.timeoutSeconds: 30
volumePermissions: {}
volumePermissions.image: {registry: docker.io}
volumePermissions.image.repository: library/busybox
volumePermissions.image.tag: "1.37"
# Switches that are on in Bitnami's chart.
auth.token.enabled: true
containerSecurityContext: {}
containerSecurityContext.enabled: true
preUpgradeJob.enabled: true

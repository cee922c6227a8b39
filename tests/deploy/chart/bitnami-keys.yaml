# The name of every value of Bitnami's etcd chart, from version 8.0 to 12.0, with a setting that asks for something.
affinity: {nodeAffinity: {}}
args: [other]
auth.client.caFilename: other
auth.client.certFilename: other
auth.client.certKeyFilename: other
auth.client.enableAuthentication: true
auth.client.existingSecret: other
auth.client.secureTransport: true
auth.client.useAutoTLS: true
auth.peer.caFilename: other
auth.peer.certFilename: other
auth.peer.certKeyFilename: other
auth.peer.enableAuthentication: true
auth.peer.existingSecret: other
auth.peer.secureTransport: true
auth.peer.useAutoTLS: true
auth.rbac.allowNoneAuthentication: false
auth.rbac.create: true
auth.rbac.existingSecret: other
auth.rbac.existingSecretPasswordKey: other
auth.rbac.rootPassword: other
auth.token.enabled: false
auth.token.privateKey.existingSecret: other
auth.token.privateKey.filename: other
auth.token.signMethod: other
auth.token.ttl: other
auth.token.type: other
autoCompactionMode: revision
autoCompactionRetention: '7'
automountServiceAccountToken: true
clusterDomain: other
command: [other]
commonAnnotations: {a: b}
commonLabels: {a: b}
configuration: other
containerPorts.client: 7
containerPorts.metrics: 7
containerPorts.peer: 7
containerSecurityContext.allowPrivilegeEscalation: true
containerSecurityContext.capabilities.drop: [other]
containerSecurityContext.enabled: false
containerSecurityContext.privileged: true
containerSecurityContext.readOnlyRootFilesystem: false
containerSecurityContext.runAsGroup: 7
containerSecurityContext.runAsNonRoot: false
containerSecurityContext.runAsUser: 7
containerSecurityContext.seLinuxOptions: {a: b}
containerSecurityContext.seccompProfile.type: other
customLivenessProbe: {a: b}
customReadinessProbe: {a: b}
customStartupProbe: {a: b}
defrag.cronjob.activeDeadlineSeconds: other
defrag.cronjob.annotations: {a: b}
defrag.cronjob.args: [other]
defrag.cronjob.command: [other]
defrag.cronjob.concurrencyPolicy: other
defrag.cronjob.containerSecurityContext.allowPrivilegeEscalation: true
defrag.cronjob.containerSecurityContext.capabilities.drop: [other]
defrag.cronjob.containerSecurityContext.enabled: false
defrag.cronjob.containerSecurityContext.privileged: true
defrag.cronjob.containerSecurityContext.readOnlyRootFilesystem: false
defrag.cronjob.containerSecurityContext.runAsGroup: 7
defrag.cronjob.containerSecurityContext.runAsNonRoot: false
defrag.cronjob.containerSecurityContext.runAsUser: 7
defrag.cronjob.containerSecurityContext.seLinuxOptions: {a: b}
defrag.cronjob.containerSecurityContext.seccompProfile.type: other
defrag.cronjob.extraEnvVars: [other]
defrag.cronjob.extraEnvVarsCM: other
defrag.cronjob.extraEnvVarsSecret: other
defrag.cronjob.failedJobsHistoryLimit: 7
defrag.cronjob.labels: {a: b}
defrag.cronjob.nodeSelector: {a: b}
defrag.cronjob.podAnnotations: {a: b}
defrag.cronjob.podLabels: {a: b}
defrag.cronjob.podSecurityContext.enabled: false
defrag.cronjob.podSecurityContext.fsGroup: 7
defrag.cronjob.podSecurityContext.fsGroupChangePolicy: other
defrag.cronjob.podSecurityContext.supplementalGroups: [other]
defrag.cronjob.podSecurityContext.sysctls: [other]
defrag.cronjob.resources: {a: b}
defrag.cronjob.resourcesPreset: other
defrag.cronjob.restartPolicy: other
defrag.cronjob.schedule: other
defrag.cronjob.serviceAccountName: other
defrag.cronjob.startingDeadlineSeconds: other
defrag.cronjob.successfulJobsHistoryLimit: 7
defrag.cronjob.suspend: true
defrag.cronjob.tolerations: [other]
defrag.enabled: true
diagnosticMode.args: [other]
diagnosticMode.command: [other]
diagnosticMode.enabled: true
disasterRecovery.cronjob.command: [other]
disasterRecovery.cronjob.containerSecurityContext.allowPrivilegeEscalation: true
disasterRecovery.cronjob.containerSecurityContext.capabilities.drop: [other]
disasterRecovery.cronjob.containerSecurityContext.enabled: false
disasterRecovery.cronjob.containerSecurityContext.privileged: true
disasterRecovery.cronjob.containerSecurityContext.readOnlyRootFilesystem: false
disasterRecovery.cronjob.containerSecurityContext.runAsGroup: 7
disasterRecovery.cronjob.containerSecurityContext.runAsNonRoot: false
disasterRecovery.cronjob.containerSecurityContext.runAsUser: 7
disasterRecovery.cronjob.containerSecurityContext.seLinuxOptions: {a: b}
disasterRecovery.cronjob.containerSecurityContext.seccompProfile.type: other
disasterRecovery.cronjob.historyLimit: 7
disasterRecovery.cronjob.nodeSelector: {a: b}
disasterRecovery.cronjob.podAnnotations: {a: b}
disasterRecovery.cronjob.podLabels: {a: b}
disasterRecovery.cronjob.podSecurityContext.enabled: false
disasterRecovery.cronjob.podSecurityContext.fsGroup: 7
disasterRecovery.cronjob.podSecurityContext.fsGroupChangePolicy: other
disasterRecovery.cronjob.podSecurityContext.supplementalGroups: [other]
disasterRecovery.cronjob.podSecurityContext.sysctls: [other]
disasterRecovery.cronjob.resources.limits: {a: b}
disasterRecovery.cronjob.resources.requests: {a: b}
disasterRecovery.cronjob.resourcesPreset: other
disasterRecovery.cronjob.schedule: other
disasterRecovery.cronjob.serviceAccountName: other
disasterRecovery.cronjob.snapshotHistoryLimit: 7
disasterRecovery.cronjob.snapshotsDir: other
disasterRecovery.cronjob.tolerations: [other]
disasterRecovery.enabled: false
disasterRecovery.pvc.existingClaim: other
disasterRecovery.pvc.size: other
disasterRecovery.pvc.storageClassName: other
disasterRecovery.pvc.subPath: other
existingConfigmap: other
extraDeploy: [other]
extraEnvVars: [{name: A, value: b}]
extraEnvVarsCM: other
extraEnvVarsSecret: other
extraVolumeClaimTemplates: [other]
extraVolumeMounts: [{mountPath: /extra, name: data}]
extraVolumes: [{name: extra}]
fullnameOverride: other
global.compatibility.openshift.adaptSecurityContext: force
global.defaultStorageClass: other
global.imagePullSecrets: [other]
global.imageRegistry: other
global.security.allowInsecureImages: true
global.storageClass: other
hostAliases: [other]
image.debug: true
image.digest: other
image.pullPolicy: Always
image.pullSecrets: [other]
image.registry: other
image.repository: other
image.tag: v3.5.37
initContainers: [{image: 'example.com/extra:1', name: extra}]
initialClusterState: other
initialClusterToken: other
kubeVersion: other
lifecycleHooks: {a: b}
livenessProbe.enabled: false
livenessProbe.failureThreshold: 7
livenessProbe.initialDelaySeconds: 7
livenessProbe.periodSeconds: 7
livenessProbe.successThreshold: 7
livenessProbe.timeoutSeconds: 7
logLevel: debug
maxProcs: other
metrics.enabled: false
metrics.podAnnotations: {a: b}
metrics.podMonitor.additionalLabels: {a: b}
metrics.podMonitor.enabled: false
metrics.podMonitor.interval: other
metrics.podMonitor.namespace: other
metrics.podMonitor.relabelings: [other]
metrics.podMonitor.scheme: other
metrics.podMonitor.scrapeTimeout: other
metrics.podMonitor.tlsConfig: {a: b}
metrics.prometheusRule.additionalLabels: {a: b}
metrics.prometheusRule.enabled: true
metrics.prometheusRule.namespace: other
metrics.prometheusRule.rules: [other]
metrics.useSeparateEndpoint: true
nameOverride: other
namespaceOverride: other
networkPolicy.allowExternal: false
networkPolicy.allowExternalEgress: false
networkPolicy.enabled: false
networkPolicy.extraEgress: [other]
networkPolicy.extraIngress: [other]
networkPolicy.ingressNSMatchLabels: {a: b}
networkPolicy.ingressNSPodMatchLabels: {a: b}
nodeAffinityPreset.key: other
nodeAffinityPreset.type: other
nodeAffinityPreset.values: [other]
nodeSelector: {a: b}
pdb.create: false
pdb.maxUnavailable: 2
pdb.minAvailable: 2
persistence.accessModes: [other]
persistence.annotations: {a: b}
persistence.enabled: false
persistence.labels: {a: b}
persistence.selector: {a: b}
persistence.size: 7Gi
persistence.storageClass: other
persistentVolumeClaimRetentionPolicy.enabled: true
persistentVolumeClaimRetentionPolicy.whenDeleted: other
persistentVolumeClaimRetentionPolicy.whenScaled: other
podAffinityPreset: other
podAnnotations: {a: b}
podAntiAffinityPreset: hard
podLabels: {a: b}
podManagementPolicy: other
podSecurityContext.enabled: false
podSecurityContext.fsGroup: 7
podSecurityContext.fsGroupChangePolicy: other
podSecurityContext.supplementalGroups: [other]
podSecurityContext.sysctls: [other]
preUpgradeJob.affinity: {a: b}
preUpgradeJob.annotations: {a: b}
preUpgradeJob.containerSecurityContext.allowPrivilegeEscalation: true
preUpgradeJob.containerSecurityContext.capabilities.add: [other]
preUpgradeJob.containerSecurityContext.capabilities.drop: [other]
preUpgradeJob.containerSecurityContext.enabled: false
preUpgradeJob.containerSecurityContext.privileged: true
preUpgradeJob.containerSecurityContext.readOnlyRootFilesystem: false
preUpgradeJob.containerSecurityContext.runAsGroup: 7
preUpgradeJob.containerSecurityContext.runAsNonRoot: false
preUpgradeJob.containerSecurityContext.runAsUser: 7
preUpgradeJob.containerSecurityContext.seLinuxOptions: {a: b}
preUpgradeJob.containerSecurityContext.seccompProfile.type: other
preUpgradeJob.enabled: false
preUpgradeJob.nodeAffinityPreset.key: other
preUpgradeJob.nodeAffinityPreset.type: other
preUpgradeJob.nodeAffinityPreset.values: [other]
preUpgradeJob.nodeSelector: {a: b}
preUpgradeJob.podAffinityPreset: other
preUpgradeJob.podAnnotations: {a: b}
preUpgradeJob.podAntiAffinityPreset: other
preUpgradeJob.podLabels: {a: b}
preUpgradeJob.podSecurityContext.enabled: false
preUpgradeJob.podSecurityContext.fsGroup: 7
preUpgradeJob.podSecurityContext.fsGroupChangePolicy: other
preUpgradeJob.podSecurityContext.supplementalGroups: [other]
preUpgradeJob.podSecurityContext.sysctls: [other]
preUpgradeJob.resources: {a: b}
preUpgradeJob.resourcesPreset: other
preUpgradeJob.startDelay: other
preUpgradeJob.tolerations: [other]
priorityClassName: other
readinessProbe.enabled: false
readinessProbe.failureThreshold: 7
readinessProbe.initialDelaySeconds: 7
readinessProbe.periodSeconds: 7
readinessProbe.successThreshold: 7
readinessProbe.timeoutSeconds: 7
removeMemberOnContainerTermination: false
replicaCount: 7
resources.limits: {a: b}
resources.requests: {a: b}
resourcesPreset: other
runtimeClassName: other
schedulerName: other
service.annotations: {a: b}
service.clientPortNameOverride: other
service.clusterIP: other
service.enabled: false
service.externalIPs: [other]
service.externalTrafficPolicy: Local
service.extraPorts: [other]
service.headless.annotations: {a: b}
service.loadBalancerClass: other
service.loadBalancerIP: other
service.loadBalancerSourceRanges: [other]
service.metricsPortNameOverride: other
service.nodePorts.client: 30007
service.nodePorts.metrics: other
service.nodePorts.peer: other
service.peerPortNameOverride: other
service.ports.client: 7
service.ports.metrics: 7
service.ports.peer: 7
service.sessionAffinity: other
service.sessionAffinityConfig: {a: b}
service.type: NodePort
serviceAccount.annotations: {a: b}
serviceAccount.automountServiceAccountToken: true
serviceAccount.create: false
serviceAccount.labels: {a: b}
serviceAccount.name: other
shareProcessNamespace: true
sidecars: [{image: 'example.com/extra:1', name: extra}]
startFromSnapshot.enabled: false
startFromSnapshot.existingClaim: other
startFromSnapshot.snapshotFilename: other
startupProbe.enabled: true
startupProbe.failureThreshold: 7
startupProbe.initialDelaySeconds: 7
startupProbe.periodSeconds: 7
startupProbe.successThreshold: 7
startupProbe.timeoutSeconds: 7
terminationGracePeriodSeconds: 70
tolerations: [other]
topologySpreadConstraints: [{topologyKey: rack}]
updateStrategy.type: other
usePasswordFiles: false
volumePermissions.enabled: false
volumePermissions.image.digest: other
volumePermissions.image.pullPolicy: other
volumePermissions.image.pullSecrets: [other]
volumePermissions.image.registry: other
volumePermissions.image.repository: other
volumePermissions.image.tag: other
volumePermissions.resources.limits: {a: b}
volumePermissions.resources.requests: {a: b}
volumePermissions.resourcesPreset: other

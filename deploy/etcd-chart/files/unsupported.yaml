# Values of Bitnami's chart that ask for something that this chart does not do. Each fails unless it is empty, false, or the value
# under `only`.
- values: [auth.rbac.create, auth.rbac.enabled, auth.rbac.rootPassword, auth.rbac.existingSecret]
  instead: this chart has no etcd users. Set it to false or an empty value, and use mutual TLS (tls.mode), or use the operator, which has spec.auth and spec.users
- values: [auth.rbac.allowNoneAuthentication]
  only: true
  instead: this chart has no etcd users. Set it to true, and use mutual TLS (tls.mode), or use the operator, which has spec.auth and spec.users
- values: [auth.client.secureTransport, auth.client.enableAuthentication, auth.peer.secureTransport, auth.peer.enableAuthentication]
  instead: remove it, and set tls.mode to CertManager or Secrets, which secures clients and peers
- values: [startFromSnapshot.enabled, disasterRecovery.enabled]
  instead: only the operator takes and restores backups. To start from the PVCs of another chart, set adoptVolumes
- values: [defrag.enabled]
  instead: remove it; the agents defragment when needed
- values: [configuration, existingConfigmap, extraEnvVarsCM, extraEnvVarsSecret, command, args, maxProcs]
  instead: put the settings into extraEnvVars or etcdOptions
- values: [lifecycleHooks, customLivenessProbe, customReadinessProbe, customStartupProbe, diagnosticMode.enabled, shareProcessNamespace]
  instead: remove it; the agent starts, probes and stops etcd
- values: [extraVolumes, extraVolumeMounts, extraVolumeClaimTemplates, initContainers, sidecars]
  instead: remove it, or use the operator, which has spec.podTemplate
- values: [extraDeploy, namespaceOverride]
  instead: remove it, and use a parent chart or Helm's --namespace
- values: [podAffinityPreset, nodeAffinityPreset.type]
  instead: set affinity or nodeSelector
- values: [resourcesPreset]
  only: none
  instead: set resources
- values: [containerSecurityContext.runAsUser, containerSecurityContext.runAsGroup, containerSecurityContext.privileged]
  instead: set podSecurityContext; the containers are always unprivileged
- values: [statefulset.replicaCount]
  instead: set replicaCount
- values: [updateStrategy.type]
  only: RollingUpdate
  instead: remove it; the check before an upgrade relies on a complete rolling update
- values: [updateStrategy.rollingUpdate]
  instead: remove it; the check before an upgrade relies on a complete rolling update
- values: [podManagementPolicy]
  only: Parallel
  instead: remove it; the agents decide the order in which members join
- values: [persistentVolumeClaimRetentionPolicy.enabled]
  instead: remove it; this chart never deletes a PVC. The operator has spec.storage.whenDeleted and whenScaled
- values: [persistence.existingClaim]
  instead: name the PVCs data-NAME-0, data-NAME-1 and so on, and set adoptVolumes if they have data
- values: [service.port, service.ports.client, containerPorts.client]
  only: 2379
  instead: the client port is 2379
- values: [service.peerPort, service.ports.peer, containerPorts.peer]
  only: 2380
  instead: the peer port is 2380
- values: [service.enabled, serviceAccount.create]
  only: true
  instead: remove it; the agents need this object
- values: [service.clusterIP, service.loadBalancerIP, service.externalIPs, service.extraPorts, service.clientPortNameOverride,
    service.peerPortNameOverride, service.nodePorts.peer]
  instead: create a Service of your own that selects the label etcd.etcd.io/cluster
- values: [service.headless.annotations, serviceAccount.name, serviceAccount.annotations, serviceAccount.labels]
  instead: remove it, and use commonLabels or commonAnnotations; the ServiceAccount is NAME-agent
- values: [networkPolicy.allowExternal, networkPolicy.allowExternalEgress]
  only: true
  instead: set networkPolicy.enabled to false and write your own policy, or use the operator, which has spec.network.clientsFrom
- values: [networkPolicy.extraIngress, networkPolicy.extraEgress]
  instead: create a further NetworkPolicy that selects the label etcd.etcd.io/cluster
- values: [metrics.prometheusRule.enabled, metrics.podMonitor.relabelings]
  instead: remove it; deploy/monitoring of Muster's repository has alerts that fit the PodMonitor

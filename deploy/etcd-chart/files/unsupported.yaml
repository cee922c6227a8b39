# Values of Bitnami's chart that ask for something that this chart does not do. A value passes if it is empty, false, or equal to
# `only`. An entry applies only while the value under `when` is set, and the one under `unless` is not. VALUES. is the prefix in a parent.
# A refusal advises turning the value off, unless that would admit more clients: then `set` has the settings. It and a refusal's `instead` are templates.

refused:
  - values: [auth.client.secureTransport, auth.client.enableAuthentication, auth.peer.secureTransport, auth.peer.enableAuthentication,
      auth.tls.enabled]
    unless: tls.mode
    instead: It is accepted together with VALUES.tls.mode, which demands certificates from clients and peers.{{ include "muster-etcd.offerPasswordOnly" . }}
    set: &tls '{{ include "muster-etcd.tlsSettings" . }}'
  - values: [auth.client.existingSecret, auth.peer.existingSecret]
    unless: tls.mode
    instead: So that your certificates stay valid, first issue etcd's three from the same CA (docs/guides/etcd-chart.md#bring-your-certificates).
    set: *tls
  - values: &automatic [auth.client.useAutoTLS, auth.peer.useAutoTLS]
    unless: tls.mode
    instead: TLS needs VALUES.tls.mode.
    set: *tls
  - values: *automatic
    instead: &certificates etcd's certificates come from cert-manager or tls.secretNames.
  - values: [disasterRecovery.cronjob.command]
    when: disasterRecovery.enabled
    instead: The CronJob runs muster-backup, which can also upload to disasterRecovery.url.
  - values: [disasterRecovery.cronjob.snapshotsDir]
    only: /snapshots
    when: disasterRecovery.enabled
    instead: Choose the folder with disasterRecovery.pvc.subPath.
  - values: [configuration, existingConfigmap, extraEnvVarsCM, extraEnvVarsSecret, command, args, maxProcs]
    instead: Put the settings into extraEnvVars or etcdOptions, and a root password into auth.rbac.
  - values: [lifecycleHooks, customLivenessProbe, customReadinessProbe, customStartupProbe, diagnosticMode.enabled, shareProcessNamespace]
    instead: The agent starts, probes and stops etcd.
  - values: [extraVolumeClaimTemplates]
    instead: A member has one PVC. Mount other volumes with extraVolumes.
  - values: [extraDeploy]
    instead: Put these objects into a parent chart.
  - values: [namespaceOverride]
    instead: Use Helm's --namespace.
  - values: [podAffinityPreset, nodeAffinityPreset.type]
    unless: affinity
    instead: Write the rule in affinity, which takes precedence.
  - values: [resourcesPreset]
    only: none
    unless: resources
    instead: Write the sizes in resources, which takes precedence.
  - values: [containerSecurityContext.privileged]
    when: containerSecurityContext.enabled
    instead: &confined etcd always runs without privileges or capabilities, on a read-only root file system.
  - values: [containerSecurityContext.seccompProfile.type]
    only: RuntimeDefault
    when: containerSecurityContext.enabled
    unless: podSecurityContext.seccompProfile
    instead: &pod Set it in podSecurityContext, because etcd and the agent share their files.
  - values: [containerSecurityContext.seLinuxOptions]
    when: containerSecurityContext.enabled
    unless: podSecurityContext.seLinuxOptions
    instead: *pod
  - values: [updateStrategy.type]
    only: RollingUpdate
    instead: &rolling The check before an upgrade relies on a complete rolling update.
  - values: [updateStrategy.rollingUpdate]
    instead: *rolling
  - values: [podManagementPolicy]
    only: Parallel
    instead: The agents decide the order in which members join.
  - values: [persistentVolumeClaimRetentionPolicy.whenDeleted, persistentVolumeClaimRetentionPolicy.whenScaled]
    only: Retain
    when: persistentVolumeClaimRetentionPolicy.enabled
    instead: This chart never deletes a PVC. The operator has spec.storage.whenDeleted and whenScaled.
  - values: [persistence.existingClaim]
    instead: Name the PVCs data-NAME-0, data-NAME-1 and so on, and set adoptVolumes if they have data.
  - values: [service.port, service.ports.client, containerPorts.client]
    only: 2379
    instead: The client port cannot change.
  - values: [service.peerPort, service.ports.peer, containerPorts.peer]
    only: 2380
    instead: The peer port cannot change.
  - values: [service.enabled]
    only: true
    instead: The agents need this object.
  - values: [service.clusterIP, service.loadBalancerIP, service.externalIPs, service.extraPorts, service.clientPortNameOverride,
      service.peerPortNameOverride, service.metricsPortNameOverride, service.nodePorts.peer, service.nodePorts.metrics,
      service.sessionAffinityConfig]
    instead: &service Create a Service of your own that selects the label etcd.etcd.io/cluster.
  - values: [service.sessionAffinity]
    only: None
    instead: *service
  - values: [service.headless.annotations, serviceAccount.annotations, serviceAccount.labels]
    instead: Use commonLabels or commonAnnotations.
  - values: [serviceAccount.name]
    instead: The ServiceAccount is NAME-agent.
  - values: [networkPolicy.allowExternalEgress]
    only: true
    when: networkPolicy.enabled
    instead: The chart's NetworkPolicy does not restrict egress. For that, create a further one (docs/guides/network-policy.md).
  - values: [networkPolicy.extraIngress, networkPolicy.extraEgress]
    when: networkPolicy.enabled
    instead: Create a further NetworkPolicy that selects the label etcd.etcd.io/cluster.
  - values: [metrics.prometheusRule.enabled]
    instead: The folder deploy/monitoring of Muster's repository has alerts that fit the PodMonitor.
  - values: [metrics.podMonitor.relabelings]
    when: metrics.podMonitor.enabled
    instead: Create a PodMonitor of your own that selects the label etcd.etcd.io/cluster.
  - values: [metrics.podMonitor.scheme]
    only: http
    when: metrics.podMonitor.enabled
    instead: &plain etcd serves its metrics on the pods' port 2381, in plain text.
  - values: [metrics.podMonitor.tlsConfig]
    when: metrics.podMonitor.enabled
    instead: *plain

# Each entry has a reason to pass. A default of Bitnami's chart is in every copy of its values, whether or not anybody wants it.
warned:
  # It has no effect in Bitnami's chart either.
  - values: [auth.rbac.existingSecretPasswordKey]
    unless: auth.rbac.existingSecret
    instead: It applies only to auth.rbac.existingSecret.
  # A parent mounts these in its own pods. tls.mode protects etcd whatever they say.
  - values: [auth.client.existingSecret, auth.peer.existingSecret, auth.client.caFilename, auth.peer.caFilename]
    when: tls.mode
    instead: *certificates
  # The same.
  - values: [auth.client.certFilename, auth.peer.certFilename]
    only: cert.pem
    when: tls.mode
    instead: *certificates
  # The same.
  - values: [auth.client.certKeyFilename, auth.peer.certKeyFilename]
    only: key.pem
    when: tls.mode
    instead: *certificates
  # Defaults of Bitnami's chart.
  - values: [disasterRecovery.cronjob.podSecurityContext, disasterRecovery.cronjob.containerSecurityContext]
    when: disasterRecovery.enabled
    instead: The Jobs have the members' security context.
  # A default of Bitnami's chart.
  - values: [disasterRecovery.cronjob.resourcesPreset]
    only: none
    when: disasterRecovery.enabled
    instead: Write the sizes in disasterRecovery.cronjob.resources.
  # Defaults of Bitnami's chart.
  - values: [disasterRecovery.pvc.size, disasterRecovery.pvc.storageClassName]
    when: disasterRecovery.enabled
    instead: This chart creates no PVC for snapshots.
  # Defaults of Bitnami's chart.
  - values: [auth.token.type, auth.token.privateKey, auth.token.signMethod, auth.token.ttl]
    when: auth.token.enabled
    instead: etcd issues its default tokens. For JWTs, put --auth-token into etcdOptions, and mount the key with extraVolumes.
  # False is the default of Bitnami's older charts.
  - values: [serviceAccount.create]
    only: true
    instead: The agents need a ServiceAccount of their own, so the chart creates NAME-agent.
  # The pod is stricter than asked.
  - values: [automountServiceAccountToken, serviceAccount.automountServiceAccountToken]
    instead: Only the agent's container gets a token.
  # Defaults of Bitnami's chart.
  - values: [livenessProbe, readinessProbe, startupProbe]
    instead: The probes are fixed, and already wait for a member that joins or starts slowly.
  # The pod is stricter than asked.
  - values: [containerSecurityContext.allowPrivilegeEscalation, containerSecurityContext.capabilities.add]
    when: containerSecurityContext.enabled
    instead: *confined
  # The pod is stricter than asked.
  - values: [containerSecurityContext.capabilities.drop]
    only: [ALL]
    when: containerSecurityContext.enabled
    instead: *confined
  # The pod is stricter than asked.
  - values: [containerSecurityContext.readOnlyRootFilesystem]
    only: true
    when: containerSecurityContext.enabled
    instead: *confined
  # The pod is stricter than asked.
  - values: [containerSecurityContext.runAsNonRoot]
    only: true
    when: containerSecurityContext.enabled
    instead: *pod
  # Defaults of Bitnami's chart.
  - values: [defrag.cronjob]
    when: defrag.enabled
    instead: With persistence and at least three members, the agents defragment by themselves. Otherwise run `kubectl muster defrag`.
  # Defaults of Bitnami's chart.
  - values: [preUpgradeJob]
    when: preUpgradeJob.enabled
    instead: The check before an upgrade has the members' security context, nodeSelector and tolerations. See upgradeCheck.
  # Parents turn it off: Dynamo does, and OpenEBS during its upgrade.
  - values: [preUpgradeJob.enabled]
    only: true
    instead: The check before an upgrade still runs. To apply the output of helm template, render it with --no-hooks.
  # Without the type, which is refused, they have no effect in Bitnami's chart either.
  - values: [nodeAffinityPreset.key, nodeAffinityPreset.values]
    unless: affinity
    instead: Write the rule in affinity.
  # Defaults of Bitnami's chart.
  - values: [metrics.podAnnotations, containerPorts.metrics, service.ports.metrics]
    when: metrics.enabled
    instead: &metrics etcd serves its metrics on the pods' port 2381, in plain text. Use podAnnotations or metrics.podMonitor.enabled.
  # A chart for APISIX demands it, and the metrics do have a port of their own.
  - values: [metrics.useSeparateEndpoint]
    when: metrics.enabled
    instead: *metrics
  # It has no effect in Bitnami's chart either.
  - values: [metrics.serviceMonitor.enabled]
    when: metrics.enabled
    instead: *metrics
  # A default of Bitnami's chart.
  - values: [volumePermissions.resourcesPreset]
    only: none
    when: volumePermissions.enabled
    unless: volumePermissions.resources
    instead: Write the sizes in volumePermissions.resources.

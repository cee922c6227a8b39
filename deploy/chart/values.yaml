# Default values of the Muster chart. values.schema.json and README.md describe the same values.

global:
  # Registry for all three images, for example registry.example.com/muster. Overrides the registry
  # of each image.
  imageRegistry: ""

image:
  # Registry of the operator image.
  registry: registry.invalid/muster
  # Repository of the operator image.
  repository: operator
  # Tag of the operator image. Defaults to the chart's appVersion.
  tag: ""
  # Digest of the operator image (sha256:...). Overrides the tag.
  digest: ""
  # Pull policy of the operator image: Always, IfNotPresent or Never. If empty, the Kubernetes
  # default applies.
  pullPolicy: ""

agent:
  image:
    # Registry of the agent image, which runs in the etcd pods. An existing cluster keeps its agent
    # image until its spec changes, unless spec.agent.update is Rolling.
    registry: registry.invalid/muster
    # Repository of the agent image.
    repository: agent
    # Tag of the agent image. Defaults to the chart's appVersion.
    tag: ""
    # Digest of the agent image (sha256:...). Overrides the tag.
    digest: ""

backup:
  image:
    # Registry of the backup image, which runs in backup and restore Jobs.
    registry: registry.invalid/muster
    # Repository of the backup image.
    repository: backup
    # Tag of the backup image. Defaults to the chart's appVersion.
    tag: ""
    # Digest of the backup image (sha256:...). Overrides the tag.
    digest: ""

# Full reference of the operator image. Overrides global.imageRegistry and the registry, repository,
# tag and digest under image.
operatorImage: ""

# Full reference of the agent image. Overrides global.imageRegistry and the registry, repository,
# tag and digest under agent.image.
agentImage: ""

# Full reference of the backup image. Overrides global.imageRegistry and the registry, repository,
# tag and digest under backup.image.
backupImage: ""

# Mirror of gcr.io/etcd-development/etcd, for EtcdClusters that name no image. It replaces no pods.
etcdRepository: ""

# Pull secrets for the operator image, in the release namespace, for example [{name: SECRET}]. For
# etcd pods, set spec.imagePullSecrets in the EtcdCluster.
imagePullSecrets: []

# Namespaces in which the operator manages EtcdClusters. The chart creates a Role in each of them
# instead of a ClusterRole, and omits the admission policies. If empty, the operator watches all
# namespaces.
watchNamespaces: []

# Number of operator pods. One is the leader; the others are on standby.
replicas: 1

podDisruptionBudget:
  # Number or percentage of operator pods that can be evicted at a time. The chart creates the
  # PodDisruptionBudget only if replicas is greater than 1.
  maxUnavailable: 1

log:
  # Log level, or filter directives such as info,muster_operator=debug. Defaults to info.
  level: ""
  # Log format: text or json. Defaults to text.
  format: ""

# DNS domain of the Kubernetes cluster, used for the names in certificates. Defaults to the domain
# of the operator's pod.
clusterDomain: ""

# Automatic healing starts only while at most this many nodes with etcd members are down or gone.
# Defaults to 2.
healingMaxNodes: null

# Additional command-line arguments for the operator.
extraArgs: []

# Additional environment variables for the operator, for example [{name: NAME, value: VALUE}].
extraEnv: []

# Resource requests and limits of the operator container.
resources:
  limits:
    memory: 256Mi
  requests:
    cpu: 200m
    memory: 32Mi

# Security context of the operator pod.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault

# Security context of the operator container.
securityContext:
  allowPrivilegeEscalation: false
  capabilities:
    drop:
      - ALL
  readOnlyRootFilesystem: true

# Annotations of the operator pod.
podAnnotations: {}

# Additional labels of the operator pod.
podLabels: {}

# Node selector of the operator pod.
nodeSelector: {}

# Tolerations of the operator pod.
tolerations: []

# Affinity rules of the operator pod.
affinity: {}

# Topology spread constraints of the operator pod.
topologySpreadConstraints: []

# PriorityClass of the operator pod.
priorityClassName: ""

serviceAccount:
  # Annotations of the operator's ServiceAccount. Its name is always muster-operator, because the
  # admission policies match that name.
  annotations: {}

networkPolicy:
  # Create a NetworkPolicy that allows ingress to the operator pod only on the metrics port.
  enabled: false
  # Peers that can scrape the operator's metrics, in the format of a NetworkPolicy's from field. If
  # empty, all sources are allowed.
  metricsFrom: []

crds:
  # Install and upgrade the EtcdCluster, EtcdBackup and EtcdBackupSchedule CRDs with the release.
  # Set to false if you apply them separately, or for a second operator.
  install: true
  # Keep the CRDs when the release is uninstalled. Deleting the CRDs deletes every EtcdCluster.
  keep: true

monitoring:
  # Create PodMonitors for etcd, agents, archivers and the operator. Requires the Prometheus Operator's
  # CRDs.
  podMonitors: false
  # Create a PrometheusRule with the alerts. Requires the Prometheus Operator's CRDs.
  alerts: false
  # Labels by which your Prometheus selects the PodMonitors and the PrometheusRule, for example
  # {release: kube-prometheus-stack}.
  labels: {}

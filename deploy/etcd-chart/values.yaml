# Number of members, at most 9. Prefer an odd number.
replicaCount: 3

# Replaces the chart's name in the name of the cluster, which is RELEASE-etcd.
nameOverride: ""

# Name of the cluster: of its StatefulSet and its client Service.
fullnameOverride: ""

# DNS domain of the Kubernetes cluster. With the default, the pods detect it, but certificates use it as it is.
clusterDomain: cluster.local

# Labels for all objects except PVCs.
commonLabels: {}

# Annotations for all objects except PVCs.
commonAnnotations: {}

# Starts from the PVCs of another chart, such as Bitnami's. Turn it off once the cluster is ready.
adoptVolumes: false

# Gives the pods the labels by which Bitnami's chart selects them. Set it when you move from that chart, and keep it.
bitnamiLabels: false

# Creates an EtcdCluster with the same settings for the operator, and makes Helm keep every object.
handOver: false

upgradeCheck:
  # Skips the check before this upgrade, at the risk of the quorum or the data. Turn it off again afterwards.
  override: false
  # How long the check waits for an unhealthy cluster to recover.
  timeoutSeconds: 30
  # Annotations for the pods of the check and of helm test, for example those of a service mesh.
  podAnnotations: {}
  # PriorityClass of the check's pod, for policies that demand one. It must exist before the upgrade.
  priorityClassName: ""

# periodic or revision. With neither of these two values, etcd keeps one to two hours of history.
autoCompactionMode: ""

# How much history to keep: a duration, or a number of revisions.
autoCompactionRetention: ""

# Compacts sooner if history would fill the space quota.
earlyCompaction: true

# Standard, or Assisted for leader changes that fail no write. Read docs/guides/leader-changes.md first.
leaderChange: Standard

# Restart restarts a member that cannot serve beside a quorum, so that its clients reconnect. It also replaces a member with other data than the majority. Report does neither.
sickMemberPolicy: Restart

# Log level of etcd. Empty means info.
logLevel: ""

# Log format of the agent, the launcher and the upgrade check: text or json. etcd always logs JSON.
logFormat: text

# Environment variables of etcd. Each ETCD_* variable needs a value, and becomes a flag.
extraEnvVars: []

# Further flags of etcd, each written as --flag=value.
etcdOptions: []

# Resources of the etcd container. Empty means requests of 100m CPU and 100Mi memory.
resources: {}

global:
  # Registry for all images, in place of their own.
  imageRegistry: ""
  # Names of pull Secrets.
  imagePullSecrets: []
  # StorageClass, if persistence.storageClass is empty.
  defaultStorageClass: ""

image:
  # Registry of the etcd image. Empty means gcr.io for the default repository.
  registry: ""
  # Repository of the etcd image.
  repository: etcd-development/etcd
  # Tag of the etcd image. It must name a version from 3.5.11 to 3.7.
  tag: v3.6.18
  # Digest of the etcd image, in addition to the tag.
  digest: ""
  # Pull policy of the etcd image.
  pullPolicy: IfNotPresent
  # Names of further pull Secrets.
  pullSecrets: []

agent:
  image:
    # Registry of the agent image.
    registry: registry.invalid/muster
    # Repository of the agent image.
    repository: agent
    # Tag of the agent image. Empty means the chart's appVersion.
    tag: ""
    # Digest of the agent image, in addition to the tag.
    digest: ""
  # Resources of the agent container. Empty means the operator's defaults.
  resources: {}

persistence:
  # Stores the data in PVCs. Otherwise it is lost when most pods terminate at once.
  enabled: true
  # Size of each PVC.
  size: 8Gi
  # StorageClass of the PVCs. Empty means the default one, and - means none.
  storageClass: ""
  # Access modes of the PVCs.
  accessModes: [ReadWriteOnce]
  # Label selector for existing PersistentVolumes.
  selector: {}
  # Labels of the PVCs.
  labels: {}
  # Annotations of the PVCs.
  annotations: {}

volumePermissions:
  # Changes the owner of the members' volumes and of their snapshots' folder in an init container, for storage that ignores fsGroup.
  enabled: false
  # Resources of that container.
  resources: {}
  image:
    # Registry of an image with sh and the usual file utilities.
    registry: docker.io
    # Repository of that image.
    repository: library/busybox
    # Tag of that image.
    tag: "1.37"

# Labels of the etcd pods.
podLabels: {}

# Annotations of the etcd pods.
podAnnotations: {}

# soft prefers different nodes and zones, hard requires different nodes, and empty does neither.
podAntiAffinityPreset: soft

# Affinity of the pods, in place of that of the preset.
affinity: {}

# Topology spread constraints of the pods.
topologySpreadConstraints: []

# Node selector of all pods.
nodeSelector: {}

# Tolerations of all pods.
tolerations: []

# PriorityClass of all pods except the check's.
priorityClassName: ""

# Scheduler of the etcd pods.
schedulerName: ""

# RuntimeClass of all pods.
runtimeClassName: ""

# Entries for /etc/hosts.
hostAliases: []

# Further volumes of the etcd pods.
extraVolumes: []

# Further mounts of the etcd container.
extraVolumeMounts: []

# Init containers, which run before the agent. They can mount the member's volume by the name data.
initContainers: []

# Further containers of the etcd pods. A pod gets no clients while one of them is not ready.
sidecars: []

# Time for a member to leave, in seconds or as a duration such as 2m. Empty or 0 means 120.
terminationGracePeriodSeconds: ""

# Changes to the pods' security context. With enabled: false, the platform chooses the IDs, as OpenShift requires.
podSecurityContext:
  enabled: true

# Its runAsUser and runAsGroup apply to the whole pod, unless it has enabled: false.
containerSecurityContext: {}

pdb:
  # Creates a PodDisruptionBudget.
  create: true
  # Its maxUnavailable. With neither of these two values, it is 1.
  maxUnavailable: ""
  # Its minAvailable.
  minAvailable: ""

service:
  # Type of the client Service.
  type: ClusterIP
  # The client port, for parent charts that read it. It cannot change.
  port: 2379
  ports:
    # The same, under the name in Bitnami's later charts.
    client: 2379
  nodePorts:
    # Node port, unless the type is ClusterIP.
    client: ""
  # Annotations of the client Service.
  annotations: {}
  # Class of the load balancer.
  loadBalancerClass: ""
  # Networks that the load balancer admits.
  loadBalancerSourceRanges: []
  # Cluster or Local, unless the type is ClusterIP.
  externalTrafficPolicy: ""
  # SingleStack, PreferDualStack or RequireDualStack, for both Services.
  ipFamilyPolicy: ""
  # IP families of both Services. The first cannot change later.
  ipFamilies: []

containerPorts:
  # The pods' client port, for parent charts that read it. It cannot change.
  client: 2379

auth:
  rbac:
    # Authentication. Empty means on if there is a password. Without one and without TLS, you must set false, which leaves etcd open.
    create: ""
    # Password of the user root. The chart puts it into a Secret with the cluster's name.
    rootPassword: ""
    # A password that etcd may still have, which the agents then change to rootPassword.
    previousRootPassword: ""
    # Your own Secret with the password, in place of these two values.
    existingSecret: ""
    # Its key. Empty means etcd-root-password. The previous password's key ends in -previous.
    existingSecretPasswordKey: ""

disasterRecovery:
  # Saves snapshots on a schedule, to url or pvc.existingClaim.
  enabled: false
  # Lets a new cluster start empty without a check of the store. Otherwise it waits if the store has data of this namespace and name.
  startEmpty: false
  # A bucket with an optional prefix: s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or az://CONTAINER/PREFIX.
  url: ""
  # A Secret with the bucket's credentials and settings, such as AWS_ACCESS_KEY_ID and AWS_ENDPOINT.
  existingSecret: ""
  # Registry, repository, tag or digest of the backup image. By default it is beside the agent's, with the same tag.
  image: {}
  pvc:
    # A PVC for the snapshots, in place of a bucket.
    existingClaim: ""
    # A folder on that PVC.
    subPath: ""
  cronjob:
    # Schedule of the CronJob.
    schedule: "*/30 * * * *"
    # Number of snapshots to keep. Those from before a restore or a recovery count only once the store is full.
    snapshotHistoryLimit: 48
    # Number of successful Jobs to keep.
    historyLimit: 1
    # Resources of the Jobs that save and restore. Empty means limits of 2 CPUs and 256Mi memory.
    resources: {}
    # Their ServiceAccount, for workload identity.
    serviceAccountName: ""
    # Their node selector. Empty means that of the members.
    nodeSelector: {}
    # Their tolerations. Empty means those of the members.
    tolerations: []
    # Labels of their pods.
    podLabels: {}
    # Annotations of their pods.
    podAnnotations: {}

startFromSnapshot:
  # Starts a new cluster from a snapshot, and never empty. An existing cluster keeps its data.
  enabled: false
  # A PVC with the snapshot. Empty means the store of disasterRecovery.
  existingClaim: ""
  # A snapshot's key, or the path of a file from etcdctl or Bitnami's chart. Remove it after the restore, unless it ends in 'instead of any'. Empty means the newest data, which includes a continuous backup.
  snapshotFilename: ""
  # The cluster whose newest data that is, as NAMESPACE/NAME, optionally followed by 'instead of any'. Empty means this one.
  latestOf: ""

networkPolicy:
  # Creates a NetworkPolicy that admits only the members to the peer ports.
  enabled: true
  # Whom it admits as clients: everybody, or with false only pods with the label NAME-client=true and those of the next two values. Empty means everybody, but no policy for a new etcd without TLS and without a password.
  allowExternal: ""
  # Labels of the namespaces whose pods it admits, if allowExternal is false.
  ingressNSMatchLabels: {}
  # Labels that those pods must also have.
  ingressNSPodMatchLabels: {}

tls:
  # Disabled, CertManager or Secrets. Only the operator can turn TLS on or off later.
  mode: Disabled
  # Required, or Ignored for clients that have only the CA and a password. Members still use mutual TLS between themselves.
  clientCertificates: Required
  # The issuer in mode CertManager: name, and optionally kind and group. Empty means a CA of the cluster alone.
  issuerRef: {}
  # The Secrets in mode Secrets: server, peer and agent.
  secretNames: {}
  # Further DNS names of the server certificate.
  dnsNames: []
  # Further IP addresses of the server certificate.
  ipAddresses: []

metrics:
  # Adds the prometheus.io annotations to the pods.
  enabled: false
  podMonitor:
    # Creates a PodMonitor for etcd and the agents.
    enabled: false
    # Its namespace. Empty means that of the release.
    namespace: ""
    # Its scrape interval.
    interval: 30s
    # Its labels, by which Prometheus selects it.
    additionalLabels: {}

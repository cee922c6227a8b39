# Generated. The namespace, CRDs, admission policies and operator in one file, for Kubernetes 1.30 or later:
#   kubectl apply --server-side -f install.yaml
# Never run kubectl delete on this file: deleting the CRDs deletes all etcd clusters. To uninstall, use operator.yaml.
apiVersion: v1
kind: Namespace
metadata:
  labels:
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
  name: muster-system
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdclusters.etcd.etcd.io
spec:
  group: etcd.etcd.io
  names:
    categories:
    - all
    kind: EtcdCluster
    plural: etcdclusters
    shortNames:
    - etcd
    singular: etcdcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Desired number of members
      jsonPath: .spec.size
      name: Size
      type: integer
    - description: Number of ready pods
      jsonPath: .status.readyReplicas
      name: Ready
      type: integer
    - description: Pod that runs the etcd leader
      jsonPath: .status.leader
      name: Leader
      type: string
    - description: etcd version that the members are running
      jsonPath: .status.version
      name: Version
      type: string
    - description: etcd version that the cluster is moving to, during an upgrade or downgrade
      jsonPath: .status.targetVersion
      name: Target
      priority: 1
      type: string
    - description: Phase of the cluster, for example Ready, Growing or QuorumLost
      jsonPath: .status.phase
      name: Status
      type: string
    - description: Cause of the current problem, for example Unschedulable; empty if there is none
      jsonPath: .status.reason
      name: Reason
      type: string
    - description: Time since the EtcdCluster was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: An etcd cluster. An agent in each pod adds and removes that pod's member.
        properties:
          spec:
            description: The desired state of an etcd cluster.
            properties:
              agent:
                description: Settings of the agent, the sidecar container in each etcd pod.
                nullable: true
                properties:
                  logLevel:
                    description: "Log level of the agent. Each level includes the ones before it. Default: Info."
                    enum:
                    - Error
                    - Warn
                    - Info
                    - Debug
                    - Trace
                    nullable: true
                    type: string
                  resources:
                    description: |-
                      Resource requests and limits of the agent container. Default: requests of 10m
                      CPU and 24Mi memory, limits of 500m CPU and 128Mi memory. If a ResourceQuota
                      covers limits, you must also set spec.resources.limits.
                    nullable: true
                    properties:
                      claims:
                        items:
                          properties:
                            name:
                              type: string
                            request:
                              type: string
                          required:
                          - name
                          type: object
                        type: array
                      limits:
                        additionalProperties:
                          x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        additionalProperties:
                          x-kubernetes-int-or-string: true
                        type: object
                    type: object
                  update:
                    description: |-
                      When running pods get the new agent after an operator upgrade. OnPodReplacement
                      waits for the next spec change that replaces the pods. Rolling replaces them
                      immediately, one at a time. The AgentsOutdated condition reports outdated
                      agents. Default: OnPodReplacement.
                    enum:
                    - OnPodReplacement
                    - Rolling
                    type: string
                type: object
              auth:
                description: |-
                  Client authentication with etcd users and roles. Requires TLS. Default: Muster
                  leaves authentication unchanged; it is disabled in a new cluster.
                nullable: true
                properties:
                  enabled:
                    description: |-
                      Enables etcd authentication. The root password is in the Secret NAME-etcd-root.
                      With mutual TLS, a client without a password runs as the common name of its
                      certificate, which is root for the Secret NAME-client-tls. Declare other users in
                      spec.users. Without mutual TLS, a change replaces the pods.
                    type: boolean
                  rootPasswordFrom:
                    description: |-
                      An entry of a Secret in this namespace that has the root password, in place of
                      NAME-etcd-root. Muster only reads it, and follows its changes. Setting or changing
                      this field replaces the pods.
                    nullable: true
                    properties:
                      key:
                        description: Key of the entry.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[-._a-zA-Z0-9]+$
                        type: string
                      name:
                        description: Name of the Secret.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - key
                    - name
                    type: object
                required:
                - enabled
                type: object
              bootstrap:
                description: |-
                  Source of a new cluster's initial data. Immutable, except for join.retire and
                  restore.job. You can add restore while the cluster waits beside its own backups,
                  and remove the field once status.bootstrapped is true. Default: the cluster
                  starts empty, unless it finds its own backups.
                nullable: true
                properties:
                  join:
                    description: |-
                      External etcd cluster to join and take over, which preserves all data, revisions
                      and leases. See docs/guides/migration.md. Default: a new, independent cluster is
                      created.
                    nullable: true
                    properties:
                      endpoints:
                        description: |-
                          Client URLs of all members of the external cluster, each with a scheme (http or
                          https), a host and a port.
                        items:
                          maxLength: 300
                          pattern: ^https?://[^/,\s]+:[0-9]+$
                          type: string
                        maxItems: 9
                        minItems: 1
                        type: array
                      retire:
                        description: |-
                          Removes the external members once all seats are voting members. Until then, you
                          can abort the migration: scale this cluster to 1 member and then delete it,
                          which leaves the external cluster as it was. Default: false.
                        type: boolean
                    required:
                    - endpoints
                    type: object
                  restore:
                    description: |-
                      Snapshot to bootstrap the cluster from. A restore never overwrites data: if the
                      volumes of an earlier cluster with this name exist, the cluster resumes from
                      them. Default: the cluster starts empty, unless the store of one of its
                      schedules has data of this namespace and name. It then waits for this field.
                    nullable: true
                    properties:
                      backupName:
                        description: |-
                          Name of an EtcdBackup in the same namespace. The restore waits for that backup
                          to complete.
                        maxLength: 63
                        minLength: 1
                        nullable: true
                        type: string
                      fromFile:
                        description: |-
                          Waits for you to upload an etcdctl snapshot file with kubectl muster restore
                          NAME FILE.
                        type: boolean
                      job:
                        description: Settings of the restore Job, which sends the snapshot to the first member.
                        nullable: true
                        properties:
                          activeDeadlineSeconds:
                            description: |-
                              Maximum duration of the Job in seconds, after which it is terminated. Default:
                              21600 (6 hours) for a backup, and no limit for a restore.
                            format: int64
                            maximum: 604800.0
                            minimum: 1.0
                            nullable: true
                            type: integer
                          affinity:
                            description: Affinity rules of the Job's pod.
                            nullable: true
                            properties:
                              nodeAffinity:
                                properties:
                                  preferredDuringSchedulingIgnoredDuringExecution:
                                    items:
                                      properties:
                                        preference:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchFields:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                          type: object
                                        weight:
                                          format: int32
                                          maximum: 2147483647.0
                                          minimum: -2147483648.0
                                          type: integer
                                      required:
                                      - preference
                                      - weight
                                      type: object
                                    type: array
                                  requiredDuringSchedulingIgnoredDuringExecution:
                                    properties:
                                      nodeSelectorTerms:
                                        items:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchFields:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                          type: object
                                        type: array
                                    required:
                                    - nodeSelectorTerms
                                    type: object
                                type: object
                              podAffinity:
                                properties:
                                  preferredDuringSchedulingIgnoredDuringExecution:
                                    items:
                                      properties:
                                        podAffinityTerm:
                                          properties:
                                            labelSelector:
                                              properties:
                                                matchExpressions:
                                                  items:
                                                    properties:
                                                      key:
                                                        type: string
                                                      operator:
                                                        type: string
                                                      values:
                                                        items:
                                                          type: string
                                                        type: array
                                                    required:
                                                    - key
                                                    - operator
                                                    type: object
                                                  type: array
                                                matchLabels:
                                                  additionalProperties:
                                                    type: string
                                                  type: object
                                              type: object
                                            matchLabelKeys:
                                              items:
                                                type: string
                                              type: array
                                            mismatchLabelKeys:
                                              items:
                                                type: string
                                              type: array
                                            namespaceSelector:
                                              properties:
                                                matchExpressions:
                                                  items:
                                                    properties:
                                                      key:
                                                        type: string
                                                      operator:
                                                        type: string
                                                      values:
                                                        items:
                                                          type: string
                                                        type: array
                                                    required:
                                                    - key
                                                    - operator
                                                    type: object
                                                  type: array
                                                matchLabels:
                                                  additionalProperties:
                                                    type: string
                                                  type: object
                                              type: object
                                            namespaces:
                                              items:
                                                type: string
                                              type: array
                                            topologyKey:
                                              type: string
                                          required:
                                          - topologyKey
                                          type: object
                                        weight:
                                          format: int32
                                          maximum: 2147483647.0
                                          minimum: -2147483648.0
                                          type: integer
                                      required:
                                      - podAffinityTerm
                                      - weight
                                      type: object
                                    type: array
                                  requiredDuringSchedulingIgnoredDuringExecution:
                                    items:
                                      properties:
                                        labelSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        matchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        mismatchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        namespaceSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        namespaces:
                                          items:
                                            type: string
                                          type: array
                                        topologyKey:
                                          type: string
                                      required:
                                      - topologyKey
                                      type: object
                                    type: array
                                type: object
                              podAntiAffinity:
                                properties:
                                  preferredDuringSchedulingIgnoredDuringExecution:
                                    items:
                                      properties:
                                        podAffinityTerm:
                                          properties:
                                            labelSelector:
                                              properties:
                                                matchExpressions:
                                                  items:
                                                    properties:
                                                      key:
                                                        type: string
                                                      operator:
                                                        type: string
                                                      values:
                                                        items:
                                                          type: string
                                                        type: array
                                                    required:
                                                    - key
                                                    - operator
                                                    type: object
                                                  type: array
                                                matchLabels:
                                                  additionalProperties:
                                                    type: string
                                                  type: object
                                              type: object
                                            matchLabelKeys:
                                              items:
                                                type: string
                                              type: array
                                            mismatchLabelKeys:
                                              items:
                                                type: string
                                              type: array
                                            namespaceSelector:
                                              properties:
                                                matchExpressions:
                                                  items:
                                                    properties:
                                                      key:
                                                        type: string
                                                      operator:
                                                        type: string
                                                      values:
                                                        items:
                                                          type: string
                                                        type: array
                                                    required:
                                                    - key
                                                    - operator
                                                    type: object
                                                  type: array
                                                matchLabels:
                                                  additionalProperties:
                                                    type: string
                                                  type: object
                                              type: object
                                            namespaces:
                                              items:
                                                type: string
                                              type: array
                                            topologyKey:
                                              type: string
                                          required:
                                          - topologyKey
                                          type: object
                                        weight:
                                          format: int32
                                          maximum: 2147483647.0
                                          minimum: -2147483648.0
                                          type: integer
                                      required:
                                      - podAffinityTerm
                                      - weight
                                      type: object
                                    type: array
                                  requiredDuringSchedulingIgnoredDuringExecution:
                                    items:
                                      properties:
                                        labelSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        matchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        mismatchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        namespaceSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        namespaces:
                                          items:
                                            type: string
                                          type: array
                                        topologyKey:
                                          type: string
                                      required:
                                      - topologyKey
                                      type: object
                                    type: array
                                type: object
                            type: object
                          containerSecurityContext:
                            description: |-
                              Security context of the Job's containers. It is merged with Muster's defaults,
                              which are no capabilities and a read-only root file system.
                            nullable: true
                            properties:
                              allowPrivilegeEscalation:
                                type: boolean
                              appArmorProfile:
                                properties:
                                  localhostProfile:
                                    type: string
                                  type:
                                    type: string
                                required:
                                - type
                                type: object
                              capabilities:
                                properties:
                                  add:
                                    items:
                                      type: string
                                    type: array
                                  drop:
                                    items:
                                      type: string
                                    type: array
                                type: object
                              privileged:
                                type: boolean
                              procMount:
                                type: string
                              readOnlyRootFilesystem:
                                type: boolean
                              runAsGroup:
                                format: int64
                                maximum: 9.223372036854775e+18
                                minimum: -9.223372036854775e+18
                                type: integer
                              runAsNonRoot:
                                type: boolean
                              runAsUser:
                                format: int64
                                maximum: 9.223372036854775e+18
                                minimum: -9.223372036854775e+18
                                type: integer
                              seLinuxOptions:
                                properties:
                                  level:
                                    type: string
                                  role:
                                    type: string
                                  type:
                                    type: string
                                  user:
                                    type: string
                                type: object
                              seccompProfile:
                                properties:
                                  localhostProfile:
                                    type: string
                                  type:
                                    type: string
                                required:
                                - type
                                type: object
                              windowsOptions:
                                properties:
                                  gmsaCredentialSpec:
                                    type: string
                                  gmsaCredentialSpecName:
                                    type: string
                                  hostProcess:
                                    type: boolean
                                  runAsUserName:
                                    type: string
                                type: object
                            type: object
                          dnsConfig:
                            description: DNS parameters of the Job's pod, merged with those from dnsPolicy.
                            nullable: true
                            properties:
                              nameservers:
                                items:
                                  type: string
                                type: array
                              options:
                                items:
                                  properties:
                                    name:
                                      type: string
                                    value:
                                      type: string
                                  type: object
                                type: array
                              searches:
                                items:
                                  type: string
                                type: array
                            type: object
                          dnsPolicy:
                            description: |-
                              DNS policy of the Job's pod, which must be able to resolve the cluster's Services.
                              Default: ClusterFirst.
                            nullable: true
                            pattern: ^(ClusterFirst|ClusterFirstWithHostNet|Default|None)$
                            type: string
                          env:
                            description: |-
                              Additional environment variables of the Job's container, for example
                              HTTPS_PROXY. Settings of the store belong in store.settings or its Secret.
                            items:
                              description: |-
                                An environment variable. There is no valueFrom, because permission to create a
                                backup must not give access to the namespace's Secrets.
                              properties:
                                name:
                                  description: Name of the variable.
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                                  x-kubernetes-validations:
                                  - message: "job.env cannot set this variable: put settings of the store, such as AWS_REGION, into store.settings or the Secret in store.secretName. HOME, PATH, POD_NAMESPACE and LD_* are reserved"
                                    rule: "!self.matches('^((AWS|AZURE|GOOGLE|GCE|IDENTITY|MSI|LD)_.*|SERVICE_ACCOUNT|HOME|PATH|POD_NAMESPACE)$')"
                                value:
                                  description: Value of the variable.
                                  type: string
                              required:
                              - name
                              - value
                              type: object
                            maxItems: 64
                            type: array
                          hostAliases:
                            description: Additional entries for the pod's /etc/hosts file.
                            items:
                              properties:
                                hostnames:
                                  items:
                                    type: string
                                  type: array
                                ip:
                                  type: string
                              required:
                              - ip
                              type: object
                            maxItems: 64
                            type: array
                          metadata:
                            description: Labels and annotations to add to the Job, its pod and a schedule's CronJob.
                            nullable: true
                            properties:
                              annotations:
                                additionalProperties:
                                  type: string
                                description: Annotations to add. Those with the prefix etcd.etcd.io/ are rejected.
                                maxProperties: 64
                                type: object
                                x-kubernetes-validations:
                                - message: "job.metadata.annotations contains a reserved annotation: remove etcd.etcd.io/*"
                                  rule: self.all(name, !name.startsWith('etcd.etcd.io/'))
                              labels:
                                additionalProperties:
                                  type: string
                                description: Labels to add. Labels reserved by Muster or Kubernetes are rejected.
                                maxProperties: 64
                                type: object
                                x-kubernetes-validations:
                                - message: "job.metadata.labels contains a reserved label: remove etcd.etcd.io/*, batch.kubernetes.io/*, job-name, controller-uid, app.kubernetes.io/name and app.kubernetes.io/managed-by"
                                  rule: >-
                                    self.all(name, !name.startsWith('etcd.etcd.io/') &&
                                    !name.matches('^(batch[.]kubernetes[.]io/.*|job-name|controller-uid|app[.]kubernetes[.]io/(name|managed-by))$'))
                            type: object
                          nodeSelector:
                            additionalProperties:
                              type: string
                            description: Node selector of the Job's pod.
                            type: object
                          priorityClassName:
                            description: "Name of the pod's PriorityClass. Default: none."
                            nullable: true
                            type: string
                          resources:
                            description: |-
                              Resource requests and limits of the Job's container. Default: requests of 10m
                              CPU and 64Mi memory, limits of 2 CPU and 256Mi memory. With verify, and for a restore
                              with latestOf or a rollback, the default memory limit is 4Gi. The defaults are adjusted
                              to the namespace's LimitRanges and ResourceQuotas.
                            nullable: true
                            properties:
                              claims:
                                items:
                                  properties:
                                    name:
                                      type: string
                                    request:
                                      type: string
                                  required:
                                  - name
                                  type: object
                                type: array
                              limits:
                                additionalProperties:
                                  x-kubernetes-int-or-string: true
                                type: object
                              requests:
                                additionalProperties:
                                  x-kubernetes-int-or-string: true
                                type: object
                            type: object
                          runtimeClassName:
                            description: "Name of the pod's RuntimeClass. Default: none."
                            nullable: true
                            type: string
                          schedulerName:
                            description: "Name of the scheduler. Default: the default Kubernetes scheduler."
                            nullable: true
                            type: string
                          securityContext:
                            description: |-
                              Security context of the Job's pod. It is merged with Muster's defaults, which are
                              a non-root user and the RuntimeDefault seccomp profile. For a PVC that ignores
                              fsGroup, such as NFS, set runAsUser or supplementalGroups.
                            nullable: true
                            properties:
                              appArmorProfile:
                                properties:
                                  localhostProfile:
                                    type: string
                                  type:
                                    type: string
                                required:
                                - type
                                type: object
                              fsGroup:
                                format: int64
                                maximum: 9.223372036854775e+18
                                minimum: -9.223372036854775e+18
                                type: integer
                              fsGroupChangePolicy:
                                type: string
                              runAsGroup:
                                format: int64
                                maximum: 9.223372036854775e+18
                                minimum: -9.223372036854775e+18
                                type: integer
                              runAsNonRoot:
                                type: boolean
                              runAsUser:
                                format: int64
                                maximum: 9.223372036854775e+18
                                minimum: -9.223372036854775e+18
                                type: integer
                              seLinuxChangePolicy:
                                type: string
                              seLinuxOptions:
                                properties:
                                  level:
                                    type: string
                                  role:
                                    type: string
                                  type:
                                    type: string
                                  user:
                                    type: string
                                type: object
                              seccompProfile:
                                properties:
                                  localhostProfile:
                                    type: string
                                  type:
                                    type: string
                                required:
                                - type
                                type: object
                              supplementalGroups:
                                items:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                type: array
                              supplementalGroupsPolicy:
                                type: string
                              sysctls:
                                items:
                                  properties:
                                    name:
                                      type: string
                                    value:
                                      type: string
                                  required:
                                  - name
                                  - value
                                  type: object
                                type: array
                              windowsOptions:
                                properties:
                                  gmsaCredentialSpec:
                                    type: string
                                  gmsaCredentialSpecName:
                                    type: string
                                  hostProcess:
                                    type: boolean
                                  runAsUserName:
                                    type: string
                                type: object
                            type: object
                          serviceAccountName:
                            description: |-
                              ServiceAccount of the Job's pod, for stores that authenticate with IAM roles or
                              workload identity. No API server token is mounted in the pod. Default: the
                              namespace's default ServiceAccount.
                            maxLength: 253
                            minLength: 1
                            nullable: true
                            type: string
                          tolerations:
                            description: Tolerations of the Job's pod.
                            items:
                              properties:
                                effect:
                                  type: string
                                key:
                                  type: string
                                operator:
                                  type: string
                                tolerationSeconds:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                value:
                                  type: string
                              type: object
                            type: array
                          topologySpreadConstraints:
                            description: Topology spread constraints of the Job's pod.
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                maxSkew:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                minDomains:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                nodeAffinityPolicy:
                                  type: string
                                nodeTaintsPolicy:
                                  type: string
                                topologyKey:
                                  type: string
                                whenUnsatisfiable:
                                  type: string
                              required:
                              - maxSkew
                              - topologyKey
                              - whenUnsatisfiable
                              type: object
                            type: array
                        type: object
                        x-kubernetes-validations:
                        - message: "job.containerSecurityContext cannot enable privileged or allowPrivilegeEscalation: for access to a volume, set job.securityContext.runAsUser or supplementalGroups"
                          rule: "!has(self.containerSecurityContext) || ((!has(self.containerSecurityContext.privileged) || !self.containerSecurityContext.privileged) && (!has(self.containerSecurityContext.allowPrivilegeEscalation) || !self.containerSecurityContext.allowPrivilegeEscalation))"
                      key:
                        description: |-
                          Key of the snapshot in the store: status.snapshot.key of an EtcdBackup, or the
                          path of a snapshot from another tool, which may be compressed.
                        maxLength: 512
                        minLength: 1
                        nullable: true
                        type: string
                      latestOf:
                        description: |-
                          Restores the newest data of this cluster, given as NAMESPACE/NAME, from the store:
                          the end of its continuous backup, or a later snapshot. The data is chosen only
                          once. The restore stops if it cannot reach the end, or if other data may be better.
                        maxLength: 320
                        minLength: 3
                        nullable: true
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      skipHashCheck:
                        description: |-
                          Accepts the object at key even if its integrity hash is missing or wrong, as in
                          a copy of member/snap/db. Default: false.
                        type: boolean
                      store:
                        description: |-
                          Store that holds the snapshot, for example one that another Kubernetes cluster
                          writes to. Select the snapshot with either key or latestOf.
                        nullable: true
                        properties:
                          claimName:
                            description: Name of a PVC in the same namespace, used instead of url.
                            maxLength: 253
                            minLength: 1
                            nullable: true
                            type: string
                          secretName:
                            description: |-
                              Name of a Secret in the same namespace with the store's credentials, each named
                              after the provider's environment variable, such as AWS_ACCESS_KEY_ID. The optional
                              key ca.crt holds an additional CA certificate for the store. A restore's temporary
                              copy has the private keys in age-identity. Default: none, for workload identity.
                            maxLength: 253
                            minLength: 1
                            nullable: true
                            type: string
                          settings:
                            additionalProperties:
                              type: string
                            description: |-
                              Non-secret settings, named after the provider's environment variables, for
                              example AWS_REGION, AWS_ENDPOINT and HTTPS_PROXY. Values in the Secret take
                              precedence. See docs/guides/backup-stores.md.
                            maxProperties: 32
                            type: object
                            x-kubernetes-validations:
                            - message: "store.settings allows only AWS_REGION, AWS_ENDPOINT, AZURE_STORAGE_ACCOUNT_NAME, HTTPS_PROXY and a few others (see docs/guides/backup-stores.md): move other settings to the Secret in store.secretName"
                              rule: >-
                                self.all(name,
                                name.matches('^(AWS_(REGION|DEFAULT_REGION|ENDPOINT|ENDPOINT_URL|VIRTUAL_HOSTED_STYLE_REQUEST|ALLOW_HTTP|CHECKSUM_ALGORITHM|CONDITIONAL_PUT|UNSIGNED_PAYLOAD|REQUEST_PAYER|DISABLE_TAGGING|DISABLE_BULK_DELETE|PROXY_URL|PROXY_EXCLUDES|S3_EXPRESS|SERVER_SIDE_ENCRYPTION|SSE_KMS_KEY_ID|SSE_BUCKET_KEY_ENABLED)|AZURE_STORAGE_ACCOUNT_NAME|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$'))
                          url:
                            description: |-
                              URL of a bucket, with an optional prefix: s3://BUCKET/PREFIX for S3 and
                              S3-compatible storage, gs://BUCKET/PREFIX for Google Cloud Storage, or
                              az://CONTAINER/PREFIX for Azure Blob Storage.
                            maxLength: 1024
                            nullable: true
                            pattern: ^(s3|gs|az)://[^/?#\s]+(/[^?#\s]*)?$
                            type: string
                        type: object
                        x-kubernetes-validations:
                        - message: set exactly one of store.url (for a bucket) and store.claimName (for a PVC)
                          rule: has(self.url) != has(self.claimName)
                      timeline:
                        description: ID of the timeline to restore. Required only if several contain until.
                        maxLength: 128
                        minLength: 1
                        nullable: true
                        type: string
                      until:
                        description: |-
                          Restores the continuous backup of the cluster in latestOf up to a time, a
                          revision or its end, which may also be a snapshot. The restore fails if it cannot
                          reach that point. Default: the end.
                        nullable: true
                        properties:
                          end:
                            description: Restores the newest data in the store, also if it has only snapshots.
                            type: boolean
                          revision:
                            description: Last etcd revision to restore.
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: 1.0
                            nullable: true
                            type: integer
                          time:
                            description: Time with its zone, in quotes, for example "2027-01-01T03:00:00Z".
                            maxLength: 40
                            nullable: true
                            type: string
                            x-kubernetes-validations:
                            - message: >-
                                spec.bootstrap.restore.until.time must be a time with seconds and a zone, for
                                example 2027-01-01T03:00:00Z or 2027-01-01T04:00:00+01:00
                              rule: >-
                                self.matches('^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])[Tt
                                ]([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]+)?([Zz]|[-+]([01][0-9]|2[0-3]):[0-5][0-9])$')
                        type: object
                        x-kubernetes-validations:
                        - message: "spec.bootstrap.restore.until must set exactly one of time, revision and end: true"
                          rule: "[has(self.time), has(self.revision), has(self.end) && self.end].filter(named, named).size() == 1"
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        spec.bootstrap.restore must set exactly one of backupName, fromFile and store;
                        store requires either key or latestOf, which are not allowed without it
                      rule: "[has(self.backupName), has(self.store), has(self.fromFile) && self.fromFile].filter(named, named).size() == 1 && (has(self.store) ? has(self.key) != has(self.latestOf) : !has(self.key) && !has(self.latestOf))"
                    - message: >-
                        spec.bootstrap.restore.skipHashCheck requires store and key; for a file, pass
                        --skip-hash-check to kubectl muster restore
                      rule: "!has(self.skipHashCheck) || !self.skipHashCheck || has(self.key)"
                    - message: >-
                        spec.bootstrap.restore.until requires store and latestOf, and timeline requires
                        until
                      rule: "has(self.until) ? has(self.latestOf) : !has(self.timeline)"
                  volumes:
                    description: |-
                      Set to {} to bootstrap from existing PVCs that have this cluster's PVC names but
                      hold another etcd cluster's data, such as cloned volumes or those of a Helm
                      release. Default: such volumes are rejected.
                    nullable: true
                    type: object
                type: object
              clusterDomain:
                description: |-
                  DNS domain of the Kubernetes cluster. Default: the domain in the pods' resolver
                  configuration.
                maxLength: 253
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                type: string
              defragmentation:
                description: |-
                  Defragmentation of the members' databases, which returns free space to the file
                  system.
                nullable: true
                properties:
                  mode:
                    default: Automatic
                    description: |-
                      How defragmentation is triggered. With Automatic, the agents defragment a
                      database that is mostly free space, one member at a time and the leader last.
                      With 1 or 2 members, they do so only when etcd rejects writes. With Manual, or
                      with ephemeral storage, run kubectl muster defrag yourself. Default: Automatic.
                    enum:
                    - Automatic
                    - Manual
                    type: string
                  window:
                    description: |-
                      Maintenance window in which the agents may start to defragment a member. A
                      database that rejects writes because it has reached its quota does not wait for
                      the window. Default: any time.
                    nullable: true
                    properties:
                      duration:
                        description: How long the window stays open, from 10m to 3d, for example 90m, 1h30m or 4h.
                        maxLength: 32
                        type: string
                        x-kubernetes-validations:
                        - message: >-
                            spec.defragmentation.window.duration must be a duration in days (d), hours (h),
                            minutes (m) or seconds (s), for example 90m, 1h30m or 4h
                          rule: >-
                            self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$')
                      schedule:
                        description: |-
                          When the window opens, as a five-field cron expression in UTC. For example,
                          "0 2 * * SAT" is every Saturday at 02:00.
                        maxLength: 128
                        minLength: 1
                        type: string
                    required:
                    - duration
                    - schedule
                    type: object
                type: object
              deletionProtection:
                description: |-
                  Makes the API server reject the deletion of this EtcdCluster. Requires the
                  admission policies. It does not protect against deleting the namespace or the
                  CRD. Default: false.
                type: boolean
              earlyCompaction:
                description: |-
                  Whether the agents compact before history fills the database, and when it has:
                  Enabled, Disabled or Auto. Auto is on unless etcdOptions configures
                  auto-compaction. Changing this replaces no pods. Default: Auto.
                enum:
                - Auto
                - Enabled
                - Disabled
                type: string
              etcdOptions:
                description: |-
                  Additional etcd flags, each written as --flag or --flag=value. Muster manages
                  the flags for names, addresses, membership, certificates and log output, and
                  rejects them here. Unless you set a flag that starts with --auto-compaction-,
                  etcd keeps one hour of history, or less if early compaction has to make room.
                items:
                  maxLength: 512
                  type: string
                maxItems: 64
                type: array
                x-kubernetes-validations:
                - message: >-
                    each entry in spec.etcdOptions must have the form --flag or --flag=value, with
                    the value in the same entry, for example --snapshot-count=10000
                  rule: self.all(option, option.matches('^--[a-z0-9][a-z0-9-]*(=.*)?$'))
                - message: "spec.etcdOptions contains a flag that Muster manages: remove flags for identity, membership, addresses, certificates and log output"
                  rule: "!self.exists(option, option.matches('^--(name|data-dir|wal-dir|initial-[a-z0-9-]*|listen-[a-z0-9-]*|advertise-[a-z0-9-]*|discovery[a-z0-9-]*|proxy[a-z0-9-]*|force-new-cluster|unsafe-[a-z0-9-]*|strict-reconfig-check|config-file|max-learners|experimental-max-learners|cert-file|key-file|trusted-ca-file|client-[a-z0-9-]*|peer-[a-z0-9-]*|auto-tls|logger|log-outputs|version|help)(=.*)?$'))"
              healing:
                description: Replacement of a member whose node is gone for good. See docs/guides/healing.md.
                nullable: true
                properties:
                  after:
                    description: |-
                      How long the node must be down, at least 2m. A pod that cannot be scheduled
                      because of its volume waits twice as long. Default: 15m.
                    maxLength: 32
                    nullable: true
                    type: string
                    x-kubernetes-validations:
                    - message: >-
                        spec.healing.after must be a duration in days (d), hours (h), minutes (m) or
                        seconds (s), for example 15m or 1h30m
                      rule: >-
                        self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$')
                    - message: spec.healing.after must be at least 2m
                      rule: "!self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+$') || duration(self) >= duration('2m')"
                  interval:
                    description: "Minimum time between two automatic replacements, at least 1m. Default: 1h."
                    maxLength: 32
                    nullable: true
                    type: string
                    x-kubernetes-validations:
                    - message: >-
                        spec.healing.interval must be a duration in days (d), hours (h), minutes (m) or
                        seconds (s), for example 10m or 1h
                      rule: >-
                        self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$')
                    - message: spec.healing.interval must be at least 1m
                      rule: "!self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+$') || duration(self) >= duration('1m')"
                  mode:
                    default: Manual
                    description: |-
                      With Automatic, the member is removed, its PVC is deleted, and a new member joins
                      on another node. With Manual, the Healing condition gives the command for that.
                      Default: Manual.
                    enum:
                    - Manual
                    - Automatic
                    type: string
                type: object
              image:
                description: |-
                  Full reference of the etcd image, used instead of repository and the version
                  tag. Set version to the etcd version in the image; the VersionMismatch condition
                  reports a difference. The image needs etcd, etcdutl and etcdctl in
                  /usr/local/bin or in its PATH. Without etcdutl, as in
                  registry.k8s.io/etcd:3.6.4-0, the cluster runs, but cannot be recovered or
                  restored, and its backups cannot be verified; the ImageIncomplete condition
                  reports this. See docs/guides/etcd-image.md.
                maxLength: 512
                minLength: 1
                nullable: true
                type: string
              imagePullSecrets:
                description: |-
                  Secrets with the registry credentials for pulling the etcd and agent images.
                  They must be in the EtcdCluster's namespace. Default: none.
                items:
                  properties:
                    name:
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-validations:
                - message: "each entry in spec.imagePullSecrets must name a Secret, for example {name: SECRET}"
                  rule: self.all(secret, size(secret.name) > 0)
              inheritedMetadata:
                description: |-
                  Labels and annotations for every object that Muster creates for this cluster,
                  including pods, PVCs, Secrets and Jobs. The metadata fields for single objects
                  take precedence. Changing this replaces the pods.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: |-
                      Annotations to add. Those of Muster, and by which GitOps tools track their
                      objects, are rejected.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        each key in inheritedMetadata must be a valid name of a label or annotation,
                        for example team or example.com/team
                      rule: >-
                        self.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: "inheritedMetadata contains a key that Muster or Kubernetes sets: remove etcd.etcd.io/*, app.kubernetes.io/name, app.kubernetes.io/managed-by, app.kubernetes.io/component, apps.kubernetes.io/*, batch.kubernetes.io/*, statefulset.kubernetes.io/*, controller-revision-hash, controller-uid, job-name, pod-template-hash"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/name",
                        "app.kubernetes.io/managed-by", "app.kubernetes.io/component", "controller-revision-hash", "controller-uid",
                        "job-name", "pod-template-hash"]) && !["etcd.etcd.io/", "apps.kubernetes.io/",
                        "batch.kubernetes.io/", "statefulset.kubernetes.io/"].exists(prefix,
                        key.startsWith(prefix)))
                    - message: "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove app.kubernetes.io/instance, applyset.kubernetes.io/*, argocd.argoproj.io/instance, argocd.argoproj.io/tracking-id, config.k8s.io/owning-inventory, helm.toolkit.fluxcd.io/*, kapp.k14s.io/*, kubectl.kubernetes.io/last-applied-configuration, kustomize.toolkit.fluxcd.io/name, kustomize.toolkit.fluxcd.io/namespace, meta.helm.sh/*, objectset.rio.cattle.io/*"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/instance",
                        "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id", "config.k8s.io/owning-inventory",
                        "kubectl.kubernetes.io/last-applied-configuration", "kustomize.toolkit.fluxcd.io/name",
                        "kustomize.toolkit.fluxcd.io/namespace"]) && !["applyset.kubernetes.io/",
                        "helm.toolkit.fluxcd.io/", "kapp.k14s.io/", "meta.helm.sh/",
                        "objectset.rio.cattle.io/"].exists(prefix, key.startsWith(prefix)))
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      type: string
                    description: |-
                      Labels to add. Those of Muster, of Kubernetes' selectors, and by which GitOps
                      tools track their objects are rejected.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        each key in inheritedMetadata must be a valid name of a label or annotation,
                        for example team or example.com/team
                      rule: >-
                        self.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: "inheritedMetadata contains a key that Muster or Kubernetes sets: remove etcd.etcd.io/*, app.kubernetes.io/name, app.kubernetes.io/managed-by, app.kubernetes.io/component, apps.kubernetes.io/*, batch.kubernetes.io/*, statefulset.kubernetes.io/*, controller-revision-hash, controller-uid, job-name, pod-template-hash"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/name",
                        "app.kubernetes.io/managed-by", "app.kubernetes.io/component", "controller-revision-hash", "controller-uid",
                        "job-name", "pod-template-hash"]) && !["etcd.etcd.io/", "apps.kubernetes.io/",
                        "batch.kubernetes.io/", "statefulset.kubernetes.io/"].exists(prefix,
                        key.startsWith(prefix)))
                    - message: "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove app.kubernetes.io/instance, applyset.kubernetes.io/*, argocd.argoproj.io/instance, argocd.argoproj.io/tracking-id, config.k8s.io/owning-inventory, helm.toolkit.fluxcd.io/*, kapp.k14s.io/*, kubectl.kubernetes.io/last-applied-configuration, kustomize.toolkit.fluxcd.io/name, kustomize.toolkit.fluxcd.io/namespace, meta.helm.sh/*, objectset.rio.cattle.io/*"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/instance",
                        "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id", "config.k8s.io/owning-inventory",
                        "kubectl.kubernetes.io/last-applied-configuration", "kustomize.toolkit.fluxcd.io/name",
                        "kustomize.toolkit.fluxcd.io/namespace"]) && !["applyset.kubernetes.io/",
                        "helm.toolkit.fluxcd.io/", "kapp.k14s.io/", "meta.helm.sh/",
                        "objectset.rio.cattle.io/"].exists(prefix, key.startsWith(prefix)))
                type: object
              leaderChange:
                description: |-
                  How the leader changes. With Assisted, planned changes queue writes instead of
                  dropping them, and a leader that exits is replaced at once. The agents then use
                  etcd's peer protocol, which is not a public API. With Standard, they use it only if
                  a member is elected during its defragmentation. Changing this replaces no pods.
                  See docs/guides/leader-changes.md. Default: Standard.
                enum:
                - Standard
                - Assisted
                nullable: true
                type: string
              logFormat:
                description: |-
                  Format of the logs of Muster's programs in the cluster's pods, Jobs and archiver. etcd always logs JSON. Changing this
                  replaces the pods. Default: Text.
                enum:
                - Text
                - JSON
                nullable: true
                type: string
              network:
                description: |-
                  The port of etcd's HTTP API, and the NetworkPolicy that restricts ingress to the
                  etcd pods if the network plugin enforces NetworkPolicies.
                nullable: true
                properties:
                  clientsFrom:
                    description: |-
                      Sources that may connect as etcd clients, in the format of a NetworkPolicy's
                      from field. Default: all sources.
                    items:
                      description: >-
                        NetworkPolicyPeer describes a peer to allow traffic to/from. Only certain
                        combinations of fields are allowed
                      properties:
                        ipBlock:
                          description: >-
                            ipBlock defines policy on a particular IPBlock. If this field is set then
                            neither of the other fields can be.
                          properties:
                            cidr:
                              description: >-
                                cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24"
                                or "2001:db8::/64"
                              type: string
                            except:
                              description: >-
                                except is a slice of CIDRs that should not be included within an IPBlock Valid
                                examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected
                                if they are outside the cidr range
                              items:
                                type: string
                              type: array
                          required:
                          - cidr
                          type: object
                        namespaceSelector:
                          description: |-
                            namespaceSelector selects namespaces using cluster-scoped labels. This field follows standard label selector semantics; if present but empty, it selects all namespaces.

                            If podSelector is also set, then the NetworkPolicyPeer as a whole selects the pods matching podSelector in the namespaces selected by namespaceSelector. Otherwise it selects all pods in the namespaces selected by namespaceSelector.
                          properties:
                            matchExpressions:
                              description: >-
                                matchExpressions is a list of label selector requirements. The requirements are
                                ANDed.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: >-
                                      operator represents a key's relationship to a set of values. Valid operators
                                      are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: >-
                                      values is an array of string values. If the operator is In or NotIn, the values
                                      array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                      array must be empty. This array is replaced during a strategic merge patch.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: >-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                "key", the operator is "In", and the values array contains only "value". The
                                requirements are ANDed.
                              type: object
                          type: object
                        podSelector:
                          description: |-
                            podSelector is a label selector which selects pods. This field follows standard label selector semantics; if present but empty, it selects all pods.

                            If namespaceSelector is also set, then the NetworkPolicyPeer as a whole selects the pods matching podSelector in the Namespaces selected by NamespaceSelector. Otherwise it selects the pods matching podSelector in the policy's own namespace.
                          properties:
                            matchExpressions:
                              description: >-
                                matchExpressions is a list of label selector requirements. The requirements are
                                ANDed.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: >-
                                      operator represents a key's relationship to a set of values. Valid operators
                                      are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: >-
                                      values is an array of string values. If the operator is In or NotIn, the values
                                      array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                      array must be empty. This array is replaced during a strategic merge patch.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: >-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                "key", the operator is "In", and the values array contains only "value". The
                                requirements are ANDed.
                              type: object
                          type: object
                      type: object
                    maxItems: 32
                    type: array
                  httpPort:
                    description: |-
                      Port for etcd's JSON gateway and other HTTP paths, such as 2378. Port 2379 then
                      serves only gRPC, which is faster with TLS. Changing it starts a rolling
                      restart. Default: HTTP shares port 2379.
                    format: int32
                    maximum: 2147483647.0
                    minimum: -2147483648.0
                    nullable: true
                    type: integer
                    x-kubernetes-validations:
                    - message: "spec.network.httpPort must be between 1024 and 32767, and not one of Muster's own ports, 2379 to 2386: use 2378, for example"
                      rule: self >= 1024 && self <= 32767 && (self < 2379 || self > 2386)
                  metricsFrom:
                    description: |-
                      Sources that may reach the metrics and status endpoints, in the format of a
                      NetworkPolicy's from field. Default: all sources.
                    items:
                      description: >-
                        NetworkPolicyPeer describes a peer to allow traffic to/from. Only certain
                        combinations of fields are allowed
                      properties:
                        ipBlock:
                          description: >-
                            ipBlock defines policy on a particular IPBlock. If this field is set then
                            neither of the other fields can be.
                          properties:
                            cidr:
                              description: >-
                                cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24"
                                or "2001:db8::/64"
                              type: string
                            except:
                              description: >-
                                except is a slice of CIDRs that should not be included within an IPBlock Valid
                                examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected
                                if they are outside the cidr range
                              items:
                                type: string
                              type: array
                          required:
                          - cidr
                          type: object
                        namespaceSelector:
                          description: |-
                            namespaceSelector selects namespaces using cluster-scoped labels. This field follows standard label selector semantics; if present but empty, it selects all namespaces.

                            If podSelector is also set, then the NetworkPolicyPeer as a whole selects the pods matching podSelector in the namespaces selected by namespaceSelector. Otherwise it selects all pods in the namespaces selected by namespaceSelector.
                          properties:
                            matchExpressions:
                              description: >-
                                matchExpressions is a list of label selector requirements. The requirements are
                                ANDed.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: >-
                                      operator represents a key's relationship to a set of values. Valid operators
                                      are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: >-
                                      values is an array of string values. If the operator is In or NotIn, the values
                                      array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                      array must be empty. This array is replaced during a strategic merge patch.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: >-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                "key", the operator is "In", and the values array contains only "value". The
                                requirements are ANDed.
                              type: object
                          type: object
                        podSelector:
                          description: |-
                            podSelector is a label selector which selects pods. This field follows standard label selector semantics; if present but empty, it selects all pods.

                            If namespaceSelector is also set, then the NetworkPolicyPeer as a whole selects the pods matching podSelector in the Namespaces selected by NamespaceSelector. Otherwise it selects the pods matching podSelector in the policy's own namespace.
                          properties:
                            matchExpressions:
                              description: >-
                                matchExpressions is a list of label selector requirements. The requirements are
                                ANDed.
                              items:
                                description: >-
                                  A label selector requirement is a selector that contains values, a key, and an
                                  operator that relates the key and values.
                                properties:
                                  key:
                                    description: key is the label key that the selector applies to.
                                    type: string
                                  operator:
                                    description: >-
                                      operator represents a key's relationship to a set of values. Valid operators
                                      are In, NotIn, Exists and DoesNotExist.
                                    type: string
                                  values:
                                    description: >-
                                      values is an array of string values. If the operator is In or NotIn, the values
                                      array must be non-empty. If the operator is Exists or DoesNotExist, the values
                                      array must be empty. This array is replaced during a strategic merge patch.
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: >-
                                matchLabels is a map of {key,value} pairs. A single {key,value} in the
                                matchLabels map is equivalent to an element of matchExpressions, whose key field is
                                "key", the operator is "In", and the values array contains only "value". The
                                requirements are ANDed.
                              type: object
                          type: object
                      type: object
                    maxItems: 32
                    type: array
                  policy:
                    default: Enabled
                    description: |-
                      Whether the operator creates a NetworkPolicy for the pods. With Enabled, only
                      the cluster's own pods can reach the peer and agent ports, and clientsFrom and
                      metricsFrom control access for clients and metrics. Ports that your own
                      containers declare stay open. A cluster that demands neither TLS nor a password
                      gets one only if clientsFrom is set, but keeps one that it has. With Disabled,
                      there is no NetworkPolicy. Default: Enabled.
                    enum:
                    - Enabled
                    - Disabled
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "spec.network.clientsFrom and metricsFrom require a NetworkPolicy: remove them, or set spec.network.policy to Enabled"
                  rule: "!(has(self.policy) && self.policy == 'Disabled' && (has(self.clientsFrom) || has(self.metricsFrom)))"
                - message: >-
                    each entry in spec.network.clientsFrom and metricsFrom must set either ipBlock
                    or selectors (podSelector, namespaceSelector or both)
                  rule: >-
                    (!has(self.clientsFrom) || self.clientsFrom.all(from, has(from.ipBlock) !=
                    (has(from.podSelector) || has(from.namespaceSelector)))) && (!has(self.metricsFrom)
                    || self.metricsFrom.all(from, has(from.ipBlock) != (has(from.podSelector) ||
                    has(from.namespaceSelector))))
              paused:
                description: |-
                  Pauses reconciliation. The operator makes no changes to the cluster and sets the
                  Paused condition. The agents keep running, so members still serve, join and
                  leave. Default: false.
                type: boolean
              podDisruptionBudget:
                description: Settings of the PodDisruptionBudget for the etcd pods.
                nullable: true
                properties:
                  maxUnavailable:
                    description: |-
                      Number of pods that can be evicted at a time: 1 or 0. Setting 0 blocks node
                      drains and rolling updates. Default: 1.
                    format: int32
                    maximum: 1.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                type: object
              podTemplate:
                description: |-
                  Customizes the etcd pods, in the format of a Kubernetes pod template:
                  scheduling, security context, volumes, containers and more.
                nullable: true
                properties:
                  metadata:
                    default: {}
                    description: Labels and annotations to add to the pods.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to add.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to add. Labels reserved by Muster or Kubernetes are rejected.
                        type: object
                    type: object
                  spec:
                    default: {}
                    description: Fields to add to the pod spec. Each has the same format and meaning as in a Pod.
                    properties:
                      affinity:
                        description: |-
                          Affinity rules of the pods. Muster adds a preference for a zone that has no other
                          pod of this cluster, unless one of these rules is about the zones of its pods.
                          See podTemplate.spread.
                        nullable: true
                        properties:
                          nodeAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    preference:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchFields:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                      type: object
                                    weight:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                  required:
                                  - preference
                                  - weight
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                properties:
                                  nodeSelectorTerms:
                                    items:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchFields:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                      type: object
                                    type: array
                                required:
                                - nodeSelectorTerms
                                type: object
                            type: object
                          podAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    podAffinityTerm:
                                      properties:
                                        labelSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        matchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        mismatchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        namespaceSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        namespaces:
                                          items:
                                            type: string
                                          type: array
                                        topologyKey:
                                          type: string
                                      required:
                                      - topologyKey
                                      type: object
                                    weight:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                  required:
                                  - podAffinityTerm
                                  - weight
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                type: array
                            type: object
                          podAntiAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    podAffinityTerm:
                                      properties:
                                        labelSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        matchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        mismatchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        namespaceSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        namespaces:
                                          items:
                                            type: string
                                          type: array
                                        topologyKey:
                                          type: string
                                      required:
                                      - topologyKey
                                      type: object
                                    weight:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                  required:
                                  - podAffinityTerm
                                  - weight
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                type: array
                            type: object
                        type: object
                      containers:
                        description: |-
                          Additional containers. An entry named etcd is merged into the etcd container
                          instead, and can set environment variables, volume mounts, the security context
                          and probe timings.
                        items:
                          properties:
                            args:
                              items:
                                type: string
                              type: array
                            command:
                              items:
                                type: string
                              type: array
                            env:
                              items:
                                properties:
                                  name:
                                    type: string
                                  value:
                                    type: string
                                  valueFrom:
                                    properties:
                                      configMapKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        required:
                                        - key
                                        - name
                                        type: object
                                      fieldRef:
                                        properties:
                                          apiVersion:
                                            type: string
                                          fieldPath:
                                            type: string
                                        required:
                                        - fieldPath
                                        type: object
                                      resourceFieldRef:
                                        properties:
                                          containerName:
                                            type: string
                                          divisor:
                                            nullable: true
                                            x-kubernetes-int-or-string: true
                                          resource:
                                            type: string
                                        required:
                                        - resource
                                        type: object
                                      secretKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        required:
                                        - key
                                        - name
                                        type: object
                                    type: object
                                required:
                                - name
                                type: object
                              type: array
                            envFrom:
                              items:
                                properties:
                                  configMapRef:
                                    properties:
                                      name:
                                        type: string
                                      optional:
                                        type: boolean
                                    required:
                                    - name
                                    type: object
                                  prefix:
                                    type: string
                                  secretRef:
                                    properties:
                                      name:
                                        type: string
                                      optional:
                                        type: boolean
                                    required:
                                    - name
                                    type: object
                                type: object
                              type: array
                            image:
                              type: string
                            imagePullPolicy:
                              type: string
                            lifecycle:
                              properties:
                                postStart:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            required:
                                            - name
                                            - value
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          x-kubernetes-int-or-string: true
                                        scheme:
                                          type: string
                                      required:
                                      - port
                                      type: object
                                    sleep:
                                      properties:
                                        seconds:
                                          format: int64
                                          maximum: 9.223372036854775e+18
                                          minimum: -9.223372036854775e+18
                                          type: integer
                                      required:
                                      - seconds
                                      type: object
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          x-kubernetes-int-or-string: true
                                      required:
                                      - port
                                      type: object
                                  type: object
                                preStop:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            required:
                                            - name
                                            - value
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          x-kubernetes-int-or-string: true
                                        scheme:
                                          type: string
                                      required:
                                      - port
                                      type: object
                                    sleep:
                                      properties:
                                        seconds:
                                          format: int64
                                          maximum: 9.223372036854775e+18
                                          minimum: -9.223372036854775e+18
                                          type: integer
                                      required:
                                      - seconds
                                      type: object
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          x-kubernetes-int-or-string: true
                                      required:
                                      - port
                                      type: object
                                  type: object
                                stopSignal:
                                  type: string
                              type: object
                            livenessProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                grpc:
                                  properties:
                                    port:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                    service:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        required:
                                        - name
                                        - value
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                    scheme:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                initialDelaySeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                periodSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                successThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                  required:
                                  - port
                                  type: object
                                terminationGracePeriodSeconds:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                timeoutSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              type: object
                            name:
                              type: string
                            ports:
                              items:
                                properties:
                                  containerPort:
                                    format: int32
                                    maximum: 2147483647.0
                                    minimum: -2147483648.0
                                    type: integer
                                  hostIP:
                                    type: string
                                  hostPort:
                                    format: int32
                                    maximum: 2147483647.0
                                    minimum: -2147483648.0
                                    type: integer
                                  name:
                                    type: string
                                  protocol:
                                    type: string
                                required:
                                - containerPort
                                type: object
                              type: array
                            readinessProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                grpc:
                                  properties:
                                    port:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                    service:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        required:
                                        - name
                                        - value
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                    scheme:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                initialDelaySeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                periodSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                successThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                  required:
                                  - port
                                  type: object
                                terminationGracePeriodSeconds:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                timeoutSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              type: object
                            resizePolicy:
                              items:
                                properties:
                                  resourceName:
                                    type: string
                                  restartPolicy:
                                    type: string
                                required:
                                - resourceName
                                - restartPolicy
                                type: object
                              type: array
                            resources:
                              properties:
                                claims:
                                  items:
                                    properties:
                                      name:
                                        type: string
                                      request:
                                        type: string
                                    required:
                                    - name
                                    type: object
                                  type: array
                                limits:
                                  additionalProperties:
                                    x-kubernetes-int-or-string: true
                                  type: object
                                requests:
                                  additionalProperties:
                                    x-kubernetes-int-or-string: true
                                  type: object
                              type: object
                            restartPolicy:
                              type: string
                            securityContext:
                              properties:
                                allowPrivilegeEscalation:
                                  type: boolean
                                appArmorProfile:
                                  properties:
                                    localhostProfile:
                                      type: string
                                    type:
                                      type: string
                                  required:
                                  - type
                                  type: object
                                capabilities:
                                  properties:
                                    add:
                                      items:
                                        type: string
                                      type: array
                                    drop:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                privileged:
                                  type: boolean
                                procMount:
                                  type: string
                                readOnlyRootFilesystem:
                                  type: boolean
                                runAsGroup:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                runAsNonRoot:
                                  type: boolean
                                runAsUser:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                seLinuxOptions:
                                  properties:
                                    level:
                                      type: string
                                    role:
                                      type: string
                                    type:
                                      type: string
                                    user:
                                      type: string
                                  type: object
                                seccompProfile:
                                  properties:
                                    localhostProfile:
                                      type: string
                                    type:
                                      type: string
                                  required:
                                  - type
                                  type: object
                                windowsOptions:
                                  properties:
                                    gmsaCredentialSpec:
                                      type: string
                                    gmsaCredentialSpecName:
                                      type: string
                                    hostProcess:
                                      type: boolean
                                    runAsUserName:
                                      type: string
                                  type: object
                              type: object
                            startupProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                grpc:
                                  properties:
                                    port:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                    service:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        required:
                                        - name
                                        - value
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                    scheme:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                initialDelaySeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                periodSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                successThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                  required:
                                  - port
                                  type: object
                                terminationGracePeriodSeconds:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                timeoutSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              type: object
                            stdin:
                              type: boolean
                            stdinOnce:
                              type: boolean
                            terminationMessagePath:
                              type: string
                            terminationMessagePolicy:
                              type: string
                            tty:
                              type: boolean
                            volumeDevices:
                              items:
                                properties:
                                  devicePath:
                                    type: string
                                  name:
                                    type: string
                                required:
                                - devicePath
                                - name
                                type: object
                              type: array
                            volumeMounts:
                              items:
                                properties:
                                  mountPath:
                                    type: string
                                  mountPropagation:
                                    type: string
                                  name:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  recursiveReadOnly:
                                    type: string
                                  subPath:
                                    type: string
                                  subPathExpr:
                                    type: string
                                required:
                                - mountPath
                                - name
                                type: object
                              type: array
                            workingDir:
                              type: string
                          required:
                          - name
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-validations:
                        - message: "the container name agent is reserved: remove it from spec.podTemplate.spec.containers, and configure the agent in spec.agent"
                          rule: self.all(container, container.name != 'agent')
                        - message: "the etcd entry in spec.podTemplate.spec.containers can set only env, volumeMounts, securityContext and probe timings: use spec.image, spec.resources and spec.etcdOptions for the rest"
                          rule: >-
                            self.all(container, container.name != 'etcd' || !(has(container.image) ||
                            has(container.command) || has(container.args) || has(container.workingDir) ||
                            has(container.envFrom) || has(container.resources) || has(container.lifecycle) ||
                            has(container.restartPolicy) || has(container.volumeDevices)))
                      dnsConfig:
                        description: DNS parameters of the pods, merged with those from dnsPolicy.
                        nullable: true
                        properties:
                          nameservers:
                            items:
                              type: string
                            type: array
                          options:
                            items:
                              properties:
                                name:
                                  type: string
                                value:
                                  type: string
                              type: object
                            type: array
                          searches:
                            items:
                              type: string
                            type: array
                        type: object
                      dnsPolicy:
                        description: "DNS policy of the pods. Default: ClusterFirst."
                        nullable: true
                        pattern: ^(ClusterFirst|ClusterFirstWithHostNet|Default|None)$
                        type: string
                      hostAliases:
                        description: Additional entries for the pods' /etc/hosts file.
                        items:
                          properties:
                            hostnames:
                              items:
                                type: string
                              type: array
                            ip:
                              type: string
                          required:
                          - ip
                          type: object
                        maxItems: 64
                        type: array
                      initContainers:
                        description: |-
                          Init containers and native sidecars. They start in this order, before the agent
                          and etcd, and can mount the member's volume by the name data. The names agent
                          and etcd are reserved.
                        items:
                          properties:
                            args:
                              items:
                                type: string
                              type: array
                            command:
                              items:
                                type: string
                              type: array
                            env:
                              items:
                                properties:
                                  name:
                                    type: string
                                  value:
                                    type: string
                                  valueFrom:
                                    properties:
                                      configMapKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        required:
                                        - key
                                        - name
                                        type: object
                                      fieldRef:
                                        properties:
                                          apiVersion:
                                            type: string
                                          fieldPath:
                                            type: string
                                        required:
                                        - fieldPath
                                        type: object
                                      resourceFieldRef:
                                        properties:
                                          containerName:
                                            type: string
                                          divisor:
                                            nullable: true
                                            x-kubernetes-int-or-string: true
                                          resource:
                                            type: string
                                        required:
                                        - resource
                                        type: object
                                      secretKeyRef:
                                        properties:
                                          key:
                                            type: string
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        required:
                                        - key
                                        - name
                                        type: object
                                    type: object
                                required:
                                - name
                                type: object
                              type: array
                            envFrom:
                              items:
                                properties:
                                  configMapRef:
                                    properties:
                                      name:
                                        type: string
                                      optional:
                                        type: boolean
                                    required:
                                    - name
                                    type: object
                                  prefix:
                                    type: string
                                  secretRef:
                                    properties:
                                      name:
                                        type: string
                                      optional:
                                        type: boolean
                                    required:
                                    - name
                                    type: object
                                type: object
                              type: array
                            image:
                              type: string
                            imagePullPolicy:
                              type: string
                            lifecycle:
                              properties:
                                postStart:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            required:
                                            - name
                                            - value
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          x-kubernetes-int-or-string: true
                                        scheme:
                                          type: string
                                      required:
                                      - port
                                      type: object
                                    sleep:
                                      properties:
                                        seconds:
                                          format: int64
                                          maximum: 9.223372036854775e+18
                                          minimum: -9.223372036854775e+18
                                          type: integer
                                      required:
                                      - seconds
                                      type: object
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          x-kubernetes-int-or-string: true
                                      required:
                                      - port
                                      type: object
                                  type: object
                                preStop:
                                  properties:
                                    exec:
                                      properties:
                                        command:
                                          items:
                                            type: string
                                          type: array
                                      type: object
                                    httpGet:
                                      properties:
                                        host:
                                          type: string
                                        httpHeaders:
                                          items:
                                            properties:
                                              name:
                                                type: string
                                              value:
                                                type: string
                                            required:
                                            - name
                                            - value
                                            type: object
                                          type: array
                                        path:
                                          type: string
                                        port:
                                          x-kubernetes-int-or-string: true
                                        scheme:
                                          type: string
                                      required:
                                      - port
                                      type: object
                                    sleep:
                                      properties:
                                        seconds:
                                          format: int64
                                          maximum: 9.223372036854775e+18
                                          minimum: -9.223372036854775e+18
                                          type: integer
                                      required:
                                      - seconds
                                      type: object
                                    tcpSocket:
                                      properties:
                                        host:
                                          type: string
                                        port:
                                          x-kubernetes-int-or-string: true
                                      required:
                                      - port
                                      type: object
                                  type: object
                                stopSignal:
                                  type: string
                              type: object
                            livenessProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                grpc:
                                  properties:
                                    port:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                    service:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        required:
                                        - name
                                        - value
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                    scheme:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                initialDelaySeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                periodSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                successThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                  required:
                                  - port
                                  type: object
                                terminationGracePeriodSeconds:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                timeoutSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              type: object
                            name:
                              type: string
                            ports:
                              items:
                                properties:
                                  containerPort:
                                    format: int32
                                    maximum: 2147483647.0
                                    minimum: -2147483648.0
                                    type: integer
                                  hostIP:
                                    type: string
                                  hostPort:
                                    format: int32
                                    maximum: 2147483647.0
                                    minimum: -2147483648.0
                                    type: integer
                                  name:
                                    type: string
                                  protocol:
                                    type: string
                                required:
                                - containerPort
                                type: object
                              type: array
                            readinessProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                grpc:
                                  properties:
                                    port:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                    service:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        required:
                                        - name
                                        - value
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                    scheme:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                initialDelaySeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                periodSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                successThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                  required:
                                  - port
                                  type: object
                                terminationGracePeriodSeconds:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                timeoutSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              type: object
                            resizePolicy:
                              items:
                                properties:
                                  resourceName:
                                    type: string
                                  restartPolicy:
                                    type: string
                                required:
                                - resourceName
                                - restartPolicy
                                type: object
                              type: array
                            resources:
                              properties:
                                claims:
                                  items:
                                    properties:
                                      name:
                                        type: string
                                      request:
                                        type: string
                                    required:
                                    - name
                                    type: object
                                  type: array
                                limits:
                                  additionalProperties:
                                    x-kubernetes-int-or-string: true
                                  type: object
                                requests:
                                  additionalProperties:
                                    x-kubernetes-int-or-string: true
                                  type: object
                              type: object
                            restartPolicy:
                              type: string
                            securityContext:
                              properties:
                                allowPrivilegeEscalation:
                                  type: boolean
                                appArmorProfile:
                                  properties:
                                    localhostProfile:
                                      type: string
                                    type:
                                      type: string
                                  required:
                                  - type
                                  type: object
                                capabilities:
                                  properties:
                                    add:
                                      items:
                                        type: string
                                      type: array
                                    drop:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                privileged:
                                  type: boolean
                                procMount:
                                  type: string
                                readOnlyRootFilesystem:
                                  type: boolean
                                runAsGroup:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                runAsNonRoot:
                                  type: boolean
                                runAsUser:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                seLinuxOptions:
                                  properties:
                                    level:
                                      type: string
                                    role:
                                      type: string
                                    type:
                                      type: string
                                    user:
                                      type: string
                                  type: object
                                seccompProfile:
                                  properties:
                                    localhostProfile:
                                      type: string
                                    type:
                                      type: string
                                  required:
                                  - type
                                  type: object
                                windowsOptions:
                                  properties:
                                    gmsaCredentialSpec:
                                      type: string
                                    gmsaCredentialSpecName:
                                      type: string
                                    hostProcess:
                                      type: boolean
                                    runAsUserName:
                                      type: string
                                  type: object
                              type: object
                            startupProbe:
                              properties:
                                exec:
                                  properties:
                                    command:
                                      items:
                                        type: string
                                      type: array
                                  type: object
                                failureThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                grpc:
                                  properties:
                                    port:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                    service:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                httpGet:
                                  properties:
                                    host:
                                      type: string
                                    httpHeaders:
                                      items:
                                        properties:
                                          name:
                                            type: string
                                          value:
                                            type: string
                                        required:
                                        - name
                                        - value
                                        type: object
                                      type: array
                                    path:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                    scheme:
                                      type: string
                                  required:
                                  - port
                                  type: object
                                initialDelaySeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                periodSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                successThreshold:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                tcpSocket:
                                  properties:
                                    host:
                                      type: string
                                    port:
                                      x-kubernetes-int-or-string: true
                                  required:
                                  - port
                                  type: object
                                terminationGracePeriodSeconds:
                                  format: int64
                                  maximum: 9.223372036854775e+18
                                  minimum: -9.223372036854775e+18
                                  type: integer
                                timeoutSeconds:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              type: object
                            stdin:
                              type: boolean
                            stdinOnce:
                              type: boolean
                            terminationMessagePath:
                              type: string
                            terminationMessagePolicy:
                              type: string
                            tty:
                              type: boolean
                            volumeDevices:
                              items:
                                properties:
                                  devicePath:
                                    type: string
                                  name:
                                    type: string
                                required:
                                - devicePath
                                - name
                                type: object
                              type: array
                            volumeMounts:
                              items:
                                properties:
                                  mountPath:
                                    type: string
                                  mountPropagation:
                                    type: string
                                  name:
                                    type: string
                                  readOnly:
                                    type: boolean
                                  recursiveReadOnly:
                                    type: string
                                  subPath:
                                    type: string
                                  subPathExpr:
                                    type: string
                                required:
                                - mountPath
                                - name
                                type: object
                              type: array
                            workingDir:
                              type: string
                          required:
                          - name
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-validations:
                        - message: >-
                            each entry in spec.podTemplate.spec.initContainers needs an image, and a name
                            other than agent and etcd
                          rule: >-
                            self.all(container, container.name != 'agent' && container.name != 'etcd' &&
                            has(container.image))
                      nodeSelector:
                        additionalProperties:
                          type: string
                        description: Node selector of the pods.
                        type: object
                      priorityClassName:
                        description: "Name of the pods' PriorityClass. Default: none."
                        nullable: true
                        type: string
                      runtimeClassName:
                        description: "Name of the pods' RuntimeClass. Default: none."
                        nullable: true
                        type: string
                      schedulerName:
                        description: "Name of the scheduler. Default: the default Kubernetes scheduler."
                        nullable: true
                        type: string
                      securityContext:
                        description: |-
                          Security context of the pods. It is merged with Muster's defaults, which are a
                          non-root user and the RuntimeDefault seccomp profile.
                        nullable: true
                        properties:
                          appArmorProfile:
                            properties:
                              localhostProfile:
                                type: string
                              type:
                                type: string
                            required:
                            - type
                            type: object
                          fsGroup:
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: -9.223372036854775e+18
                            type: integer
                          fsGroupChangePolicy:
                            type: string
                          runAsGroup:
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: -9.223372036854775e+18
                            type: integer
                          runAsNonRoot:
                            type: boolean
                          runAsUser:
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: -9.223372036854775e+18
                            type: integer
                          seLinuxChangePolicy:
                            type: string
                          seLinuxOptions:
                            properties:
                              level:
                                type: string
                              role:
                                type: string
                              type:
                                type: string
                              user:
                                type: string
                            type: object
                          seccompProfile:
                            properties:
                              localhostProfile:
                                type: string
                              type:
                                type: string
                            required:
                            - type
                            type: object
                          supplementalGroups:
                            items:
                              format: int64
                              maximum: 9.223372036854775e+18
                              minimum: -9.223372036854775e+18
                              type: integer
                            type: array
                          supplementalGroupsPolicy:
                            type: string
                          sysctls:
                            items:
                              properties:
                                name:
                                  type: string
                                value:
                                  type: string
                              required:
                              - name
                              - value
                              type: object
                            type: array
                          windowsOptions:
                            properties:
                              gmsaCredentialSpec:
                                type: string
                              gmsaCredentialSpecName:
                                type: string
                              hostProcess:
                                type: boolean
                              runAsUserName:
                                type: string
                            type: object
                        type: object
                      terminationGracePeriodSeconds:
                        description: |-
                          Termination grace period of the pods, in seconds; at least 30. The member uses
                          this time to leave the cluster or transfer leadership. Default: 120.
                        format: int64
                        maximum: 86400.0
                        minimum: 30.0
                        nullable: true
                        type: integer
                      tolerations:
                        description: Tolerations of the pods.
                        items:
                          properties:
                            effect:
                              type: string
                            key:
                              type: string
                            operator:
                              type: string
                            tolerationSeconds:
                              format: int64
                              maximum: 9.223372036854775e+18
                              minimum: -9.223372036854775e+18
                              type: integer
                            value:
                              type: string
                          type: object
                        type: array
                      topologySpreadConstraints:
                        description: |-
                          Topology spread constraints of the pods. Muster adds one that spreads pods across
                          nodes where possible, unless one of these has the key kubernetes.io/hostname. See
                          podTemplate.spread.
                        items:
                          properties:
                            labelSelector:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                            matchLabelKeys:
                              items:
                                type: string
                              type: array
                            maxSkew:
                              format: int32
                              maximum: 2147483647.0
                              minimum: -2147483648.0
                              type: integer
                            minDomains:
                              format: int32
                              maximum: 2147483647.0
                              minimum: -2147483648.0
                              type: integer
                            nodeAffinityPolicy:
                              type: string
                            nodeTaintsPolicy:
                              type: string
                            topologyKey:
                              type: string
                            whenUnsatisfiable:
                              type: string
                          required:
                          - maxSkew
                          - topologyKey
                          - whenUnsatisfiable
                          type: object
                        type: array
                      volumes:
                        description: Additional volumes. The names data, run, token and muster-tls are reserved.
                        items:
                          properties:
                            awsElasticBlockStore:
                              properties:
                                fsType:
                                  type: string
                                partition:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                readOnly:
                                  type: boolean
                                volumeID:
                                  type: string
                              required:
                              - volumeID
                              type: object
                            azureDisk:
                              properties:
                                cachingMode:
                                  type: string
                                diskName:
                                  type: string
                                diskURI:
                                  type: string
                                fsType:
                                  type: string
                                kind:
                                  type: string
                                readOnly:
                                  type: boolean
                              required:
                              - diskName
                              - diskURI
                              type: object
                            azureFile:
                              properties:
                                readOnly:
                                  type: boolean
                                secretName:
                                  type: string
                                shareName:
                                  type: string
                              required:
                              - secretName
                              - shareName
                              type: object
                            cephfs:
                              properties:
                                monitors:
                                  items:
                                    type: string
                                  type: array
                                path:
                                  type: string
                                readOnly:
                                  type: boolean
                                secretFile:
                                  type: string
                                secretRef:
                                  properties:
                                    name:
                                      type: string
                                  required:
                                  - name
                                  type: object
                                user:
                                  type: string
                              required:
                              - monitors
                              type: object
                            cinder:
                              properties:
                                fsType:
                                  type: string
                                readOnly:
                                  type: boolean
                                secretRef:
                                  properties:
                                    name:
                                      type: string
                                  required:
                                  - name
                                  type: object
                                volumeID:
                                  type: string
                              required:
                              - volumeID
                              type: object
                            configMap:
                              properties:
                                defaultMode:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                items:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      mode:
                                        format: int32
                                        maximum: 2147483647.0
                                        minimum: -2147483648.0
                                        type: integer
                                      path:
                                        type: string
                                    required:
                                    - key
                                    - path
                                    type: object
                                  type: array
                                name:
                                  type: string
                                optional:
                                  type: boolean
                              required:
                              - name
                              type: object
                            csi:
                              properties:
                                driver:
                                  type: string
                                fsType:
                                  type: string
                                nodePublishSecretRef:
                                  properties:
                                    name:
                                      type: string
                                  required:
                                  - name
                                  type: object
                                readOnly:
                                  type: boolean
                                volumeAttributes:
                                  additionalProperties:
                                    type: string
                                  type: object
                              required:
                              - driver
                              type: object
                            downwardAPI:
                              properties:
                                defaultMode:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                items:
                                  items:
                                    properties:
                                      fieldRef:
                                        properties:
                                          apiVersion:
                                            type: string
                                          fieldPath:
                                            type: string
                                        required:
                                        - fieldPath
                                        type: object
                                      mode:
                                        format: int32
                                        maximum: 2147483647.0
                                        minimum: -2147483648.0
                                        type: integer
                                      path:
                                        type: string
                                      resourceFieldRef:
                                        properties:
                                          containerName:
                                            type: string
                                          divisor:
                                            nullable: true
                                            x-kubernetes-int-or-string: true
                                          resource:
                                            type: string
                                        required:
                                        - resource
                                        type: object
                                    required:
                                    - path
                                    type: object
                                  type: array
                              type: object
                            emptyDir:
                              properties:
                                medium:
                                  type: string
                                sizeLimit:
                                  nullable: true
                                  x-kubernetes-int-or-string: true
                              type: object
                            ephemeral:
                              properties:
                                volumeClaimTemplate:
                                  properties:
                                    metadata:
                                      properties:
                                        annotations:
                                          additionalProperties:
                                            type: string
                                          type: object
                                        creationTimestamp:
                                          format: date-time
                                          type: string
                                        deletionGracePeriodSeconds:
                                          format: int64
                                          maximum: 9.223372036854775e+18
                                          minimum: -9.223372036854775e+18
                                          type: integer
                                        deletionTimestamp:
                                          format: date-time
                                          type: string
                                        finalizers:
                                          items:
                                            type: string
                                          type: array
                                        generateName:
                                          type: string
                                        generation:
                                          format: int64
                                          maximum: 9.223372036854775e+18
                                          minimum: -9.223372036854775e+18
                                          type: integer
                                        labels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                        managedFields:
                                          items:
                                            properties:
                                              apiVersion:
                                                type: string
                                              fieldsType:
                                                type: string
                                              fieldsV1:
                                                type: object
                                              manager:
                                                type: string
                                              operation:
                                                type: string
                                              subresource:
                                                type: string
                                              time:
                                                format: date-time
                                                type: string
                                            type: object
                                          type: array
                                        name:
                                          type: string
                                        namespace:
                                          type: string
                                        ownerReferences:
                                          items:
                                            properties:
                                              apiVersion:
                                                type: string
                                              blockOwnerDeletion:
                                                type: boolean
                                              controller:
                                                type: boolean
                                              kind:
                                                type: string
                                              name:
                                                type: string
                                              uid:
                                                type: string
                                            required:
                                            - apiVersion
                                            - kind
                                            - name
                                            - uid
                                            type: object
                                          type: array
                                        resourceVersion:
                                          type: string
                                        selfLink:
                                          type: string
                                        uid:
                                          type: string
                                      type: object
                                    spec:
                                      properties:
                                        accessModes:
                                          items:
                                            type: string
                                          type: array
                                        dataSource:
                                          properties:
                                            apiGroup:
                                              type: string
                                            kind:
                                              type: string
                                            name:
                                              type: string
                                          required:
                                          - kind
                                          - name
                                          type: object
                                        dataSourceRef:
                                          properties:
                                            apiGroup:
                                              type: string
                                            kind:
                                              type: string
                                            name:
                                              type: string
                                            namespace:
                                              type: string
                                          required:
                                          - kind
                                          - name
                                          type: object
                                        resources:
                                          properties:
                                            limits:
                                              additionalProperties:
                                                x-kubernetes-int-or-string: true
                                              type: object
                                            requests:
                                              additionalProperties:
                                                x-kubernetes-int-or-string: true
                                              type: object
                                          type: object
                                        selector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        storageClassName:
                                          type: string
                                        volumeAttributesClassName:
                                          type: string
                                        volumeMode:
                                          type: string
                                        volumeName:
                                          type: string
                                      type: object
                                  required:
                                  - spec
                                  type: object
                              type: object
                            fc:
                              properties:
                                fsType:
                                  type: string
                                lun:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                readOnly:
                                  type: boolean
                                targetWWNs:
                                  items:
                                    type: string
                                  type: array
                                wwids:
                                  items:
                                    type: string
                                  type: array
                              type: object
                            flexVolume:
                              properties:
                                driver:
                                  type: string
                                fsType:
                                  type: string
                                options:
                                  additionalProperties:
                                    type: string
                                  type: object
                                readOnly:
                                  type: boolean
                                secretRef:
                                  properties:
                                    name:
                                      type: string
                                  required:
                                  - name
                                  type: object
                              required:
                              - driver
                              type: object
                            flocker:
                              properties:
                                datasetName:
                                  type: string
                                datasetUUID:
                                  type: string
                              type: object
                            gcePersistentDisk:
                              properties:
                                fsType:
                                  type: string
                                partition:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                pdName:
                                  type: string
                                readOnly:
                                  type: boolean
                              required:
                              - pdName
                              type: object
                            gitRepo:
                              properties:
                                directory:
                                  type: string
                                repository:
                                  type: string
                                revision:
                                  type: string
                              required:
                              - repository
                              type: object
                            glusterfs:
                              properties:
                                endpoints:
                                  type: string
                                path:
                                  type: string
                                readOnly:
                                  type: boolean
                              required:
                              - endpoints
                              - path
                              type: object
                            hostPath:
                              properties:
                                path:
                                  type: string
                                type:
                                  type: string
                              required:
                              - path
                              type: object
                            image:
                              properties:
                                pullPolicy:
                                  type: string
                                reference:
                                  type: string
                              type: object
                            iscsi:
                              properties:
                                chapAuthDiscovery:
                                  type: boolean
                                chapAuthSession:
                                  type: boolean
                                fsType:
                                  type: string
                                initiatorName:
                                  type: string
                                iqn:
                                  type: string
                                iscsiInterface:
                                  type: string
                                lun:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                portals:
                                  items:
                                    type: string
                                  type: array
                                readOnly:
                                  type: boolean
                                secretRef:
                                  properties:
                                    name:
                                      type: string
                                  required:
                                  - name
                                  type: object
                                targetPortal:
                                  type: string
                              required:
                              - iqn
                              - lun
                              - targetPortal
                              type: object
                            name:
                              type: string
                            nfs:
                              properties:
                                path:
                                  type: string
                                readOnly:
                                  type: boolean
                                server:
                                  type: string
                              required:
                              - path
                              - server
                              type: object
                            persistentVolumeClaim:
                              properties:
                                claimName:
                                  type: string
                                readOnly:
                                  type: boolean
                              required:
                              - claimName
                              type: object
                            photonPersistentDisk:
                              properties:
                                fsType:
                                  type: string
                                pdID:
                                  type: string
                              required:
                              - pdID
                              type: object
                            portworxVolume:
                              properties:
                                fsType:
                                  type: string
                                readOnly:
                                  type: boolean
                                volumeID:
                                  type: string
                              required:
                              - volumeID
                              type: object
                            projected:
                              properties:
                                defaultMode:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                sources:
                                  items:
                                    properties:
                                      clusterTrustBundle:
                                        properties:
                                          labelSelector:
                                            properties:
                                              matchExpressions:
                                                items:
                                                  properties:
                                                    key:
                                                      type: string
                                                    operator:
                                                      type: string
                                                    values:
                                                      items:
                                                        type: string
                                                      type: array
                                                  required:
                                                  - key
                                                  - operator
                                                  type: object
                                                type: array
                                              matchLabels:
                                                additionalProperties:
                                                  type: string
                                                type: object
                                            type: object
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                          path:
                                            type: string
                                          signerName:
                                            type: string
                                        required:
                                        - path
                                        type: object
                                      configMap:
                                        properties:
                                          items:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                mode:
                                                  format: int32
                                                  maximum: 2147483647.0
                                                  minimum: -2147483648.0
                                                  type: integer
                                                path:
                                                  type: string
                                              required:
                                              - key
                                              - path
                                              type: object
                                            type: array
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        required:
                                        - name
                                        type: object
                                      downwardAPI:
                                        properties:
                                          items:
                                            items:
                                              properties:
                                                fieldRef:
                                                  properties:
                                                    apiVersion:
                                                      type: string
                                                    fieldPath:
                                                      type: string
                                                  required:
                                                  - fieldPath
                                                  type: object
                                                mode:
                                                  format: int32
                                                  maximum: 2147483647.0
                                                  minimum: -2147483648.0
                                                  type: integer
                                                path:
                                                  type: string
                                                resourceFieldRef:
                                                  properties:
                                                    containerName:
                                                      type: string
                                                    divisor:
                                                      nullable: true
                                                      x-kubernetes-int-or-string: true
                                                    resource:
                                                      type: string
                                                  required:
                                                  - resource
                                                  type: object
                                              required:
                                              - path
                                              type: object
                                            type: array
                                        type: object
                                      secret:
                                        properties:
                                          items:
                                            items:
                                              properties:
                                                key:
                                                  type: string
                                                mode:
                                                  format: int32
                                                  maximum: 2147483647.0
                                                  minimum: -2147483648.0
                                                  type: integer
                                                path:
                                                  type: string
                                              required:
                                              - key
                                              - path
                                              type: object
                                            type: array
                                          name:
                                            type: string
                                          optional:
                                            type: boolean
                                        required:
                                        - name
                                        type: object
                                      serviceAccountToken:
                                        properties:
                                          audience:
                                            type: string
                                          expirationSeconds:
                                            format: int64
                                            maximum: 9.223372036854775e+18
                                            minimum: -9.223372036854775e+18
                                            type: integer
                                          path:
                                            type: string
                                        required:
                                        - path
                                        type: object
                                    type: object
                                  type: array
                              type: object
                            quobyte:
                              properties:
                                group:
                                  type: string
                                readOnly:
                                  type: boolean
                                registry:
                                  type: string
                                tenant:
                                  type: string
                                user:
                                  type: string
                                volume:
                                  type: string
                              required:
                              - registry
                              - volume
                              type: object
                            rbd:
                              properties:
                                fsType:
                                  type: string
                                image:
                                  type: string
                                keyring:
                                  type: string
                                monitors:
                                  items:
                                    type: string
                                  type: array
                                pool:
                                  type: string
                                readOnly:
                                  type: boolean
                                secretRef:
                                  properties:
                                    name:
                                      type: string
                                  required:
                                  - name
                                  type: object
                                user:
                                  type: string
                              required:
                              - image
                              - monitors
                              type: object
                            scaleIO:
                              properties:
                                fsType:
                                  type: string
                                gateway:
                                  type: string
                                protectionDomain:
                                  type: string
                                readOnly:
                                  type: boolean
                                secretRef:
                                  properties:
                                    name:
                                      type: string
                                  required:
                                  - name
                                  type: object
                                sslEnabled:
                                  type: boolean
                                storageMode:
                                  type: string
                                storagePool:
                                  type: string
                                system:
                                  type: string
                                volumeName:
                                  type: string
                              required:
                              - gateway
                              - secretRef
                              - system
                              type: object
                            secret:
                              properties:
                                defaultMode:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                                items:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      mode:
                                        format: int32
                                        maximum: 2147483647.0
                                        minimum: -2147483648.0
                                        type: integer
                                      path:
                                        type: string
                                    required:
                                    - key
                                    - path
                                    type: object
                                  type: array
                                optional:
                                  type: boolean
                                secretName:
                                  type: string
                              type: object
                            storageos:
                              properties:
                                fsType:
                                  type: string
                                readOnly:
                                  type: boolean
                                secretRef:
                                  properties:
                                    name:
                                      type: string
                                  required:
                                  - name
                                  type: object
                                volumeName:
                                  type: string
                                volumeNamespace:
                                  type: string
                              type: object
                            vsphereVolume:
                              properties:
                                fsType:
                                  type: string
                                storagePolicyID:
                                  type: string
                                storagePolicyName:
                                  type: string
                                volumePath:
                                  type: string
                              required:
                              - volumePath
                              type: object
                          required:
                          - name
                          type: object
                        maxItems: 32
                        type: array
                        x-kubernetes-validations:
                        - message: "the volume names data, run, muster-tls, muster-password, token are reserved: use other names in spec.podTemplate.spec.volumes"
                          rule: >-
                            self.all(volume, !(volume.name in ["data", "run", "muster-tls",
                            "muster-password", "token"]))
                    type: object
                  spread:
                    description: |-
                      Where the pods prefer to be apart, in addition to spec.affinity and
                      spec.topologySpreadConstraints: Zones (zones and nodes), Nodes, or None. Nodes
                      and None also turn off the SharedZone warning. Default: Zones.
                    enum:
                    - Zones
                    - Nodes
                    - None
                    type: string
                type: object
              repository:
                description: |-
                  Repository of the etcd image. The tag is the version with a leading v.
                  Default: the operator's --etcd-repository, or gcr.io/etcd-development/etcd.
                maxLength: 512
                minLength: 1
                nullable: true
                type: string
              resources:
                description: |-
                  Resource requests and limits of the etcd container. Default: requests of 100m
                  CPU and 100Mi memory, no limits.
                nullable: true
                properties:
                  claims:
                    items:
                      properties:
                        name:
                          type: string
                        request:
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                  limits:
                    additionalProperties:
                      x-kubernetes-int-or-string: true
                    type: object
                  requests:
                    additionalProperties:
                      x-kubernetes-int-or-string: true
                    type: object
                type: object
              revisionScale:
                description: |-
                  Scale of the first revision after the next restore, recovery or rollback. Short
                  has at most 14 digits, which Lua clients such as APISIX need. Long has 16. If
                  Short follows Long, revisions go backwards, and you must restart all clients.
                  Data that already has 16 digits keeps them. Changing this replaces no pods.
                  Default: Long if the cluster is known to have had 16 digits, otherwise Short.
                enum:
                - Short
                - Long
                nullable: true
                type: string
              scheduling:
                description: |-
                  Deprecated: use the same fields in podTemplate.spec. Setting a field in both is
                  rejected.
                nullable: true
                properties:
                  affinity:
                    description: Deprecated alias of podTemplate.spec.affinity.
                    nullable: true
                    properties:
                      nodeAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                preference:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchFields:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                  type: object
                                weight:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              required:
                              - preference
                              - weight
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            properties:
                              nodeSelectorTerms:
                                items:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchFields:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                  type: object
                                type: array
                            required:
                            - nodeSelectorTerms
                            type: object
                        type: object
                      podAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                podAffinityTerm:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                topologyKey:
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                        type: object
                      podAntiAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                podAffinityTerm:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                topologyKey:
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                        type: object
                    type: object
                  nodeSelector:
                    additionalProperties:
                      type: string
                    description: Deprecated alias of podTemplate.spec.nodeSelector.
                    type: object
                  priorityClassName:
                    description: Deprecated alias of podTemplate.spec.priorityClassName.
                    nullable: true
                    type: string
                  tolerations:
                    description: Deprecated alias of podTemplate.spec.tolerations.
                    items:
                      properties:
                        effect:
                          type: string
                        key:
                          type: string
                        operator:
                          type: string
                        tolerationSeconds:
                          format: int64
                          maximum: 9.223372036854775e+18
                          minimum: -9.223372036854775e+18
                          type: integer
                        value:
                          type: string
                      type: object
                    type: array
                  topologySpreadConstraints:
                    description: Deprecated alias of podTemplate.spec.topologySpreadConstraints.
                    items:
                      properties:
                        labelSelector:
                          properties:
                            matchExpressions:
                              items:
                                properties:
                                  key:
                                    type: string
                                  operator:
                                    type: string
                                  values:
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              type: object
                          type: object
                        matchLabelKeys:
                          items:
                            type: string
                          type: array
                        maxSkew:
                          format: int32
                          maximum: 2147483647.0
                          minimum: -2147483648.0
                          type: integer
                        minDomains:
                          format: int32
                          maximum: 2147483647.0
                          minimum: -2147483648.0
                          type: integer
                        nodeAffinityPolicy:
                          type: string
                        nodeTaintsPolicy:
                          type: string
                        topologyKey:
                          type: string
                        whenUnsatisfiable:
                          type: string
                      required:
                      - maxSkew
                      - topologyKey
                      - whenUnsatisfiable
                      type: object
                    type: array
                type: object
              service:
                description: Customizes the client Service, in the format of a Kubernetes Service.
                nullable: true
                properties:
                  metadata:
                    default: {}
                    description: Labels and annotations to add to the Service.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to add.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to add. Labels reserved by Muster or Kubernetes are rejected.
                        type: object
                    type: object
                  spec:
                    default: {}
                    description: |-
                      Fields to add to the Service spec. Each has the same format and meaning as in a
                      Service.
                    properties:
                      externalTrafficPolicy:
                        description: |-
                          Routing of this traffic: to pods on any node (Cluster), or only to pods on the
                          same node (Local). Default: Cluster.
                        enum:
                        - Cluster
                        - Local
                        nullable: true
                        type: string
                      internalTrafficPolicy:
                        description: |-
                          Routing of this traffic: to pods on any node (Cluster), or only to pods on the
                          same node (Local). Default: Cluster.
                        enum:
                        - Cluster
                        - Local
                        nullable: true
                        type: string
                      ipFamilies:
                        description: |-
                          IP families of the Service, primary family first. Also applies to the peer
                          Service. Default: the primary family of the Kubernetes cluster.
                        items:
                          description: An IP family.
                          enum:
                          - IPv4
                          - IPv6
                          type: string
                        maxItems: 2
                        type: array
                      ipFamilyPolicy:
                        description: |-
                          Whether the Service is single-stack or dual-stack. Also applies to the peer
                          Service. Default: SingleStack.
                        enum:
                        - SingleStack
                        - PreferDualStack
                        - RequireDualStack
                        nullable: true
                        type: string
                      loadBalancerClass:
                        description: Class of the load balancer. Kubernetes does not allow changing it later.
                        nullable: true
                        type: string
                      loadBalancerSourceRanges:
                        description: |-
                          CIDR ranges from which the load balancer accepts clients. Default: all
                          addresses.
                        items:
                          maxLength: 49
                          pattern: ^[0-9a-fA-F.:]+/[0-9]{1,3}$
                          type: string
                        maxItems: 64
                        type: array
                      nodePort:
                        description: |-
                          Node port for etcd clients, like nodePort in a Service's ports. Default:
                          assigned by Kubernetes.
                        format: int32
                        maximum: 65535.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      type:
                        description: "Type of the Service. Default: ClusterIP."
                        enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                        nullable: true
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: "spec.service.spec.nodePort requires type NodePort or LoadBalancer: set the type, or remove nodePort"
                      rule: "!has(self.nodePort) || (has(self.type) && self.type != 'ClusterIP')"
                type: object
              serviceAccount:
                description: Labels and annotations to add to the agents' ServiceAccount.
                nullable: true
                properties:
                  metadata:
                    default: {}
                    description: Labels and annotations to add.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to add.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to add. Labels reserved by Muster or Kubernetes are rejected.
                        type: object
                    type: object
                type: object
              sickMemberPolicy:
                description: |-
                  What an agent does when its member cannot serve while a quorum of the others does,
                  or has other data than a majority. With Restart, it restarts etcd once, so that the
                  clients reconnect to other members, and a member with other data sets that aside and
                  rejoins. With Report, the pod only leaves the Service. Changing this replaces no
                  pods. See docs/guides/sick-members.md. Default: Restart.
                enum:
                - Restart
                - Report
                nullable: true
                type: string
              size:
                description: |-
                  Desired number of members, from 0 to 9. Prefer an odd number: an even number of
                  members tolerates no more failures than the odd number below it. Set to 0 to
                  hibernate the cluster: all pods terminate, no member is removed, and the data
                  stays on the volumes. With ephemeral storage, the pods keep running instead.
                format: int32
                maximum: 9.0
                minimum: 0.0
                type: integer
                x-kubernetes-validations:
                - message: spec.size must be between 0 and 9
                  rule: self >= 0 && self <= 9
              slowDiskPolicy:
                description: |-
                  What the agents do when the leader's disk stays slow. With TransferLeadership, a
                  member with a much faster disk takes over. With Report, the leader stays. In both
                  cases the SlowDisk condition names the pod, and no member is removed. Changing this
                  replaces no pods. See docs/guides/slow-disks.md. Default: TransferLeadership.
                enum:
                - TransferLeadership
                - Report
                nullable: true
                type: string
              statefulSetScalePolicy:
                description: |-
                  What the operator does when the StatefulSet is scaled directly, for example with
                  kubectl scale statefulset. Adopt copies the new replica count to spec.size.
                  Revert scales the StatefulSet back to match spec.size. Default: Adopt.
                enum:
                - Adopt
                - Revert
                type: string
              storage:
                default:
                  whenScaled: Retain
                description: |-
                  Storage for the members' data: one PVC per seat (pod ordinal), or an emptyDir
                  volume per pod if ephemeral is set. You cannot switch between the two after the
                  cluster is created.
                properties:
                  ephemeral:
                    description: |-
                      Stores the data in emptyDir volumes instead of PVCs. A deleted pod loses its
                      copy of the data, and its replacement joins as a new member. If all pods are
                      lost, so is all data.
                    nullable: true
                    properties:
                      sizeLimit:
                        description: |-
                          Size limit of the emptyDir volume, as a Kubernetes quantity; the kubelet
                          evicts a pod that exceeds it. Default: no limit.
                        maxLength: 32
                        nullable: true
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: spec.storage.ephemeral.sizeLimit must be a string with a unit, for example 8Gi
                          rule: type(self) == string
                    type: object
                  metadata:
                    description: |-
                      Labels and annotations to add to the PVCs. Immutable after the cluster is
                      created.
                    nullable: true
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to add.
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to add. Labels reserved by Muster or Kubernetes are rejected.
                        type: object
                    type: object
                  quota:
                    description: |-
                      etcd's space quota, as a Kubernetes quantity such as 4Gi. etcd rejects writes
                      when a database file reaches it. Changing it replaces the pods. Do not also set
                      --quota-backend-bytes in etcdOptions. Default: 2Gi.
                    maxLength: 32
                    nullable: true
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: spec.storage.quota must be a string with a unit, for example 8Gi
                      rule: type(self) == string
                  retention:
                    description: Deprecated alias of whenDeleted. Setting both to different values is rejected.
                    enum:
                    - Retain
                    - Delete
                    type: string
                  size:
                    description: |-
                      Size of each volume, as a Kubernetes quantity such as 8Gi. It should hold
                      2.25 times etcd's space quota, for a defragmentation, and at least 512Mi more for
                      the WAL. You can increase it without
                      downtime if the StorageClass has allowVolumeExpansion: true. After a decrease,
                      run kubectl muster replace for each pod to give it a smaller volume. Default:
                      8Gi.
                    maxLength: 32
                    nullable: true
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: spec.storage.size must be a string with a unit, for example 8Gi
                      rule: type(self) == string
                  storageClassName:
                    description: |-
                      StorageClass of the volumes. After a change, run kubectl muster replace for each
                      pod to give it a volume of the new class. Default: the default StorageClass of
                      the Kubernetes cluster.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  whenDeleted:
                    description: |-
                      What happens to all PVCs, the TLS Secrets and the root password when the
                      EtcdCluster is deleted. With Retain, a new EtcdCluster with the same name
                      resumes the cluster from them. Default: Retain.
                    enum:
                    - Retain
                    - Delete
                    type: string
                  whenScaled:
                    default: Retain
                    description: |-
                      What happens to the PVC of a seat (pod ordinal) that is removed by a scale-down.
                      With Delete, the PVC is deleted once the member has left and the pod is gone.
                      Default: Retain.
                    enum:
                    - Retain
                    - Delete
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "ephemeral storage does not use PVCs: remove spec.storage.size and spec.storage.storageClassName"
                  rule: "!has(self.ephemeral) || !(has(self.size) || has(self.storageClassName))"
                - message: "spec.storage.ephemeral cannot be added or removed after creation: create a new EtcdCluster to switch between PVCs and ephemeral storage"
                  rule: has(self.ephemeral) == has(oldSelf.ephemeral)
                - message: "spec.storage.metadata is immutable: revert it, and label or annotate the PVCs directly"
                  rule: >-
                    has(self.metadata) == has(oldSelf.metadata) && (!has(self.metadata) ||
                    self.metadata == oldSelf.metadata)
                - message: "spec.storage.retention is a deprecated alias of spec.storage.whenDeleted, and they differ: remove one by setting it to null"
                  rule: "!has(self.retention) || !has(self.whenDeleted) || self.retention == self.whenDeleted"
              tls:
                description: |-
                  TLS for client, peer and agent connections. Enabling or disabling TLS on a
                  running cluster takes two steps: see plaintextClients. Default: mode Auto for a
                  new cluster. A cluster that was created without TLS keeps running without it.
                nullable: true
                properties:
                  certificateDuration:
                    description: |-
                      Validity period of the certificates, from 10m to 3650d, for example 90d, 1h30m
                      or 2160h0m0s. A certificate is renewed after two thirds of this period. In mode
                      Secrets, you issue and renew the certificates yourself. Default: 90d.
                    maxLength: 32
                    nullable: true
                    type: string
                    x-kubernetes-validations:
                    - message: >-
                        spec.tls.certificateDuration must be a duration in days (d), hours (h), minutes
                        (m) or seconds (s), for example 90d, 2160h or 1h30m
                      rule: >-
                        self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$')
                  clientCertificates:
                    description: |-
                      Whether etcd's clients need a certificate. With Ignored, they need only the CA
                      and a password, and a certificate identifies nobody, so spec.auth.enabled must be
                      true. Members and agents still use mutual TLS between themselves. A change
                      replaces the pods. Default: Required.
                    enum:
                    - Required
                    - Ignored
                    type: string
                  dnsNames:
                    description: |-
                      Additional DNS names for the server certificate, for example the name of a load
                      balancer. The names of the cluster's Services and pods are always included.
                    items:
                      maxLength: 253
                      pattern: >-
                        ^([*][.])?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?([.][a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-validations:
                    - message: >-
                        each entry in spec.tls.dnsNames must be a lowercase DNS name, for example
                        etcd.example.com or *.example.com
                      rule: >-
                        self.all(name,
                        name.matches('^([*][.])?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?([.][a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$'))
                  holdRotation:
                    description: |-
                      Holds a CA rotation before the given step. With BeforeSigning, etcd keeps its
                      certificate from the old CA, so clients do not need to trust the new CA yet.
                      With BeforeRetiring, etcd still accepts client certificates from the old CA. The
                      hold is released if a certificate would otherwise expire. Default: no hold.
                    enum:
                    - BeforeSigning
                    - BeforeRetiring
                    type: string
                  ipAddresses:
                    description: Additional IP addresses for the server certificate.
                    items:
                      maxLength: 45
                      pattern: ^[0-9a-fA-F.:]+$
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-validations:
                    - message: >-
                        each entry in spec.tls.ipAddresses must be an IP address, for example
                        192.0.2.10 or 2001:db8::10
                      rule: self.all(address, address.matches('^[0-9a-fA-F.:]+$'))
                  issuerRef:
                    description: |-
                      The cert-manager issuer that signs the certificates in mode CertManager. Anyone
                      who can get a client certificate from this issuer can read and write all data in
                      etcd.
                    nullable: true
                    properties:
                      group:
                        default: cert-manager.io
                        description: "API group of the issuer. Default: cert-manager.io."
                        maxLength: 253
                        minLength: 1
                        type: string
                      kind:
                        default: Issuer
                        description: |-
                          Kind of the issuer. Default: Issuer, which must be in the EtcdCluster's
                          namespace.
                        maxLength: 63
                        minLength: 1
                        type: string
                      name:
                        description: Name of the issuer.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  mode:
                    default: Auto
                    description: |-
                      Source of the certificates. With Auto, the operator creates a dedicated CA for
                      this cluster, and issues and renews the certificates; the client certificate is
                      in the Secret NAME-client-tls. With CertManager, the cert-manager issuer in
                      issuerRef issues them instead. With Secrets, you provide them in secretNames.
                      With Disabled, all traffic is plaintext. Default: Auto.
                    enum:
                    - Auto
                    - CertManager
                    - Secrets
                    - Disabled
                    type: string
                  plaintextClients:
                    description: |-
                      Whether etcd accepts clients without TLS. Enabling or disabling TLS on a running
                      cluster takes two steps, and Accepted is the intermediate one: etcd serves both
                      TLS and plaintext on the same port while you migrate the clients. Meanwhile,
                      members and agents prefer TLS between themselves but do not require it. Default:
                      Refused.
                    enum:
                    - Refused
                    - Accepted
                    type: string
                  secretNames:
                    description: |-
                      Secrets that hold the certificates in mode Secrets. Each must be in the
                      EtcdCluster's namespace and have the keys tls.crt, tls.key and ca.crt.
                    nullable: true
                    properties:
                      agent:
                        description: |-
                          Secret with the client certificate that members and agents present on outgoing
                          connections.
                        maxLength: 253
                        minLength: 1
                        type: string
                      peer:
                        description: |-
                          Secret with the server certificate that members and agents present on incoming
                          peer connections.
                        maxLength: 253
                        minLength: 1
                        type: string
                      server:
                        description: Secret with the server certificate that etcd presents to clients.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - agent
                    - peer
                    - server
                    type: object
                  trust:
                    description: |-
                      Whose certificates etcd and the agents accept if an intermediate CA signs the
                      cluster's certificates, in the modes CertManager and Secrets. With Issuer, the
                      CAs above that intermediate are not trusted. With Root, every CA in ca.crt is,
                      so any client certificate below the root has access. A change is applied like a
                      CA rotation. Default: Issuer, but a cluster that already trusts the root, or
                      that starts with bootstrap.join, keeps trusting the root and reports SharedTrust.
                    enum:
                    - Issuer
                    - Root
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "spec.tls.issuerRef is required in mode CertManager and not allowed in other modes: set issuerRef: {name: ISSUER}, or remove it"
                  rule: (self.mode == 'CertManager') == has(self.issuerRef)
                - message: "spec.tls.secretNames is required in mode Secrets and not allowed in other modes: set secretNames: {server: SECRET, peer: SECRET, agent: SECRET}, or remove it"
                  rule: (self.mode == 'Secrets') == has(self.secretNames)
              users:
                description: |-
                  etcd users, each with its permissions and a Secret to connect with. Users that
                  you create with etcdctl are left alone. See docs/guides/users.md.
                items:
                  description: An etcd user and its Secret.
                  properties:
                    authentication:
                      description: |-
                        How the user authenticates: with the common name of its Certificate, or with a
                        Password, which etcd's JSON gateway requires. Default: Password with
                        passwordFrom, otherwise Certificate.
                      enum:
                      - Certificate
                      - Password
                      type: string
                    certificateDuration:
                      description: |-
                        Validity period of the user's certificate, from 10m to 3650d. Default:
                        spec.tls.certificateDuration.
                      maxLength: 32
                      nullable: true
                      type: string
                      x-kubernetes-validations:
                      - message: >-
                          certificateDuration must be a duration in days (d), hours (h), minutes (m) or
                          seconds (s), for example 365d, 2160h or 1h30m
                        rule: >-
                          self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$')
                    name:
                      description: |-
                        Name of the user in etcd. root and names that start with muster- or muster: are
                        reserved.
                      maxLength: 64
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: "root and user names that start with muster- or muster: are reserved: choose another name"
                        rule: self != 'root' && !self.startsWith('muster-') && !self.startsWith('muster:')
                    passwordFrom:
                      description: |-
                        An entry of a Secret in this namespace that has the user's password. Muster only
                        reads it, and follows its changes. Default: a generated password.
                      nullable: true
                      properties:
                        key:
                          description: Key of the entry.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[-._a-zA-Z0-9]+$
                          type: string
                        name:
                          description: Name of the Secret.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - key
                      - name
                      type: object
                    permissions:
                      description: "The keys that the user may access. Requires spec.auth.enabled. Default: none."
                      items:
                        description: Access to one key, or to all keys with a prefix.
                        properties:
                          access:
                            description: >-
                              Read allows get and watch, Write allows put and delete, and ReadWrite allows
                              all.
                            enum:
                            - Read
                            - Write
                            - ReadWrite
                            type: string
                          key:
                            description: A single key. Set either key or prefix.
                            maxLength: 512
                            minLength: 1
                            nullable: true
                            type: string
                          prefix:
                            description: A key prefix. The empty prefix covers all keys.
                            maxLength: 512
                            nullable: true
                            type: string
                        required:
                        - access
                        type: object
                        x-kubernetes-validations:
                        - message: a permission must set either key or prefix, but not both
                          rule: has(self.key) != has(self.prefix)
                      maxItems: 32
                      type: array
                    secret:
                      description: Customizes the user's Secret.
                      nullable: true
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations to add, for example those of a replicator.
                          type: object
                        keys:
                          additionalProperties:
                            maxLength: 253
                            pattern: ^[-._a-zA-Z0-9]+$
                            type: string
                          description: |-
                            New names for the entries ca.crt, tls.crt, tls.key, endpoints, username and
                            password, for example {tls.crt: etcd-client.crt}.
                          maxProperties: 6
                          type: object
                          x-kubernetes-validations:
                          - message: >-
                              secret.keys can rename only ca.crt, tls.crt, tls.key, endpoints, username,
                              password
                            rule: >-
                              self.all(entry, entry in ["ca.crt", "tls.crt", "tls.key", "endpoints",
                              "username", "password"])
                          - message: "secret.keys gives two entries the same name: choose distinct names"
                            rule: >-
                              self.all(a, self.all(b, a == b || self[a] != self[b]) && (!(self[a] in
                              ["ca.crt", "tls.crt", "tls.key", "endpoints", "username", "password"]) || self.exists(b,
                              b == self[a])))
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels to add.
                          type: object
                        name:
                          description: "Name of the Secret. Default: NAME-user-USER."
                          maxLength: 253
                          minLength: 1
                          nullable: true
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      type: object
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: "this user name cannot be part of a Secret's name: set secret.name, or use only lowercase letters, digits and inner hyphens"
                    rule: >-
                      (has(self.secret) && has(self.secret.name)) ||
                      self.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                  - message: "passwordFrom needs a user with a password: set authentication to Password, or remove passwordFrom"
                    rule: "!has(self.passwordFrom) || !has(self.authentication) || self.authentication == 'Password'"
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              version:
                description: |-
                  etcd version, with or without a leading v, for example 3.6.18. You can upgrade
                  or downgrade by one minor version at a time, and a downgrade requires all
                  members to be running. These rules also apply after the EtcdCluster or its
                  StatefulSet is re-created. Default: the version that wrote the cluster's data
                  or, for a new cluster, the default version of this operator release.
                maxLength: 32
                nullable: true
                pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+$
                type: string
                x-kubernetes-validations:
                - message: spec.version must have the form 3.6.18 or v3.6.18
                  rule: self.matches('^v?[0-9]+[.][0-9]+[.][0-9]+$')
                - message: "spec.version must be a supported etcd version: at least 3.5.11 and lower than 3.8.0"
                  rule: "!self.matches('^v?[0-9]+[.][0-9]+[.][0-9]+$') || self.matches('^v?3[.]([67][.][0-9]+|5[.](1[1-9]|[2-9][0-9]|[1-9][0-9][0-9]+))$')"
            required:
            - size
            type: object
            x-kubernetes-validations:
            - message: "switching TLS in one step would disconnect clients: set spec.tls.plaintextClients to Accepted first, migrate all clients, then change spec.tls again"
              rule: "!((has(oldSelf.tls) && oldSelf.tls.mode == 'Disabled') && (has(self.tls) && self.tls.mode != 'Disabled' && (!has(self.tls.plaintextClients) || self.tls.plaintextClients != 'Accepted'))) && !((has(self.tls) && self.tls.mode == 'Disabled') && (has(oldSelf.tls) && oldSelf.tls.mode != 'Disabled' && (!has(oldSelf.tls.plaintextClients) || oldSelf.tls.plaintextClients != 'Accepted')))"
            - message: "spec.tls.clientCertificates: Ignored requires authentication: set spec.auth.enabled to true, or remove clientCertificates"
              rule: "!(has(self.tls) && has(self.tls.clientCertificates) && self.tls.clientCertificates == 'Ignored') || (has(self.auth) && self.auth.enabled)"
            - message: "set spec.image or spec.repository, not both: spec.image is a full image reference"
              rule: "!(has(self.image) && has(self.repository))"
            - message: spec.bootstrap must set at most one of restore, join and volumes
              rule: "!has(self.bootstrap) || [has(self.bootstrap.restore), has(self.bootstrap.join), has(self.bootstrap.volumes)].filter(named, named).size() <= 1"
            - message: "the same field is set in spec.podTemplate.spec and its deprecated alias spec.scheduling: remove it from spec.scheduling"
              rule: "!has(self.scheduling) || !has(self.podTemplate) || !has(self.podTemplate.spec) || !((has(self.scheduling.nodeSelector) && has(self.podTemplate.spec.nodeSelector)) || (has(self.scheduling.tolerations) && has(self.podTemplate.spec.tolerations)) || (has(self.scheduling.affinity) && has(self.podTemplate.spec.affinity)) || (has(self.scheduling.topologySpreadConstraints) && has(self.podTemplate.spec.topologySpreadConstraints)) || (has(self.scheduling.priorityClassName) && has(self.podTemplate.spec.priorityClassName)))"
            - message: "permissions in spec.users require authentication: set spec.auth.enabled to true, or remove them"
              rule: "!has(self.users) || (has(self.auth) && self.auth.enabled) || self.users.all(user, !has(user.permissions) || size(user.permissions) == 0)"
            - message: "spec.users requires TLS: change spec.tls.mode, or remove the users"
              rule: "!has(self.users) || size(self.users) == 0 || !has(self.tls) || self.tls.mode != 'Disabled'"
            - message: "with spec.tls.clientCertificates: Ignored, a certificate identifies nobody: set authentication to Password for each of spec.users"
              rule: "!has(self.users) || !(has(self.tls) && has(self.tls.clientCertificates) && self.tls.clientCertificates == 'Ignored') || self.users.all(user, has(user.passwordFrom) || (has(user.authentication) && user.authentication == 'Password'))"
            - message: "set spec.storage.quota or --quota-backend-bytes in spec.etcdOptions, not both: remove the flag"
              rule: "!(has(self.storage) && has(self.storage.quota) && has(self.etcdOptions) && self.etcdOptions.exists(option, option.startsWith('--quota-backend-bytes')))"
          status:
            default:
              observedGeneration: -1
            description: The observed state of an etcd cluster.
            nullable: true
            properties:
              auth:
                description: |-
                  State of etcd authentication at the last check. Reported by the leader's agent
                  if spec.auth is set, or if etcd denies the agents access.
                nullable: true
                properties:
                  enabled:
                    description: Whether etcd authentication is enabled.
                    type: boolean
                  message:
                    description: Describes the steps that are pending or blocked. Absent if there are none.
                    type: string
                  users:
                    description: >-
                      State of the users in spec.users. Absent until the leader's agent has checked
                      them.
                    nullable: true
                    properties:
                      digest:
                        description: Digest of the list of users that is in force, except for those in problems.
                        type: string
                      message:
                        description: Why the current list cannot be applied. Absent if it can.
                        type: string
                      problems:
                        description: The users of that list that are not in force.
                        items:
                          description: A declared user that is not in force.
                          properties:
                            message:
                              description: The cause and the action to take.
                              type: string
                            name:
                              description: The user's name.
                              type: string
                          required:
                          - message
                          - name
                          type: object
                        type: array
                    type: object
                required:
                - enabled
                type: object
              bootstrapped:
                description: |-
                  True once bootstrap is complete and you can remove spec.bootstrap: the cluster
                  has formed and, in a migration, the external members have left.
                type: boolean
              clusterID:
                description: etcd cluster ID, in hexadecimal. Reported by the leader's agent.
                nullable: true
                pattern: ^[0-9a-f]{16}$
                type: string
              conditions:
                description: |-
                  Conditions of the cluster: Ready, Available, Reconciling, Degraded and
                  QuorumLost. These are added when they apply: Stalled, Paused, BackedUp, Archiving,
                  AddressUncovered, AgentsOutdated, CARotation, CertificatesExpiring, ClockSkew, DatabaseNearlyFull,
                  Healing, ImageIncomplete, NotRestored, PlainText, EvenSize, SeatsSilent, SharedNode,
                  SharedTrust, SharedZone, SlowDisk, QuotaExceedsVolume, SuspectQuantity,
                  VersionAdvisory, VersionMismatch, VolumeTerminating, VolumesOutdated and
                  VolumesTooSmall.
                items:
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      type: string
                    observedGeneration:
                      format: int64
                      maximum: 9.223372036854775e+18
                      minimum: -9.223372036854775e+18
                      type: integer
                    reason:
                      type: string
                    status:
                      type: string
                    type:
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              endpoints:
                description: |-
                  Where clients connect. After a change of the spec, all members serve these URLs
                  once the cluster is Ready again.
                nullable: true
                properties:
                  client:
                    description: URL of the client Service, for gRPC.
                    type: string
                  http:
                    description: URL of the client Service, for the JSON gateway.
                    type: string
                  members:
                    description: gRPC URL of each member, up to spec.size. Absent until the cluster has formed.
                    items:
                      type: string
                    type: array
                  secretName:
                    description: |-
                      Secret with the client certificate. Absent without TLS, and with spec.tls.mode
                      Secrets.
                    nullable: true
                    type: string
                required:
                - client
                - http
                type: object
              lastBackup:
                description: |-
                  The cluster's last successful EtcdBackup. The BackedUp condition reports whether
                  a later backup failed.
                nullable: true
                properties:
                  clusterID:
                    description: ID of the etcd cluster that the snapshot was taken from, in hexadecimal.
                    nullable: true
                    pattern: ^[0-9a-f]{16}$
                    type: string
                  name:
                    description: Name of the EtcdBackup.
                    type: string
                  revision:
                    description: etcd revision of the snapshot.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    nullable: true
                    type: integer
                  takenAt:
                    description: When the snapshot was taken, in RFC 3339 format.
                    type: string
                required:
                - name
                - takenAt
                type: object
              leader:
                description: Name of the pod that runs the etcd leader. Reported by the leader's agent.
                nullable: true
                type: string
              members:
                description: The etcd member list. Reported by the leader's agent.
                items:
                  description: An entry in the etcd member list.
                  properties:
                    id:
                      description: Member ID, in hexadecimal.
                      pattern: ^[0-9a-f]{16}$
                      type: string
                    name:
                      default: ""
                      description: |-
                        Member name, which is also the name of its pod. Empty until the member has
                        started.
                      type: string
                    peerURL:
                      description: URL at which the other members reach this member.
                      type: string
                    role:
                      description: |-
                        Role of the member: a Voter counts toward quorum, and a Learner does not. Other
                        Muster releases may report other values.
                      type: string
                    started:
                      description: True if the member has started at least once.
                      type: boolean
                  required:
                  - id
                  - peerURL
                  - role
                  - started
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              membersConfirmed:
                description: |-
                  Token of the operator's request for a fresh member list. It confirms that
                  members was read from etcd after that request. Reported by the same agent as
                  members.
                nullable: true
                type: string
              observedGeneration:
                description: |-
                  The most recent metadata.generation that the operator has reconciled, or -1
                  until it first does.
                format: int64
                maximum: 9.223372036854775e+18
                minimum: -9.223372036854775e+18
                nullable: true
                type: integer
              phase:
                description: |-
                  One-word summary of the cluster's state: Ready, Creating, Growing, Joining,
                  Leaving, Shrinking, ShrinkWaiting, Updating, Degraded, QuorumLost, Rescuing,
                  Hibernating, Hibernated, Waking, Paused, Lost, Waiting, Blocked, Refused or
                  Invalid. See the conditions for details.
                nullable: true
                type: string
              readyReplicas:
                description: Number of ready pods, excluding terminating pods.
                format: int32
                maximum: 2147483647.0
                minimum: -2147483648.0
                nullable: true
                type: integer
              reason:
                description: |-
                  Machine-readable cause of the current problem, for example Unschedulable or
                  ImagePullBackOff. Absent if there is no problem. The Degraded, Stalled or
                  Healing condition has the full message. All reasons are listed in
                  docs/reference/conditions-and-reasons.md.
                nullable: true
                type: string
              replacement:
                description: Answer to the latest order to replace a member. Reported by the leader's agent.
                nullable: true
                properties:
                  message:
                    default: ""
                    description: Human-readable message that explains the state.
                    type: string
                  order:
                    description: The order that this answers, as in the StatefulSet's annotation.
                    type: string
                  state:
                    description: |-
                      Removed if a quorum confirmed that the member is removed and that its seat has no
                      other. Obsolete if the order does not name the seat's member. Otherwise Waiting
                      or MemberAnswers.
                    type: string
                required:
                - order
                - state
                type: object
              replicas:
                description: Number of existing pods.
                format: int32
                maximum: 2147483647.0
                minimum: -2147483648.0
                nullable: true
                type: integer
              restoredFrom:
                description: |-
                  The data that the cluster started from at its last restore, rollback or recovery.
                  Absent if the cluster started empty.
                nullable: true
                properties:
                  clusterID:
                    description: |-
                      ID of the etcd cluster that wrote the data, in hexadecimal. Absent for a file or
                      a snapshot from another tool, because those do not record it.
                    nullable: true
                    pattern: ^[0-9a-f]{16}$
                    type: string
                  doubtful:
                    description: True if no quorum confirmed the snapshot, so it may be missing writes.
                    type: boolean
                  firstRevision:
                    description: |-
                      Revision at which the new cluster started. Absent if its agent was from a
                      release that always started at 16 digits.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    nullable: true
                    type: integer
                  highestStoredRevision:
                    description: |-
                      Highest revision in the store's backups of the source cluster, at the time of
                      the restore. The new cluster starts above it.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    nullable: true
                    type: integer
                  key:
                    description: Key of the snapshot in its store, or the file name.
                    nullable: true
                    type: string
                  revision:
                    description: Latest revision in the data, read from the database itself.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    nullable: true
                    type: integer
                  source:
                    description: |-
                      The requested source: the snapshot in spec.bootstrap.restore, or the pod whose
                      volume the cluster was recovered from.
                    type: string
                  storeEnd:
                    description: |-
                      Last point that the store could have restored, if this cluster was restored from an
                      earlier snapshot for latestOf. The writes in between are not in this cluster.
                    nullable: true
                    properties:
                      revision:
                        description: The etcd revision.
                        format: int64
                        maximum: 9.223372036854775e+18
                        minimum: -9.223372036854775e+18
                        type: integer
                      time:
                        description: The time, in RFC 3339 format, in UTC and with milliseconds.
                        type: string
                    required:
                    - revision
                    - time
                    type: object
                  takenAt:
                    description: |-
                      When the snapshot was taken, in RFC 3339 format. For a file or a snapshot from
                      another tool, this is the modification time.
                    nullable: true
                    type: string
                  timeline:
                    description: |-
                      Timeline of the continuous backup, if the data came from there. Then key is the
                      base snapshot, and takenAt is when the revision was archived.
                    nullable: true
                    type: string
                type: object
              rollback:
                description: Progress or result of the latest rollback.
                nullable: true
                properties:
                  message:
                    default: ""
                    description: Human-readable message that explains the phase.
                    type: string
                  order:
                    description: The order, as in the annotation etcd.etcd.io/rollback.
                    type: string
                  phase:
                    description: Preparing, Switching, Completed, Failed or Cancelled.
                    type: string
                required:
                - order
                - phase
                type: object
              seats:
                description: |-
                  State of each seat (pod ordinal), reported by the seat's own agent. The
                  SeatsSilent condition lists the seats whose agents cannot report.
                items:
                  description: State of a seat (pod ordinal), as reported by its agent.
                  properties:
                    agentVersion:
                      description: Version of the agent in the seat's pod. Absent if the agent does not report it.
                      nullable: true
                      type: string
                    alarms:
                      description: |-
                        Active etcd alarms that the seat's member reports: NOSPACE if a database has
                        reached its space quota, CORRUPT if the members' data is inconsistent. etcd
                        rejects writes during either alarm.
                      items:
                        type: string
                      type: array
                    clockAheadSeconds:
                      description: |-
                        Clock skew between the pod's node and the API server, in seconds: positive if
                        the node is ahead, negative if it is behind. Absent if the clocks are within a
                        minute of each other.
                      format: int64
                      maximum: 9.223372036854775e+18
                      minimum: -9.223372036854775e+18
                      nullable: true
                      type: integer
                    databaseIsNearlyFull:
                      description: True if the member's database has less than 20% of its space quota left.
                      type: boolean
                    databaseMessage:
                      description: |-
                        What fills the database, or that its history is compacted early, with the next
                        step. Only the leader's seat has it.
                      type: string
                    differsAt:
                      description: |-
                        Revision at which the member's data was found to differ from that of the
                        majority. Absent if the data is consistent, or if that is not known.
                      format: int64
                      maximum: 9.223372036854775e+18
                      minimum: -9.223372036854775e+18
                      nullable: true
                      type: integer
                    logVersion:
                      description: |-
                        Oldest etcd minor version whose log entries the member would replay if it
                        restarted now: 3.5, or 3.6 for any later version. etcd 3.7.0 to 3.7.3 cannot read
                        entries written by 3.5.
                      nullable: true
                      type: string
                    memberID:
                      description: ID of the seat's member, in hexadecimal. Absent while the seat has no member.
                      nullable: true
                      pattern: ^[0-9a-f]{16}$
                      type: string
                    missingPrograms:
                      description: |-
                        Programs that Muster needs and the pod's etcd image lacks: etcdutl, etcdctl or
                        both. Absent if none is missing, or if the agent does not report this.
                      items:
                        type: string
                      type: array
                    name:
                      description: Name of the seat's pod.
                      type: string
                    oldMembersLive:
                      description: |-
                        Number of external members in a migration that respond to this seat and have a
                        leader. Absent if there are no external members.
                      format: int32
                      maximum: 2147483647.0
                      minimum: -2147483648.0
                      nullable: true
                      type: integer
                    outage:
                      description: |-
                        Identifier of the current outage, set while the seat's member has no leader. A
                        request to recover from this seat's data must include it. See
                        docs/troubleshooting/disaster-recovery.md.
                      nullable: true
                      type: string
                    phase:
                      description: |-
                        Phase of the seat: Waiting, Founding, Joining, Learner, Voter, Leaving, Left,
                        Refused or Lost. Other Muster releases may report other values.
                      type: string
                    podUID:
                      description: |-
                        UID of the pod whose agent wrote this entry. Absent if the agent does not report
                        it.
                      nullable: true
                      type: string
                    quorum:
                      default: Unknown
                      description: |-
                        Quorum as seen by the seat's member: Ok if the member serves linearizable reads,
                        Lost if it is running but does not serve them, and otherwise Unknown.
                      type: string
                    reason:
                      description: |-
                        Machine-readable reason for the phase. All reasons are listed in
                        docs/reference/conditions-and-reasons.md. An agent from another Muster release
                        may report an unlisted reason, or none.
                      type: string
                    slowFsyncMilliseconds:
                      description: |-
                        Approximate mean duration of the member's WAL fsyncs, in milliseconds. Present only
                        while its disk is slow, and updated only after a large change.
                      format: int64
                      maximum: 9.223372036854775e+18
                      minimum: -9.223372036854775e+18
                      nullable: true
                      type: integer
                    storageVersion:
                      description: |-
                        Oldest etcd minor version that can start with the seat's data. It matches
                        version, except during a downgrade. Absent until etcd has served requests.
                      nullable: true
                      type: string
                    unreachableMembers:
                      description: |-
                        IDs of the voters to which the member has no connection. Only the leader's seat
                        has it.
                      items:
                        pattern: ^[0-9a-f]{16}$
                        type: string
                      type: array
                    version:
                      description: etcd version that the seat's member reports. Absent until etcd has responded.
                      nullable: true
                      type: string
                    voters:
                      default: 0
                      description: |-
                        Number of voting members in the member list that the agent last read, or 0 if it
                        has not read one.
                      format: int32
                      maximum: 2147483647.0
                      minimum: -2147483648.0
                      type: integer
                    why:
                      default: ""
                      description: Human-readable message that explains the phase.
                      type: string
                  required:
                  - name
                  - phase
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              selector:
                description: Label selector of the cluster's pods, for the scale subresource.
                nullable: true
                type: string
              targetVersion:
                description: etcd version that the cluster is moving to. Absent if it equals version.
                nullable: true
                type: string
              users:
                description: State of each user in spec.users, and of removed users that etcd may still have.
                items:
                  description: State of a user.
                  properties:
                    message:
                      description: The cause and the action to take. Absent if there is nothing to add.
                      type: string
                    name:
                      description: Name of the user.
                      type: string
                    ready:
                      description: True if the Secret is up to date, and etcd has the user as declared.
                      type: boolean
                    reason:
                      description: Machine-readable state, for example UserReady or UserPending.
                      type: string
                    secretName:
                      description: Name of the user's Secret.
                      type: string
                  required:
                  - name
                  - ready
                  - reason
                  type: object
                type: array
              version:
                description: |-
                  etcd version that the members are running. During a rolling update, this is the
                  lowest version. While there are no pods, it is the version of the data. Absent
                  until a member has started.
                nullable: true
                type: string
              volumeSize:
                description: |-
                  Size of the smallest volume, if it is less than spec.storage.size; otherwise
                  absent. You can set spec.storage.size back to this value.
                maxLength: 32
                nullable: true
                type: string
              whenDeleted:
                description: |-
                  Retention policy in effect for the PVCs: Retain, or Delete if they are deleted
                  with the EtcdCluster. After you change spec.storage.whenDeleted, this shows the
                  previous policy until the operator has applied the change. Absent with ephemeral
                  storage.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: EtcdCluster
        type: object
        x-kubernetes-validations:
        - message: >-
            metadata.name must have at most 52 lowercase letters, digits and hyphens, start
            with a letter and not end with a hyphen, because it is used in pod names,
            Service names and labels
          rule: >-
            size(self.metadata.name) <= 52 &&
            self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
        - message: "spec.bootstrap cannot change, except for join.retire and restore.job: create a new EtcdCluster instead. You can add restore while a new cluster waits because of its backups. You can remove it once status.bootstrapped is true (for join, after the external members have left)"
          rule: >-
            (((has(self.spec.bootstrap) && has(self.spec.bootstrap.restore)) ==
            (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore)) &&
            (!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore)) ||
            (has(self.spec.bootstrap.restore.backupName) == has(oldSelf.spec.bootstrap.restore.backupName) &&
            (!has(self.spec.bootstrap.restore.backupName) || self.spec.bootstrap.restore.backupName ==
            oldSelf.spec.bootstrap.restore.backupName) && has(self.spec.bootstrap.restore.store) ==
            has(oldSelf.spec.bootstrap.restore.store) &&
            (!has(self.spec.bootstrap.restore.store) || self.spec.bootstrap.restore.store ==
            oldSelf.spec.bootstrap.restore.store) && has(self.spec.bootstrap.restore.key) ==
            has(oldSelf.spec.bootstrap.restore.key) && (!has(self.spec.bootstrap.restore.key) || self.spec.bootstrap.restore.key
            == oldSelf.spec.bootstrap.restore.key) &&
            has(self.spec.bootstrap.restore.skipHashCheck) == has(oldSelf.spec.bootstrap.restore.skipHashCheck) &&
            (!has(self.spec.bootstrap.restore.skipHashCheck) || self.spec.bootstrap.restore.skipHashCheck ==
            oldSelf.spec.bootstrap.restore.skipHashCheck) &&
            has(self.spec.bootstrap.restore.latestOf) == has(oldSelf.spec.bootstrap.restore.latestOf) &&
            (!has(self.spec.bootstrap.restore.latestOf) || self.spec.bootstrap.restore.latestOf ==
            oldSelf.spec.bootstrap.restore.latestOf) && has(self.spec.bootstrap.restore.until) ==
            has(oldSelf.spec.bootstrap.restore.until) && (!has(self.spec.bootstrap.restore.until) ||
            self.spec.bootstrap.restore.until == oldSelf.spec.bootstrap.restore.until) &&
            has(self.spec.bootstrap.restore.timeline) ==
            has(oldSelf.spec.bootstrap.restore.timeline) && (!has(self.spec.bootstrap.restore.timeline) ||
            self.spec.bootstrap.restore.timeline == oldSelf.spec.bootstrap.restore.timeline) &&
            has(self.spec.bootstrap.restore.fromFile) == has(oldSelf.spec.bootstrap.restore.fromFile) &&
            (!has(self.spec.bootstrap.restore.fromFile) || self.spec.bootstrap.restore.fromFile ==
            oldSelf.spec.bootstrap.restore.fromFile)))) && ((has(self.spec.bootstrap) &&
            has(self.spec.bootstrap.join)) == (has(oldSelf.spec.bootstrap) &&
            has(oldSelf.spec.bootstrap.join)) && (!(has(self.spec.bootstrap) && has(self.spec.bootstrap.join)) ||
            (has(self.spec.bootstrap.join.endpoints) ==
            has(oldSelf.spec.bootstrap.join.endpoints) && (!has(self.spec.bootstrap.join.endpoints) ||
            self.spec.bootstrap.join.endpoints == oldSelf.spec.bootstrap.join.endpoints)))) && (has(self.spec.bootstrap) &&
            has(self.spec.bootstrap.volumes)) == (has(oldSelf.spec.bootstrap) &&
            has(oldSelf.spec.bootstrap.volumes))) || (has(oldSelf.status) &&
            ((!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore)) && !(has(self.spec.bootstrap) &&
            has(self.spec.bootstrap.join)) && !(has(self.spec.bootstrap) &&
            has(self.spec.bootstrap.volumes)) && has(oldSelf.status.bootstrapped) && oldSelf.status.bootstrapped) ||
            ((has(self.spec.bootstrap) && has(self.spec.bootstrap.volumes)) &&
            !has(oldSelf.status.clusterID) && has(oldSelf.status.reason) && oldSelf.status.reason ==
            'SeatRefused') || ((has(self.spec.bootstrap) && has(self.spec.bootstrap.restore)) &&
            !(has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore)) &&
            !(has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.join)) &&
            !(has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.volumes)) && !has(oldSelf.status.clusterID)
            && has(oldSelf.status.reason) && oldSelf.status.reason in ['ClusterLost',
            'RestoreHeldUp'])))
        - fieldPath: .spec.agent.resources.requests
          message: >-
            spec.agent.resources.requests.cpu must be a number of CPUs such as 2, "0.5" or
            500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.requests) && 'cpu' in self.spec.agent.resources.requests) || [self.spec.agent.resources.requests['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.agent.resources.requests['cpu']))"
        - fieldPath: .spec.agent.resources.requests
          message: >-
            spec.agent.resources.requests.cpu must be a number of CPUs such as 2, "0.5" or
            500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.requests) && 'cpu' in self.spec.agent.resources.requests) || [self.spec.agent.resources.requests['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.agent.resources.requests['cpu'])) || has(oldSelf.spec.agent) && has(oldSelf.spec.agent.resources) && has(oldSelf.spec.agent.resources.requests) && 'cpu' in oldSelf.spec.agent.resources.requests && v in [oldSelf.spec.agent.resources.requests['cpu']])"
        - fieldPath: .spec.agent.resources.requests
          message: "spec.agent.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.requests) && k in self.spec.agent.resources.requests) || [self.spec.agent.resources.requests[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.agent.resources.requests[k])))"
        - fieldPath: .spec.agent.resources.requests
          message: "spec.agent.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.requests) && k in self.spec.agent.resources.requests) || [self.spec.agent.resources.requests[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.agent.resources.requests[k])) || has(oldSelf.spec.agent) && has(oldSelf.spec.agent.resources) && has(oldSelf.spec.agent.resources.requests) && k in oldSelf.spec.agent.resources.requests && v in [oldSelf.spec.agent.resources.requests[k]]))"
        - fieldPath: .spec.agent.resources.limits
          message: >-
            spec.agent.resources.limits.cpu must be a number of CPUs such as 2, "0.5" or
            500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && 'cpu' in self.spec.agent.resources.limits) || [self.spec.agent.resources.limits['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.agent.resources.limits['cpu']))"
        - fieldPath: .spec.agent.resources.limits
          message: >-
            spec.agent.resources.limits.cpu must be a number of CPUs such as 2, "0.5" or
            500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && 'cpu' in self.spec.agent.resources.limits) || [self.spec.agent.resources.limits['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.agent.resources.limits['cpu'])) || has(oldSelf.spec.agent) && has(oldSelf.spec.agent.resources) && has(oldSelf.spec.agent.resources.limits) && 'cpu' in oldSelf.spec.agent.resources.limits && v in [oldSelf.spec.agent.resources.limits['cpu']])"
        - fieldPath: .spec.agent.resources.limits
          message: "spec.agent.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && k in self.spec.agent.resources.limits) || [self.spec.agent.resources.limits[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.agent.resources.limits[k])))"
        - fieldPath: .spec.agent.resources.limits
          message: "spec.agent.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && k in self.spec.agent.resources.limits) || [self.spec.agent.resources.limits[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.agent.resources.limits[k])) || has(oldSelf.spec.agent) && has(oldSelf.spec.agent.resources) && has(oldSelf.spec.agent.resources.limits) && k in oldSelf.spec.agent.resources.limits && v in [oldSelf.spec.agent.resources.limits[k]]))"
        - fieldPath: .spec.agent.resources.requests
          message: "spec.agent.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.requests) && 'cpu' in self.spec.agent.resources.requests) || [self.spec.agent.resources.requests['cpu']].all(v, !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && 'cpu' in self.spec.agent.resources.limits) || (type(self.spec.agent.resources.requests['cpu']) == int ? double(self.spec.agent.resources.requests['cpu']) : isQuantity(self.spec.agent.resources.requests['cpu']) ? quantity(self.spec.agent.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.agent.resources.limits['cpu']) == int ? double(self.spec.agent.resources.limits['cpu']) : isQuantity(self.spec.agent.resources.limits['cpu']) ? quantity(self.spec.agent.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.agent.resources.requests
          message: "spec.agent.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "!(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.requests) && 'cpu' in self.spec.agent.resources.requests) || [self.spec.agent.resources.requests['cpu']].all(v, (!(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && 'cpu' in self.spec.agent.resources.limits) || (type(self.spec.agent.resources.requests['cpu']) == int ? double(self.spec.agent.resources.requests['cpu']) : isQuantity(self.spec.agent.resources.requests['cpu']) ? quantity(self.spec.agent.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.agent.resources.limits['cpu']) == int ? double(self.spec.agent.resources.limits['cpu']) : isQuantity(self.spec.agent.resources.limits['cpu']) ? quantity(self.spec.agent.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.agent) && has(oldSelf.spec.agent.resources) && has(oldSelf.spec.agent.resources.requests) && 'cpu' in oldSelf.spec.agent.resources.requests && v in [oldSelf.spec.agent.resources.requests['cpu']] && (!(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && 'cpu' in self.spec.agent.resources.limits) || [self.spec.agent.resources.limits['cpu']].all(v, has(oldSelf.spec.agent) && has(oldSelf.spec.agent.resources) && has(oldSelf.spec.agent.resources.limits) && 'cpu' in oldSelf.spec.agent.resources.limits && v in [oldSelf.spec.agent.resources.limits['cpu']])))"
        - fieldPath: .spec.agent.resources.requests
          message: "spec.agent.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.requests) && 'memory' in self.spec.agent.resources.requests) || [self.spec.agent.resources.requests['memory']].all(v, !(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && 'memory' in self.spec.agent.resources.limits) || (type(self.spec.agent.resources.requests['memory']) == int ? double(self.spec.agent.resources.requests['memory']) : isQuantity(self.spec.agent.resources.requests['memory']) ? quantity(self.spec.agent.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.agent.resources.limits['memory']) == int ? double(self.spec.agent.resources.limits['memory']) : isQuantity(self.spec.agent.resources.limits['memory']) ? quantity(self.spec.agent.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.agent.resources.requests
          message: "spec.agent.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "!(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.requests) && 'memory' in self.spec.agent.resources.requests) || [self.spec.agent.resources.requests['memory']].all(v, (!(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && 'memory' in self.spec.agent.resources.limits) || (type(self.spec.agent.resources.requests['memory']) == int ? double(self.spec.agent.resources.requests['memory']) : isQuantity(self.spec.agent.resources.requests['memory']) ? quantity(self.spec.agent.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.agent.resources.limits['memory']) == int ? double(self.spec.agent.resources.limits['memory']) : isQuantity(self.spec.agent.resources.limits['memory']) ? quantity(self.spec.agent.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.agent) && has(oldSelf.spec.agent.resources) && has(oldSelf.spec.agent.resources.requests) && 'memory' in oldSelf.spec.agent.resources.requests && v in [oldSelf.spec.agent.resources.requests['memory']] && (!(has(self.spec.agent) && has(self.spec.agent.resources) && has(self.spec.agent.resources.limits) && 'memory' in self.spec.agent.resources.limits) || [self.spec.agent.resources.limits['memory']].all(v, has(oldSelf.spec.agent) && has(oldSelf.spec.agent.resources) && has(oldSelf.spec.agent.resources.limits) && 'memory' in oldSelf.spec.agent.resources.limits && v in [oldSelf.spec.agent.resources.limits['memory']])))"
        - fieldPath: .spec.bootstrap.restore.job.resources.requests
          message: >-
            spec.bootstrap.restore.job.resources.requests.cpu must be a number of CPUs such
            as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.requests) && 'cpu' in self.spec.bootstrap.restore.job.resources.requests) || [self.spec.bootstrap.restore.job.resources.requests['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.bootstrap.restore.job.resources.requests['cpu']))"
        - fieldPath: .spec.bootstrap.restore.job.resources.requests
          message: >-
            spec.bootstrap.restore.job.resources.requests.cpu must be a number of CPUs such
            as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.requests) && 'cpu' in self.spec.bootstrap.restore.job.resources.requests) || [self.spec.bootstrap.restore.job.resources.requests['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.bootstrap.restore.job.resources.requests['cpu'])) || has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore) && has(oldSelf.spec.bootstrap.restore.job) && has(oldSelf.spec.bootstrap.restore.job.resources) && has(oldSelf.spec.bootstrap.restore.job.resources.requests) && 'cpu' in oldSelf.spec.bootstrap.restore.job.resources.requests && v in [oldSelf.spec.bootstrap.restore.job.resources.requests['cpu']])"
        - fieldPath: .spec.bootstrap.restore.job.resources.requests
          message: "spec.bootstrap.restore.job.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.requests) && k in self.spec.bootstrap.restore.job.resources.requests) || [self.spec.bootstrap.restore.job.resources.requests[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.bootstrap.restore.job.resources.requests[k])))"
        - fieldPath: .spec.bootstrap.restore.job.resources.requests
          message: "spec.bootstrap.restore.job.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.requests) && k in self.spec.bootstrap.restore.job.resources.requests) || [self.spec.bootstrap.restore.job.resources.requests[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.bootstrap.restore.job.resources.requests[k])) || has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore) && has(oldSelf.spec.bootstrap.restore.job) && has(oldSelf.spec.bootstrap.restore.job.resources) && has(oldSelf.spec.bootstrap.restore.job.resources.requests) && k in oldSelf.spec.bootstrap.restore.job.resources.requests && v in [oldSelf.spec.bootstrap.restore.job.resources.requests[k]]))"
        - fieldPath: .spec.bootstrap.restore.job.resources.limits
          message: >-
            spec.bootstrap.restore.job.resources.limits.cpu must be a number of CPUs such
            as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && 'cpu' in self.spec.bootstrap.restore.job.resources.limits) || [self.spec.bootstrap.restore.job.resources.limits['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.bootstrap.restore.job.resources.limits['cpu']))"
        - fieldPath: .spec.bootstrap.restore.job.resources.limits
          message: >-
            spec.bootstrap.restore.job.resources.limits.cpu must be a number of CPUs such
            as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && 'cpu' in self.spec.bootstrap.restore.job.resources.limits) || [self.spec.bootstrap.restore.job.resources.limits['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.bootstrap.restore.job.resources.limits['cpu'])) || has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore) && has(oldSelf.spec.bootstrap.restore.job) && has(oldSelf.spec.bootstrap.restore.job.resources) && has(oldSelf.spec.bootstrap.restore.job.resources.limits) && 'cpu' in oldSelf.spec.bootstrap.restore.job.resources.limits && v in [oldSelf.spec.bootstrap.restore.job.resources.limits['cpu']])"
        - fieldPath: .spec.bootstrap.restore.job.resources.limits
          message: "spec.bootstrap.restore.job.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && k in self.spec.bootstrap.restore.job.resources.limits) || [self.spec.bootstrap.restore.job.resources.limits[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.bootstrap.restore.job.resources.limits[k])))"
        - fieldPath: .spec.bootstrap.restore.job.resources.limits
          message: "spec.bootstrap.restore.job.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && k in self.spec.bootstrap.restore.job.resources.limits) || [self.spec.bootstrap.restore.job.resources.limits[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.bootstrap.restore.job.resources.limits[k])) || has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore) && has(oldSelf.spec.bootstrap.restore.job) && has(oldSelf.spec.bootstrap.restore.job.resources) && has(oldSelf.spec.bootstrap.restore.job.resources.limits) && k in oldSelf.spec.bootstrap.restore.job.resources.limits && v in [oldSelf.spec.bootstrap.restore.job.resources.limits[k]]))"
        - fieldPath: .spec.bootstrap.restore.job.resources.requests
          message: "spec.bootstrap.restore.job.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.requests) && 'cpu' in self.spec.bootstrap.restore.job.resources.requests) || [self.spec.bootstrap.restore.job.resources.requests['cpu']].all(v, !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && 'cpu' in self.spec.bootstrap.restore.job.resources.limits) || (type(self.spec.bootstrap.restore.job.resources.requests['cpu']) == int ? double(self.spec.bootstrap.restore.job.resources.requests['cpu']) : isQuantity(self.spec.bootstrap.restore.job.resources.requests['cpu']) ? quantity(self.spec.bootstrap.restore.job.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.bootstrap.restore.job.resources.limits['cpu']) == int ? double(self.spec.bootstrap.restore.job.resources.limits['cpu']) : isQuantity(self.spec.bootstrap.restore.job.resources.limits['cpu']) ? quantity(self.spec.bootstrap.restore.job.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.bootstrap.restore.job.resources.requests
          message: "spec.bootstrap.restore.job.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.requests) && 'cpu' in self.spec.bootstrap.restore.job.resources.requests) || [self.spec.bootstrap.restore.job.resources.requests['cpu']].all(v, (!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && 'cpu' in self.spec.bootstrap.restore.job.resources.limits) || (type(self.spec.bootstrap.restore.job.resources.requests['cpu']) == int ? double(self.spec.bootstrap.restore.job.resources.requests['cpu']) : isQuantity(self.spec.bootstrap.restore.job.resources.requests['cpu']) ? quantity(self.spec.bootstrap.restore.job.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.bootstrap.restore.job.resources.limits['cpu']) == int ? double(self.spec.bootstrap.restore.job.resources.limits['cpu']) : isQuantity(self.spec.bootstrap.restore.job.resources.limits['cpu']) ? quantity(self.spec.bootstrap.restore.job.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore) && has(oldSelf.spec.bootstrap.restore.job) && has(oldSelf.spec.bootstrap.restore.job.resources) && has(oldSelf.spec.bootstrap.restore.job.resources.requests) && 'cpu' in oldSelf.spec.bootstrap.restore.job.resources.requests && v in [oldSelf.spec.bootstrap.restore.job.resources.requests['cpu']] && (!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && 'cpu' in self.spec.bootstrap.restore.job.resources.limits) || [self.spec.bootstrap.restore.job.resources.limits['cpu']].all(v, has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore) && has(oldSelf.spec.bootstrap.restore.job) && has(oldSelf.spec.bootstrap.restore.job.resources) && has(oldSelf.spec.bootstrap.restore.job.resources.limits) && 'cpu' in oldSelf.spec.bootstrap.restore.job.resources.limits && v in [oldSelf.spec.bootstrap.restore.job.resources.limits['cpu']])))"
        - fieldPath: .spec.bootstrap.restore.job.resources.requests
          message: "spec.bootstrap.restore.job.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.requests) && 'memory' in self.spec.bootstrap.restore.job.resources.requests) || [self.spec.bootstrap.restore.job.resources.requests['memory']].all(v, !(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && 'memory' in self.spec.bootstrap.restore.job.resources.limits) || (type(self.spec.bootstrap.restore.job.resources.requests['memory']) == int ? double(self.spec.bootstrap.restore.job.resources.requests['memory']) : isQuantity(self.spec.bootstrap.restore.job.resources.requests['memory']) ? quantity(self.spec.bootstrap.restore.job.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.bootstrap.restore.job.resources.limits['memory']) == int ? double(self.spec.bootstrap.restore.job.resources.limits['memory']) : isQuantity(self.spec.bootstrap.restore.job.resources.limits['memory']) ? quantity(self.spec.bootstrap.restore.job.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.bootstrap.restore.job.resources.requests
          message: "spec.bootstrap.restore.job.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.requests) && 'memory' in self.spec.bootstrap.restore.job.resources.requests) || [self.spec.bootstrap.restore.job.resources.requests['memory']].all(v, (!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && 'memory' in self.spec.bootstrap.restore.job.resources.limits) || (type(self.spec.bootstrap.restore.job.resources.requests['memory']) == int ? double(self.spec.bootstrap.restore.job.resources.requests['memory']) : isQuantity(self.spec.bootstrap.restore.job.resources.requests['memory']) ? quantity(self.spec.bootstrap.restore.job.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.bootstrap.restore.job.resources.limits['memory']) == int ? double(self.spec.bootstrap.restore.job.resources.limits['memory']) : isQuantity(self.spec.bootstrap.restore.job.resources.limits['memory']) ? quantity(self.spec.bootstrap.restore.job.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore) && has(oldSelf.spec.bootstrap.restore.job) && has(oldSelf.spec.bootstrap.restore.job.resources) && has(oldSelf.spec.bootstrap.restore.job.resources.requests) && 'memory' in oldSelf.spec.bootstrap.restore.job.resources.requests && v in [oldSelf.spec.bootstrap.restore.job.resources.requests['memory']] && (!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.restore.job) && has(self.spec.bootstrap.restore.job.resources) && has(self.spec.bootstrap.restore.job.resources.limits) && 'memory' in self.spec.bootstrap.restore.job.resources.limits) || [self.spec.bootstrap.restore.job.resources.limits['memory']].all(v, has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore) && has(oldSelf.spec.bootstrap.restore.job) && has(oldSelf.spec.bootstrap.restore.job.resources) && has(oldSelf.spec.bootstrap.restore.job.resources.limits) && 'memory' in oldSelf.spec.bootstrap.restore.job.resources.limits && v in [oldSelf.spec.bootstrap.restore.job.resources.limits['memory']])))"
        - fieldPath: .spec.defragmentation.window.duration
          message: >-
            spec.defragmentation.window.duration must be between 10m and 3d, for example
            90m or 4h
          rule: "has(self.status) || !(has(self.spec.defragmentation) && has(self.spec.defragmentation.window) && has(self.spec.defragmentation.window.duration)) || [self.spec.defragmentation.window.duration].all(v, !self.spec.defragmentation.window.duration.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$') || [double(duration(self.spec.defragmentation.window.duration.replace('d', 'h')).getSeconds()) + (self.spec.defragmentation.window.duration.contains('d') ? double(self.spec.defragmentation.window.duration.split('d')[0]) * 82800.0 : 0.0)].all(s, s >= 600.0 && s <= 259200.0))"
        - fieldPath: .spec.defragmentation.window.duration
          message: >-
            spec.defragmentation.window.duration must be between 10m and 3d, for example
            90m or 4h
          rule: "!(has(self.spec.defragmentation) && has(self.spec.defragmentation.window) && has(self.spec.defragmentation.window.duration)) || [self.spec.defragmentation.window.duration].all(v, (!self.spec.defragmentation.window.duration.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$') || [double(duration(self.spec.defragmentation.window.duration.replace('d', 'h')).getSeconds()) + (self.spec.defragmentation.window.duration.contains('d') ? double(self.spec.defragmentation.window.duration.split('d')[0]) * 82800.0 : 0.0)].all(s, s >= 600.0 && s <= 259200.0)) || has(oldSelf.spec.defragmentation) && has(oldSelf.spec.defragmentation.window) && has(oldSelf.spec.defragmentation.window.duration) && v in [oldSelf.spec.defragmentation.window.duration])"
        - fieldPath: .spec.etcdOptions
          message: a flag in spec.etcdOptions takes a value, written as --flag=value in one entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--auth-token','--cipher-suites','--cors','--distributed-tracing-address','--distributed-tracing-instance-id','--distributed-tracing-service-name','--enable-v2v3','--host-whitelist','--log-rotation-config-json']) || v.matches('^[^=]+=.*$')), 'FLAG takes a value, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--auth-token','--cipher-suites','--cors','--distributed-tracing-address','--distributed-tracing-instance-id','--distributed-tracing-service-name','--enable-v2v3','--host-whitelist','--log-rotation-config-json']) || v.matches('^[^=]+=.*$'))
        - fieldPath: .spec.etcdOptions
          message: a flag in spec.etcdOptions takes a value, written as --flag=value in one entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--auth-token','--cipher-suites','--cors','--distributed-tracing-address','--distributed-tracing-instance-id','--distributed-tracing-service-name','--enable-v2v3','--host-whitelist','--log-rotation-config-json']) || v.matches('^[^=]+=.*$')), 'FLAG takes a value, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--auth-token','--cipher-suites','--cors','--distributed-tracing-address','--distributed-tracing-instance-id','--distributed-tracing-service-name','--enable-v2v3','--host-whitelist','--log-rotation-config-json']) || v.matches('^[^=]+=.*$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            a flag in spec.etcdOptions takes a whole number without a unit, such as 1000,
            written as --flag=value in one entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--auth-token-ttl','--bcrypt-cost','--bootstrap-defrag-threshold-megabytes','--max-concurrent-streams','--max-snapshots','--max-txn-ops','--max-wals','--self-signed-cert-validity','--snapshot-catchup-entries','--snapshot-count']) || v.matches('^[^=]+=(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')), 'FLAG takes a whole number without a unit, such as 1000, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--auth-token-ttl','--bcrypt-cost','--bootstrap-defrag-threshold-megabytes','--max-concurrent-streams','--max-snapshots','--max-txn-ops','--max-wals','--self-signed-cert-validity','--snapshot-catchup-entries','--snapshot-count']) || v.matches('^[^=]+=(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            a flag in spec.etcdOptions takes a whole number without a unit, such as 1000,
            written as --flag=value in one entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--auth-token-ttl','--bcrypt-cost','--bootstrap-defrag-threshold-megabytes','--max-concurrent-streams','--max-snapshots','--max-txn-ops','--max-wals','--self-signed-cert-validity','--snapshot-catchup-entries','--snapshot-count']) || v.matches('^[^=]+=(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')), 'FLAG takes a whole number without a unit, such as 1000, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--auth-token-ttl','--bcrypt-cost','--bootstrap-defrag-threshold-megabytes','--max-concurrent-streams','--max-snapshots','--max-txn-ops','--max-wals','--self-signed-cert-validity','--snapshot-catchup-entries','--snapshot-count']) || v.matches('^[^=]+=(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --auto-compaction-mode takes periodic or revision, written as --flag=value in
            one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in ['--auto-compaction-mode'])
            || v.matches('^[^=]+=(periodic|revision)?$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --auto-compaction-mode takes periodic or revision, written as --flag=value in
            one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--auto-compaction-mode']) || v.matches('^[^=]+=(periodic|revision)?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --auto-compaction-retention takes a number, or a duration in s, m or h, such as
            30m or 24h, written as --flag=value in one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--auto-compaction-retention']) ||
            v.matches('^[^=]+=([+]?[0-9]+|[-+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+))?$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --auto-compaction-retention takes a number, or a duration in s, m or h, such as
            30m or 24h, written as --flag=value in one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--auto-compaction-retention']) || v.matches('^[^=]+=([+]?[0-9]+|[-+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+))?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            a flag in spec.etcdOptions takes a duration in ms, s, m or h, such as 500ms or
            24h, written as --flag=value in one entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--backend-batch-interval','--compact-hash-check-time','--compaction-sleep-interval','--corrupt-check-time','--downgrade-check-time','--grpc-keepalive-interval','--grpc-keepalive-min-time','--grpc-keepalive-timeout','--raft-read-timeout','--raft-write-timeout','--warning-apply-duration','--warning-unary-request-duration','--watch-progress-notify-interval']) || v.matches('^[^=]+=[-+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$')), 'FLAG takes a duration in ms, s, m or h, such as 500ms or 24h, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--backend-batch-interval','--compact-hash-check-time','--compaction-sleep-interval','--corrupt-check-time','--downgrade-check-time','--grpc-keepalive-interval','--grpc-keepalive-min-time','--grpc-keepalive-timeout','--raft-read-timeout','--raft-write-timeout','--warning-apply-duration','--warning-unary-request-duration','--watch-progress-notify-interval']) || v.matches('^[^=]+=[-+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            a flag in spec.etcdOptions takes a duration in ms, s, m or h, such as 500ms or
            24h, written as --flag=value in one entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--backend-batch-interval','--compact-hash-check-time','--compaction-sleep-interval','--corrupt-check-time','--downgrade-check-time','--grpc-keepalive-interval','--grpc-keepalive-min-time','--grpc-keepalive-timeout','--raft-read-timeout','--raft-write-timeout','--warning-apply-duration','--warning-unary-request-duration','--watch-progress-notify-interval']) || v.matches('^[^=]+=[-+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$')), 'FLAG takes a duration in ms, s, m or h, such as 500ms or 24h, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--backend-batch-interval','--compact-hash-check-time','--compaction-sleep-interval','--corrupt-check-time','--downgrade-check-time','--grpc-keepalive-interval','--grpc-keepalive-min-time','--grpc-keepalive-timeout','--raft-read-timeout','--raft-write-timeout','--warning-apply-duration','--warning-unary-request-duration','--watch-progress-notify-interval']) || v.matches('^[^=]+=[-+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            a flag in spec.etcdOptions takes a whole number without a unit, such as 1000,
            written as --flag=value in one entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--backend-batch-limit','--compaction-batch-limit','--distributed-tracing-sampling-rate']) ||
            v.matches('^[^=]+=[-+]?(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')), 'FLAG takes a whole number without a unit, such as 1000, written as
            --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--backend-batch-limit','--compaction-batch-limit','--distributed-tracing-sampling-rate']) ||
            v.matches('^[^=]+=[-+]?(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            a flag in spec.etcdOptions takes a whole number without a unit, such as 1000,
            written as --flag=value in one entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--backend-batch-limit','--compaction-batch-limit','--distributed-tracing-sampling-rate']) ||
            v.matches('^[^=]+=[-+]?(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')), 'FLAG takes a whole number without a unit, such as 1000, written as
            --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--backend-batch-limit','--compaction-batch-limit','--distributed-tracing-sampling-rate']) || v.matches('^[^=]+=[-+]?(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --backend-bbolt-freelist-type takes map or array, written as --flag=value in
            one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--backend-bbolt-freelist-type']) || v.matches('^[^=]+=(map|array)?$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --backend-bbolt-freelist-type takes map or array, written as --flag=value in
            one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--backend-bbolt-freelist-type']) || v.matches('^[^=]+=(map|array)?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --election-timeout or --heartbeat-interval takes a number of milliseconds
            without a unit, such as 100 or 1000, written as --flag=value in one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--election-timeout','--heartbeat-interval']) ||
            v.matches('^[^=]+=(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --election-timeout or --heartbeat-interval takes a number of milliseconds
            without a unit, such as 100 or 1000, written as --flag=value in one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--election-timeout','--heartbeat-interval']) || v.matches('^[^=]+=(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            a flag in spec.etcdOptions takes true or false, written as --flag=value in one
            entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--compact-hash-check-enabled','--enable-distributed-tracing','--enable-grpc-gateway','--enable-lease-checkpoint','--enable-lease-checkpoint-persist','--enable-log-rotation','--enable-pprof','--enable-v2','--initial-corrupt-check','--memory-mlock','--peer-skip-client-san-verification','--pre-vote','--socket-reuse-address','--socket-reuse-port','--stop-grpc-service-on-defrag','--txn-mode-write-with-shared-buffer']) || v.matches('^[^=]+(=(true|false|True|False|TRUE|FALSE|t|f|T|F|1|0))?$')), 'FLAG takes true or false, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--compact-hash-check-enabled','--enable-distributed-tracing','--enable-grpc-gateway','--enable-lease-checkpoint','--enable-lease-checkpoint-persist','--enable-log-rotation','--enable-pprof','--enable-v2','--initial-corrupt-check','--memory-mlock','--peer-skip-client-san-verification','--pre-vote','--socket-reuse-address','--socket-reuse-port','--stop-grpc-service-on-defrag','--txn-mode-write-with-shared-buffer']) || v.matches('^[^=]+(=(true|false|True|False|TRUE|FALSE|t|f|T|F|1|0))?$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            a flag in spec.etcdOptions takes true or false, written as --flag=value in one
            entry
          messageExpression: >-
            self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '')
            in
            ['--compact-hash-check-enabled','--enable-distributed-tracing','--enable-grpc-gateway','--enable-lease-checkpoint','--enable-lease-checkpoint-persist','--enable-log-rotation','--enable-pprof','--enable-v2','--initial-corrupt-check','--memory-mlock','--peer-skip-client-san-verification','--pre-vote','--socket-reuse-address','--socket-reuse-port','--stop-grpc-service-on-defrag','--txn-mode-write-with-shared-buffer']) || v.matches('^[^=]+(=(true|false|True|False|TRUE|FALSE|t|f|T|F|1|0))?$')), 'FLAG takes true or false, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--compact-hash-check-enabled','--enable-distributed-tracing','--enable-grpc-gateway','--enable-lease-checkpoint','--enable-lease-checkpoint-persist','--enable-log-rotation','--enable-pprof','--enable-v2','--initial-corrupt-check','--memory-mlock','--peer-skip-client-san-verification','--pre-vote','--socket-reuse-address','--socket-reuse-port','--stop-grpc-service-on-defrag','--txn-mode-write-with-shared-buffer']) || v.matches('^[^=]+(=(true|false|True|False|TRUE|FALSE|t|f|T|F|1|0))?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --feature-gates takes pairs such as
            InitialCorruptCheck=true,CompactHashCheck=true, written as --flag=value in one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in ['--feature-gates']) ||
            v.matches('^[^=]+=(( *[A-Za-z0-9]+ *= *(true|false|True|False|TRUE|FALSE|t|f|T|F|1|0)
            *)?(,|$))*$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --feature-gates takes pairs such as
            InitialCorruptCheck=true,CompactHashCheck=true, written as --flag=value in one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--feature-gates']) || v.matches('^[^=]+=(( *[A-Za-z0-9]+ *= *(true|false|True|False|TRUE|FALSE|t|f|T|F|1|0) *)?(,|$))*$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: --log-format takes json or console, written as --flag=value in one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in ['--log-format']) ||
            v.matches('^[^=]+=(json|console)?$'))
        - fieldPath: .spec.etcdOptions
          message: --log-format takes json or console, written as --flag=value in one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--log-format']) || v.matches('^[^=]+=(json|console)?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --log-level takes debug, info, warn, error, panic or fatal, written as
            --flag=value in one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in ['--log-level']) ||
            v.matches('^[^=]+=(?i:debug|info|warn|warning|error|dpanic|panic|fatal)?$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --log-level takes debug, info, warn, error, panic or fatal, written as
            --flag=value in one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--log-level']) || v.matches('^[^=]+=(?i:debug|info|warn|warning|error|dpanic|panic|fatal)?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --max-request-bytes or --quota-backend-bytes takes a number of bytes without a
            unit, such as 10485760 for 10Mi or 8589934592 for 8Gi, written as --flag=value in
            one entry
          messageExpression: "self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '') in ['--max-request-bytes','--quota-backend-bytes']) || v.matches('^[^=]+=[-+]?(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')), v.contains('=') && isQuantity(v.split('=')[1].replace('iB', 'i').replace('B', 'i')) && quantity(v.split('=')[1].replace('iB', 'i').replace('B', 'i')).isInteger() ? 'FLAG takes a number of bytes without a unit: write FLAG=NUMBER'.replace('FLAG', v.split('=')[0]).replace('NUMBER', string(quantity(v.split('=')[1].replace('iB', 'i').replace('B', 'i')).asInteger())) : 'FLAG takes a number of bytes without a unit, such as 10485760 for 10Mi or 8589934592 for 8Gi, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]"
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--max-request-bytes','--quota-backend-bytes']) ||
            v.matches('^[^=]+=[-+]?(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --max-request-bytes or --quota-backend-bytes takes a number of bytes without a
            unit, such as 10485760 for 10Mi or 8589934592 for 8Gi, written as --flag=value in
            one entry
          messageExpression: "self.spec.etcdOptions.map(v, !(!(v.split('=')[0].replace('experimental-', '') in ['--max-request-bytes','--quota-backend-bytes']) || v.matches('^[^=]+=[-+]?(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')), v.contains('=') && isQuantity(v.split('=')[1].replace('iB', 'i').replace('B', 'i')) && quantity(v.split('=')[1].replace('iB', 'i').replace('B', 'i')).isInteger() ? 'FLAG takes a number of bytes without a unit: write FLAG=NUMBER'.replace('FLAG', v.split('=')[0]).replace('NUMBER', string(quantity(v.split('=')[1].replace('iB', 'i').replace('B', 'i')).asInteger())) : 'FLAG takes a number of bytes without a unit, such as 10485760 for 10Mi or 8589934592 for 8Gi, written as --flag=value in one entry'.replace('FLAG', v.split('=')[0]))[0]"
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--max-request-bytes','--quota-backend-bytes']) || v.matches('^[^=]+=[-+]?(0[xX][0-9a-fA-F_]+|0[oObB][0-7_]+|[0-9][0-9_]*)$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: --metrics takes basic or extensive, written as --flag=value in one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in ['--metrics']) ||
            v.matches('^[^=]+=(basic|extensive)?$'))
        - fieldPath: .spec.etcdOptions
          message: --metrics takes basic or extensive, written as --flag=value in one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--metrics']) || v.matches('^[^=]+=(basic|extensive)?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --tls-max-version or --tls-min-version takes TLS1.2 or TLS1.3, written as
            --flag=value in one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in
            ['--tls-max-version','--tls-min-version']) || v.matches('^[^=]+=(TLS1[.]2|TLS1[.]3)?$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --tls-max-version or --tls-min-version takes TLS1.2 or TLS1.3, written as
            --flag=value in one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--tls-max-version','--tls-min-version']) || v.matches('^[^=]+=(TLS1[.]2|TLS1[.]3)?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.etcdOptions
          message: >-
            --v2-deprecation takes write-only or write-only-skip-check or
            write-only-drop-data or gone or not-yet, written as --flag=value in one entry
          rule: >-
            has(self.status) || !(has(self.spec.etcdOptions)) ||
            self.spec.etcdOptions.all(v, !(v.split('=')[0].replace('experimental-', '') in ['--v2-deprecation']) ||
            v.matches('^[^=]+=(write-only|write-only-skip-check|write-only-drop-data|gone|not-yet)?$'))
        - fieldPath: .spec.etcdOptions
          message: >-
            --v2-deprecation takes write-only or write-only-skip-check or
            write-only-drop-data or gone or not-yet, written as --flag=value in one entry
          rule: "!(has(self.spec.etcdOptions)) || self.spec.etcdOptions.all(v, (!(v.split('=')[0].replace('experimental-', '') in ['--v2-deprecation']) || v.matches('^[^=]+=(write-only|write-only-skip-check|write-only-drop-data|gone|not-yet)?$')) || has(oldSelf.spec.etcdOptions) && v in oldSelf.spec.etcdOptions)"
        - fieldPath: .spec.podTemplate.spec.containers
          message: >-
            spec.podTemplate.spec.containers[].resources.requests.cpu must be a number of
            CPUs such as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.containers)) || self.spec.podTemplate.spec.containers.all(item, !(has(item.resources) && has(item.resources.requests) && 'cpu' in item.resources.requests) || [item.resources.requests['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)))))"
        - fieldPath: .spec.podTemplate.spec.containers
          message: >-
            spec.podTemplate.spec.containers[].resources.requests.cpu must be a number of
            CPUs such as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.containers)) || self.spec.podTemplate.spec.containers.all(item, !(has(item.resources) && has(item.resources.requests) && 'cpu' in item.resources.requests) || [item.resources.requests['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)))) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.containers) && oldSelf.spec.podTemplate.spec.containers.exists(old, has(old.resources) && has(old.resources.requests) && 'cpu' in old.resources.requests && v in [old.resources.requests['cpu']])))"
        - fieldPath: .spec.podTemplate.spec.containers
          message: "spec.podTemplate.spec.containers[].resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.containers)) || self.spec.podTemplate.spec.containers.all(item, !(has(item.resources) && has(item.resources.requests) && k in item.resources.requests) || [item.resources.requests[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10))))"
        - fieldPath: .spec.podTemplate.spec.containers
          message: "spec.podTemplate.spec.containers[].resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.containers)) || self.spec.podTemplate.spec.containers.all(item, !(has(item.resources) && has(item.resources.requests) && k in item.resources.requests) || [item.resources.requests[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10)) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.containers) && oldSelf.spec.podTemplate.spec.containers.exists(old, has(old.resources) && has(old.resources.requests) && k in old.resources.requests && v in [old.resources.requests[k]]))))"
        - fieldPath: .spec.podTemplate.spec.containers
          message: >-
            spec.podTemplate.spec.containers[].resources.limits.cpu must be a number of
            CPUs such as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.containers)) || self.spec.podTemplate.spec.containers.all(item, !(has(item.resources) && has(item.resources.limits) && 'cpu' in item.resources.limits) || [item.resources.limits['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)))))"
        - fieldPath: .spec.podTemplate.spec.containers
          message: >-
            spec.podTemplate.spec.containers[].resources.limits.cpu must be a number of
            CPUs such as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.containers)) || self.spec.podTemplate.spec.containers.all(item, !(has(item.resources) && has(item.resources.limits) && 'cpu' in item.resources.limits) || [item.resources.limits['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)))) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.containers) && oldSelf.spec.podTemplate.spec.containers.exists(old, has(old.resources) && has(old.resources.limits) && 'cpu' in old.resources.limits && v in [old.resources.limits['cpu']])))"
        - fieldPath: .spec.podTemplate.spec.containers
          message: "spec.podTemplate.spec.containers[].resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.containers)) || self.spec.podTemplate.spec.containers.all(item, !(has(item.resources) && has(item.resources.limits) && k in item.resources.limits) || [item.resources.limits[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10))))"
        - fieldPath: .spec.podTemplate.spec.containers
          message: "spec.podTemplate.spec.containers[].resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.containers)) || self.spec.podTemplate.spec.containers.all(item, !(has(item.resources) && has(item.resources.limits) && k in item.resources.limits) || [item.resources.limits[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10)) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.containers) && oldSelf.spec.podTemplate.spec.containers.exists(old, has(old.resources) && has(old.resources.limits) && k in old.resources.limits && v in [old.resources.limits[k]]))))"
        - fieldPath: .spec.podTemplate.spec.initContainers
          message: >-
            spec.podTemplate.spec.initContainers[].resources.requests.cpu must be a number
            of CPUs such as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.initContainers)) || self.spec.podTemplate.spec.initContainers.all(item, !(has(item.resources) && has(item.resources.requests) && 'cpu' in item.resources.requests) || [item.resources.requests['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)))))"
        - fieldPath: .spec.podTemplate.spec.initContainers
          message: >-
            spec.podTemplate.spec.initContainers[].resources.requests.cpu must be a number
            of CPUs such as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.initContainers)) || self.spec.podTemplate.spec.initContainers.all(item, !(has(item.resources) && has(item.resources.requests) && 'cpu' in item.resources.requests) || [item.resources.requests['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)))) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.initContainers) && oldSelf.spec.podTemplate.spec.initContainers.exists(old, has(old.resources) && has(old.resources.requests) && 'cpu' in old.resources.requests && v in [old.resources.requests['cpu']])))"
        - fieldPath: .spec.podTemplate.spec.initContainers
          message: "spec.podTemplate.spec.initContainers[].resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.initContainers)) || self.spec.podTemplate.spec.initContainers.all(item, !(has(item.resources) && has(item.resources.requests) && k in item.resources.requests) || [item.resources.requests[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10))))"
        - fieldPath: .spec.podTemplate.spec.initContainers
          message: "spec.podTemplate.spec.initContainers[].resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.initContainers)) || self.spec.podTemplate.spec.initContainers.all(item, !(has(item.resources) && has(item.resources.requests) && k in item.resources.requests) || [item.resources.requests[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10)) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.initContainers) && oldSelf.spec.podTemplate.spec.initContainers.exists(old, has(old.resources) && has(old.resources.requests) && k in old.resources.requests && v in [old.resources.requests[k]]))))"
        - fieldPath: .spec.podTemplate.spec.initContainers
          message: >-
            spec.podTemplate.spec.initContainers[].resources.limits.cpu must be a number of
            CPUs such as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.initContainers)) || self.spec.podTemplate.spec.initContainers.all(item, !(has(item.resources) && has(item.resources.limits) && 'cpu' in item.resources.limits) || [item.resources.limits['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)))))"
        - fieldPath: .spec.podTemplate.spec.initContainers
          message: >-
            spec.podTemplate.spec.initContainers[].resources.limits.cpu must be a number of
            CPUs such as 2, "0.5" or 500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.initContainers)) || self.spec.podTemplate.spec.initContainers.all(item, !(has(item.resources) && has(item.resources.limits) && 'cpu' in item.resources.limits) || [item.resources.limits['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)))) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.initContainers) && oldSelf.spec.podTemplate.spec.initContainers.exists(old, has(old.resources) && has(old.resources.limits) && 'cpu' in old.resources.limits && v in [old.resources.limits['cpu']])))"
        - fieldPath: .spec.podTemplate.spec.initContainers
          message: "spec.podTemplate.spec.initContainers[].resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.initContainers)) || self.spec.podTemplate.spec.initContainers.all(item, !(has(item.resources) && has(item.resources.limits) && k in item.resources.limits) || [item.resources.limits[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10))))"
        - fieldPath: .spec.podTemplate.spec.initContainers
          message: "spec.podTemplate.spec.initContainers[].resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.initContainers)) || self.spec.podTemplate.spec.initContainers.all(item, !(has(item.resources) && has(item.resources.limits) && k in item.resources.limits) || [item.resources.limits[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10)) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.initContainers) && oldSelf.spec.podTemplate.spec.initContainers.exists(old, has(old.resources) && has(old.resources.limits) && k in old.resources.limits && v in [old.resources.limits[k]]))))"
        - fieldPath: .spec.podTemplate.spec.volumes
          message: "spec.podTemplate.spec.volumes[].emptyDir.sizeLimit must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.volumes)) || self.spec.podTemplate.spec.volumes.all(item, !(has(item.emptyDir) && has(item.emptyDir.sizeLimit)) || [item.emptyDir.sizeLimit].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10)))"
        - fieldPath: .spec.podTemplate.spec.volumes
          message: "spec.podTemplate.spec.volumes[].emptyDir.sizeLimit must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "!(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.volumes)) || self.spec.podTemplate.spec.volumes.all(item, !(has(item.emptyDir) && has(item.emptyDir.sizeLimit)) || [item.emptyDir.sizeLimit].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10)) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.volumes) && oldSelf.spec.podTemplate.spec.volumes.exists(old, has(old.emptyDir) && has(old.emptyDir.sizeLimit) && v in [old.emptyDir.sizeLimit])))"
        - fieldPath: .spec.podTemplate.spec.volumes
          message: "spec.podTemplate.spec.volumes[].ephemeral.volumeClaimTemplate.spec.resources.requests.storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || !(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.volumes)) || self.spec.podTemplate.spec.volumes.all(item, !(has(item.ephemeral) && has(item.ephemeral.volumeClaimTemplate) && has(item.ephemeral.volumeClaimTemplate.spec) && has(item.ephemeral.volumeClaimTemplate.spec.resources) && has(item.ephemeral.volumeClaimTemplate.spec.resources.requests) && 'storage' in item.ephemeral.volumeClaimTemplate.spec.resources.requests) || [item.ephemeral.volumeClaimTemplate.spec.resources.requests['storage']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10)))"
        - fieldPath: .spec.podTemplate.spec.volumes
          message: "spec.podTemplate.spec.volumes[].ephemeral.volumeClaimTemplate.spec.resources.requests.storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "!(has(self.spec.podTemplate) && has(self.spec.podTemplate.spec) && has(self.spec.podTemplate.spec.volumes)) || self.spec.podTemplate.spec.volumes.all(item, !(has(item.ephemeral) && has(item.ephemeral.volumeClaimTemplate) && has(item.ephemeral.volumeClaimTemplate.spec) && has(item.ephemeral.volumeClaimTemplate.spec.resources) && has(item.ephemeral.volumeClaimTemplate.spec.resources.requests) && 'storage' in item.ephemeral.volumeClaimTemplate.spec.resources.requests) || [item.ephemeral.volumeClaimTemplate.spec.resources.requests['storage']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10)) || has(oldSelf.spec.podTemplate) && has(oldSelf.spec.podTemplate.spec) && has(oldSelf.spec.podTemplate.spec.volumes) && oldSelf.spec.podTemplate.spec.volumes.exists(old, has(old.ephemeral) && has(old.ephemeral.volumeClaimTemplate) && has(old.ephemeral.volumeClaimTemplate.spec) && has(old.ephemeral.volumeClaimTemplate.spec.resources) && has(old.ephemeral.volumeClaimTemplate.spec.resources.requests) && 'storage' in old.ephemeral.volumeClaimTemplate.spec.resources.requests && v in [old.ephemeral.volumeClaimTemplate.spec.resources.requests['storage']])))"
        - fieldPath: .spec.resources.requests
          message: >-
            spec.resources.requests.cpu must be a number of CPUs such as 2, "0.5" or 500m,
            where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.resources) && has(self.spec.resources.requests) && 'cpu' in self.spec.resources.requests) || [self.spec.resources.requests['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.resources.requests['cpu']))"
        - fieldPath: .spec.resources.requests
          message: >-
            spec.resources.requests.cpu must be a number of CPUs such as 2, "0.5" or 500m,
            where m is thousandths of a CPU
          rule: "!(has(self.spec.resources) && has(self.spec.resources.requests) && 'cpu' in self.spec.resources.requests) || [self.spec.resources.requests['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.resources.requests['cpu'])) || has(oldSelf.spec.resources) && has(oldSelf.spec.resources.requests) && 'cpu' in oldSelf.spec.resources.requests && v in [oldSelf.spec.resources.requests['cpu']])"
        - fieldPath: .spec.resources.requests
          message: "spec.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.resources) && has(self.spec.resources.requests) && k in self.spec.resources.requests) || [self.spec.resources.requests[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.resources.requests[k])))"
        - fieldPath: .spec.resources.requests
          message: "spec.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.resources) && has(self.spec.resources.requests) && k in self.spec.resources.requests) || [self.spec.resources.requests[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.resources.requests[k])) || has(oldSelf.spec.resources) && has(oldSelf.spec.resources.requests) && k in oldSelf.spec.resources.requests && v in [oldSelf.spec.resources.requests[k]]))"
        - fieldPath: .spec.resources.limits
          message: >-
            spec.resources.limits.cpu must be a number of CPUs such as 2, "0.5" or 500m,
            where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.resources) && has(self.spec.resources.limits) && 'cpu' in self.spec.resources.limits) || [self.spec.resources.limits['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.resources.limits['cpu']))"
        - fieldPath: .spec.resources.limits
          message: >-
            spec.resources.limits.cpu must be a number of CPUs such as 2, "0.5" or 500m,
            where m is thousandths of a CPU
          rule: "!(has(self.spec.resources) && has(self.spec.resources.limits) && 'cpu' in self.spec.resources.limits) || [self.spec.resources.limits['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.resources.limits['cpu'])) || has(oldSelf.spec.resources) && has(oldSelf.spec.resources.limits) && 'cpu' in oldSelf.spec.resources.limits && v in [oldSelf.spec.resources.limits['cpu']])"
        - fieldPath: .spec.resources.limits
          message: "spec.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.resources) && has(self.spec.resources.limits) && k in self.spec.resources.limits) || [self.spec.resources.limits[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.resources.limits[k])))"
        - fieldPath: .spec.resources.limits
          message: "spec.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.resources) && has(self.spec.resources.limits) && k in self.spec.resources.limits) || [self.spec.resources.limits[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.resources.limits[k])) || has(oldSelf.spec.resources) && has(oldSelf.spec.resources.limits) && k in oldSelf.spec.resources.limits && v in [oldSelf.spec.resources.limits[k]]))"
        - fieldPath: .spec.resources.requests
          message: "spec.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.resources) && has(self.spec.resources.requests) && 'cpu' in self.spec.resources.requests) || [self.spec.resources.requests['cpu']].all(v, !(has(self.spec.resources) && has(self.spec.resources.limits) && 'cpu' in self.spec.resources.limits) || (type(self.spec.resources.requests['cpu']) == int ? double(self.spec.resources.requests['cpu']) : isQuantity(self.spec.resources.requests['cpu']) ? quantity(self.spec.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.resources.limits['cpu']) == int ? double(self.spec.resources.limits['cpu']) : isQuantity(self.spec.resources.limits['cpu']) ? quantity(self.spec.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.resources.requests
          message: "spec.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "!(has(self.spec.resources) && has(self.spec.resources.requests) && 'cpu' in self.spec.resources.requests) || [self.spec.resources.requests['cpu']].all(v, (!(has(self.spec.resources) && has(self.spec.resources.limits) && 'cpu' in self.spec.resources.limits) || (type(self.spec.resources.requests['cpu']) == int ? double(self.spec.resources.requests['cpu']) : isQuantity(self.spec.resources.requests['cpu']) ? quantity(self.spec.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.resources.limits['cpu']) == int ? double(self.spec.resources.limits['cpu']) : isQuantity(self.spec.resources.limits['cpu']) ? quantity(self.spec.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.resources) && has(oldSelf.spec.resources.requests) && 'cpu' in oldSelf.spec.resources.requests && v in [oldSelf.spec.resources.requests['cpu']] && (!(has(self.spec.resources) && has(self.spec.resources.limits) && 'cpu' in self.spec.resources.limits) || [self.spec.resources.limits['cpu']].all(v, has(oldSelf.spec.resources) && has(oldSelf.spec.resources.limits) && 'cpu' in oldSelf.spec.resources.limits && v in [oldSelf.spec.resources.limits['cpu']])))"
        - fieldPath: .spec.resources.requests
          message: "spec.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.resources) && has(self.spec.resources.requests) && 'memory' in self.spec.resources.requests) || [self.spec.resources.requests['memory']].all(v, !(has(self.spec.resources) && has(self.spec.resources.limits) && 'memory' in self.spec.resources.limits) || (type(self.spec.resources.requests['memory']) == int ? double(self.spec.resources.requests['memory']) : isQuantity(self.spec.resources.requests['memory']) ? quantity(self.spec.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.resources.limits['memory']) == int ? double(self.spec.resources.limits['memory']) : isQuantity(self.spec.resources.limits['memory']) ? quantity(self.spec.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.resources.requests
          message: "spec.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "!(has(self.spec.resources) && has(self.spec.resources.requests) && 'memory' in self.spec.resources.requests) || [self.spec.resources.requests['memory']].all(v, (!(has(self.spec.resources) && has(self.spec.resources.limits) && 'memory' in self.spec.resources.limits) || (type(self.spec.resources.requests['memory']) == int ? double(self.spec.resources.requests['memory']) : isQuantity(self.spec.resources.requests['memory']) ? quantity(self.spec.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.resources.limits['memory']) == int ? double(self.spec.resources.limits['memory']) : isQuantity(self.spec.resources.limits['memory']) ? quantity(self.spec.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.resources) && has(oldSelf.spec.resources.requests) && 'memory' in oldSelf.spec.resources.requests && v in [oldSelf.spec.resources.requests['memory']] && (!(has(self.spec.resources) && has(self.spec.resources.limits) && 'memory' in self.spec.resources.limits) || [self.spec.resources.limits['memory']].all(v, has(oldSelf.spec.resources) && has(oldSelf.spec.resources.limits) && 'memory' in oldSelf.spec.resources.limits && v in [oldSelf.spec.resources.limits['memory']])))"
        - fieldPath: .spec.storage.ephemeral.sizeLimit
          message: "spec.storage.ephemeral.sizeLimit must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || !(has(self.spec.storage) && has(self.spec.storage.ephemeral) && has(self.spec.storage.ephemeral.sizeLimit)) || [self.spec.storage.ephemeral.sizeLimit].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.storage.ephemeral.sizeLimit))"
        - fieldPath: .spec.storage.ephemeral.sizeLimit
          message: "spec.storage.ephemeral.sizeLimit must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "!(has(self.spec.storage) && has(self.spec.storage.ephemeral) && has(self.spec.storage.ephemeral.sizeLimit)) || [self.spec.storage.ephemeral.sizeLimit].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.storage.ephemeral.sizeLimit)) || has(oldSelf.spec.storage) && has(oldSelf.spec.storage.ephemeral) && has(oldSelf.spec.storage.ephemeral.sizeLimit) && v in [oldSelf.spec.storage.ephemeral.sizeLimit])"
        - fieldPath: .spec.storage.quota
          message: "spec.storage.quota must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || !(has(self.spec.storage) && has(self.spec.storage.quota)) || [self.spec.storage.quota].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.storage.quota))"
        - fieldPath: .spec.storage.quota
          message: "spec.storage.quota must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "!(has(self.spec.storage) && has(self.spec.storage.quota)) || [self.spec.storage.quota].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.storage.quota)) || has(oldSelf.spec.storage) && has(oldSelf.spec.storage.quota) && v in [oldSelf.spec.storage.quota])"
        - fieldPath: .spec.storage.size
          message: "spec.storage.size must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || !(has(self.spec.storage) && has(self.spec.storage.size)) || [self.spec.storage.size].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.storage.size))"
        - fieldPath: .spec.storage.size
          message: "spec.storage.size must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "!(has(self.spec.storage) && has(self.spec.storage.size)) || [self.spec.storage.size].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.storage.size)) || has(oldSelf.spec.storage) && has(oldSelf.spec.storage.size) && v in [oldSelf.spec.storage.size])"
        - fieldPath: .spec.tls.certificateDuration
          message: >-
            spec.tls.certificateDuration must be between 10m and 3650d, for example 90d or
            2160h
          rule: "has(self.status) || !(has(self.spec.tls) && has(self.spec.tls.certificateDuration)) || [self.spec.tls.certificateDuration].all(v, !self.spec.tls.certificateDuration.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$') || [double(duration(self.spec.tls.certificateDuration.replace('d', 'h')).getSeconds()) + (self.spec.tls.certificateDuration.contains('d') ? double(self.spec.tls.certificateDuration.split('d')[0]) * 82800.0 : 0.0)].all(s, s >= 600.0 && s <= 315360000.0))"
        - fieldPath: .spec.tls.certificateDuration
          message: >-
            spec.tls.certificateDuration must be between 10m and 3650d, for example 90d or
            2160h
          rule: "!(has(self.spec.tls) && has(self.spec.tls.certificateDuration)) || [self.spec.tls.certificateDuration].all(v, (!self.spec.tls.certificateDuration.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$') || [double(duration(self.spec.tls.certificateDuration.replace('d', 'h')).getSeconds()) + (self.spec.tls.certificateDuration.contains('d') ? double(self.spec.tls.certificateDuration.split('d')[0]) * 82800.0 : 0.0)].all(s, s >= 600.0 && s <= 315360000.0)) || has(oldSelf.spec.tls) && has(oldSelf.spec.tls.certificateDuration) && v in [oldSelf.spec.tls.certificateDuration])"
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.size
        statusReplicasPath: .status.replicas
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdbackups.etcd.etcd.io
spec:
  group: etcd.etcd.io
  names:
    kind: EtcdBackup
    plural: etcdbackups
    singular: etcdbackup
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Name of the EtcdCluster to back up
      jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - description: Pending, Running, Completed or Failed
      jsonPath: .status.phase
      name: Phase
      type: string
    - description: Why the backup is waiting or has failed
      jsonPath: .status.reason
      name: Reason
      type: string
    - description: Size of the uncompressed snapshot
      jsonPath: .status.size
      name: Size
      type: string
    - description: etcd revision of the snapshot
      jsonPath: .status.snapshot.revision
      name: Revision
      type: integer
    - description: How long the backup took
      jsonPath: .status.duration
      name: Duration
      type: string
    - description: Key of the snapshot in the store
      jsonPath: .status.snapshot.key
      name: Key
      type: string
    - description: Time since the EtcdBackup was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: Size of the uncompressed snapshot in bytes
      jsonPath: .status.snapshot.size
      name: Bytes
      priority: 1
      type: integer
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: "A backup of an etcd cluster: one snapshot in a store. The spec is immutable. Deleting an EtcdBackup does not delete its snapshot."
        properties:
          spec:
            description: One backup of an etcd cluster.
            properties:
              clusterName:
                description: Name of the EtcdCluster to back up, in the same namespace.
                maxLength: 52
                minLength: 1
                type: string
              inheritedMetadata:
                description: |-
                  Labels and annotations for the Job and its pod, in addition to those that the
                  EtcdCluster passes on. job.metadata takes precedence.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: |-
                      Annotations to add. Those of Muster, and by which GitOps tools track their
                      objects, are rejected.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        each key in inheritedMetadata must be a valid name of a label or annotation,
                        for example team or example.com/team
                      rule: >-
                        self.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: "inheritedMetadata contains a key that Muster or Kubernetes sets: remove etcd.etcd.io/*, app.kubernetes.io/name, app.kubernetes.io/managed-by, app.kubernetes.io/component, apps.kubernetes.io/*, batch.kubernetes.io/*, statefulset.kubernetes.io/*, controller-revision-hash, controller-uid, job-name, pod-template-hash"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/name",
                        "app.kubernetes.io/managed-by", "app.kubernetes.io/component", "controller-revision-hash", "controller-uid",
                        "job-name", "pod-template-hash"]) && !["etcd.etcd.io/", "apps.kubernetes.io/",
                        "batch.kubernetes.io/", "statefulset.kubernetes.io/"].exists(prefix,
                        key.startsWith(prefix)))
                    - message: "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove app.kubernetes.io/instance, applyset.kubernetes.io/*, argocd.argoproj.io/instance, argocd.argoproj.io/tracking-id, config.k8s.io/owning-inventory, helm.toolkit.fluxcd.io/*, kapp.k14s.io/*, kubectl.kubernetes.io/last-applied-configuration, kustomize.toolkit.fluxcd.io/name, kustomize.toolkit.fluxcd.io/namespace, meta.helm.sh/*, objectset.rio.cattle.io/*"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/instance",
                        "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id", "config.k8s.io/owning-inventory",
                        "kubectl.kubernetes.io/last-applied-configuration", "kustomize.toolkit.fluxcd.io/name",
                        "kustomize.toolkit.fluxcd.io/namespace"]) && !["applyset.kubernetes.io/",
                        "helm.toolkit.fluxcd.io/", "kapp.k14s.io/", "meta.helm.sh/",
                        "objectset.rio.cattle.io/"].exists(prefix, key.startsWith(prefix)))
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      type: string
                    description: |-
                      Labels to add. Those of Muster, of Kubernetes' selectors, and by which GitOps
                      tools track their objects are rejected.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        each key in inheritedMetadata must be a valid name of a label or annotation,
                        for example team or example.com/team
                      rule: >-
                        self.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: "inheritedMetadata contains a key that Muster or Kubernetes sets: remove etcd.etcd.io/*, app.kubernetes.io/name, app.kubernetes.io/managed-by, app.kubernetes.io/component, apps.kubernetes.io/*, batch.kubernetes.io/*, statefulset.kubernetes.io/*, controller-revision-hash, controller-uid, job-name, pod-template-hash"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/name",
                        "app.kubernetes.io/managed-by", "app.kubernetes.io/component", "controller-revision-hash", "controller-uid",
                        "job-name", "pod-template-hash"]) && !["etcd.etcd.io/", "apps.kubernetes.io/",
                        "batch.kubernetes.io/", "statefulset.kubernetes.io/"].exists(prefix,
                        key.startsWith(prefix)))
                    - message: "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove app.kubernetes.io/instance, applyset.kubernetes.io/*, argocd.argoproj.io/instance, argocd.argoproj.io/tracking-id, config.k8s.io/owning-inventory, helm.toolkit.fluxcd.io/*, kapp.k14s.io/*, kubectl.kubernetes.io/last-applied-configuration, kustomize.toolkit.fluxcd.io/name, kustomize.toolkit.fluxcd.io/namespace, meta.helm.sh/*, objectset.rio.cattle.io/*"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/instance",
                        "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id", "config.k8s.io/owning-inventory",
                        "kubectl.kubernetes.io/last-applied-configuration", "kustomize.toolkit.fluxcd.io/name",
                        "kustomize.toolkit.fluxcd.io/namespace"]) && !["applyset.kubernetes.io/",
                        "helm.toolkit.fluxcd.io/", "kapp.k14s.io/", "meta.helm.sh/",
                        "objectset.rio.cattle.io/"].exists(prefix, key.startsWith(prefix)))
                type: object
              job:
                description: Settings of the backup Job.
                nullable: true
                properties:
                  activeDeadlineSeconds:
                    description: |-
                      Maximum duration of the Job in seconds, after which it is terminated. Default:
                      21600 (6 hours) for a backup, and no limit for a restore.
                    format: int64
                    maximum: 604800.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  affinity:
                    description: Affinity rules of the Job's pod.
                    nullable: true
                    properties:
                      nodeAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                preference:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchFields:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                  type: object
                                weight:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              required:
                              - preference
                              - weight
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            properties:
                              nodeSelectorTerms:
                                items:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchFields:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                  type: object
                                type: array
                            required:
                            - nodeSelectorTerms
                            type: object
                        type: object
                      podAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                podAffinityTerm:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                topologyKey:
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                        type: object
                      podAntiAffinity:
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                podAffinityTerm:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  format: int32
                                  maximum: 2147483647.0
                                  minimum: -2147483648.0
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                          requiredDuringSchedulingIgnoredDuringExecution:
                            items:
                              properties:
                                labelSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                matchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                mismatchLabelKeys:
                                  items:
                                    type: string
                                  type: array
                                namespaceSelector:
                                  properties:
                                    matchExpressions:
                                      items:
                                        properties:
                                          key:
                                            type: string
                                          operator:
                                            type: string
                                          values:
                                            items:
                                              type: string
                                            type: array
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      type: object
                                  type: object
                                namespaces:
                                  items:
                                    type: string
                                  type: array
                                topologyKey:
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                        type: object
                    type: object
                  containerSecurityContext:
                    description: |-
                      Security context of the Job's containers. It is merged with Muster's defaults,
                      which are no capabilities and a read-only root file system.
                    nullable: true
                    properties:
                      allowPrivilegeEscalation:
                        type: boolean
                      appArmorProfile:
                        properties:
                          localhostProfile:
                            type: string
                          type:
                            type: string
                        required:
                        - type
                        type: object
                      capabilities:
                        properties:
                          add:
                            items:
                              type: string
                            type: array
                          drop:
                            items:
                              type: string
                            type: array
                        type: object
                      privileged:
                        type: boolean
                      procMount:
                        type: string
                      readOnlyRootFilesystem:
                        type: boolean
                      runAsGroup:
                        format: int64
                        maximum: 9.223372036854775e+18
                        minimum: -9.223372036854775e+18
                        type: integer
                      runAsNonRoot:
                        type: boolean
                      runAsUser:
                        format: int64
                        maximum: 9.223372036854775e+18
                        minimum: -9.223372036854775e+18
                        type: integer
                      seLinuxOptions:
                        properties:
                          level:
                            type: string
                          role:
                            type: string
                          type:
                            type: string
                          user:
                            type: string
                        type: object
                      seccompProfile:
                        properties:
                          localhostProfile:
                            type: string
                          type:
                            type: string
                        required:
                        - type
                        type: object
                      windowsOptions:
                        properties:
                          gmsaCredentialSpec:
                            type: string
                          gmsaCredentialSpecName:
                            type: string
                          hostProcess:
                            type: boolean
                          runAsUserName:
                            type: string
                        type: object
                    type: object
                  dnsConfig:
                    description: DNS parameters of the Job's pod, merged with those from dnsPolicy.
                    nullable: true
                    properties:
                      nameservers:
                        items:
                          type: string
                        type: array
                      options:
                        items:
                          properties:
                            name:
                              type: string
                            value:
                              type: string
                          type: object
                        type: array
                      searches:
                        items:
                          type: string
                        type: array
                    type: object
                  dnsPolicy:
                    description: |-
                      DNS policy of the Job's pod, which must be able to resolve the cluster's Services.
                      Default: ClusterFirst.
                    nullable: true
                    pattern: ^(ClusterFirst|ClusterFirstWithHostNet|Default|None)$
                    type: string
                  env:
                    description: |-
                      Additional environment variables of the Job's container, for example
                      HTTPS_PROXY. Settings of the store belong in store.settings or its Secret.
                    items:
                      description: |-
                        An environment variable. There is no valueFrom, because permission to create a
                        backup must not give access to the namespace's Secrets.
                      properties:
                        name:
                          description: Name of the variable.
                          maxLength: 253
                          minLength: 1
                          type: string
                          x-kubernetes-validations:
                          - message: "job.env cannot set this variable: put settings of the store, such as AWS_REGION, into store.settings or the Secret in store.secretName. HOME, PATH, POD_NAMESPACE and LD_* are reserved"
                            rule: "!self.matches('^((AWS|AZURE|GOOGLE|GCE|IDENTITY|MSI|LD)_.*|SERVICE_ACCOUNT|HOME|PATH|POD_NAMESPACE)$')"
                        value:
                          description: Value of the variable.
                          type: string
                      required:
                      - name
                      - value
                      type: object
                    maxItems: 64
                    type: array
                  hostAliases:
                    description: Additional entries for the pod's /etc/hosts file.
                    items:
                      properties:
                        hostnames:
                          items:
                            type: string
                          type: array
                        ip:
                          type: string
                      required:
                      - ip
                      type: object
                    maxItems: 64
                    type: array
                  metadata:
                    description: Labels and annotations to add to the Job, its pod and a schedule's CronJob.
                    nullable: true
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations to add. Those with the prefix etcd.etcd.io/ are rejected.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: "job.metadata.annotations contains a reserved annotation: remove etcd.etcd.io/*"
                          rule: self.all(name, !name.startsWith('etcd.etcd.io/'))
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels to add. Labels reserved by Muster or Kubernetes are rejected.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: "job.metadata.labels contains a reserved label: remove etcd.etcd.io/*, batch.kubernetes.io/*, job-name, controller-uid, app.kubernetes.io/name and app.kubernetes.io/managed-by"
                          rule: >-
                            self.all(name, !name.startsWith('etcd.etcd.io/') &&
                            !name.matches('^(batch[.]kubernetes[.]io/.*|job-name|controller-uid|app[.]kubernetes[.]io/(name|managed-by))$'))
                    type: object
                  nodeSelector:
                    additionalProperties:
                      type: string
                    description: Node selector of the Job's pod.
                    type: object
                  priorityClassName:
                    description: "Name of the pod's PriorityClass. Default: none."
                    nullable: true
                    type: string
                  resources:
                    description: |-
                      Resource requests and limits of the Job's container. Default: requests of 10m
                      CPU and 64Mi memory, limits of 2 CPU and 256Mi memory. With verify, and for a restore
                      with latestOf or a rollback, the default memory limit is 4Gi. The defaults are adjusted
                      to the namespace's LimitRanges and ResourceQuotas.
                    nullable: true
                    properties:
                      claims:
                        items:
                          properties:
                            name:
                              type: string
                            request:
                              type: string
                          required:
                          - name
                          type: object
                        type: array
                      limits:
                        additionalProperties:
                          x-kubernetes-int-or-string: true
                        type: object
                      requests:
                        additionalProperties:
                          x-kubernetes-int-or-string: true
                        type: object
                    type: object
                  runtimeClassName:
                    description: "Name of the pod's RuntimeClass. Default: none."
                    nullable: true
                    type: string
                  schedulerName:
                    description: "Name of the scheduler. Default: the default Kubernetes scheduler."
                    nullable: true
                    type: string
                  securityContext:
                    description: |-
                      Security context of the Job's pod. It is merged with Muster's defaults, which are
                      a non-root user and the RuntimeDefault seccomp profile. For a PVC that ignores
                      fsGroup, such as NFS, set runAsUser or supplementalGroups.
                    nullable: true
                    properties:
                      appArmorProfile:
                        properties:
                          localhostProfile:
                            type: string
                          type:
                            type: string
                        required:
                        - type
                        type: object
                      fsGroup:
                        format: int64
                        maximum: 9.223372036854775e+18
                        minimum: -9.223372036854775e+18
                        type: integer
                      fsGroupChangePolicy:
                        type: string
                      runAsGroup:
                        format: int64
                        maximum: 9.223372036854775e+18
                        minimum: -9.223372036854775e+18
                        type: integer
                      runAsNonRoot:
                        type: boolean
                      runAsUser:
                        format: int64
                        maximum: 9.223372036854775e+18
                        minimum: -9.223372036854775e+18
                        type: integer
                      seLinuxChangePolicy:
                        type: string
                      seLinuxOptions:
                        properties:
                          level:
                            type: string
                          role:
                            type: string
                          type:
                            type: string
                          user:
                            type: string
                        type: object
                      seccompProfile:
                        properties:
                          localhostProfile:
                            type: string
                          type:
                            type: string
                        required:
                        - type
                        type: object
                      supplementalGroups:
                        items:
                          format: int64
                          maximum: 9.223372036854775e+18
                          minimum: -9.223372036854775e+18
                          type: integer
                        type: array
                      supplementalGroupsPolicy:
                        type: string
                      sysctls:
                        items:
                          properties:
                            name:
                              type: string
                            value:
                              type: string
                          required:
                          - name
                          - value
                          type: object
                        type: array
                      windowsOptions:
                        properties:
                          gmsaCredentialSpec:
                            type: string
                          gmsaCredentialSpecName:
                            type: string
                          hostProcess:
                            type: boolean
                          runAsUserName:
                            type: string
                        type: object
                    type: object
                  serviceAccountName:
                    description: |-
                      ServiceAccount of the Job's pod, for stores that authenticate with IAM roles or
                      workload identity. No API server token is mounted in the pod. Default: the
                      namespace's default ServiceAccount.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  tolerations:
                    description: Tolerations of the Job's pod.
                    items:
                      properties:
                        effect:
                          type: string
                        key:
                          type: string
                        operator:
                          type: string
                        tolerationSeconds:
                          format: int64
                          maximum: 9.223372036854775e+18
                          minimum: -9.223372036854775e+18
                          type: integer
                        value:
                          type: string
                      type: object
                    type: array
                  topologySpreadConstraints:
                    description: Topology spread constraints of the Job's pod.
                    items:
                      properties:
                        labelSelector:
                          properties:
                            matchExpressions:
                              items:
                                properties:
                                  key:
                                    type: string
                                  operator:
                                    type: string
                                  values:
                                    items:
                                      type: string
                                    type: array
                                required:
                                - key
                                - operator
                                type: object
                              type: array
                            matchLabels:
                              additionalProperties:
                                type: string
                              type: object
                          type: object
                        matchLabelKeys:
                          items:
                            type: string
                          type: array
                        maxSkew:
                          format: int32
                          maximum: 2147483647.0
                          minimum: -2147483648.0
                          type: integer
                        minDomains:
                          format: int32
                          maximum: 2147483647.0
                          minimum: -2147483648.0
                          type: integer
                        nodeAffinityPolicy:
                          type: string
                        nodeTaintsPolicy:
                          type: string
                        topologyKey:
                          type: string
                        whenUnsatisfiable:
                          type: string
                      required:
                      - maxSkew
                      - topologyKey
                      - whenUnsatisfiable
                      type: object
                    type: array
                type: object
                x-kubernetes-validations:
                - message: "job.containerSecurityContext cannot enable privileged or allowPrivilegeEscalation: for access to a volume, set job.securityContext.runAsUser or supplementalGroups"
                  rule: "!has(self.containerSecurityContext) || ((!has(self.containerSecurityContext.privileged) || !self.containerSecurityContext.privileged) && (!has(self.containerSecurityContext.allowPrivilegeEscalation) || !self.containerSecurityContext.allowPrivilegeEscalation))"
              recipients:
                description: |-
                  Public age keys (age1…) to encrypt the snapshot with, either all post-quantum
                  or all classic. A restore requires the private key of one of them. Default:
                  Muster does not encrypt the snapshot, although the store may.
                items:
                  maxLength: 2048
                  pattern: ^age1[0-9a-z]+$
                  type: string
                maxItems: 16
                type: array
              store:
                description: |-
                  Where to store the snapshot: an object storage bucket or a PVC. Deleting the
                  EtcdBackup does not delete the snapshot.
                properties:
                  claimName:
                    description: Name of a PVC in the same namespace, used instead of url.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  secretName:
                    description: |-
                      Name of a Secret in the same namespace with the store's credentials, each named
                      after the provider's environment variable, such as AWS_ACCESS_KEY_ID. The optional
                      key ca.crt holds an additional CA certificate for the store. A restore's temporary
                      copy has the private keys in age-identity. Default: none, for workload identity.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  settings:
                    additionalProperties:
                      type: string
                    description: |-
                      Non-secret settings, named after the provider's environment variables, for
                      example AWS_REGION, AWS_ENDPOINT and HTTPS_PROXY. Values in the Secret take
                      precedence. See docs/guides/backup-stores.md.
                    maxProperties: 32
                    type: object
                    x-kubernetes-validations:
                    - message: "store.settings allows only AWS_REGION, AWS_ENDPOINT, AZURE_STORAGE_ACCOUNT_NAME, HTTPS_PROXY and a few others (see docs/guides/backup-stores.md): move other settings to the Secret in store.secretName"
                      rule: >-
                        self.all(name,
                        name.matches('^(AWS_(REGION|DEFAULT_REGION|ENDPOINT|ENDPOINT_URL|VIRTUAL_HOSTED_STYLE_REQUEST|ALLOW_HTTP|CHECKSUM_ALGORITHM|CONDITIONAL_PUT|UNSIGNED_PAYLOAD|REQUEST_PAYER|DISABLE_TAGGING|DISABLE_BULK_DELETE|PROXY_URL|PROXY_EXCLUDES|S3_EXPRESS|SERVER_SIDE_ENCRYPTION|SSE_KMS_KEY_ID|SSE_BUCKET_KEY_ENABLED)|AZURE_STORAGE_ACCOUNT_NAME|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$'))
                  url:
                    description: |-
                      URL of a bucket, with an optional prefix: s3://BUCKET/PREFIX for S3 and
                      S3-compatible storage, gs://BUCKET/PREFIX for Google Cloud Storage, or
                      az://CONTAINER/PREFIX for Azure Blob Storage.
                    maxLength: 1024
                    nullable: true
                    pattern: ^(s3|gs|az)://[^/?#\s]+(/[^?#\s]*)?$
                    type: string
                type: object
                x-kubernetes-validations:
                - message: set exactly one of store.url (for a bucket) and store.claimName (for a PVC)
                  rule: has(self.url) != has(self.claimName)
              verify:
                description: |-
                  Verifies the snapshot by starting etcd from it in the Job's pod, and discards
                  the snapshot if that fails. Requires node disk space of up to 3 times the
                  database size, and as much memory as a member uses. Default: false.
                type: boolean
            required:
            - clusterName
            - store
            type: object
          status:
            description: The observed state of a backup.
            nullable: true
            properties:
              completedAt:
                description: When the backup completed or failed.
                format: date-time
                nullable: true
                type: string
              duration:
                description: Human-readable time from startedAt to completedAt, for example 3s or 2m5s.
                nullable: true
                type: string
              message:
                description: Human-readable message that explains the reason and what to do.
                nullable: true
                type: string
              phase:
                description: Phase of the backup. Completed and Failed are final.
                enum:
                - Pending
                - Running
                - Completed
                - Failed
                nullable: true
                type: string
              reason:
                description: |-
                  Machine-readable reason why the backup is waiting or has failed, for example
                  StoreRefused. All reasons are listed in
                  docs/reference/conditions-and-reasons.md.
                nullable: true
                type: string
              size:
                description: |-
                  Human-readable size of the uncompressed snapshot, for example 4.0Mi. The exact
                  number of bytes is in snapshot.size.
                nullable: true
                type: string
              snapshot:
                description: The stored snapshot. Set when the backup completes.
                nullable: true
                properties:
                  clusterID:
                    description: ID of the etcd cluster that the snapshot was taken from, in hexadecimal.
                    pattern: ^[0-9a-f]{16}$
                    type: string
                  doubtful:
                    description: True if no quorum confirmed the snapshot, so it may be missing writes.
                    type: boolean
                  encrypted:
                    default: false
                    description: True if the snapshot is encrypted with age.
                    type: boolean
                  etcdVersion:
                    description: etcd version that the snapshot was taken from.
                    type: string
                  key:
                    description: |-
                      Key of the snapshot in the store. To restore it, use this value in
                      spec.bootstrap.restore.key of an EtcdCluster.
                    type: string
                  revision:
                    description: etcd revision of the snapshot.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    type: integer
                  sha256:
                    description: |-
                      SHA-256 checksum of the uncompressed snapshot as etcdctl would save it, in
                      hexadecimal.
                    type: string
                  size:
                    description: Size of the uncompressed snapshot in bytes, as etcdctl would save it.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    type: integer
                  storedSize:
                    description: Size of the snapshot in the store, in bytes.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    type: integer
                  takenAt:
                    description: When the snapshot was taken, in RFC 3339 format.
                    type: string
                  verified:
                    default: false
                    description: >-
                      True if etcd started from the snapshot, and its data matched the source
                      member's.
                    type: boolean
                required:
                - clusterID
                - etcdVersion
                - key
                - revision
                - sha256
                - size
                - storedSize
                - takenAt
                type: object
              startedAt:
                description: When the Job started.
                format: date-time
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: EtcdBackup
        type: object
        x-kubernetes-validations:
        - message: >-
            metadata.name of an EtcdBackup must have at most 63 lowercase letters, digits
            and hyphens, and not start or end with a hyphen, because it is used in Job names
          rule: >-
            size(self.metadata.name) <= 63 &&
            self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
        - message: "spec is immutable: create a new EtcdBackup instead"
          rule: self.spec == oldSelf.spec
        - message: "recipients cannot mix post-quantum keys (age1pq1…, the default of age-keygen 1.4) with classic ones: replace the classic keys and keep their identities, or make another classic key with age-keygen -pq=false (see docs/guides/backup.md#change-the-key)"
          rule: >-
            has(self.status) || !has(self.spec.recipients) || self.spec.recipients.all(key,
            (key.startsWith('age1pq1') || key.startsWith('age1tagpq1'))) ||
            !self.spec.recipients.exists(key, (key.startsWith('age1pq1') || key.startsWith('age1tagpq1')))
        - fieldPath: .spec.job.resources.requests
          message: >-
            spec.job.resources.requests.cpu must be a number of CPUs such as 2, "0.5" or
            500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.requests) && 'cpu' in self.spec.job.resources.requests) || [self.spec.job.resources.requests['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.job.resources.requests['cpu']))"
        - fieldPath: .spec.job.resources.requests
          message: >-
            spec.job.resources.requests.cpu must be a number of CPUs such as 2, "0.5" or
            500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.requests) && 'cpu' in self.spec.job.resources.requests) || [self.spec.job.resources.requests['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.job.resources.requests['cpu'])) || has(oldSelf.spec.job) && has(oldSelf.spec.job.resources) && has(oldSelf.spec.job.resources.requests) && 'cpu' in oldSelf.spec.job.resources.requests && v in [oldSelf.spec.job.resources.requests['cpu']])"
        - fieldPath: .spec.job.resources.requests
          message: "spec.job.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.requests) && k in self.spec.job.resources.requests) || [self.spec.job.resources.requests[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.job.resources.requests[k])))"
        - fieldPath: .spec.job.resources.requests
          message: "spec.job.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.requests) && k in self.spec.job.resources.requests) || [self.spec.job.resources.requests[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.job.resources.requests[k])) || has(oldSelf.spec.job) && has(oldSelf.spec.job.resources) && has(oldSelf.spec.job.resources.requests) && k in oldSelf.spec.job.resources.requests && v in [oldSelf.spec.job.resources.requests[k]]))"
        - fieldPath: .spec.job.resources.limits
          message: >-
            spec.job.resources.limits.cpu must be a number of CPUs such as 2, "0.5" or
            500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && 'cpu' in self.spec.job.resources.limits) || [self.spec.job.resources.limits['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.job.resources.limits['cpu']))"
        - fieldPath: .spec.job.resources.limits
          message: >-
            spec.job.resources.limits.cpu must be a number of CPUs such as 2, "0.5" or
            500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && 'cpu' in self.spec.job.resources.limits) || [self.spec.job.resources.limits['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.job.resources.limits['cpu'])) || has(oldSelf.spec.job) && has(oldSelf.spec.job.resources) && has(oldSelf.spec.job.resources.limits) && 'cpu' in oldSelf.spec.job.resources.limits && v in [oldSelf.spec.job.resources.limits['cpu']])"
        - fieldPath: .spec.job.resources.limits
          message: "spec.job.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && k in self.spec.job.resources.limits) || [self.spec.job.resources.limits[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.job.resources.limits[k])))"
        - fieldPath: .spec.job.resources.limits
          message: "spec.job.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && k in self.spec.job.resources.limits) || [self.spec.job.resources.limits[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.job.resources.limits[k])) || has(oldSelf.spec.job) && has(oldSelf.spec.job.resources) && has(oldSelf.spec.job.resources.limits) && k in oldSelf.spec.job.resources.limits && v in [oldSelf.spec.job.resources.limits[k]]))"
        - fieldPath: .spec.job.resources.requests
          message: "spec.job.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.requests) && 'cpu' in self.spec.job.resources.requests) || [self.spec.job.resources.requests['cpu']].all(v, !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && 'cpu' in self.spec.job.resources.limits) || (type(self.spec.job.resources.requests['cpu']) == int ? double(self.spec.job.resources.requests['cpu']) : isQuantity(self.spec.job.resources.requests['cpu']) ? quantity(self.spec.job.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.job.resources.limits['cpu']) == int ? double(self.spec.job.resources.limits['cpu']) : isQuantity(self.spec.job.resources.limits['cpu']) ? quantity(self.spec.job.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.job.resources.requests
          message: "spec.job.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "!(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.requests) && 'cpu' in self.spec.job.resources.requests) || [self.spec.job.resources.requests['cpu']].all(v, (!(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && 'cpu' in self.spec.job.resources.limits) || (type(self.spec.job.resources.requests['cpu']) == int ? double(self.spec.job.resources.requests['cpu']) : isQuantity(self.spec.job.resources.requests['cpu']) ? quantity(self.spec.job.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.job.resources.limits['cpu']) == int ? double(self.spec.job.resources.limits['cpu']) : isQuantity(self.spec.job.resources.limits['cpu']) ? quantity(self.spec.job.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.job) && has(oldSelf.spec.job.resources) && has(oldSelf.spec.job.resources.requests) && 'cpu' in oldSelf.spec.job.resources.requests && v in [oldSelf.spec.job.resources.requests['cpu']] && (!(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && 'cpu' in self.spec.job.resources.limits) || [self.spec.job.resources.limits['cpu']].all(v, has(oldSelf.spec.job) && has(oldSelf.spec.job.resources) && has(oldSelf.spec.job.resources.limits) && 'cpu' in oldSelf.spec.job.resources.limits && v in [oldSelf.spec.job.resources.limits['cpu']])))"
        - fieldPath: .spec.job.resources.requests
          message: "spec.job.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.requests) && 'memory' in self.spec.job.resources.requests) || [self.spec.job.resources.requests['memory']].all(v, !(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && 'memory' in self.spec.job.resources.limits) || (type(self.spec.job.resources.requests['memory']) == int ? double(self.spec.job.resources.requests['memory']) : isQuantity(self.spec.job.resources.requests['memory']) ? quantity(self.spec.job.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.job.resources.limits['memory']) == int ? double(self.spec.job.resources.limits['memory']) : isQuantity(self.spec.job.resources.limits['memory']) ? quantity(self.spec.job.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.job.resources.requests
          message: "spec.job.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "!(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.requests) && 'memory' in self.spec.job.resources.requests) || [self.spec.job.resources.requests['memory']].all(v, (!(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && 'memory' in self.spec.job.resources.limits) || (type(self.spec.job.resources.requests['memory']) == int ? double(self.spec.job.resources.requests['memory']) : isQuantity(self.spec.job.resources.requests['memory']) ? quantity(self.spec.job.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.job.resources.limits['memory']) == int ? double(self.spec.job.resources.limits['memory']) : isQuantity(self.spec.job.resources.limits['memory']) ? quantity(self.spec.job.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.job) && has(oldSelf.spec.job.resources) && has(oldSelf.spec.job.resources.requests) && 'memory' in oldSelf.spec.job.resources.requests && v in [oldSelf.spec.job.resources.requests['memory']] && (!(has(self.spec.job) && has(self.spec.job.resources) && has(self.spec.job.resources.limits) && 'memory' in self.spec.job.resources.limits) || [self.spec.job.resources.limits['memory']].all(v, has(oldSelf.spec.job) && has(oldSelf.spec.job.resources) && has(oldSelf.spec.job.resources.limits) && 'memory' in oldSelf.spec.job.resources.limits && v in [oldSelf.spec.job.resources.limits['memory']])))"
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdbackupschedules.etcd.etcd.io
spec:
  group: etcd.etcd.io
  names:
    kind: EtcdBackupSchedule
    plural: etcdbackupschedules
    singular: etcdbackupschedule
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Name of the EtcdCluster to back up
      jsonPath: .spec.template.clusterName
      name: Cluster
      type: string
    - description: Schedule in cron format
      jsonPath: .spec.schedule
      name: Schedule
      type: string
    - description: Time since the last successful backup
      jsonPath: .status.lastCompletedAt
      name: Last good
      type: date
    - description: Why the last backup failed
      jsonPath: .status.lastFailure
      name: Last failure
      type: string
    - description: Why the schedule is not taking backups, or its archiver is failing
      jsonPath: .status.message
      name: Message
      type: string
    - description: Time since the schedule was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: >-
          Recurring backups of an etcd cluster. Each backup is an EtcdBackup with the
          label etcd.etcd.io/backup-schedule. Deleting the schedule does not delete its
          EtcdBackups or their snapshots.
        properties:
          spec:
            description: Recurring backups of an etcd cluster.
            properties:
              continuous:
                description: |-
                  Also archives every change between the snapshots, so that any revision or time
                  can be restored. Set to {} for the defaults. The store, recipients and job
                  settings of the template apply. See docs/guides/continuous-backup.md.
                nullable: true
                properties:
                  interval:
                    description: |-
                      How often changes are written to the store, from 1s to 5m. The writes of the
                      last interval can be lost with the cluster. Default: 10s.
                    maxLength: 32
                    nullable: true
                    type: string
                    x-kubernetes-validations:
                    - message: spec.continuous.interval must be a duration from 1s to 5m, for example 10s
                      rule: >-
                        self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+$') &&
                        duration(self) >= duration('1s') && duration(self) <= duration('5m')
                  window:
                    description: |-
                      How far back any revision can be restored, for example 72h or 7d. Older changes
                      are deleted. Default: 72h.
                    maxLength: 32
                    nullable: true
                    type: string
                    x-kubernetes-validations:
                    - message: >-
                        spec.continuous.window must be a duration from 1m to 3650d, for example 72h or
                        7d
                      rule: "self.matches('^(([0-9]+[.]?[0-9]*|[.][0-9]+)d|([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))*$') && (self.contains('d') ? self.matches('[1-9]') : duration(self) >= duration('1m'))"
                type: object
              inheritedMetadata:
                description: |-
                  Labels and annotations for the CronJob, the archiver, the EtcdBackups, and their
                  Jobs and pods, in addition to those that the EtcdCluster passes on. The template
                  takes precedence.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: |-
                      Annotations to add. Those of Muster, and by which GitOps tools track their
                      objects, are rejected.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        each key in inheritedMetadata must be a valid name of a label or annotation,
                        for example team or example.com/team
                      rule: >-
                        self.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: "inheritedMetadata contains a key that Muster or Kubernetes sets: remove etcd.etcd.io/*, app.kubernetes.io/name, app.kubernetes.io/managed-by, app.kubernetes.io/component, apps.kubernetes.io/*, batch.kubernetes.io/*, statefulset.kubernetes.io/*, controller-revision-hash, controller-uid, job-name, pod-template-hash"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/name",
                        "app.kubernetes.io/managed-by", "app.kubernetes.io/component", "controller-revision-hash", "controller-uid",
                        "job-name", "pod-template-hash"]) && !["etcd.etcd.io/", "apps.kubernetes.io/",
                        "batch.kubernetes.io/", "statefulset.kubernetes.io/"].exists(prefix,
                        key.startsWith(prefix)))
                    - message: "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove app.kubernetes.io/instance, applyset.kubernetes.io/*, argocd.argoproj.io/instance, argocd.argoproj.io/tracking-id, config.k8s.io/owning-inventory, helm.toolkit.fluxcd.io/*, kapp.k14s.io/*, kubectl.kubernetes.io/last-applied-configuration, kustomize.toolkit.fluxcd.io/name, kustomize.toolkit.fluxcd.io/namespace, meta.helm.sh/*, objectset.rio.cattle.io/*"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/instance",
                        "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id", "config.k8s.io/owning-inventory",
                        "kubectl.kubernetes.io/last-applied-configuration", "kustomize.toolkit.fluxcd.io/name",
                        "kustomize.toolkit.fluxcd.io/namespace"]) && !["applyset.kubernetes.io/",
                        "helm.toolkit.fluxcd.io/", "kapp.k14s.io/", "meta.helm.sh/",
                        "objectset.rio.cattle.io/"].exists(prefix, key.startsWith(prefix)))
                  labels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      type: string
                    description: |-
                      Labels to add. Those of Muster, of Kubernetes' selectors, and by which GitOps
                      tools track their objects are rejected.
                    maxProperties: 64
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        each key in inheritedMetadata must be a valid name of a label or annotation,
                        for example team or example.com/team
                      rule: >-
                        self.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                    - message: "inheritedMetadata contains a key that Muster or Kubernetes sets: remove etcd.etcd.io/*, app.kubernetes.io/name, app.kubernetes.io/managed-by, app.kubernetes.io/component, apps.kubernetes.io/*, batch.kubernetes.io/*, statefulset.kubernetes.io/*, controller-revision-hash, controller-uid, job-name, pod-template-hash"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/name",
                        "app.kubernetes.io/managed-by", "app.kubernetes.io/component", "controller-revision-hash", "controller-uid",
                        "job-name", "pod-template-hash"]) && !["etcd.etcd.io/", "apps.kubernetes.io/",
                        "batch.kubernetes.io/", "statefulset.kubernetes.io/"].exists(prefix,
                        key.startsWith(prefix)))
                    - message: "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove app.kubernetes.io/instance, applyset.kubernetes.io/*, argocd.argoproj.io/instance, argocd.argoproj.io/tracking-id, config.k8s.io/owning-inventory, helm.toolkit.fluxcd.io/*, kapp.k14s.io/*, kubectl.kubernetes.io/last-applied-configuration, kustomize.toolkit.fluxcd.io/name, kustomize.toolkit.fluxcd.io/namespace, meta.helm.sh/*, objectset.rio.cattle.io/*"
                      rule: >-
                        self.all(key, !(key in ["app.kubernetes.io/instance",
                        "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id", "config.k8s.io/owning-inventory",
                        "kubectl.kubernetes.io/last-applied-configuration", "kustomize.toolkit.fluxcd.io/name",
                        "kustomize.toolkit.fluxcd.io/namespace"]) && !["applyset.kubernetes.io/",
                        "helm.toolkit.fluxcd.io/", "kapp.k14s.io/", "meta.helm.sh/",
                        "objectset.rio.cattle.io/"].exists(prefix, key.startsWith(prefix)))
                type: object
              retention:
                description: |-
                  Which of this schedule's snapshots to keep. A snapshot is kept if any of the
                  fields selects it. The others are deleted, along with their EtcdBackups, after
                  the next successful backup. Default: all snapshots are kept.
                nullable: true
                properties:
                  daily:
                    description: "Number of daily snapshots to keep: the latest one from each day."
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  hourly:
                    description: "Number of hourly snapshots to keep: the latest one from each hour."
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  last:
                    description: Number of most recent snapshots to keep.
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  monthly:
                    description: "Number of monthly snapshots to keep: the latest one from each month."
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  weekly:
                    description: "Number of weekly snapshots to keep: the latest one from each week."
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              schedule:
                description: |-
                  Schedule in the cron format of a CronJob: minute, hour, day of month, month and
                  day of week. Examples: "0 3 * * *" and "@hourly".
                maxLength: 128
                minLength: 1
                type: string
              startingDeadlineSeconds:
                description: |-
                  Deadline in seconds for starting a backup that missed its scheduled time, for
                  example during a kube-controller-manager outage. Default: no deadline.
                format: int64
                maximum: 604800.0
                minimum: 10.0
                nullable: true
                type: integer
              suspend:
                description: |-
                  Suspends the schedule, so that no new backups start and continuous backup
                  stops. Default: false.
                type: boolean
              template:
                description: Spec of the EtcdBackups that the schedule creates.
                properties:
                  clusterName:
                    description: Name of the EtcdCluster to back up, in the same namespace.
                    maxLength: 52
                    minLength: 1
                    type: string
                  inheritedMetadata:
                    description: |-
                      Labels and annotations for the Job and its pod, in addition to those that the
                      EtcdCluster passes on. job.metadata takes precedence.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: |-
                          Annotations to add. Those of Muster, and by which GitOps tools track their
                          objects, are rejected.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: >-
                            each key in inheritedMetadata must be a valid name of a label or annotation,
                            for example team or example.com/team
                          rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                        - message: "inheritedMetadata contains a key that Muster or Kubernetes sets: remove etcd.etcd.io/*, app.kubernetes.io/name, app.kubernetes.io/managed-by, app.kubernetes.io/component, apps.kubernetes.io/*, batch.kubernetes.io/*, statefulset.kubernetes.io/*, controller-revision-hash, controller-uid, job-name, pod-template-hash"
                          rule: >-
                            self.all(key, !(key in ["app.kubernetes.io/name",
                            "app.kubernetes.io/managed-by", "app.kubernetes.io/component", "controller-revision-hash", "controller-uid",
                            "job-name", "pod-template-hash"]) && !["etcd.etcd.io/", "apps.kubernetes.io/",
                            "batch.kubernetes.io/", "statefulset.kubernetes.io/"].exists(prefix,
                            key.startsWith(prefix)))
                        - message: "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove app.kubernetes.io/instance, applyset.kubernetes.io/*, argocd.argoproj.io/instance, argocd.argoproj.io/tracking-id, config.k8s.io/owning-inventory, helm.toolkit.fluxcd.io/*, kapp.k14s.io/*, kubectl.kubernetes.io/last-applied-configuration, kustomize.toolkit.fluxcd.io/name, kustomize.toolkit.fluxcd.io/namespace, meta.helm.sh/*, objectset.rio.cattle.io/*"
                          rule: >-
                            self.all(key, !(key in ["app.kubernetes.io/instance",
                            "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id", "config.k8s.io/owning-inventory",
                            "kubectl.kubernetes.io/last-applied-configuration", "kustomize.toolkit.fluxcd.io/name",
                            "kustomize.toolkit.fluxcd.io/namespace"]) && !["applyset.kubernetes.io/",
                            "helm.toolkit.fluxcd.io/", "kapp.k14s.io/", "meta.helm.sh/",
                            "objectset.rio.cattle.io/"].exists(prefix, key.startsWith(prefix)))
                      labels:
                        additionalProperties:
                          maxLength: 63
                          pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                          type: string
                        description: |-
                          Labels to add. Those of Muster, of Kubernetes' selectors, and by which GitOps
                          tools track their objects are rejected.
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: >-
                            each key in inheritedMetadata must be a valid name of a label or annotation,
                            for example team or example.com/team
                          rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                        - message: "inheritedMetadata contains a key that Muster or Kubernetes sets: remove etcd.etcd.io/*, app.kubernetes.io/name, app.kubernetes.io/managed-by, app.kubernetes.io/component, apps.kubernetes.io/*, batch.kubernetes.io/*, statefulset.kubernetes.io/*, controller-revision-hash, controller-uid, job-name, pod-template-hash"
                          rule: >-
                            self.all(key, !(key in ["app.kubernetes.io/name",
                            "app.kubernetes.io/managed-by", "app.kubernetes.io/component", "controller-revision-hash", "controller-uid",
                            "job-name", "pod-template-hash"]) && !["etcd.etcd.io/", "apps.kubernetes.io/",
                            "batch.kubernetes.io/", "statefulset.kubernetes.io/"].exists(prefix,
                            key.startsWith(prefix)))
                        - message: "inheritedMetadata contains a key by which a GitOps tool would prune PVCs and Secrets: remove app.kubernetes.io/instance, applyset.kubernetes.io/*, argocd.argoproj.io/instance, argocd.argoproj.io/tracking-id, config.k8s.io/owning-inventory, helm.toolkit.fluxcd.io/*, kapp.k14s.io/*, kubectl.kubernetes.io/last-applied-configuration, kustomize.toolkit.fluxcd.io/name, kustomize.toolkit.fluxcd.io/namespace, meta.helm.sh/*, objectset.rio.cattle.io/*"
                          rule: >-
                            self.all(key, !(key in ["app.kubernetes.io/instance",
                            "argocd.argoproj.io/instance", "argocd.argoproj.io/tracking-id", "config.k8s.io/owning-inventory",
                            "kubectl.kubernetes.io/last-applied-configuration", "kustomize.toolkit.fluxcd.io/name",
                            "kustomize.toolkit.fluxcd.io/namespace"]) && !["applyset.kubernetes.io/",
                            "helm.toolkit.fluxcd.io/", "kapp.k14s.io/", "meta.helm.sh/",
                            "objectset.rio.cattle.io/"].exists(prefix, key.startsWith(prefix)))
                    type: object
                  job:
                    description: Settings of the backup Job.
                    nullable: true
                    properties:
                      activeDeadlineSeconds:
                        description: |-
                          Maximum duration of the Job in seconds, after which it is terminated. Default:
                          21600 (6 hours) for a backup, and no limit for a restore.
                        format: int64
                        maximum: 604800.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      affinity:
                        description: Affinity rules of the Job's pod.
                        nullable: true
                        properties:
                          nodeAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    preference:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchFields:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                      type: object
                                    weight:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                  required:
                                  - preference
                                  - weight
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                properties:
                                  nodeSelectorTerms:
                                    items:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchFields:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                      type: object
                                    type: array
                                required:
                                - nodeSelectorTerms
                                type: object
                            type: object
                          podAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    podAffinityTerm:
                                      properties:
                                        labelSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        matchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        mismatchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        namespaceSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        namespaces:
                                          items:
                                            type: string
                                          type: array
                                        topologyKey:
                                          type: string
                                      required:
                                      - topologyKey
                                      type: object
                                    weight:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                  required:
                                  - podAffinityTerm
                                  - weight
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                type: array
                            type: object
                          podAntiAffinity:
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    podAffinityTerm:
                                      properties:
                                        labelSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        matchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        mismatchLabelKeys:
                                          items:
                                            type: string
                                          type: array
                                        namespaceSelector:
                                          properties:
                                            matchExpressions:
                                              items:
                                                properties:
                                                  key:
                                                    type: string
                                                  operator:
                                                    type: string
                                                  values:
                                                    items:
                                                      type: string
                                                    type: array
                                                required:
                                                - key
                                                - operator
                                                type: object
                                              type: array
                                            matchLabels:
                                              additionalProperties:
                                                type: string
                                              type: object
                                          type: object
                                        namespaces:
                                          items:
                                            type: string
                                          type: array
                                        topologyKey:
                                          type: string
                                      required:
                                      - topologyKey
                                      type: object
                                    weight:
                                      format: int32
                                      maximum: 2147483647.0
                                      minimum: -2147483648.0
                                      type: integer
                                  required:
                                  - podAffinityTerm
                                  - weight
                                  type: object
                                type: array
                              requiredDuringSchedulingIgnoredDuringExecution:
                                items:
                                  properties:
                                    labelSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    matchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    mismatchLabelKeys:
                                      items:
                                        type: string
                                      type: array
                                    namespaceSelector:
                                      properties:
                                        matchExpressions:
                                          items:
                                            properties:
                                              key:
                                                type: string
                                              operator:
                                                type: string
                                              values:
                                                items:
                                                  type: string
                                                type: array
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          type: object
                                      type: object
                                    namespaces:
                                      items:
                                        type: string
                                      type: array
                                    topologyKey:
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                type: array
                            type: object
                        type: object
                      containerSecurityContext:
                        description: |-
                          Security context of the Job's containers. It is merged with Muster's defaults,
                          which are no capabilities and a read-only root file system.
                        nullable: true
                        properties:
                          allowPrivilegeEscalation:
                            type: boolean
                          appArmorProfile:
                            properties:
                              localhostProfile:
                                type: string
                              type:
                                type: string
                            required:
                            - type
                            type: object
                          capabilities:
                            properties:
                              add:
                                items:
                                  type: string
                                type: array
                              drop:
                                items:
                                  type: string
                                type: array
                            type: object
                          privileged:
                            type: boolean
                          procMount:
                            type: string
                          readOnlyRootFilesystem:
                            type: boolean
                          runAsGroup:
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: -9.223372036854775e+18
                            type: integer
                          runAsNonRoot:
                            type: boolean
                          runAsUser:
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: -9.223372036854775e+18
                            type: integer
                          seLinuxOptions:
                            properties:
                              level:
                                type: string
                              role:
                                type: string
                              type:
                                type: string
                              user:
                                type: string
                            type: object
                          seccompProfile:
                            properties:
                              localhostProfile:
                                type: string
                              type:
                                type: string
                            required:
                            - type
                            type: object
                          windowsOptions:
                            properties:
                              gmsaCredentialSpec:
                                type: string
                              gmsaCredentialSpecName:
                                type: string
                              hostProcess:
                                type: boolean
                              runAsUserName:
                                type: string
                            type: object
                        type: object
                      dnsConfig:
                        description: DNS parameters of the Job's pod, merged with those from dnsPolicy.
                        nullable: true
                        properties:
                          nameservers:
                            items:
                              type: string
                            type: array
                          options:
                            items:
                              properties:
                                name:
                                  type: string
                                value:
                                  type: string
                              type: object
                            type: array
                          searches:
                            items:
                              type: string
                            type: array
                        type: object
                      dnsPolicy:
                        description: |-
                          DNS policy of the Job's pod, which must be able to resolve the cluster's Services.
                          Default: ClusterFirst.
                        nullable: true
                        pattern: ^(ClusterFirst|ClusterFirstWithHostNet|Default|None)$
                        type: string
                      env:
                        description: |-
                          Additional environment variables of the Job's container, for example
                          HTTPS_PROXY. Settings of the store belong in store.settings or its Secret.
                        items:
                          description: |-
                            An environment variable. There is no valueFrom, because permission to create a
                            backup must not give access to the namespace's Secrets.
                          properties:
                            name:
                              description: Name of the variable.
                              maxLength: 253
                              minLength: 1
                              type: string
                              x-kubernetes-validations:
                              - message: "job.env cannot set this variable: put settings of the store, such as AWS_REGION, into store.settings or the Secret in store.secretName. HOME, PATH, POD_NAMESPACE and LD_* are reserved"
                                rule: "!self.matches('^((AWS|AZURE|GOOGLE|GCE|IDENTITY|MSI|LD)_.*|SERVICE_ACCOUNT|HOME|PATH|POD_NAMESPACE)$')"
                            value:
                              description: Value of the variable.
                              type: string
                          required:
                          - name
                          - value
                          type: object
                        maxItems: 64
                        type: array
                      hostAliases:
                        description: Additional entries for the pod's /etc/hosts file.
                        items:
                          properties:
                            hostnames:
                              items:
                                type: string
                              type: array
                            ip:
                              type: string
                          required:
                          - ip
                          type: object
                        maxItems: 64
                        type: array
                      metadata:
                        description: Labels and annotations to add to the Job, its pod and a schedule's CronJob.
                        nullable: true
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            description: Annotations to add. Those with the prefix etcd.etcd.io/ are rejected.
                            maxProperties: 64
                            type: object
                            x-kubernetes-validations:
                            - message: "job.metadata.annotations contains a reserved annotation: remove etcd.etcd.io/*"
                              rule: self.all(name, !name.startsWith('etcd.etcd.io/'))
                          labels:
                            additionalProperties:
                              type: string
                            description: Labels to add. Labels reserved by Muster or Kubernetes are rejected.
                            maxProperties: 64
                            type: object
                            x-kubernetes-validations:
                            - message: "job.metadata.labels contains a reserved label: remove etcd.etcd.io/*, batch.kubernetes.io/*, job-name, controller-uid, app.kubernetes.io/name and app.kubernetes.io/managed-by"
                              rule: >-
                                self.all(name, !name.startsWith('etcd.etcd.io/') &&
                                !name.matches('^(batch[.]kubernetes[.]io/.*|job-name|controller-uid|app[.]kubernetes[.]io/(name|managed-by))$'))
                        type: object
                      nodeSelector:
                        additionalProperties:
                          type: string
                        description: Node selector of the Job's pod.
                        type: object
                      priorityClassName:
                        description: "Name of the pod's PriorityClass. Default: none."
                        nullable: true
                        type: string
                      resources:
                        description: |-
                          Resource requests and limits of the Job's container. Default: requests of 10m
                          CPU and 64Mi memory, limits of 2 CPU and 256Mi memory. With verify, and for a restore
                          with latestOf or a rollback, the default memory limit is 4Gi. The defaults are adjusted
                          to the namespace's LimitRanges and ResourceQuotas.
                        nullable: true
                        properties:
                          claims:
                            items:
                              properties:
                                name:
                                  type: string
                                request:
                                  type: string
                              required:
                              - name
                              type: object
                            type: array
                          limits:
                            additionalProperties:
                              x-kubernetes-int-or-string: true
                            type: object
                          requests:
                            additionalProperties:
                              x-kubernetes-int-or-string: true
                            type: object
                        type: object
                      runtimeClassName:
                        description: "Name of the pod's RuntimeClass. Default: none."
                        nullable: true
                        type: string
                      schedulerName:
                        description: "Name of the scheduler. Default: the default Kubernetes scheduler."
                        nullable: true
                        type: string
                      securityContext:
                        description: |-
                          Security context of the Job's pod. It is merged with Muster's defaults, which are
                          a non-root user and the RuntimeDefault seccomp profile. For a PVC that ignores
                          fsGroup, such as NFS, set runAsUser or supplementalGroups.
                        nullable: true
                        properties:
                          appArmorProfile:
                            properties:
                              localhostProfile:
                                type: string
                              type:
                                type: string
                            required:
                            - type
                            type: object
                          fsGroup:
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: -9.223372036854775e+18
                            type: integer
                          fsGroupChangePolicy:
                            type: string
                          runAsGroup:
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: -9.223372036854775e+18
                            type: integer
                          runAsNonRoot:
                            type: boolean
                          runAsUser:
                            format: int64
                            maximum: 9.223372036854775e+18
                            minimum: -9.223372036854775e+18
                            type: integer
                          seLinuxChangePolicy:
                            type: string
                          seLinuxOptions:
                            properties:
                              level:
                                type: string
                              role:
                                type: string
                              type:
                                type: string
                              user:
                                type: string
                            type: object
                          seccompProfile:
                            properties:
                              localhostProfile:
                                type: string
                              type:
                                type: string
                            required:
                            - type
                            type: object
                          supplementalGroups:
                            items:
                              format: int64
                              maximum: 9.223372036854775e+18
                              minimum: -9.223372036854775e+18
                              type: integer
                            type: array
                          supplementalGroupsPolicy:
                            type: string
                          sysctls:
                            items:
                              properties:
                                name:
                                  type: string
                                value:
                                  type: string
                              required:
                              - name
                              - value
                              type: object
                            type: array
                          windowsOptions:
                            properties:
                              gmsaCredentialSpec:
                                type: string
                              gmsaCredentialSpecName:
                                type: string
                              hostProcess:
                                type: boolean
                              runAsUserName:
                                type: string
                            type: object
                        type: object
                      serviceAccountName:
                        description: |-
                          ServiceAccount of the Job's pod, for stores that authenticate with IAM roles or
                          workload identity. No API server token is mounted in the pod. Default: the
                          namespace's default ServiceAccount.
                        maxLength: 253
                        minLength: 1
                        nullable: true
                        type: string
                      tolerations:
                        description: Tolerations of the Job's pod.
                        items:
                          properties:
                            effect:
                              type: string
                            key:
                              type: string
                            operator:
                              type: string
                            tolerationSeconds:
                              format: int64
                              maximum: 9.223372036854775e+18
                              minimum: -9.223372036854775e+18
                              type: integer
                            value:
                              type: string
                          type: object
                        type: array
                      topologySpreadConstraints:
                        description: Topology spread constraints of the Job's pod.
                        items:
                          properties:
                            labelSelector:
                              properties:
                                matchExpressions:
                                  items:
                                    properties:
                                      key:
                                        type: string
                                      operator:
                                        type: string
                                      values:
                                        items:
                                          type: string
                                        type: array
                                    required:
                                    - key
                                    - operator
                                    type: object
                                  type: array
                                matchLabels:
                                  additionalProperties:
                                    type: string
                                  type: object
                              type: object
                            matchLabelKeys:
                              items:
                                type: string
                              type: array
                            maxSkew:
                              format: int32
                              maximum: 2147483647.0
                              minimum: -2147483648.0
                              type: integer
                            minDomains:
                              format: int32
                              maximum: 2147483647.0
                              minimum: -2147483648.0
                              type: integer
                            nodeAffinityPolicy:
                              type: string
                            nodeTaintsPolicy:
                              type: string
                            topologyKey:
                              type: string
                            whenUnsatisfiable:
                              type: string
                          required:
                          - maxSkew
                          - topologyKey
                          - whenUnsatisfiable
                          type: object
                        type: array
                    type: object
                    x-kubernetes-validations:
                    - message: "job.containerSecurityContext cannot enable privileged or allowPrivilegeEscalation: for access to a volume, set job.securityContext.runAsUser or supplementalGroups"
                      rule: "!has(self.containerSecurityContext) || ((!has(self.containerSecurityContext.privileged) || !self.containerSecurityContext.privileged) && (!has(self.containerSecurityContext.allowPrivilegeEscalation) || !self.containerSecurityContext.allowPrivilegeEscalation))"
                  recipients:
                    description: |-
                      Public age keys (age1…) to encrypt the snapshot with, either all post-quantum
                      or all classic. A restore requires the private key of one of them. Default:
                      Muster does not encrypt the snapshot, although the store may.
                    items:
                      maxLength: 2048
                      pattern: ^age1[0-9a-z]+$
                      type: string
                    maxItems: 16
                    type: array
                  store:
                    description: |-
                      Where to store the snapshot: an object storage bucket or a PVC. Deleting the
                      EtcdBackup does not delete the snapshot.
                    properties:
                      claimName:
                        description: Name of a PVC in the same namespace, used instead of url.
                        maxLength: 253
                        minLength: 1
                        nullable: true
                        type: string
                      secretName:
                        description: |-
                          Name of a Secret in the same namespace with the store's credentials, each named
                          after the provider's environment variable, such as AWS_ACCESS_KEY_ID. The optional
                          key ca.crt holds an additional CA certificate for the store. A restore's temporary
                          copy has the private keys in age-identity. Default: none, for workload identity.
                        maxLength: 253
                        minLength: 1
                        nullable: true
                        type: string
                      settings:
                        additionalProperties:
                          type: string
                        description: |-
                          Non-secret settings, named after the provider's environment variables, for
                          example AWS_REGION, AWS_ENDPOINT and HTTPS_PROXY. Values in the Secret take
                          precedence. See docs/guides/backup-stores.md.
                        maxProperties: 32
                        type: object
                        x-kubernetes-validations:
                        - message: "store.settings allows only AWS_REGION, AWS_ENDPOINT, AZURE_STORAGE_ACCOUNT_NAME, HTTPS_PROXY and a few others (see docs/guides/backup-stores.md): move other settings to the Secret in store.secretName"
                          rule: >-
                            self.all(name,
                            name.matches('^(AWS_(REGION|DEFAULT_REGION|ENDPOINT|ENDPOINT_URL|VIRTUAL_HOSTED_STYLE_REQUEST|ALLOW_HTTP|CHECKSUM_ALGORITHM|CONDITIONAL_PUT|UNSIGNED_PAYLOAD|REQUEST_PAYER|DISABLE_TAGGING|DISABLE_BULK_DELETE|PROXY_URL|PROXY_EXCLUDES|S3_EXPRESS|SERVER_SIDE_ENCRYPTION|SSE_KMS_KEY_ID|SSE_BUCKET_KEY_ENABLED)|AZURE_STORAGE_ACCOUNT_NAME|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$'))
                      url:
                        description: |-
                          URL of a bucket, with an optional prefix: s3://BUCKET/PREFIX for S3 and
                          S3-compatible storage, gs://BUCKET/PREFIX for Google Cloud Storage, or
                          az://CONTAINER/PREFIX for Azure Blob Storage.
                        maxLength: 1024
                        nullable: true
                        pattern: ^(s3|gs|az)://[^/?#\s]+(/[^?#\s]*)?$
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of store.url (for a bucket) and store.claimName (for a PVC)
                      rule: has(self.url) != has(self.claimName)
                  verify:
                    description: |-
                      Verifies the snapshot by starting etcd from it in the Job's pod, and discards
                      the snapshot if that fails. Requires node disk space of up to 3 times the
                      database size, and as much memory as a member uses. Default: false.
                    type: boolean
                required:
                - clusterName
                - store
                type: object
              timeZone:
                description: |-
                  Time zone of the schedule, for example Europe/Vienna. Default: the time zone of
                  kube-controller-manager, which is usually UTC.
                maxLength: 64
                minLength: 1
                nullable: true
                type: string
            required:
            - schedule
            - template
            type: object
          status:
            default:
              observedGeneration: -1
            description: The observed state of a schedule.
            nullable: true
            properties:
              conditions:
                description: The condition Archiving, while spec.continuous is set.
                items:
                  properties:
                    lastTransitionTime:
                      format: date-time
                      type: string
                    message:
                      type: string
                    observedGeneration:
                      format: int64
                      maximum: 9.223372036854775e+18
                      minimum: -9.223372036854775e+18
                      type: integer
                    reason:
                      type: string
                    status:
                      type: string
                    type:
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              lastBackup:
                description: Name of the most recently started EtcdBackup.
                nullable: true
                type: string
              lastCompletedAt:
                description: When the last successful backup completed.
                format: date-time
                nullable: true
                type: string
              lastFailure:
                description: |-
                  Name and error message of the last backup, if it failed. Cleared by a successful
                  backup.
                nullable: true
                type: string
              lastScheduledAt:
                description: When the most recent backup was started.
                format: date-time
                nullable: true
                type: string
              message:
                description: |-
                  Why the schedule is not taking backups at the moment, or else why its archiver
                  is failing.
                nullable: true
                type: string
              observedGeneration:
                description: |-
                  The most recent metadata.generation that the operator has reconciled, or -1
                  until it first does.
                format: int64
                maximum: 9.223372036854775e+18
                minimum: -9.223372036854775e+18
                nullable: true
                type: integer
              reason:
                description: |-
                  Machine-readable reason for message, for example Hibernated or BackupOverdue.
                  Absent if only the archiver is failing.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: EtcdBackupSchedule
        type: object
        x-kubernetes-validations:
        - message: >-
            metadata.name of an EtcdBackupSchedule must have at most 52 lowercase letters,
            digits and hyphens, and not start or end with a hyphen, because it is used in Job
            names
          rule: >-
            size(self.metadata.name) <= 52 &&
            self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
        - message: "recipients cannot mix post-quantum keys (age1pq1…, the default of age-keygen 1.4) with classic ones: replace the classic keys and keep their identities, or make another classic key with age-keygen -pq=false (see docs/guides/backup.md#change-the-key)"
          rule: >-
            has(self.status) || !has(self.spec.template.recipients) ||
            self.spec.template.recipients.all(key, (key.startsWith('age1pq1') || key.startsWith('age1tagpq1')))
            || !self.spec.template.recipients.exists(key, (key.startsWith('age1pq1') ||
            key.startsWith('age1tagpq1')))
        - message: "recipients cannot mix post-quantum keys (age1pq1…, the default of age-keygen 1.4) with classic ones: replace the classic keys and keep their identities, or make another classic key with age-keygen -pq=false (see docs/guides/backup.md#change-the-key)"
          rule: "!has(self.status) || (has(self.spec.template.recipients) && has(oldSelf.spec.template.recipients) && self.spec.template.recipients == oldSelf.spec.template.recipients) || !has(self.spec.template.recipients) || self.spec.template.recipients.all(key, (key.startsWith('age1pq1') || key.startsWith('age1tagpq1'))) || !self.spec.template.recipients.exists(key, (key.startsWith('age1pq1') || key.startsWith('age1tagpq1')))"
        - message: "spec.schedule must have five fields: minute (0-59), hour (0-23), day of month (1-31), month (1-12) and day of week (0-6 or SUN-SAT), without seconds, year, L, W or #. For example, \"0 3 * * *\" is every day at 03:00; @hourly, @daily and \"@every 6h\" also work"
          rule: >-
            has(self.status) || self.spec.schedule.contains('TZ=') ||
            self.spec.schedule.matches('^(@(yearly|annually|monthly|weekly|daily|midnight|hourly|every
            ([0-9.]+(ns|us|ms|s|m|h))+)|[[:space:]]*([*?]|(0*[0-5]?[0-9])(-(0*[0-5]?[0-9]))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*[0-5]?[0-9])(-(0*[0-5]?[0-9]))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]+([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]+([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]+([*?]|(0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))(-(0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))(-(0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]+([*?]|(0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat))(-(0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat)))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat))(-(0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat)))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]*)$')
        - message: "spec.schedule must have five fields: minute (0-59), hour (0-23), day of month (1-31), month (1-12) and day of week (0-6 or SUN-SAT), without seconds, year, L, W or #. For example, \"0 3 * * *\" is every day at 03:00; @hourly, @daily and \"@every 6h\" also work"
          rule: "!has(self.status) || (self.spec.schedule == oldSelf.spec.schedule) || self.spec.schedule.contains('TZ=') || self.spec.schedule.matches('^(@(yearly|annually|monthly|weekly|daily|midnight|hourly|every ([0-9.]+(ns|us|ms|s|m|h))+)|[[:space:]]*([*?]|(0*[0-5]?[0-9])(-(0*[0-5]?[0-9]))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*[0-5]?[0-9])(-(0*[0-5]?[0-9]))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]+([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]+([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]+([*?]|(0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))(-(0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))(-(0*([1-9]|1[0-2])|(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]+([*?]|(0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat))(-(0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat)))?)(/0*[1-9][0-9]*)?(,(([*?]|(0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat))(-(0*[0-6]|(?i:sun|mon|tue|wed|thu|fri|sat)))?)(/0*[1-9][0-9]*)?)?)*[[:space:]]*)$')"
        - message: "spec.schedule cannot contain CRON_TZ or TZ: use spec.timeZone, for example schedule: \"0 3 * * *\" and timeZone: Europe/Vienna"
          rule: has(self.status) || !self.spec.schedule.contains('TZ=')
        - message: "spec.schedule cannot contain CRON_TZ or TZ: use spec.timeZone, for example schedule: \"0 3 * * *\" and timeZone: Europe/Vienna"
          rule: "!has(self.status) || (self.spec.schedule == oldSelf.spec.schedule) || !self.spec.schedule.contains('TZ=')"
        - message: "spec.schedule never matches a date: correct the day of month (third field) or the month (fourth field), for example \"0 3 28 2 *\". For no scheduled backups, set spec.suspend to true"
          rule: >-
            has(self.status) || (has(self.spec.suspend) && self.spec.suspend) ||
            !self.spec.schedule.matches('^[^ ]+ +[^ ]+ +(3[01] +(0?2|(?i:feb))|31
            +(0?[469]|11|(?i:apr|jun|sep|nov))) +[*?]$')
        - message: "spec.schedule never matches a date: correct the day of month (third field) or the month (fourth field), for example \"0 3 28 2 *\". For no scheduled backups, set spec.suspend to true"
          rule: "!has(self.status) || (self.spec.schedule == oldSelf.spec.schedule) || (has(self.spec.suspend) && self.spec.suspend) || !self.spec.schedule.matches('^[^ ]+ +[^ ]+ +(3[01] +(0?2|(?i:feb))|31 +(0?[469]|11|(?i:apr|jun|sep|nov))) +[*?]$')"
        - message: >-
            spec.timeZone must be a name from the IANA time zone database, for example
            Europe/Vienna, America/New_York or UTC, and not an abbreviation such as CEST or an
            offset
          rule: >-
            has(self.status) || !has(self.spec.timeZone) ||
            self.spec.timeZone.matches('^((posix|right)/)?((Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Brazil|Canada|Chile|Etc|Europe|Indian|Mexico|Pacific|US)(/[A-Z][-+_A-Za-z0-9]*){1,2}|UTC|UCT|GMT([-+]?0)?|CET|EET|MET|WET|EST|HST|MST|CST6CDT|EST5EDT|MST7MDT|PST8PDT|Cuba|Egypt|Eire|Factory|GB|GB-Eire|Greenwich|Hongkong|Iceland|Iran|Israel|Jamaica|Japan|Kwajalein|Libya|NZ|NZ-CHAT|Navajo|PRC|Poland|Portugal|ROC|ROK|Singapore|Turkey|Universal|W-SU|Zulu)$')
        - message: >-
            spec.timeZone must be a name from the IANA time zone database, for example
            Europe/Vienna, America/New_York or UTC, and not an abbreviation such as CEST or an
            offset
          rule: "!has(self.status) || (has(self.spec.timeZone) && has(oldSelf.spec.timeZone) && self.spec.timeZone == oldSelf.spec.timeZone) || !has(self.spec.timeZone) || self.spec.timeZone.matches('^((posix|right)/)?((Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Brazil|Canada|Chile|Etc|Europe|Indian|Mexico|Pacific|US)(/[A-Z][-+_A-Za-z0-9]*){1,2}|UTC|UCT|GMT([-+]?0)?|CET|EET|MET|WET|EST|HST|MST|CST6CDT|EST5EDT|MST7MDT|PST8PDT|Cuba|Egypt|Eire|Factory|GB|GB-Eire|Greenwich|Hongkong|Iceland|Iran|Israel|Jamaica|Japan|Kwajalein|Libya|NZ|NZ-CHAT|Navajo|PRC|Poland|Portugal|ROC|ROK|Singapore|Turkey|Universal|W-SU|Zulu)$')"
        - fieldPath: .spec.template.job.resources.requests
          message: >-
            spec.template.job.resources.requests.cpu must be a number of CPUs such as 2,
            "0.5" or 500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.requests) && 'cpu' in self.spec.template.job.resources.requests) || [self.spec.template.job.resources.requests['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.template.job.resources.requests['cpu']))"
        - fieldPath: .spec.template.job.resources.requests
          message: >-
            spec.template.job.resources.requests.cpu must be a number of CPUs such as 2,
            "0.5" or 500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.requests) && 'cpu' in self.spec.template.job.resources.requests) || [self.spec.template.job.resources.requests['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.template.job.resources.requests['cpu'])) || has(oldSelf.spec.template) && has(oldSelf.spec.template.job) && has(oldSelf.spec.template.job.resources) && has(oldSelf.spec.template.job.resources.requests) && 'cpu' in oldSelf.spec.template.job.resources.requests && v in [oldSelf.spec.template.job.resources.requests['cpu']])"
        - fieldPath: .spec.template.job.resources.requests
          message: "spec.template.job.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.requests) && k in self.spec.template.job.resources.requests) || [self.spec.template.job.resources.requests[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.template.job.resources.requests[k])))"
        - fieldPath: .spec.template.job.resources.requests
          message: "spec.template.job.resources.requests.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.requests) && k in self.spec.template.job.resources.requests) || [self.spec.template.job.resources.requests[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.template.job.resources.requests[k])) || has(oldSelf.spec.template) && has(oldSelf.spec.template.job) && has(oldSelf.spec.template.job.resources) && has(oldSelf.spec.template.job.resources.requests) && k in oldSelf.spec.template.job.resources.requests && v in [oldSelf.spec.template.job.resources.requests[k]]))"
        - fieldPath: .spec.template.job.resources.limits
          message: >-
            spec.template.job.resources.limits.cpu must be a number of CPUs such as 2,
            "0.5" or 500m, where m is thousandths of a CPU
          rule: "has(self.status) || !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && 'cpu' in self.spec.template.job.resources.limits) || [self.spec.template.job.resources.limits['cpu']].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.template.job.resources.limits['cpu']))"
        - fieldPath: .spec.template.job.resources.limits
          message: >-
            spec.template.job.resources.limits.cpu must be a number of CPUs such as 2,
            "0.5" or 500m, where m is thousandths of a CPU
          rule: "!(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && 'cpu' in self.spec.template.job.resources.limits) || [self.spec.template.job.resources.limits['cpu']].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 0.0) : !v.startsWith('-') && (['m','u','n'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u))) && isQuantity(self.spec.template.job.resources.limits['cpu'])) || has(oldSelf.spec.template) && has(oldSelf.spec.template.job) && has(oldSelf.spec.template.job.resources) && has(oldSelf.spec.template.job.resources.limits) && 'cpu' in oldSelf.spec.template.job.resources.limits && v in [oldSelf.spec.template.job.resources.limits['cpu']])"
        - fieldPath: .spec.template.job.resources.limits
          message: "spec.template.job.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "has(self.status) || ['memory','ephemeral-storage'].all(k, !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && k in self.spec.template.job.resources.limits) || [self.spec.template.job.resources.limits[k]].all(v, type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.template.job.resources.limits[k])))"
        - fieldPath: .spec.template.job.resources.limits
          message: "spec.template.job.resources.limits.memory or ephemeral-storage must be a size such as 512Mi or 8Gi: a number without a unit is bytes, m is thousandths of a byte, and GB and gi are not units"
          rule: "['memory','ephemeral-storage'].all(k, !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && k in self.spec.template.job.resources.limits) || [self.spec.template.job.resources.limits[k]].all(v, (type(v) == int || ['0','1','2','3','4','5','6','7','8','9'].exists(d, v.endsWith(d)) ? (double(v) >= 1000000.0 || double(v) == 0.0) : !v.startsWith('-') && (['Ki','Mi','Gi','Ti','Pi','Ei','k','M','G','T','P','E'].exists(u, v.endsWith(u) && size(v) > size(u) && !v.endsWith(' ' + u)) || v.endsWith('m') && size(v) > 10) && isQuantity(self.spec.template.job.resources.limits[k])) || has(oldSelf.spec.template) && has(oldSelf.spec.template.job) && has(oldSelf.spec.template.job.resources) && has(oldSelf.spec.template.job.resources.limits) && k in oldSelf.spec.template.job.resources.limits && v in [oldSelf.spec.template.job.resources.limits[k]]))"
        - fieldPath: .spec.template.job.resources.requests
          message: "spec.template.job.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.requests) && 'cpu' in self.spec.template.job.resources.requests) || [self.spec.template.job.resources.requests['cpu']].all(v, !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && 'cpu' in self.spec.template.job.resources.limits) || (type(self.spec.template.job.resources.requests['cpu']) == int ? double(self.spec.template.job.resources.requests['cpu']) : isQuantity(self.spec.template.job.resources.requests['cpu']) ? quantity(self.spec.template.job.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.template.job.resources.limits['cpu']) == int ? double(self.spec.template.job.resources.limits['cpu']) : isQuantity(self.spec.template.job.resources.limits['cpu']) ? quantity(self.spec.template.job.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.template.job.resources.requests
          message: "spec.template.job.resources.requests.cpu must not exceed limits.cpu: lower the request, or raise the limit"
          rule: "!(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.requests) && 'cpu' in self.spec.template.job.resources.requests) || [self.spec.template.job.resources.requests['cpu']].all(v, (!(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && 'cpu' in self.spec.template.job.resources.limits) || (type(self.spec.template.job.resources.requests['cpu']) == int ? double(self.spec.template.job.resources.requests['cpu']) : isQuantity(self.spec.template.job.resources.requests['cpu']) ? quantity(self.spec.template.job.resources.requests['cpu']).asApproximateFloat() : 0.0) <= (type(self.spec.template.job.resources.limits['cpu']) == int ? double(self.spec.template.job.resources.limits['cpu']) : isQuantity(self.spec.template.job.resources.limits['cpu']) ? quantity(self.spec.template.job.resources.limits['cpu']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.template) && has(oldSelf.spec.template.job) && has(oldSelf.spec.template.job.resources) && has(oldSelf.spec.template.job.resources.requests) && 'cpu' in oldSelf.spec.template.job.resources.requests && v in [oldSelf.spec.template.job.resources.requests['cpu']] && (!(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && 'cpu' in self.spec.template.job.resources.limits) || [self.spec.template.job.resources.limits['cpu']].all(v, has(oldSelf.spec.template) && has(oldSelf.spec.template.job) && has(oldSelf.spec.template.job.resources) && has(oldSelf.spec.template.job.resources.limits) && 'cpu' in oldSelf.spec.template.job.resources.limits && v in [oldSelf.spec.template.job.resources.limits['cpu']])))"
        - fieldPath: .spec.template.job.resources.requests
          message: "spec.template.job.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "has(self.status) || !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.requests) && 'memory' in self.spec.template.job.resources.requests) || [self.spec.template.job.resources.requests['memory']].all(v, !(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && 'memory' in self.spec.template.job.resources.limits) || (type(self.spec.template.job.resources.requests['memory']) == int ? double(self.spec.template.job.resources.requests['memory']) : isQuantity(self.spec.template.job.resources.requests['memory']) ? quantity(self.spec.template.job.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.template.job.resources.limits['memory']) == int ? double(self.spec.template.job.resources.limits['memory']) : isQuantity(self.spec.template.job.resources.limits['memory']) ? quantity(self.spec.template.job.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001)"
        - fieldPath: .spec.template.job.resources.requests
          message: "spec.template.job.resources.requests.memory must not exceed limits.memory: lower the request, or raise the limit"
          rule: "!(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.requests) && 'memory' in self.spec.template.job.resources.requests) || [self.spec.template.job.resources.requests['memory']].all(v, (!(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && 'memory' in self.spec.template.job.resources.limits) || (type(self.spec.template.job.resources.requests['memory']) == int ? double(self.spec.template.job.resources.requests['memory']) : isQuantity(self.spec.template.job.resources.requests['memory']) ? quantity(self.spec.template.job.resources.requests['memory']).asApproximateFloat() : 0.0) <= (type(self.spec.template.job.resources.limits['memory']) == int ? double(self.spec.template.job.resources.limits['memory']) : isQuantity(self.spec.template.job.resources.limits['memory']) ? quantity(self.spec.template.job.resources.limits['memory']).asApproximateFloat() : 1e30) * 1.000000000001) || has(oldSelf.spec.template) && has(oldSelf.spec.template.job) && has(oldSelf.spec.template.job.resources) && has(oldSelf.spec.template.job.resources.requests) && 'memory' in oldSelf.spec.template.job.resources.requests && v in [oldSelf.spec.template.job.resources.requests['memory']] && (!(has(self.spec.template) && has(self.spec.template.job) && has(self.spec.template.job.resources) && has(self.spec.template.job.resources.limits) && 'memory' in self.spec.template.job.resources.limits) || [self.spec.template.job.resources.limits['memory']].all(v, has(oldSelf.spec.template) && has(oldSelf.spec.template.job) && has(oldSelf.spec.template.job.resources) && has(oldSelf.spec.template.job.resources.limits) && 'memory' in oldSelf.spec.template.job.resources.limits && v in [oldSelf.spec.template.job.resources.limits['memory']])))"
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-clusters
spec:
  policyName: muster-operator-clusters
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-clusters
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - etcd.etcd.io
      apiVersions:
      - "*"
      operations:
      - UPDATE
      resources:
      - etcdclusters
  validations:
  - expression: >-
      has(object.spec.agent) == has(oldObject.spec.agent) && (!has(object.spec.agent)
      || object.spec.agent == oldObject.spec.agent) && has(object.spec.auth) ==
      has(oldObject.spec.auth) && (!has(object.spec.auth) || object.spec.auth ==
      oldObject.spec.auth) && has(object.spec.bootstrap) == has(oldObject.spec.bootstrap) &&
      (!has(object.spec.bootstrap) || object.spec.bootstrap == oldObject.spec.bootstrap) &&
      has(object.spec.clusterDomain) == has(oldObject.spec.clusterDomain) &&
      (!has(object.spec.clusterDomain) || object.spec.clusterDomain ==
      oldObject.spec.clusterDomain) && has(object.spec.defragmentation) == has(oldObject.spec.defragmentation) &&
      (!has(object.spec.defragmentation) || object.spec.defragmentation ==
      oldObject.spec.defragmentation) && has(object.spec.deletionProtection) ==
      has(oldObject.spec.deletionProtection) && (!has(object.spec.deletionProtection) ||
      object.spec.deletionProtection == oldObject.spec.deletionProtection) &&
      has(object.spec.earlyCompaction) == has(oldObject.spec.earlyCompaction) &&
      (!has(object.spec.earlyCompaction) || object.spec.earlyCompaction == oldObject.spec.earlyCompaction) &&
      has(object.spec.etcdOptions) == has(oldObject.spec.etcdOptions) &&
      (!has(object.spec.etcdOptions) || object.spec.etcdOptions == oldObject.spec.etcdOptions) &&
      has(object.spec.healing) == has(oldObject.spec.healing) && (!has(object.spec.healing) ||
      object.spec.healing == oldObject.spec.healing) && has(object.spec.image) ==
      has(oldObject.spec.image) && (!has(object.spec.image) || object.spec.image ==
      oldObject.spec.image) && has(object.spec.imagePullSecrets) ==
      has(oldObject.spec.imagePullSecrets) && (!has(object.spec.imagePullSecrets) || object.spec.imagePullSecrets ==
      oldObject.spec.imagePullSecrets) && has(object.spec.inheritedMetadata) ==
      has(oldObject.spec.inheritedMetadata) && (!has(object.spec.inheritedMetadata) ||
      object.spec.inheritedMetadata == oldObject.spec.inheritedMetadata) &&
      has(object.spec.leaderChange) == has(oldObject.spec.leaderChange) && (!has(object.spec.leaderChange)
      || object.spec.leaderChange == oldObject.spec.leaderChange) &&
      has(object.spec.logFormat) == has(oldObject.spec.logFormat) && (!has(object.spec.logFormat) ||
      object.spec.logFormat == oldObject.spec.logFormat) && has(object.spec.network) ==
      has(oldObject.spec.network) && (!has(object.spec.network) || object.spec.network ==
      oldObject.spec.network) && has(object.spec.paused) == has(oldObject.spec.paused)
      && (!has(object.spec.paused) || object.spec.paused == oldObject.spec.paused) &&
      has(object.spec.podDisruptionBudget) == has(oldObject.spec.podDisruptionBudget)
      && (!has(object.spec.podDisruptionBudget) || object.spec.podDisruptionBudget ==
      oldObject.spec.podDisruptionBudget) && has(object.spec.podTemplate) ==
      has(oldObject.spec.podTemplate) && (!has(object.spec.podTemplate) || object.spec.podTemplate
      == oldObject.spec.podTemplate) && has(object.spec.repository) ==
      has(oldObject.spec.repository) && (!has(object.spec.repository) || object.spec.repository ==
      oldObject.spec.repository) && has(object.spec.resources) ==
      has(oldObject.spec.resources) && (!has(object.spec.resources) || object.spec.resources ==
      oldObject.spec.resources) && has(object.spec.revisionScale) == has(oldObject.spec.revisionScale)
      && (!has(object.spec.revisionScale) || object.spec.revisionScale ==
      oldObject.spec.revisionScale) && has(object.spec.scheduling) == has(oldObject.spec.scheduling)
      && (!has(object.spec.scheduling) || object.spec.scheduling ==
      oldObject.spec.scheduling) && has(object.spec.service) == has(oldObject.spec.service) &&
      (!has(object.spec.service) || object.spec.service == oldObject.spec.service) &&
      has(object.spec.serviceAccount) == has(oldObject.spec.serviceAccount) &&
      (!has(object.spec.serviceAccount) || object.spec.serviceAccount == oldObject.spec.serviceAccount) &&
      has(object.spec.sickMemberPolicy) == has(oldObject.spec.sickMemberPolicy) &&
      (!has(object.spec.sickMemberPolicy) || object.spec.sickMemberPolicy ==
      oldObject.spec.sickMemberPolicy) && has(object.spec.slowDiskPolicy) ==
      has(oldObject.spec.slowDiskPolicy) && (!has(object.spec.slowDiskPolicy) || object.spec.slowDiskPolicy ==
      oldObject.spec.slowDiskPolicy) && has(object.spec.statefulSetScalePolicy) ==
      has(oldObject.spec.statefulSetScalePolicy) &&
      (!has(object.spec.statefulSetScalePolicy) || object.spec.statefulSetScalePolicy ==
      oldObject.spec.statefulSetScalePolicy) && has(object.spec.storage) == has(oldObject.spec.storage) &&
      (!has(object.spec.storage) || object.spec.storage == oldObject.spec.storage) &&
      has(object.spec.tls) == has(oldObject.spec.tls) && (!has(object.spec.tls) || object.spec.tls ==
      oldObject.spec.tls) && has(object.spec.users) == has(oldObject.spec.users) &&
      (!has(object.spec.users) || object.spec.users == oldObject.spec.users) &&
      has(object.spec.version) == has(oldObject.spec.version) && (!has(object.spec.version) ||
      object.spec.version == oldObject.spec.version)
    message: the operator may change only the size in an EtcdCluster's spec
  - expression: "(has(object.metadata.annotations) && 'etcd.etcd.io/rollback' in object.metadata.annotations ? [object.metadata.annotations['etcd.etcd.io/rollback']] : []) == (has(oldObject.metadata.annotations) && 'etcd.etcd.io/rollback' in oldObject.metadata.annotations ? [oldObject.metadata.annotations['etcd.etcd.io/rollback']] : [])"
    message: >-
      the operator may not order a rollback or change the annotation
      etcd.etcd.io/rollback
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-deletions
spec:
  policyName: muster-operator-deletions
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-deletions
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - etcd.etcd.io
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - etcdclusters
  validations:
  - expression: "!has(oldObject.spec.deletionProtection) || !oldObject.spec.deletionProtection || (namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp))"
    message: "spec.deletionProtection is true: set it to false before you delete this EtcdCluster"
  - expression: "!(has(oldObject.status) && has(oldObject.status.whenDeleted) && oldObject.status.whenDeleted == 'Delete') || (has(oldObject.spec.storage) && (has(oldObject.spec.storage.whenDeleted) && oldObject.spec.storage.whenDeleted == 'Delete' || has(oldObject.spec.storage.retention) && oldObject.spec.storage.retention == 'Delete')) || (namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp)) || (has(request.options) && has(request.options.propagationPolicy) && request.options.propagationPolicy == 'Orphan')"
    message: "the volumes would be deleted, because the operator has not yet applied storage.whenDeleted: Retain. Try again when status.whenDeleted is Retain. If no operator is running, use --cascade=orphan to delete only the EtcdCluster"
  - expression: "!(!(namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp)) && !(has(request.options) && has(request.options.propagationPolicy) && request.options.propagationPolicy == 'Orphan')) || !(has(oldObject.spec.bootstrap) && has(oldObject.spec.bootstrap.join) && has(oldObject.status) && has(oldObject.status.members)) || oldObject.status.members.filter(member, member.role == 'Voter' && !member.peerURL.matches('//' + oldObject.metadata.name + '-[0-9]+[.]' + oldObject.metadata.name + '-peer[.]')).size() == 0 || oldObject.status.members.filter(member, member.role == 'Voter' && !member.peerURL.matches('//' + oldObject.metadata.name + '-[0-9]+[.]' + oldObject.metadata.name + '-peer[.]')).size() > oldObject.status.members.filter(member, member.role == 'Voter' && member.peerURL.matches('//' + oldObject.metadata.name + '-[0-9]+[.]' + oldObject.metadata.name + '-peer[.]')).size()"
    message: >-
      deleting this EtcdCluster would make the old cluster lose quorum. Scale it to 1
      first, and wait until its other members have left (docs/guides/migration.md,
      "Roll back a migration"). To delete both clusters, or if the old members are already
      gone, delete it with --cascade=orphan, then delete its StatefulSet
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-objects
spec:
  policyName: muster-operator-objects
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-objects
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - configmaps
      - secrets
      - services
      - serviceaccounts
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - statefulsets
      - deployments
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - jobs
      - cronjobs
    - apiGroups:
      - cert-manager.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - certificates
    - apiGroups:
      - policy
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - poddisruptionbudgets
    - apiGroups:
      - networking.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - networkpolicies
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - roles
      - rolebindings
  validations:
  - expression: "[object, oldObject].all(it, it == null || (has(it.metadata.labels) && 'etcd.etcd.io/cluster' in it.metadata.labels) || (has(it.metadata.ownerReferences) && it.metadata.ownerReferences.exists(owner, owner.kind == 'EtcdCluster' && owner.apiVersion.startsWith('etcd.etcd.io/')))) || (object != null && oldObject != null && request.resource.resource == 'configmaps' && has(oldObject.metadata.labels) && 'app.kubernetes.io/managed-by' in oldObject.metadata.labels && oldObject.metadata.labels['app.kubernetes.io/managed-by'] == 'muster' && 'app.kubernetes.io/instance' in oldObject.metadata.labels && oldObject.metadata.name == oldObject.metadata.labels['app.kubernetes.io/instance'] + '-birth')"
    message: >-
      the operator may write only objects that have the label etcd.etcd.io/cluster or
      are owned by an EtcdCluster
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-roles
spec:
  policyName: muster-operator-roles
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-roles
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - roles
  validations:
  - expression: >-
      has(object.metadata.labels) && 'etcd.etcd.io/cluster' in object.metadata.labels
      && object.metadata.name == object.metadata.labels['etcd.etcd.io/cluster'] +
      '-agent' && (!has(object.rules) || object.rules.all(it, (it.apiGroups == ['apps'] &&
      it.resources == ['statefulsets'] && it.verbs.all(verb, verb in ['get', 'list',
      'watch']) && has(it.resourceNames) && it.resourceNames.size() > 0 &&
      it.resourceNames.all(name, name in [object.metadata.labels['etcd.etcd.io/cluster']])) ||
      (it.apiGroups == [''] && it.resources == ['pods'] && it.verbs.all(verb, verb in
      ['get']) && has(it.resourceNames) && it.resourceNames.size() > 0 &&
      it.resourceNames.all(name, name in [object.metadata.labels['etcd.etcd.io/cluster'] + '-0',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-1',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-2', object.metadata.labels['etcd.etcd.io/cluster'] + '-3',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-4',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-5', object.metadata.labels['etcd.etcd.io/cluster'] + '-6',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-7',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-8'])) || (it.apiGroups == ['discovery.k8s.io'] &&
      it.resources == ['endpointslices'] && it.verbs.all(verb, verb in ['get', 'list', 'watch']))
      || (it.apiGroups == [''] && it.resources == ['configmaps'] && it.verbs.all(verb,
      verb in ['get', 'list', 'watch', 'create', 'update', 'patch']) &&
      has(it.resourceNames) && it.resourceNames.size() > 0 && it.resourceNames.all(name, name in
      [object.metadata.labels['etcd.etcd.io/cluster'] + '-birth'])) || (it.apiGroups ==
      ['events.k8s.io'] && it.resources == ['events'] && it.verbs.all(verb, verb in
      ['create'])) || (it.apiGroups == ['etcd.etcd.io'] && it.resources == ['etcdclusters']
      && it.verbs.all(verb, verb in ['get']) && has(it.resourceNames) &&
      it.resourceNames.size() > 0 && it.resourceNames.all(name, name in
      [object.metadata.labels['etcd.etcd.io/cluster']])) || (it.apiGroups == ['etcd.etcd.io'] && it.resources ==
      ['etcdclusters/status'] && it.verbs.all(verb, verb in ['patch']) &&
      has(it.resourceNames) && it.resourceNames.size() > 0 && it.resourceNames.all(name, name in
      [object.metadata.labels['etcd.etcd.io/cluster']])) || (it.apiGroups == [''] &&
      it.resources == ['secrets'] && it.verbs.all(verb, verb in ['get']) &&
      has(it.resourceNames) && it.resourceNames.size() == 1)))
    message: >-
      the operator may write only agent Roles, named <cluster>-agent, with the
      permissions that agents need
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-bindings
spec:
  policyName: muster-operator-bindings
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-bindings
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - rolebindings
  validations:
  - expression: >-
      has(object.metadata.labels) && 'etcd.etcd.io/cluster' in object.metadata.labels
      && object.metadata.name == object.metadata.labels['etcd.etcd.io/cluster'] +
      '-agent' && object.roleRef.kind == 'Role' && object.roleRef.name ==
      object.metadata.name && has(object.subjects) && object.subjects.size() == 1 &&
      object.subjects.all(it, it.kind == 'ServiceAccount' && it.name == object.metadata.name &&
      has(it.namespace) && it.namespace == object.metadata.namespace)
    message: >-
      the operator may write only agent RoleBindings, which bind Role <cluster>-agent
      to the service account of the same name
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-pods
spec:
  policyName: muster-operator-pods
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-pods
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - statefulsets
  validations:
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (has(object.spec.template.spec.serviceAccountName) &&
      object.spec.template.spec.serviceAccountName == object.metadata.name + '-agent')
    message: etcd pods must run under the agent service account, <cluster>-agent
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.hostNetwork) ||
      !object.spec.template.spec.hostNetwork) && (!has(object.spec.template.spec.hostPID) ||
      !object.spec.template.spec.hostPID) && (!has(object.spec.template.spec.hostIPC) ||
      !object.spec.template.spec.hostIPC) && object.spec.template.spec.containers.all(it, (!has(it.ports) ||
      it.ports.all(port, (!has(port.hostPort) || port.hostPort == 0)))) &&
      (!has(object.spec.template.spec.initContainers) || object.spec.template.spec.initContainers.all(it,
      (!has(it.ports) || it.ports.all(port, (!has(port.hostPort) || port.hostPort ==
      0))))))
    message: etcd pods must not use host namespaces or host ports
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (!has(object.spec.template.spec.volumes) || object.spec.template.spec.volumes.all(it,
      !has(it.hostPath)))
    message: etcd pods must not use hostPath volumes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, has(it.securityContext) &&
      has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation && (!has(it.securityContext.privileged) || !it.securityContext.privileged) &&
      (!has(it.securityContext.procMount) || it.securityContext.procMount == 'Default')
      && (!has(it.securityContext.capabilities) ||
      (!has(it.securityContext.capabilities.add) || it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE',
      'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE',
      'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'])))) &&
      (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, has(it.securityContext) && has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) && (!has(it.securityContext.procMount) ||
      it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER',
      'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP',
      'SETUID', 'SYS_CHROOT']))))))
    message: "etcd pods must run unprivileged containers with allowPrivilegeEscalation: false"
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess)))))) && (!has(object.spec.template.spec.securityContext) ||
      ((!has(object.spec.template.spec.securityContext.seccompProfile) ||
      object.spec.template.spec.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.appArmorProfile) ||
      object.spec.template.spec.securityContext.appArmorProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions) ||
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.user) &&
      !has(object.spec.template.spec.securityContext.seLinuxOptions.role) &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.type) || object.spec.template.spec.securityContext.seLinuxOptions.type in
      ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']))) &&
      (!has(object.spec.template.spec.securityContext.windowsOptions) ||
      (!has(object.spec.template.spec.securityContext.windowsOptions.hostProcess) ||
      !object.spec.template.spec.securityContext.windowsOptions.hostProcess)))))
    message: >-
      etcd pods must keep seccomp, AppArmor and SELinux confinement, and not run host
      processes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.metadata) ||
      (!has(object.spec.template.metadata.annotations) || object.spec.template.metadata.annotations.all(key,
      !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
      object.spec.template.metadata.annotations[key] != 'unconfined'))))
    message: etcd pods must keep AppArmor confinement
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.securityContext) ||
      (!has(object.spec.template.spec.securityContext.sysctls) ||
      object.spec.template.spec.securityContext.sysctls.all(it, it.name in ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range',
      'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
      'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
      'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_rmem',
      'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem']))))
    message: etcd pods must set only safe sysctls
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket)
      || (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == ''))))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket) ||
      (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == '')))))))))
    message: etcd pods must not set a host in probes or lifecycle hooks
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-jobs
spec:
  policyName: muster-operator-jobs
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-jobs
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
  validations:
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (has(object.spec.template.spec.automountServiceAccountToken) &&
      !object.spec.template.spec.automountServiceAccountToken && (!has(object.spec.template.spec.volumes) ||
      object.spec.template.spec.volumes.all(it, !has(it.projected))))
    message: backup pods must not mount a service account token
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.hostNetwork) ||
      !object.spec.template.spec.hostNetwork) && (!has(object.spec.template.spec.hostPID) ||
      !object.spec.template.spec.hostPID) && (!has(object.spec.template.spec.hostIPC) ||
      !object.spec.template.spec.hostIPC) && object.spec.template.spec.containers.all(it, (!has(it.ports) ||
      it.ports.all(port, (!has(port.hostPort) || port.hostPort == 0)))) &&
      (!has(object.spec.template.spec.initContainers) || object.spec.template.spec.initContainers.all(it,
      (!has(it.ports) || it.ports.all(port, (!has(port.hostPort) || port.hostPort ==
      0))))))
    message: backup pods must not use host namespaces or host ports
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (!has(object.spec.template.spec.volumes) || object.spec.template.spec.volumes.all(it,
      !has(it.hostPath)))
    message: backup pods must not use hostPath volumes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, has(it.securityContext) &&
      has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation && (!has(it.securityContext.privileged) || !it.securityContext.privileged) &&
      (!has(it.securityContext.procMount) || it.securityContext.procMount == 'Default')
      && (!has(it.securityContext.capabilities) ||
      (!has(it.securityContext.capabilities.add) || it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE',
      'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE',
      'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'])))) &&
      (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, has(it.securityContext) && has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) && (!has(it.securityContext.procMount) ||
      it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER',
      'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP',
      'SETUID', 'SYS_CHROOT']))))))
    message: "backup pods must run unprivileged containers with allowPrivilegeEscalation: false"
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess)))))) && (!has(object.spec.template.spec.securityContext) ||
      ((!has(object.spec.template.spec.securityContext.seccompProfile) ||
      object.spec.template.spec.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.appArmorProfile) ||
      object.spec.template.spec.securityContext.appArmorProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions) ||
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.user) &&
      !has(object.spec.template.spec.securityContext.seLinuxOptions.role) &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.type) || object.spec.template.spec.securityContext.seLinuxOptions.type in
      ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']))) &&
      (!has(object.spec.template.spec.securityContext.windowsOptions) ||
      (!has(object.spec.template.spec.securityContext.windowsOptions.hostProcess) ||
      !object.spec.template.spec.securityContext.windowsOptions.hostProcess)))))
    message: >-
      backup pods must keep seccomp, AppArmor and SELinux confinement, and not run
      host processes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.metadata) ||
      (!has(object.spec.template.metadata.annotations) || object.spec.template.metadata.annotations.all(key,
      !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
      object.spec.template.metadata.annotations[key] != 'unconfined'))))
    message: backup pods must keep AppArmor confinement
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.securityContext) ||
      (!has(object.spec.template.spec.securityContext.sysctls) ||
      object.spec.template.spec.securityContext.sysctls.all(it, it.name in ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range',
      'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
      'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
      'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_rmem',
      'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem']))))
    message: backup pods must set only safe sysctls
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket)
      || (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == ''))))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket) ||
      (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == '')))))))))
    message: backup pods must not set a host in probes or lifecycle hooks
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-cronjobs
spec:
  policyName: muster-operator-cronjobs
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-cronjobs
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - cronjobs
  validations:
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (has(object.spec.jobTemplate.spec.template.spec.automountServiceAccountToken) &&
      !object.spec.jobTemplate.spec.template.spec.automountServiceAccountToken && (!has(object.spec.jobTemplate.spec.template.spec.volumes)
      || object.spec.jobTemplate.spec.template.spec.volumes.all(it,
      !has(it.projected))))
    message: backup pods must not mount a service account token
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      ((!has(object.spec.jobTemplate.spec.template.spec.hostNetwork) || !object.spec.jobTemplate.spec.template.spec.hostNetwork) &&
      (!has(object.spec.jobTemplate.spec.template.spec.hostPID) ||
      !object.spec.jobTemplate.spec.template.spec.hostPID) &&
      (!has(object.spec.jobTemplate.spec.template.spec.hostIPC) || !object.spec.jobTemplate.spec.template.spec.hostIPC) &&
      object.spec.jobTemplate.spec.template.spec.containers.all(it, (!has(it.ports) ||
      it.ports.all(port, (!has(port.hostPort) || port.hostPort == 0)))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.initContainers) ||
      object.spec.jobTemplate.spec.template.spec.initContainers.all(it, (!has(it.ports) || it.ports.all(port,
      (!has(port.hostPort) || port.hostPort == 0))))))
    message: backup pods must not use host namespaces or host ports
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (!has(object.spec.jobTemplate.spec.template.spec.volumes) || object.spec.jobTemplate.spec.template.spec.volumes.all(it,
      !has(it.hostPath)))
    message: backup pods must not use hostPath volumes
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (object.spec.jobTemplate.spec.template.spec.containers.all(it, has(it.securityContext) &&
      has(it.securityContext.allowPrivilegeEscalation) && !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) &&
      (!has(it.securityContext.procMount) || it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE',
      'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID',
      'SETPCAP', 'SETUID', 'SYS_CHROOT'])))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.initContainers) ||
      object.spec.jobTemplate.spec.template.spec.initContainers.all(it, has(it.securityContext) && has(it.securityContext.allowPrivilegeEscalation)
      && !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) && (!has(it.securityContext.procMount)
      || it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER',
      'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP',
      'SETUID', 'SYS_CHROOT']))))))
    message: "backup pods must run unprivileged containers with allowPrivilegeEscalation: false"
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (object.spec.jobTemplate.spec.template.spec.containers.all(it, (!has(it.securityContext) || ((!has(it.securityContext.seccompProfile)
      || it.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(it.securityContext.appArmorProfile) || it.securityContext.appArmorProfile.type !=
      'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) && !has(it.securityContext.seLinuxOptions.role) &&
      (!has(it.securityContext.seLinuxOptions.type) || it.securityContext.seLinuxOptions.type in
      ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']))) &&
      (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) || !it.securityContext.windowsOptions.hostProcess))))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.initContainers) ||
      object.spec.jobTemplate.spec.template.spec.initContainers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess)))))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext) ||
      ((!has(object.spec.jobTemplate.spec.template.spec.securityContext.seccompProfile) ||
      object.spec.jobTemplate.spec.template.spec.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.appArmorProfile) ||
      object.spec.jobTemplate.spec.template.spec.securityContext.appArmorProfile.type != 'Unconfined') &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions) ||
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.user) &&
      !has(object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.role) &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.type) ||
      object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.type
      in ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t'])))
      &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.windowsOptions) ||
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.windowsOptions.hostProcess) ||
      !object.spec.jobTemplate.spec.template.spec.securityContext.windowsOptions.hostProcess)))))
    message: >-
      backup pods must keep seccomp, AppArmor and SELinux confinement, and not run
      host processes
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      ((!has(object.spec.jobTemplate.spec.template.metadata) || (!has(object.spec.jobTemplate.spec.template.metadata.annotations) ||
      object.spec.jobTemplate.spec.template.metadata.annotations.all(key,
      !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
      object.spec.jobTemplate.spec.template.metadata.annotations[key] != 'unconfined'))))
    message: backup pods must keep AppArmor confinement
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      ((!has(object.spec.jobTemplate.spec.template.spec.securityContext) ||
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.sysctls) ||
      object.spec.jobTemplate.spec.template.spec.securityContext.sysctls.all(it, it.name in ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range',
      'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
      'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
      'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time',
      'net.ipv4.tcp_rmem', 'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem']))))
    message: backup pods must set only safe sysctls
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (object.spec.jobTemplate.spec.template.spec.containers.all(it, (!has(it.livenessProbe) || ((!has(it.livenessProbe.httpGet) ||
      (!has(it.livenessProbe.httpGet.host) || it.livenessProbe.httpGet.host == '')) &&
      (!has(it.livenessProbe.tcpSocket) || (!has(it.livenessProbe.tcpSocket.host) ||
      it.livenessProbe.tcpSocket.host == '')))) && (!has(it.readinessProbe) ||
      ((!has(it.readinessProbe.httpGet) || (!has(it.readinessProbe.httpGet.host) ||
      it.readinessProbe.httpGet.host == '')) && (!has(it.readinessProbe.tcpSocket) ||
      (!has(it.readinessProbe.tcpSocket.host) || it.readinessProbe.tcpSocket.host == '')))) &&
      (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) && (!has(it.startupProbe.tcpSocket) ||
      (!has(it.startupProbe.tcpSocket.host) || it.startupProbe.tcpSocket.host ==
      '')))) && (!has(it.lifecycle) || ((!has(it.lifecycle.postStart) ||
      ((!has(it.lifecycle.postStart.httpGet) || (!has(it.lifecycle.postStart.httpGet.host) ||
      it.lifecycle.postStart.httpGet.host == '')) && (!has(it.lifecycle.postStart.tcpSocket) ||
      (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket) ||
      (!has(it.lifecycle.preStop.tcpSocket.host) || it.lifecycle.preStop.tcpSocket.host == ''))))))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.initContainers) ||
      object.spec.jobTemplate.spec.template.spec.initContainers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) &&
      (!has(it.lifecycle.preStop.tcpSocket) || (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == '')))))))))
    message: backup pods must not set a host in probes or lifecycle hooks
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-deployments
spec:
  policyName: muster-operator-deployments
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-deployments
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
  validations:
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (has(object.spec.template.spec.automountServiceAccountToken) &&
      !object.spec.template.spec.automountServiceAccountToken && (!has(object.spec.template.spec.volumes) ||
      object.spec.template.spec.volumes.all(it, !has(it.projected))))
    message: backup pods must not mount a service account token
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.hostNetwork) ||
      !object.spec.template.spec.hostNetwork) && (!has(object.spec.template.spec.hostPID) ||
      !object.spec.template.spec.hostPID) && (!has(object.spec.template.spec.hostIPC) ||
      !object.spec.template.spec.hostIPC) && object.spec.template.spec.containers.all(it, (!has(it.ports) ||
      it.ports.all(port, (!has(port.hostPort) || port.hostPort == 0)))) &&
      (!has(object.spec.template.spec.initContainers) || object.spec.template.spec.initContainers.all(it,
      (!has(it.ports) || it.ports.all(port, (!has(port.hostPort) || port.hostPort ==
      0))))))
    message: backup pods must not use host namespaces or host ports
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (!has(object.spec.template.spec.volumes) || object.spec.template.spec.volumes.all(it,
      !has(it.hostPath)))
    message: backup pods must not use hostPath volumes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, has(it.securityContext) &&
      has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation && (!has(it.securityContext.privileged) || !it.securityContext.privileged) &&
      (!has(it.securityContext.procMount) || it.securityContext.procMount == 'Default')
      && (!has(it.securityContext.capabilities) ||
      (!has(it.securityContext.capabilities.add) || it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE',
      'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE',
      'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'])))) &&
      (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, has(it.securityContext) && has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) && (!has(it.securityContext.procMount) ||
      it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER',
      'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP',
      'SETUID', 'SYS_CHROOT']))))))
    message: "backup pods must run unprivileged containers with allowPrivilegeEscalation: false"
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess)))))) && (!has(object.spec.template.spec.securityContext) ||
      ((!has(object.spec.template.spec.securityContext.seccompProfile) ||
      object.spec.template.spec.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.appArmorProfile) ||
      object.spec.template.spec.securityContext.appArmorProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions) ||
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.user) &&
      !has(object.spec.template.spec.securityContext.seLinuxOptions.role) &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.type) || object.spec.template.spec.securityContext.seLinuxOptions.type in
      ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']))) &&
      (!has(object.spec.template.spec.securityContext.windowsOptions) ||
      (!has(object.spec.template.spec.securityContext.windowsOptions.hostProcess) ||
      !object.spec.template.spec.securityContext.windowsOptions.hostProcess)))))
    message: >-
      backup pods must keep seccomp, AppArmor and SELinux confinement, and not run
      host processes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.metadata) ||
      (!has(object.spec.template.metadata.annotations) || object.spec.template.metadata.annotations.all(key,
      !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
      object.spec.template.metadata.annotations[key] != 'unconfined'))))
    message: backup pods must keep AppArmor confinement
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.securityContext) ||
      (!has(object.spec.template.spec.securityContext.sysctls) ||
      object.spec.template.spec.securityContext.sysctls.all(it, it.name in ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range',
      'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
      'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
      'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_rmem',
      'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem']))))
    message: backup pods must set only safe sysctls
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket)
      || (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == ''))))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket) ||
      (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == '')))))))))
    message: backup pods must not set a host in probes or lifecycle hooks
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-archivers
spec:
  policyName: muster-operator-archivers
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-archivers
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - deployments
  validations:
  - expression: "[object, oldObject].all(it, it == null || (it.metadata.name.endsWith('-archiver') && has(it.spec.selector.matchLabels) && 'etcd.etcd.io/archiver' in it.spec.selector.matchLabels))"
    message: >-
      the operator may write and delete only Deployments that are named
      <schedule>-archiver and select pods by the label etcd.etcd.io/archiver
  - expression: object == null || !has(object.spec.replicas) || object.spec.replicas <= 1
    message: an archiver's Deployment must have at most one replica
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-backups
spec:
  policyName: muster-operator-backups
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-backups
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - etcd.etcd.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - DELETE
      resources:
      - etcdbackups
  validations:
  - expression: "[object, oldObject].all(it, it == null || (has(it.metadata.labels) && 'etcd.etcd.io/backup-schedule' in it.metadata.labels && !('etcd.etcd.io/backup-manual' in it.metadata.labels)))"
    message: >-
      the operator may create and delete only scheduled EtcdBackups, which have the
      label etcd.etcd.io/backup-schedule and not etcd.etcd.io/backup-manual
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-new-claims
spec:
  policyName: muster-operator-new-claims
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-new-claims
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      resources:
      - persistentvolumeclaims
  validations:
  - expression: >-
      (has(object.metadata.labels) && 'etcd.etcd.io/cluster' in
      object.metadata.labels) || (has(object.metadata.ownerReferences) &&
      object.metadata.ownerReferences.exists(owner, owner.kind == 'EtcdCluster' &&
      owner.apiVersion.startsWith('etcd.etcd.io/')))
    message: the operator may create only PVCs with the label etcd.etcd.io/cluster
  - expression: "!has(object.spec.volumeName) && !has(object.spec.dataSource) && !has(object.spec.dataSourceRef)"
    message: the operator may create only PVCs for new, empty volumes
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-claims
spec:
  policyName: muster-operator-claims
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-claims
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - UPDATE
      - DELETE
      resources:
      - persistentvolumeclaims
  validations:
  - expression: >-
      (has(oldObject.metadata.labels) && 'etcd.etcd.io/cluster' in
      oldObject.metadata.labels) || (has(oldObject.metadata.ownerReferences) &&
      oldObject.metadata.ownerReferences.exists(owner, owner.kind == 'EtcdCluster' &&
      owner.apiVersion.startsWith('etcd.etcd.io/'))) || (object != null && has(oldObject.metadata.labels) &&
      oldObject.metadata.labels.size() == 2 && 'app.kubernetes.io/name' in
      oldObject.metadata.labels && oldObject.metadata.labels['app.kubernetes.io/name'] == 'etcd' &&
      'app.kubernetes.io/instance' in oldObject.metadata.labels && ['0', '1', '2', '3',
      '4', '5', '6', '7', '8'].exists(seat, oldObject.metadata.name == 'data-' +
      oldObject.metadata.labels['app.kubernetes.io/instance'] + '-' + seat))
    message: >-
      the operator may write only PVCs that already have the label
      etcd.etcd.io/cluster or are owned by an EtcdCluster
  - expression: >-
      object == null || (has(object.spec.accessModes) ==
      has(oldObject.spec.accessModes) && (!has(object.spec.accessModes) || object.spec.accessModes ==
      oldObject.spec.accessModes) && has(object.spec.dataSource) == has(oldObject.spec.dataSource)
      && (!has(object.spec.dataSource) || object.spec.dataSource ==
      oldObject.spec.dataSource) && has(object.spec.dataSourceRef) == has(oldObject.spec.dataSourceRef) &&
      (!has(object.spec.dataSourceRef) || object.spec.dataSourceRef ==
      oldObject.spec.dataSourceRef) && has(object.spec.selector) == has(oldObject.spec.selector) &&
      (!has(object.spec.selector) || object.spec.selector == oldObject.spec.selector) &&
      has(object.spec.storageClassName) == has(oldObject.spec.storageClassName) &&
      (!has(object.spec.storageClassName) || object.spec.storageClassName ==
      oldObject.spec.storageClassName) && has(object.spec.volumeAttributesClassName) ==
      has(oldObject.spec.volumeAttributesClassName) && (!has(object.spec.volumeAttributesClassName)
      || object.spec.volumeAttributesClassName ==
      oldObject.spec.volumeAttributesClassName) && has(object.spec.volumeMode) == has(oldObject.spec.volumeMode) &&
      (!has(object.spec.volumeMode) || object.spec.volumeMode == oldObject.spec.volumeMode) &&
      has(object.spec.volumeName) == has(oldObject.spec.volumeName) &&
      (!has(object.spec.volumeName) || object.spec.volumeName == oldObject.spec.volumeName))
    message: the operator may change only the metadata and the requested size of a PVC
  - expression: >-
      object != null || (has(oldObject.metadata.annotations) &&
      'etcd.etcd.io/cluster-id' in oldObject.metadata.annotations)
    message: "the operator may delete only PVCs that a cluster has used: annotation etcd.etcd.io/cluster-id is missing"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-evictions
spec:
  policyName: muster-operator-evictions
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-evictions
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      resources:
      - pods/eviction
  validations:
  - expression: request.name.matches('-[0-8]$')
    message: the operator may evict only StatefulSet pods, whose names end with an ordinal
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-owners
spec:
  policyName: muster-operator-owners
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-owners
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - configmaps
      - secrets
      - serviceaccounts
      - services
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - statefulsets
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - cronjobs
    - apiGroups:
      - cert-manager.io
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - certificates
    - apiGroups:
      - policy
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - poddisruptionbudgets
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - rolebindings
      - roles
  validations:
  - expression: "false"
    message: "the operator may not delete objects of this kind: it has the verb only to change their owner references"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    kubernetes.io/description: >-
      Changing owner references requires the verb delete on OpenShift. The
      ValidatingAdmissionPolicy muster-operator-owners denies all deletions that this role would
      allow.
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-owners
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  - secrets
  - serviceaccounts
  - services
  verbs:
  - delete
- apiGroups:
  - apps
  resources:
  - statefulsets
  verbs:
  - delete
- apiGroups:
  - batch
  resources:
  - cronjobs
  verbs:
  - delete
- apiGroups:
  - cert-manager.io
  resources:
  - certificates
  verbs:
  - delete
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - delete
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  - roles
  verbs:
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-owners
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-operator-owners
subjects:
- kind: ServiceAccount
  name: muster-operator
  namespace: muster-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
  namespace: muster-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    kubernetes.io/description: >-
      The operator creates and renews the Secrets of TLS clusters, and gets the
      Secrets that a spec references by name. It does not list or watch Secrets.
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
rules:
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdbackups
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdbackupschedules
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdbackups/status
  - etcdbackupschedules/status
  verbs:
  - patch
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdbackups/finalizers
  - etcdbackupschedules/finalizers
  verbs:
  - update
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - batch
  resources:
  - cronjobs
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - apps
  resources:
  - deployments
  verbs:
  - get
  - create
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - limitranges
  - resourcequotas
  verbs:
  - list
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdclusters
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdclusters/status
  verbs:
  - patch
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdclusters/finalizers
  verbs:
  - update
- apiGroups:
  - apps
  resources:
  - statefulsets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - apps
  resources:
  - controllerrevisions
  verbs:
  - get
- apiGroups:
  - ""
  resources:
  - services
  - serviceaccounts
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - cert-manager.io
  resources:
  - certificates
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - networking.k8s.io
  resources:
  - networkpolicies
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - roles
  - rolebindings
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods/eviction
  verbs:
  - create
- apiGroups:
  - ""
  resources:
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-operator
subjects:
- kind: ServiceAccount
  name: muster-operator
  namespace: muster-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-lease
  namespace: muster-system
rules:
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - muster-operator
  resources:
  - leases
  verbs:
  - get
  - update
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-lease
  namespace: muster-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: muster-operator-lease
subjects:
- kind: ServiceAccount
  name: muster-operator
  namespace: muster-system
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
  namespace: muster-system
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: muster-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster-operator
    spec:
      containers:
      - args:
        - run
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: MUSTER_AGENT_IMAGE
          value: registry.invalid/muster/agent:0.9.0
        - name: MUSTER_BACKUP_IMAGE
          value: registry.invalid/muster/backup:0.9.0
        image: registry.invalid/muster/operator:0.9.0
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /livez
            port: 8080
          periodSeconds: 10
          timeoutSeconds: 10
        name: operator
        ports:
        - containerPort: 8080
          name: http
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: 8080
          periodSeconds: 2
          timeoutSeconds: 10
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 200m
            memory: 32Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: muster-operator
      terminationGracePeriodSeconds: 10

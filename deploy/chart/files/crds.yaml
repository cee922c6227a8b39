# Generated. The definitions of EtcdCluster, EtcdBackup and EtcdBackupSchedule. Deleting them deletes every such object of every
# namespace. What is in the stores of backups stays.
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
    - description: Number of pods that are ready
      jsonPath: .status.readyReplicas
      name: Ready
      type: integer
    - description: Pod of the member that leads the cluster
      jsonPath: .status.leader
      name: Leader
      type: string
    - description: etcd version that the members run
      jsonPath: .status.version
      name: Version
      type: string
    - description: etcd version that the members are to run, while it is another one
      jsonPath: .status.targetVersion
      name: Target
      priority: 1
      type: string
    - description: State of the cluster in one word, for example Ready, Growing or QuorumLost
      jsonPath: .status.phase
      name: Status
      type: string
    - description: >-
        Cause of what is out of order in one word, for example Unschedulable; empty
        while nothing is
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
        description: >-
          An etcd cluster. The agent in each pod adds its member to the cluster and
          removes it again.
        properties:
          spec:
            description: The desired state of an etcd cluster.
            properties:
              agent:
                description: Settings of the agent that runs beside etcd in each pod.
                nullable: true
                properties:
                  logLevel:
                    description: "Level of the agent's log: each has the lines of those before it. Default: Info."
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
                      Resource requests and limits of the agent container. Default: requests
                      of 10m CPU and 24Mi memory, limits of 500m CPU and 128Mi memory. A
                      ResourceQuota with limits also asks for spec.resources.limits.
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
                      Time at which pods that run get the agent of a new release of the
                      operator: with OnPodReplacement when a change of the spec replaces them
                      anyway, with Rolling at once, one pod at a time. The condition
                      AgentsOutdated tells if agents are behind. Default: OnPodReplacement.
                    enum:
                    - OnPodReplacement
                    - Rolling
                    type: string
                type: object
              auth:
                description: |-
                  Authentication of clients by etcd's users and roles. It needs TLS. Default:
                  it stays as it is, which is off in a new cluster.
                nullable: true
                properties:
                  enabled:
                    description: |-
                      True to have etcd ask each client for its user. A client's user is the
                      common name of its certificate; the one in the Secret NAME-client-tls is
                      root, who may do everything. The Secret NAME-etcd-root has root's password.
                      Other users, roles and their permissions are yours to make, with etcdctl.
                    type: boolean
                required:
                - enabled
                type: object
              bootstrap:
                description: |-
                  Origin of the data of a new cluster. It cannot change, except for join.retire,
                  and can be removed once status.bootstrapped is true. Default: the cluster
                  starts empty.
                nullable: true
                properties:
                  join:
                    description: |-
                      Etcd cluster that runs elsewhere, and that this one joins and takes over
                      (docs/guides/migration.md). Default: the cluster is one of its own.
                    nullable: true
                    properties:
                      endpoints:
                        description: "Client URLs of all its members: http or https, a host and a port."
                        items:
                          maxLength: 300
                          pattern: ^https?://[^/,\s]+:[0-9]+$
                          type: string
                        maxItems: 9
                        minItems: 1
                        type: array
                      retire:
                        description: |-
                          True to remove its own members, once all seats vote. Until then scaling to one
                          member, and deleting that, leaves the other cluster as it was. Default:
                          they stay.
                        type: boolean
                    required:
                    - endpoints
                    type: object
                  restore:
                    description: "Snapshot to form the cluster from. Default: the cluster begins empty."
                    nullable: true
                    properties:
                      backupName:
                        description: Name of an EtcdBackup of this namespace. The restore waits until it is complete.
                        maxLength: 63
                        minLength: 1
                        nullable: true
                        type: string
                      fromFile:
                        description: |-
                          True if a person hands the snapshot in, as a file of etcdctl: kubectl muster
                          restore NAME FILE.
                        type: boolean
                      job:
                        description: Settings of the Job that brings the snapshot to the first member.
                        nullable: true
                        properties:
                          activeDeadlineSeconds:
                            description: |-
                              Seconds after which the Job is ended, whatever it does. Default: 21600, which
                              is six hours; a restore has no limit.
                            format: int64
                            maximum: 604800.0
                            minimum: 1.0
                            nullable: true
                            type: integer
                          nodeSelector:
                            additionalProperties:
                              type: string
                            description: Labels that a node must have to run the Job's pod.
                            type: object
                          resources:
                            description: |-
                              Resource requests and limits of the Job's container. Default: requests of
                              10m CPU and 64Mi memory, limits of 2 CPU and 256Mi memory; with verify the
                              limit is 4Gi.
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
                          serviceAccountName:
                            description: |-
                              Service account of the Job's pod, for stores that know workloads by it (IAM
                              roles, workload identity). The pod gets no token for the API server.
                              Default: the one called default.
                            maxLength: 253
                            minLength: 1
                            nullable: true
                            type: string
                          tolerations:
                            description: Taints of nodes that the Job's pod tolerates.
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
                        type: object
                      key:
                        description: |-
                          Name of the snapshot in the store: status.snapshot.key of an EtcdBackup, or
                          the path of a snapshot that another tool has stored, compressed or not.
                        maxLength: 512
                        minLength: 1
                        nullable: true
                        type: string
                      latestOf:
                        description: |-
                          Cluster whose newest snapshot in the store is meant, as NAMESPACE/NAME. It is
                          resolved once. The restore stops if an earlier snapshot may be the better one.
                        maxLength: 320
                        minLength: 3
                        nullable: true
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      skipHashCheck:
                        description: |-
                          True to accept an object at key whose hash is missing or wrong, such as a copy
                          of member/snap/db. Default: false.
                        type: boolean
                      store:
                        description: |-
                          Store with the snapshot, for example one that another Kubernetes cluster writes
                          to. Either key or latestOf names the snapshot in it.
                        nullable: true
                        properties:
                          claimName:
                            description: Name of a PersistentVolumeClaim of this namespace, in place of a URL.
                            maxLength: 253
                            minLength: 1
                            nullable: true
                            type: string
                          secretName:
                            description: |-
                              Name of a Secret of this namespace with the store's credentials. Each key is
                              called as the store's own tools call the environment variable, for example
                              AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AZURE_STORAGE_ACCOUNT_KEY, or
                              GOOGLE_SERVICE_ACCOUNT_KEY. The key ca.crt may hold a further certificate
                              authority of the store, and age-identity the secret keys to decrypt with.
                              Default: none, for workload identity.
                            maxLength: 253
                            minLength: 1
                            nullable: true
                            type: string
                          settings:
                            additionalProperties:
                              type: string
                            description: |-
                              Settings that are not secret, called in the same way, for example AWS_REGION
                              and AWS_ENDPOINT. Those in the Secret count first.
                            maxProperties: 32
                            type: object
                            x-kubernetes-validations:
                            - message: >-
                                settings may be AWS_REGION, AWS_ENDPOINT, AZURE_STORAGE_ACCOUNT_NAME and a few
                                others (docs/guides/backup.md); everything else goes into the Secret
                              rule: >-
                                self.all(name,
                                name.matches('^(AWS_(REGION|DEFAULT_REGION|ENDPOINT|ENDPOINT_URL|VIRTUAL_HOSTED_STYLE_REQUEST|ALLOW_HTTP|CHECKSUM_ALGORITHM|CONDITIONAL_PUT|UNSIGNED_PAYLOAD|REQUEST_PAYER|DISABLE_TAGGING|S3_EXPRESS|SERVER_SIDE_ENCRYPTION|SSE_KMS_KEY_ID|SSE_BUCKET_KEY_ENABLED)|AZURE_STORAGE_ACCOUNT_NAME)$'))
                          url:
                            description: |-
                              URL of a bucket, with a prefix if you like: s3://BUCKET/PREFIX for S3 and what
                              is compatible with it, gs://BUCKET/PREFIX for Google Cloud Storage, or
                              az://CONTAINER/PREFIX for Azure Blob Storage.
                            maxLength: 1024
                            nullable: true
                            pattern: ^(s3|gs|az)://[^/?#\s]+(/[^?#\s]*)?$
                            type: string
                        type: object
                        x-kubernetes-validations:
                        - message: a store has either url, for a bucket, or claimName, for a volume
                          rule: has(self.url) != has(self.claimName)
                    type: object
                    x-kubernetes-validations:
                    - message: restore has one of backupName, fromFile, and store with key or latestOf
                      rule: "[has(self.backupName), has(self.store), has(self.fromFile) && self.fromFile].filter(named, named).size() == 1 && (has(self.store) ? has(self.key) != has(self.latestOf) : !has(self.key) && !has(self.latestOf))"
                    - message: >-
                        restore.skipHashCheck needs store and key; for a file, pass --skip-hash-check
                        to kubectl muster restore
                      rule: "!has(self.skipHashCheck) || !self.skipHashCheck || has(self.key)"
                  volumes:
                    description: |-
                      Set, as {}, if the PVCs of the cluster's name hold the data of another etcd
                      cluster, such as clones or those of a Helm chart: a new cluster starts from it.
                      Default: such volumes are refused.
                    nullable: true
                    type: object
                type: object
              clusterDomain:
                description: |-
                  DNS domain of the Kubernetes cluster. Default: the one that the pods'
                  resolver configuration names.
                maxLength: 253
                minLength: 1
                nullable: true
                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                type: string
              defragmentation:
                description: Defragmentation of the members' databases, which gives space back to the disk.
                nullable: true
                properties:
                  mode:
                    default: Automatic
                    description: |-
                      Side that has databases defragmented. With Automatic agents do it when a
                      database is mostly free space, in clusters of three members or more: one
                      member at a time, the leader last. With Manual, and with ephemeral storage, it is
                      left to people, who have kubectl muster defrag. Default: Automatic.
                    enum:
                    - Automatic
                    - Manual
                    type: string
                  window:
                    description: |-
                      Times at which agents may begin to defragment a member. A database that
                      refuses writes for want of room does not wait for them. Default: any time.
                    nullable: true
                    properties:
                      duration:
                        description: Time for which it stays open, between 10m and 3d. For example 90m or 4h.
                        maxLength: 7
                        pattern: ^[1-9][0-9]{0,5}[dhm]$
                        type: string
                      schedule:
                        description: |-
                          Times at which the window opens, as five fields of cron, in UTC. For
                          example, "0 2 * * SAT" is each Saturday at two.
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
                  True to make the API server refuse the deletion of this EtcdCluster. It needs
                  the admission policies, and does not protect against the deletion of the
                  namespace or the CRD. Default: false.
                type: boolean
              etcdOptions:
                description: |-
                  Additional etcd flags, each written as --flag or --flag=value. Flags
                  for names, addresses, membership, certificates and the log's place
                  belong to Muster and are refused. Without a flag that begins with
                  --auto-compaction-, etcd keeps an hour of history.
                items:
                  maxLength: 512
                  pattern: ^--[a-z0-9][a-z0-9-]*(=.*)?$
                  type: string
                maxItems: 64
                type: array
                x-kubernetes-validations:
                - message: write each etcd option as --flag or --flag=value
                  rule: self.all(option, option.matches('^--[a-z0-9][a-z0-9-]*(=.*)?$'))
                - message: "etcdOptions cannot set what Muster decides: identity, membership, addresses, certificates, and where the log goes"
                  rule: "!self.exists(option, option.matches('^--(name|data-dir|wal-dir|initial-[a-z0-9-]*|listen-[a-z0-9-]*|advertise-[a-z0-9-]*|discovery[a-z0-9-]*|proxy[a-z0-9-]*|force-new-cluster|unsafe-[a-z0-9-]*|strict-reconfig-check|config-file|max-learners|experimental-max-learners|cert-file|key-file|trusted-ca-file|client-[a-z0-9-]*|peer-[a-z0-9-]*|auto-tls|logger|log-outputs|version|help)(=.*)?$'))"
              image:
                description: |-
                  Complete reference of the etcd image, in place of repository and tag.
                  Set version to the etcd version that the image contains: the condition
                  VersionMismatch tells if it is another one.
                maxLength: 512
                minLength: 1
                nullable: true
                type: string
              imagePullSecrets:
                description: |-
                  Secrets with the credentials of the registries that the images of etcd
                  and of the agent are pulled from. They are in the namespace of the
                  EtcdCluster. Default: none.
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
                - message: "each entry of imagePullSecrets needs the name of a Secret: - name: SECRET"
                  rule: self.all(secret, size(secret.name) > 0)
              network:
                description: Sources that may reach the pods.
                nullable: true
                properties:
                  clientsFrom:
                    description: |-
                      Sources of clients, in the form of a NetworkPolicy's from. Default:
                      everybody.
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
                  metricsFrom:
                    description: |-
                      Sources of requests for metrics and status, in the same form. Default:
                      everybody.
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
                      NetworkPolicy of the pods. With Enabled, members and agents are reached
                      by each other alone, and clients and metrics as the other fields say;
                      ports that your own containers declare stay open. With Disabled there is none.
                      Default: Enabled.
                    enum:
                    - Enabled
                    - Disabled
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "clientsFrom and metricsFrom need a NetworkPolicy: remove them, or set policy: Enabled"
                  rule: "!(has(self.policy) && self.policy == 'Disabled' && (has(self.clientsFrom) || has(self.metricsFrom)))"
                - message: >-
                    each entry of clientsFrom and metricsFrom has either ipBlock, or podSelector,
                    namespaceSelector or both
                  rule: >-
                    (!has(self.clientsFrom) || self.clientsFrom.all(from, has(from.ipBlock) !=
                    (has(from.podSelector) || has(from.namespaceSelector)))) && (!has(self.metricsFrom)
                    || self.metricsFrom.all(from, has(from.ipBlock) != (has(from.podSelector) ||
                    has(from.namespaceSelector))))
              paused:
                description: |-
                  True to pause the operator: it changes nothing of the cluster, and the
                  condition Paused says so. Agents go on, so that members serve, join and
                  leave as before. Default: false.
                type: boolean
              podDisruptionBudget:
                description: Disruption budget of the pods.
                nullable: true
                properties:
                  maxUnavailable:
                    description: |-
                      Number of pods that may be evicted at a time: 1, or 0 to keep nodes from
                      being drained and pods from being replaced. Default: 1.
                    format: int32
                    maximum: 1.0
                    minimum: 0.0
                    nullable: true
                    type: integer
                type: object
              podTemplate:
                description: |-
                  Additions to the pods, in the form of Kubernetes' own pod template:
                  placement on nodes, security context, volumes, containers and more.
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
                        description: |-
                          Labels to add. Labels that belong to Muster or to Kubernetes are
                          refused.
                        type: object
                    type: object
                  spec:
                    default: {}
                    description: Additions to the pods' spec.
                    properties:
                      affinity:
                        description: |-
                          Affinity of the pods. Default: each pod prefers a zone without another
                          pod of the cluster.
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
                          Additional containers. An entry with the name etcd adds to etcd's own
                          container: environment, volume mounts, security context, and the times
                          of the probes.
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
                        - message: "the container agent belongs to Muster: spec.agent has its settings"
                          rule: self.all(container, container.name != 'agent')
                        - message: "of the container etcd only env, volumeMounts, securityContext and the times of its probes can be added: use spec.image, spec.resources and spec.etcdOptions for the rest"
                          rule: >-
                            self.all(container, container.name != 'etcd' || !(has(container.image) ||
                            has(container.command) || has(container.args) || has(container.workingDir) ||
                            has(container.envFrom) || has(container.resources) || has(container.lifecycle) ||
                            has(container.restartPolicy) || has(container.volumeDevices)))
                      dnsConfig:
                        description: DNS parameters of the pods, added to those of the DNS policy.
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
                        description: Addresses of names that DNS does not know, for the pods' /etc/hosts.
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
                      nodeSelector:
                        additionalProperties:
                          type: string
                        description: Labels that a node must have to run a pod.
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
                        description: "Name of the scheduler. Default: Kubernetes' own."
                        nullable: true
                        type: string
                      securityContext:
                        description: |-
                          Security context of the pods, added to Muster's: no root, and the
                          runtime's default seccomp profile.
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
                          Seconds that a pod has to end, at least 30: its member leaves, or hands
                          leadership on. Default: 120.
                        format: int64
                        maximum: 86400.0
                        minimum: 30.0
                        nullable: true
                        type: integer
                      tolerations:
                        description: Taints of nodes that the pods tolerate.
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
                          Topology spread constraints of the pods. Default: pods spread over nodes
                          where possible.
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
                        description: |-
                          Additional volumes. The names data, run, token and muster-tls are
                          Muster's.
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
                        - message: "the volumes data, run, muster-tls, token belong to Muster: choose other names"
                          rule: self.all(volume, !(volume.name in ["data", "run", "muster-tls", "token"]))
                    type: object
                type: object
              repository:
                description: |-
                  Repository of the etcd image. The tag is the version with a leading v.
                  Default: gcr.io/etcd-development/etcd.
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
              scheduling:
                description: |-
                  Deprecated: set these fields in podTemplate.spec. A field that is set in both
                  places is refused.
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
                description: Additions to the Service that clients use, in the form of a Service.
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
                        description: |-
                          Labels to add. Labels that belong to Muster or to Kubernetes are
                          refused.
                        type: object
                    type: object
                  spec:
                    default: {}
                    description: Additions to the Service's spec.
                    properties:
                      externalTrafficPolicy:
                        description: "Pods that traffic from there is routed to. Default: Cluster."
                        enum:
                        - Cluster
                        - Local
                        nullable: true
                        type: string
                      internalTrafficPolicy:
                        description: "Pods that traffic from there is routed to. Default: Cluster."
                        enum:
                        - Cluster
                        - Local
                        nullable: true
                        type: string
                      ipFamilies:
                        description: |-
                          IP families, the preferred one first; also those of the Service under
                          which members find each other. Default: that of the Kubernetes cluster.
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
                          Number of IP families; also that of the Service under which members find
                          each other. Default: SingleStack.
                        enum:
                        - SingleStack
                        - PreferDualStack
                        - RequireDualStack
                        nullable: true
                        type: string
                      loadBalancerClass:
                        description: Class of the load balancer. Kubernetes does not change it later.
                        nullable: true
                        type: string
                      loadBalancerSourceRanges:
                        description: "Address ranges from which the load balancer takes clients. Default: all."
                        items:
                          maxLength: 49
                          pattern: ^[0-9a-fA-F.:]+/[0-9]{1,3}$
                          type: string
                        maxItems: 64
                        type: array
                      nodePort:
                        description: |-
                          Port of every node at which clients reach etcd, as in the Service's
                          ports. Default: one that Kubernetes chooses.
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
                    - message: nodePort needs the type NodePort or LoadBalancer
                      rule: "!has(self.nodePort) || (has(self.type) && self.type != 'ClusterIP')"
                type: object
              serviceAccount:
                description: Labels and annotations of the agents' ServiceAccount.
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
                        description: |-
                          Labels to add. Labels that belong to Muster or to Kubernetes are
                          refused.
                        type: object
                    type: object
                type: object
              size:
                description: |-
                  Desired number of members, from 0 to 9. Prefer an odd number: an even
                  number of members tolerates no more failures than the odd number below
                  it. 0 hibernates the cluster: all pods end, no member is removed, and
                  all data stays on its volumes.
                format: int32
                maximum: 9.0
                minimum: 0.0
                type: integer
                x-kubernetes-validations:
                - message: size is between 0 and 9
                  rule: self >= 0 && self <= 9
              statefulSetScalePolicy:
                description: |-
                  Policy for a StatefulSet that somebody scales past the EtcdCluster, as
                  kubectl scale statefulset does. With Adopt its replicas become the size;
                  with Revert it gets the replicas for the size again. Default: Adopt.
                enum:
                - Adopt
                - Revert
                type: string
              storage:
                default:
                  whenScaled: Retain
                description: |-
                  Storage of the members' data. It cannot change between volume claims
                  and ephemeral storage after the cluster was created.
                properties:
                  ephemeral:
                    description: |-
                      Data in the pods, without volume claims. A pod that is deleted loses
                      its copy, and its seat joins as a new member; a cluster that loses
                      every pod loses all data.
                    nullable: true
                    properties:
                      sizeLimit:
                        description: |-
                          Size limit of the emptyDir volume, as a Kubernetes quantity; the kubelet
                          evicts a pod that exceeds it. Default: no limit.
                        maxLength: 32
                        nullable: true
                        pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|Ei|k|M|G|T|P|E)?$
                        type: string
                    type: object
                  metadata:
                    description: |-
                      Labels and annotations of the volume claims. They cannot change after
                      the cluster was created.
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
                        description: |-
                          Labels to add. Labels that belong to Muster or to Kubernetes are
                          refused.
                        type: object
                    type: object
                  retention:
                    description: Deprecated alias of whenDeleted. Different values in both are refused.
                    enum:
                    - Retain
                    - Delete
                    type: string
                  size:
                    description: |-
                      Size of each volume, as a Kubernetes quantity. It can grow while the
                      cluster serves, if the storage class has allowVolumeExpansion: true. A
                      seat gets a smaller volume by kubectl muster replace. Default: 8Gi.
                    maxLength: 32
                    nullable: true
                    pattern: ^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|Ei|k|M|G|T|P|E)?$
                    type: string
                  storageClassName:
                    description: |-
                      Storage class of the volumes. After a change, a seat gets a volume of the
                      new class by kubectl muster replace. Default: the default class
                      of the Kubernetes cluster.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  whenDeleted:
                    description: |-
                      Retention policy for all volumes, the TLS Secrets and the root password when
                      the EtcdCluster is deleted. With Retain, a new EtcdCluster of the same name
                      resumes the cluster from them. Default: Retain.
                    enum:
                    - Retain
                    - Delete
                    type: string
                  whenScaled:
                    default: Retain
                    description: |-
                      Retention policy for the volume of a seat (pod ordinal) that was scaled
                      away. With Delete, it is deleted once the member has left and the pod is
                      gone. Default: Retain.
                    enum:
                    - Retain
                    - Delete
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "ephemeral storage has no volume claim: remove storage.size and storage.storageClassName"
                  rule: "!has(self.ephemeral) || !(has(self.size) || has(self.storageClassName))"
                - message: >-
                    storage cannot change between volume claims and ephemeral after the cluster was
                    created
                  rule: has(self.ephemeral) == has(oldSelf.ephemeral)
                - message: storage.metadata cannot change after the cluster was created
                  rule: >-
                    has(self.metadata) == has(oldSelf.metadata) && (!has(self.metadata) ||
                    self.metadata == oldSelf.metadata)
                - message: "storage.retention is a deprecated alias of storage.whenDeleted, and they differ: remove one by setting it to null"
                  rule: "!has(self.retention) || !has(self.whenDeleted) || self.retention == self.whenDeleted"
              tls:
                description: |-
                  TLS between clients, members and agents. A cluster that runs is switched on
                  or off in two steps: see plaintextClients. Default: the mode Auto for a new
                  cluster; one that was created without TLS stays without.
                nullable: true
                properties:
                  certificateDuration:
                    description: |-
                      Life of a certificate in days, hours or minutes, from 10m to 3650d. It is
                      renewed after two thirds of it. Default: 90d. With the mode Secrets you
                      make them.
                    maxLength: 7
                    nullable: true
                    pattern: ^[1-9][0-9]{0,5}[dhm]$
                    type: string
                    x-kubernetes-validations:
                    - message: >-
                        certificateDuration is a number of days, hours or minutes, for example 90d,
                        2160h or 30m
                      rule: self.matches('^[1-9][0-9]{0,5}[dhm]$')
                  dnsNames:
                    description: |-
                      Further DNS names under which clients reach etcd, for example that of a
                      load balancer. Those of the cluster's Services and pods are there anyway.
                    items:
                      maxLength: 253
                      pattern: >-
                        ^([*][.])?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?([.][a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-validations:
                    - message: >-
                        each entry of dnsNames is a DNS name in lower case, for example
                        etcd.example.com or *.example.com
                      rule: >-
                        self.all(name,
                        name.matches('^([*][.])?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?([.][a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$'))
                  holdRotation:
                    description: |-
                      Step before which a CA rotation waits. BeforeSigning: etcd keeps its certificate
                      of the old CA, so clients need not trust the new one yet. BeforeRetiring: etcd
                      still accepts client certificates of the old CA. A hold ends when a certificate
                      would otherwise expire. Default: none.
                    enum:
                    - BeforeSigning
                    - BeforeRetiring
                    type: string
                  ipAddresses:
                    description: Further IP addresses under which clients reach etcd.
                    items:
                      maxLength: 45
                      pattern: ^[0-9a-fA-F.:]+$
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-validations:
                    - message: >-
                        each entry of ipAddresses is an IP address, for example 192.0.2.10 or
                        2001:db8::10
                      rule: self.all(address, address.matches('^[0-9a-fA-F.:]+$'))
                  issuerRef:
                    description: |-
                      Issuer of cert-manager that signs the certificates, with the mode
                      CertManager. Whoever else gets a certificate for clients from it can read
                      and write everything in etcd.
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
                          Kind of the issuer. Default: Issuer, which is one in the cluster's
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
                      Source of the certificates. With Auto the operator makes a certificate
                      authority for this cluster alone, and renews the certificates that it
                      signs; clients find theirs in the Secret NAME-client-tls. With
                      CertManager, cert-manager's issuerRef signs them instead. With Secrets
                      you keep them yourself, in secretNames. With Disabled all traffic is
                      plain text. Default: Auto.
                    enum:
                    - Auto
                    - CertManager
                    - Secrets
                    - Disabled
                    type: string
                  plaintextClients:
                    description: |-
                      Treatment of clients without TLS. A cluster that runs is switched on or off
                      in two steps, and Accepted is the one in between: etcd serves clients with
                      TLS and without, at the same port, until all of them are moved. Members
                      and agents prefer TLS among themselves, and do not insist on it. Default:
                      Refused.
                    enum:
                    - Refused
                    - Accepted
                    type: string
                  secretNames:
                    description: |-
                      Secrets with the certificates, with the mode Secrets. Each has the keys
                      tls.crt, tls.key and ca.crt.
                    nullable: true
                    properties:
                      agent:
                        description: |-
                          Secret with the certificate that members and agents show where they
                          connect.
                        maxLength: 253
                        minLength: 1
                        type: string
                      peer:
                        description: |-
                          Secret with the certificate that members and agents show to those that
                          connect to them.
                        maxLength: 253
                        minLength: 1
                        type: string
                      server:
                        description: Secret with the certificate that etcd shows to clients.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - agent
                    - peer
                    - server
                    type: object
                type: object
                x-kubernetes-validations:
                - message: "issuerRef belongs to the mode CertManager, which needs it: issuerRef: {name: ISSUER}"
                  rule: (self.mode == 'CertManager') == has(self.issuerRef)
                - message: "secretNames belongs to the mode Secrets, which needs it: secretNames: {server: SECRET, peer: SECRET, agent: SECRET}"
                  rule: (self.mode == 'Secrets') == has(self.secretNames)
              version:
                description: |-
                  etcd version, with or without a leading v, for example 3.6.16. It moves
                  up or down by one minor version at a time, and down only while all
                  members run; also after the EtcdCluster or its StatefulSet was made
                  again. Default: the version that wrote the cluster's data; for
                  a new cluster, the default of this release of the operator.
                maxLength: 32
                nullable: true
                pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+$
                type: string
                x-kubernetes-validations:
                - message: version is of the form 3.6.16 or v3.6.16
                  rule: self.matches('^v?[0-9]+[.][0-9]+[.][0-9]+$')
                - message: supported etcd versions are those from 3.5.11 up to, but not including, 3.8.0
                  rule: "!self.matches('^v?[0-9]+[.][0-9]+[.][0-9]+$') || self.matches('^v?3[.]([67][.][0-9]+|5[.](1[1-9]|[2-9][0-9]|[1-9][0-9][0-9]+))$')"
            required:
            - size
            type: object
            x-kubernetes-validations:
            - message: "clients would be cut off: set tls.plaintextClients to Accepted first, and change tls again when all clients have moved"
              rule: "!((has(oldSelf.tls) && oldSelf.tls.mode == 'Disabled') && (has(self.tls) && self.tls.mode != 'Disabled' && (!has(self.tls.plaintextClients) || self.tls.plaintextClients != 'Accepted'))) && !((has(self.tls) && self.tls.mode == 'Disabled') && (has(oldSelf.tls) && oldSelf.tls.mode != 'Disabled' && (!has(oldSelf.tls.plaintextClients) || oldSelf.tls.plaintextClients != 'Accepted')))"
            - message: "auth needs TLS for all clients: set auth.enabled to false, or remove tls.plaintextClients and the mode Disabled"
              rule: "!(has(self.auth) && self.auth.enabled && has(self.tls) && (self.tls.mode == 'Disabled' || (has(self.tls.plaintextClients) && self.tls.plaintextClients == 'Accepted')))"
            - message: "set image or repository, not both: image is a complete reference"
              rule: "!(has(self.image) && has(self.repository))"
            - message: bootstrap has one of restore, join and volumes
              rule: "!has(self.bootstrap) || [has(self.bootstrap.restore), has(self.bootstrap.join), has(self.bootstrap.volumes)].filter(named, named).size() <= 1"
            - message: "scheduling is a deprecated alias of podTemplate.spec, and both set the same field: remove it from scheduling"
              rule: "!has(self.scheduling) || !has(self.podTemplate) || !has(self.podTemplate.spec) || !((has(self.scheduling.nodeSelector) && has(self.podTemplate.spec.nodeSelector)) || (has(self.scheduling.tolerations) && has(self.podTemplate.spec.tolerations)) || (has(self.scheduling.affinity) && has(self.podTemplate.spec.affinity)) || (has(self.scheduling.topologySpreadConstraints) && has(self.podTemplate.spec.topologySpreadConstraints)) || (has(self.scheduling.priorityClassName) && has(self.podTemplate.spec.priorityClassName)))"
          status:
            description: The observed state of an etcd cluster.
            nullable: true
            properties:
              auth:
                description: |-
                  State of etcd's authentication when it was looked at last. The agent beside
                  the leader publishes it if spec.auth is set, or if etcd locks agents out.
                nullable: true
                properties:
                  enabled:
                    description: True if etcd asks each client for its user.
                    type: boolean
                  message:
                    description: |-
                      Steps that are left or cannot be made, in one sentence; absent if there
                      are none.
                    type: string
                required:
                - enabled
                type: object
              bootstrapped:
                description: |-
                  True once spec.bootstrap has done its work and may be removed: the cluster has
                  formed, and the old members of a migration have left.
                type: boolean
              clusterID:
                description: |-
                  ID of the etcd cluster, in hexadecimal digits. The agent beside the
                  leader publishes it.
                nullable: true
                pattern: ^[0-9a-f]{16}$
                type: string
              conditions:
                description: |-
                  Conditions of the cluster: Ready, Available, Reconciling, Degraded,
                  QuorumLost, and where they apply Stalled, Paused, BackedUp, AgentsOutdated,
                  CARotation, CertificatesExpiring, ClockSkew, DatabaseNearlyFull, NotRestored,
                  PlainText, EvenSize, SeatsSilent, SharedNode, VersionAdvisory, VersionMismatch,
                  VolumesOutdated and VolumesTooSmall. Progressing is a deprecated alias of
                  Reconciling.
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
                description: |-
                  Last good backup of the cluster that an EtcdBackup has made. The condition
                  BackedUp tells if a later one has failed.
                nullable: true
                properties:
                  clusterID:
                    description: ID of the etcd cluster that it was taken from, in hexadecimal digits.
                    nullable: true
                    pattern: ^[0-9a-f]{16}$
                    type: string
                  name:
                    description: Name of the EtcdBackup.
                    type: string
                  revision:
                    description: Revision of etcd in the snapshot.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    nullable: true
                    type: integer
                  takenAt:
                    description: Time at which the snapshot was taken, in the format of RFC 3339.
                    type: string
                required:
                - name
                - takenAt
                type: object
              leader:
                description: |-
                  Name of the pod whose member leads the cluster. The agent beside the
                  leader publishes it.
                nullable: true
                type: string
              members:
                description: Member list of etcd. The agent beside the leader publishes it.
                items:
                  description: An entry of etcd's member list.
                  properties:
                    id:
                      description: ID of the member, in hexadecimal digits.
                      pattern: ^[0-9a-f]{16}$
                      type: string
                    name:
                      default: ""
                      description: |-
                        Name of the member, which is the name of its pod; empty until the member
                        has started.
                      type: string
                    peerURL:
                      description: URL under which the other members reach the member.
                      type: string
                    role:
                      description: |-
                        Role of the member: a Voter counts for the quorum, a Learner does not.
                        Other values are of another release.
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
                  Question of the operator that members answers: the list was read from
                  etcd after the operator had asked. The agent that publishes members
                  publishes it.
                nullable: true
                type: string
              observedGeneration:
                description: Generation of the spec that the operator has acted on last.
                format: int64
                maximum: 9.223372036854775e+18
                minimum: -9.223372036854775e+18
                nullable: true
                type: integer
              phase:
                description: |-
                  State of the cluster in one word: Ready, Creating, Growing, Joining,
                  Leaving, Shrinking, ShrinkWaiting, Updating, Degraded, QuorumLost,
                  Rescuing, Hibernating, Hibernated, Waking, Paused, Lost, Waiting,
                  Blocked, Refused or Invalid. The conditions have the details.
                nullable: true
                type: string
              readyReplicas:
                description: Number of pods that are ready, without pods that are being deleted.
                format: int32
                maximum: 2147483647.0
                minimum: -2147483648.0
                nullable: true
                type: integer
              reason:
                description: |-
                  Cause of what is out of order, in one CamelCase word of a fixed list
                  (docs/reference/conditions-and-reasons.md), for example Unschedulable or ImagePullBackOff;
                  absent while nothing is. The condition Degraded or Stalled has the
                  sentence.
                nullable: true
                type: string
              replicas:
                description: Number of pods that exist.
                format: int32
                maximum: 2147483647.0
                minimum: -2147483648.0
                nullable: true
                type: integer
              restoredFrom:
                description: |-
                  Data that the cluster started from, at its last restore or recovery. Absent if
                  it started empty.
                nullable: true
                properties:
                  clusterID:
                    description: |-
                      ID of the etcd cluster that wrote the data, in hexadecimal digits. Absent for
                      a file or a snapshot of another tool, which do not record it.
                    nullable: true
                    pattern: ^[0-9a-f]{16}$
                    type: string
                  doubtful:
                    description: True if no quorum confirmed the snapshot, so that it may lack writes.
                    type: boolean
                  key:
                    description: Key of the snapshot in its store, or the name of the file.
                    nullable: true
                    type: string
                  revision:
                    description: Last revision in the data, as read from the database itself.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    nullable: true
                    type: integer
                  source:
                    description: |-
                      Source as it was requested: the snapshot in spec.bootstrap.restore, or the
                      pod whose volume the cluster was recovered from.
                    type: string
                  takenAt:
                    description: |-
                      Time at which the snapshot was taken, in RFC 3339 format. For a file or a
                      snapshot of another tool, the time at which it was last modified.
                    nullable: true
                    type: string
                type: object
              seats:
                description: |-
                  State of each seat (pod ordinal). Each seat's own agent publishes it. The
                  condition SeatsSilent names those that cannot.
                items:
                  description: State of a seat (pod ordinal), as its agent publishes it.
                  properties:
                    agentVersion:
                      description: |-
                        Release of the agent in the seat's pod; absent with an agent that does
                        not say it.
                      nullable: true
                      type: string
                    alarms:
                      description: |-
                        Alarms of etcd, as the seat's member tells them: NOSPACE if a database has
                        reached its quota, CORRUPT if members have different data. With either,
                        etcd refuses writes.
                      items:
                        type: string
                      type: array
                    clockAheadSeconds:
                      description: |-
                        Seconds by which the clock of the pod's node is ahead of the API server's, or behind it if negative; absent if they
                        agree within a minute.
                      format: int64
                      maximum: 9.223372036854775e+18
                      minimum: -9.223372036854775e+18
                      nullable: true
                      type: integer
                    databaseIsNearlyFull:
                      description: |-
                        True if the database of the seat's member has less than a fifth of its quota
                        left.
                      type: boolean
                    differsAt:
                      description: |-
                        Revision up to which the data of the seat's member were found to be others
                        than those of most members. Absent while they are the same, or nobody knows.
                      format: int64
                      maximum: 9.223372036854775e+18
                      minimum: -9.223372036854775e+18
                      nullable: true
                      type: integer
                    logVersion:
                      description: |-
                        Oldest minor version of etcd whose entries the seat's member would read
                        from its log if it started now: 3.5, or 3.6 for any later one. etcd 3.7
                        cannot read those of 3.5.
                      nullable: true
                      type: string
                    memberID:
                      description: |-
                        ID of the seat's member, in hexadecimal digits; absent while the seat has
                        none.
                      nullable: true
                      pattern: ^[0-9a-f]{16}$
                      type: string
                    name:
                      description: Name of the seat's pod.
                      type: string
                    oldMembersLive:
                      description: |-
                        Number of the old members of a migration that answer this seat and have a
                        leader. Absent when there are no old members.
                      format: int32
                      maximum: 2147483647.0
                      minimum: -2147483648.0
                      nullable: true
                      type: integer
                    outage:
                      description: |-
                        Name of the time for which the seat's member has known no leader, while
                        it lasts. An order to go on from this seat's data names it
                        (docs/troubleshooting/disaster-recovery.md).
                      nullable: true
                      type: string
                    phase:
                      description: |-
                        Phase of the seat: Waiting, Founding, Joining, Learner, Voter, Leaving,
                        Left, Refused or Lost. Other values are of another release.
                      type: string
                    quorum:
                      default: Unknown
                      description: |-
                        The quorum as the seat's own member sees it: Ok if it answers
                        linearizable reads, Lost if it runs and does not, Unknown otherwise.
                      type: string
                    reason:
                      description: |-
                        Reason for the phase, in one CamelCase word of a fixed list
                        (docs/reference/conditions-and-reasons.md). Empty or unknown with an agent of another release.
                      type: string
                    storageVersion:
                      description: |-
                        Oldest minor version of etcd that can start with the seat's data. It is
                        that of version, but while etcd goes back to an earlier one. Absent until
                        etcd has served.
                      nullable: true
                      type: string
                    version:
                      description: |-
                        etcd version that the seat's member runs, in etcd's own words; absent
                        until etcd has answered.
                      nullable: true
                      type: string
                    voters:
                      default: 0
                      description: |-
                        Number of voters in the member list that the seat read last; 0 if it has
                        read none.
                      format: int32
                      maximum: 2147483647.0
                      minimum: -2147483648.0
                      type: integer
                    why:
                      default: ""
                      description: Reason for the phase, in one sentence.
                      type: string
                  required:
                  - name
                  - phase
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              selector:
                description: Label selector of the cluster's pods, for the scale subresource.
                nullable: true
                type: string
              summary:
                description: Deprecated alias of phase.
                nullable: true
                type: string
              targetVersion:
                description: etcd version that the members are to run; absent while it is version.
                nullable: true
                type: string
              version:
                description: |-
                  etcd version that the members run: the lowest one while they are being
                  replaced, and that of the data while there are no pods. Absent until a
                  member has started.
                nullable: true
                type: string
              volumeSize:
                description: |-
                  Size of the smallest volume while it is less than storage.size, which can
                  be set back to it. Absent otherwise.
                maxLength: 32
                nullable: true
                type: string
              whenDeleted:
                description: |-
                  Retention policy that is in effect for the volumes: Retain, or Delete if
                  they end with the EtcdCluster. After a change of storage.whenDeleted it is
                  the earlier one until the operator has acted. Absent with ephemeral
                  storage.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: EtcdCluster
        type: object
        x-kubernetes-validations:
        - message: "the name of an EtcdCluster has at most 52 lower-case letters, digits and hyphens, begins with a letter and does not end with a hyphen: pods, services and labels are named after it"
          rule: >-
            size(self.metadata.name) <= 52 &&
            self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
        - message: "spec.bootstrap cannot change, except for join.retire: create another EtcdCluster. It can be removed once status.bootstrapped is true, which for join is when the old members have left"
          rule: >-
            (((has(self.spec.bootstrap) && has(self.spec.bootstrap.restore)) ==
            (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.restore)) &&
            (!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore)) || self.spec.bootstrap.restore ==
            oldSelf.spec.bootstrap.restore)) && ((has(self.spec.bootstrap) &&
            has(self.spec.bootstrap.join)) == (has(oldSelf.spec.bootstrap) &&
            has(oldSelf.spec.bootstrap.join)) && (!(has(self.spec.bootstrap) && has(self.spec.bootstrap.join)) ||
            self.spec.bootstrap.join.endpoints == oldSelf.spec.bootstrap.join.endpoints)) &&
            (has(self.spec.bootstrap) && has(self.spec.bootstrap.volumes)) ==
            (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.volumes))) || (has(oldSelf.status) &&
            ((!(has(self.spec.bootstrap) && has(self.spec.bootstrap.restore)) &&
            !(has(self.spec.bootstrap) && has(self.spec.bootstrap.join)) && !(has(self.spec.bootstrap) &&
            has(self.spec.bootstrap.volumes)) && has(oldSelf.status.bootstrapped) &&
            oldSelf.status.bootstrapped) || ((has(self.spec.bootstrap) && has(self.spec.bootstrap.volumes)) &&
            !has(oldSelf.status.clusterID) && has(oldSelf.status.reason) &&
            oldSelf.status.reason == 'SeatRefused')))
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
    - description: EtcdCluster that is backed up
      jsonPath: .spec.clusterName
      name: Cluster
      type: string
    - description: Pending, Running, Completed or Failed
      jsonPath: .status.phase
      name: Phase
      type: string
    - description: Cause of a backup that waits or has failed, in one word
      jsonPath: .status.reason
      name: Reason
      type: string
    - description: Bytes of the snapshot
      jsonPath: .status.snapshot.size
      name: Size
      type: integer
    - description: Revision of etcd in the snapshot
      jsonPath: .status.snapshot.revision
      name: Revision
      type: integer
    - description: Time since the EtcdBackup was created
      jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: "A backup of an etcd cluster: one snapshot in a store. Its spec cannot change. Deleting an EtcdBackup deletes nothing in the store."
        properties:
          spec:
            description: One backup of an etcd cluster.
            properties:
              clusterName:
                description: Name of the EtcdCluster to back up. It is in the same namespace.
                maxLength: 52
                minLength: 1
                type: string
              job:
                description: Settings of the Job that does the work.
                nullable: true
                properties:
                  activeDeadlineSeconds:
                    description: |-
                      Seconds after which the Job is ended, whatever it does. Default: 21600, which
                      is six hours; a restore has no limit.
                    format: int64
                    maximum: 604800.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  nodeSelector:
                    additionalProperties:
                      type: string
                    description: Labels that a node must have to run the Job's pod.
                    type: object
                  resources:
                    description: |-
                      Resource requests and limits of the Job's container. Default: requests of
                      10m CPU and 64Mi memory, limits of 2 CPU and 256Mi memory; with verify the
                      limit is 4Gi.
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
                  serviceAccountName:
                    description: |-
                      Service account of the Job's pod, for stores that know workloads by it (IAM
                      roles, workload identity). The pod gets no token for the API server.
                      Default: the one called default.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  tolerations:
                    description: Taints of nodes that the Job's pod tolerates.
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
                type: object
              recipients:
                description: |-
                  Public keys of age to encrypt the snapshot for; each looks like age1…. Who
                  restores it needs the secret key of one of them. Default: no encryption by
                  Muster; the store may have its own.
                items:
                  maxLength: 2048
                  pattern: ^age1[0-9a-z]+$
                  type: string
                maxItems: 16
                type: array
              store:
                description: |-
                  Store that the snapshot goes to. What is in it stays when the EtcdBackup is
                  deleted.
                properties:
                  claimName:
                    description: Name of a PersistentVolumeClaim of this namespace, in place of a URL.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  secretName:
                    description: |-
                      Name of a Secret of this namespace with the store's credentials. Each key is
                      called as the store's own tools call the environment variable, for example
                      AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AZURE_STORAGE_ACCOUNT_KEY, or
                      GOOGLE_SERVICE_ACCOUNT_KEY. The key ca.crt may hold a further certificate
                      authority of the store, and age-identity the secret keys to decrypt with.
                      Default: none, for workload identity.
                    maxLength: 253
                    minLength: 1
                    nullable: true
                    type: string
                  settings:
                    additionalProperties:
                      type: string
                    description: |-
                      Settings that are not secret, called in the same way, for example AWS_REGION
                      and AWS_ENDPOINT. Those in the Secret count first.
                    maxProperties: 32
                    type: object
                    x-kubernetes-validations:
                    - message: >-
                        settings may be AWS_REGION, AWS_ENDPOINT, AZURE_STORAGE_ACCOUNT_NAME and a few
                        others (docs/guides/backup.md); everything else goes into the Secret
                      rule: >-
                        self.all(name,
                        name.matches('^(AWS_(REGION|DEFAULT_REGION|ENDPOINT|ENDPOINT_URL|VIRTUAL_HOSTED_STYLE_REQUEST|ALLOW_HTTP|CHECKSUM_ALGORITHM|CONDITIONAL_PUT|UNSIGNED_PAYLOAD|REQUEST_PAYER|DISABLE_TAGGING|S3_EXPRESS|SERVER_SIDE_ENCRYPTION|SSE_KMS_KEY_ID|SSE_BUCKET_KEY_ENABLED)|AZURE_STORAGE_ACCOUNT_NAME)$'))
                  url:
                    description: |-
                      URL of a bucket, with a prefix if you like: s3://BUCKET/PREFIX for S3 and what
                      is compatible with it, gs://BUCKET/PREFIX for Google Cloud Storage, or
                      az://CONTAINER/PREFIX for Azure Blob Storage.
                    maxLength: 1024
                    nullable: true
                    pattern: ^(s3|gs|az)://[^/?#\s]+(/[^?#\s]*)?$
                    type: string
                type: object
                x-kubernetes-validations:
                - message: a store has either url, for a bucket, or claimName, for a volume
                  rule: has(self.url) != has(self.claimName)
              verify:
                description: |-
                  True to have etcd start with the snapshot in the Job's pod, and to keep it only
                  if that works. It takes up to three times the size of the database on the
                  node's disk, and the memory that a member has. Default: false.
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
                description: Time at which the backup was complete, or had failed.
                format: date-time
                nullable: true
                type: string
              message:
                description: The same in a sentence, with what to do.
                nullable: true
                type: string
              phase:
                description: State of a backup.
                enum:
                - Pending
                - Running
                - Completed
                - Failed
                nullable: true
                type: string
              reason:
                description: |-
                  Cause for which the backup waits or has failed, in one CamelCase word of a
                  fixed list (docs/reference/conditions-and-reasons.md), for example StoreRefused.
                nullable: true
                type: string
              snapshot:
                description: Snapshot in the store, once it is complete.
                nullable: true
                properties:
                  clusterID:
                    description: ID of the etcd cluster that it was taken from, in hexadecimal digits.
                    pattern: ^[0-9a-f]{16}$
                    type: string
                  doubtful:
                    description: True if no quorum confirmed it, so that it may lack writes.
                    type: boolean
                  encrypted:
                    default: false
                    description: True if it is encrypted with age.
                    type: boolean
                  etcdVersion:
                    description: Version of etcd that it was taken from.
                    type: string
                  key:
                    description: |-
                      Name of the snapshot in the store, as spec.bootstrap.restore.key of an
                      EtcdCluster takes it.
                    type: string
                  revision:
                    description: Revision of etcd in it.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    type: integer
                  sha256:
                    description: SHA-256 of the snapshot as etcdctl writes it, in hexadecimal digits.
                    type: string
                  size:
                    description: Bytes of the snapshot as etcdctl writes it.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    type: integer
                  storedSize:
                    description: Bytes that it takes in the store.
                    format: int64
                    maximum: 9.223372036854775e+18
                    minimum: -9.223372036854775e+18
                    type: integer
                  takenAt:
                    description: Time at which it was taken, in the format of RFC 3339.
                    type: string
                  verified:
                    default: false
                    description: True if etcd has started with it before it counted.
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
                description: Time at which the Job started.
                format: date-time
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: EtcdBackup
        type: object
        x-kubernetes-validations:
        - message: "the name of an EtcdBackup has at most 63 lower-case letters, digits and hyphens, and neither begins nor ends with a hyphen: its Job is named after it"
          rule: >-
            size(self.metadata.name) <= 63 &&
            self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
        - message: "the spec of an EtcdBackup cannot change: create another one"
          rule: self.spec == oldSelf.spec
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
    - description: EtcdCluster that is backed up
      jsonPath: .spec.template.clusterName
      name: Cluster
      type: string
    - description: Times of the backups
      jsonPath: .spec.schedule
      name: Schedule
      type: string
    - description: Time since the last backup that is complete
      jsonPath: .status.lastCompletedAt
      name: Last good
      type: date
    - description: Cause for which the last backup has failed
      jsonPath: .status.lastFailure
      name: Last failure
      type: string
    - description: Cause for which nothing is backed up at the moment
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
          A schedule of backups of an etcd cluster. Each of them is an EtcdBackup with
          the label etcd.etcd.io/backup-schedule. Deleting the schedule deletes no
          EtcdBackup, and nothing in the store.
        properties:
          spec:
            description: Backups of an etcd cluster, again and again.
            properties:
              retention:
                description: |-
                  Snapshots of this schedule that stay in the store. An EtcdBackup whose snapshot
                  is deleted by this goes with it. Default: all of them.
                nullable: true
                properties:
                  daily:
                    description: Number of days of which to keep the newest snapshot.
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  hourly:
                    description: Number of hours of which to keep the newest snapshot.
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  last:
                    description: Number of the newest snapshots to keep.
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  monthly:
                    description: Number of months of which to keep the newest snapshot.
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                  weekly:
                    description: Number of weeks of which to keep the newest snapshot.
                    format: int32
                    maximum: 10000.0
                    minimum: 1.0
                    nullable: true
                    type: integer
                type: object
              schedule:
                description: |-
                  Times of the backups, as a CronJob has them: minute, hour, day of the month,
                  month and day of the week, for example 0 3 * * *, or @hourly.
                maxLength: 128
                minLength: 1
                type: string
              startingDeadlineSeconds:
                description: |-
                  Seconds by which a backup may begin late, for example after an outage of
                  Kubernetes' controllers. Default: no limit.
                format: int64
                maximum: 604800.0
                minimum: 10.0
                nullable: true
                type: integer
              suspend:
                description: "True to begin no further backups. Default: false."
                type: boolean
              template:
                description: Spec of each EtcdBackup.
                properties:
                  clusterName:
                    description: Name of the EtcdCluster to back up. It is in the same namespace.
                    maxLength: 52
                    minLength: 1
                    type: string
                  job:
                    description: Settings of the Job that does the work.
                    nullable: true
                    properties:
                      activeDeadlineSeconds:
                        description: |-
                          Seconds after which the Job is ended, whatever it does. Default: 21600, which
                          is six hours; a restore has no limit.
                        format: int64
                        maximum: 604800.0
                        minimum: 1.0
                        nullable: true
                        type: integer
                      nodeSelector:
                        additionalProperties:
                          type: string
                        description: Labels that a node must have to run the Job's pod.
                        type: object
                      resources:
                        description: |-
                          Resource requests and limits of the Job's container. Default: requests of
                          10m CPU and 64Mi memory, limits of 2 CPU and 256Mi memory; with verify the
                          limit is 4Gi.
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
                      serviceAccountName:
                        description: |-
                          Service account of the Job's pod, for stores that know workloads by it (IAM
                          roles, workload identity). The pod gets no token for the API server.
                          Default: the one called default.
                        maxLength: 253
                        minLength: 1
                        nullable: true
                        type: string
                      tolerations:
                        description: Taints of nodes that the Job's pod tolerates.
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
                    type: object
                  recipients:
                    description: |-
                      Public keys of age to encrypt the snapshot for; each looks like age1…. Who
                      restores it needs the secret key of one of them. Default: no encryption by
                      Muster; the store may have its own.
                    items:
                      maxLength: 2048
                      pattern: ^age1[0-9a-z]+$
                      type: string
                    maxItems: 16
                    type: array
                  store:
                    description: |-
                      Store that the snapshot goes to. What is in it stays when the EtcdBackup is
                      deleted.
                    properties:
                      claimName:
                        description: Name of a PersistentVolumeClaim of this namespace, in place of a URL.
                        maxLength: 253
                        minLength: 1
                        nullable: true
                        type: string
                      secretName:
                        description: |-
                          Name of a Secret of this namespace with the store's credentials. Each key is
                          called as the store's own tools call the environment variable, for example
                          AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AZURE_STORAGE_ACCOUNT_KEY, or
                          GOOGLE_SERVICE_ACCOUNT_KEY. The key ca.crt may hold a further certificate
                          authority of the store, and age-identity the secret keys to decrypt with.
                          Default: none, for workload identity.
                        maxLength: 253
                        minLength: 1
                        nullable: true
                        type: string
                      settings:
                        additionalProperties:
                          type: string
                        description: |-
                          Settings that are not secret, called in the same way, for example AWS_REGION
                          and AWS_ENDPOINT. Those in the Secret count first.
                        maxProperties: 32
                        type: object
                        x-kubernetes-validations:
                        - message: >-
                            settings may be AWS_REGION, AWS_ENDPOINT, AZURE_STORAGE_ACCOUNT_NAME and a few
                            others (docs/guides/backup.md); everything else goes into the Secret
                          rule: >-
                            self.all(name,
                            name.matches('^(AWS_(REGION|DEFAULT_REGION|ENDPOINT|ENDPOINT_URL|VIRTUAL_HOSTED_STYLE_REQUEST|ALLOW_HTTP|CHECKSUM_ALGORITHM|CONDITIONAL_PUT|UNSIGNED_PAYLOAD|REQUEST_PAYER|DISABLE_TAGGING|S3_EXPRESS|SERVER_SIDE_ENCRYPTION|SSE_KMS_KEY_ID|SSE_BUCKET_KEY_ENABLED)|AZURE_STORAGE_ACCOUNT_NAME)$'))
                      url:
                        description: |-
                          URL of a bucket, with a prefix if you like: s3://BUCKET/PREFIX for S3 and what
                          is compatible with it, gs://BUCKET/PREFIX for Google Cloud Storage, or
                          az://CONTAINER/PREFIX for Azure Blob Storage.
                        maxLength: 1024
                        nullable: true
                        pattern: ^(s3|gs|az)://[^/?#\s]+(/[^?#\s]*)?$
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: a store has either url, for a bucket, or claimName, for a volume
                      rule: has(self.url) != has(self.claimName)
                  verify:
                    description: |-
                      True to have etcd start with the snapshot in the Job's pod, and to keep it only
                      if that works. It takes up to three times the size of the database on the
                      node's disk, and the memory that a member has. Default: false.
                    type: boolean
                required:
                - clusterName
                - store
                type: object
              timeZone:
                description: |-
                  Time zone of the schedule, for example Europe/Vienna. Default: that of
                  Kubernetes' controllers, which mostly is UTC.
                maxLength: 64
                minLength: 1
                nullable: true
                type: string
            required:
            - schedule
            - template
            type: object
          status:
            description: The observed state of a schedule.
            nullable: true
            properties:
              lastBackup:
                description: Name of the last EtcdBackup that was begun.
                nullable: true
                type: string
              lastCompletedAt:
                description: Time at which the last good backup was complete.
                format: date-time
                nullable: true
                type: string
              lastFailure:
                description: |-
                  Name of the last backup, and the cause for which it has failed; absent after a
                  good one.
                nullable: true
                type: string
              lastScheduledAt:
                description: Time at which the last backup was begun.
                format: date-time
                nullable: true
                type: string
              message:
                description: Cause for which nothing is backed up at the moment.
                nullable: true
                type: string
            type: object
        required:
        - spec
        title: EtcdBackupSchedule
        type: object
        x-kubernetes-validations:
        - message: "the name of an EtcdBackupSchedule has at most 52 lower-case letters, digits and hyphens, and neither begins nor ends with a hyphen: its Job is named after it"
          rule: >-
            size(self.metadata.name) <= 52 &&
            self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
    served: true
    storage: true
    subresources:
      status: {}

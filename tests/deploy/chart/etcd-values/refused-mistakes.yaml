# Values that contradict each other, or are mistyped.
fullnameOverride: Shop_Etcd
image: {registry: docker.io, repository: openebs/etcd}
auth: {rbac: {create: false}}
replicaCount: 5
statefulset: {replicaCount: 1}
adoptVolumes: true
handOver: true
persistence: {enabled: false, storageClass: "-"}
terminationGracePeriodSeconds: soon
containerSecurityContext: {runAsUser: etcd}
pdb: {maxUnavailable: one}
tls: {issuerRef: {name: ca}}

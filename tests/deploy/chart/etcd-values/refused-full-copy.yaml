# What an edited copy of Bitnami's defaults asks for.
image: {registry: docker.io, repository: bitnamilegacy/etcd, tag: 3.5}
auth: {rbac: {create: true, allowNoneAuthentication: false, rootPassword: open-sesame}}
serviceAccount: {create: false}
resourcesPreset: micro
service: {clusterIP: None, nodePorts: {peer: 30380}}
customLivenessProbe: {tcpSocket: {port: 2379}}
disasterRecovery: {enabled: true}
volumePermissions: {enabled: true, image: {repository: bitnami/os-shell}}

enabled: true
# The parent's own keys.
name: etcd
prefix: /shop
auth:
  tls: {enabled: false}
  rbac: {create: false, enabled: false, rootPassword: "", allowNoneAuthentication: true}
  token: {enabled: false}
# Bitnami's keys, as parents write them.
containerSecurityContext: {enabled: false}
readinessProbe: {enabled: true, periodSeconds: 20}
service:
  port: 2379
  peerPort: 2380
  nodePorts: {clientPort: 31379, peerPort: ""}
persistence:
  storageClass:
  size: 1Gi
autoCompactionMode: revision
autoCompactionRetention: 1000000
extraEnvVars:
  - {name: ETCD_QUOTA_BACKEND_BYTES, value: "67108864"}
  - {name: GOGC, value: "80"}
  - {name: NO_PROXY, value: "{{ .Release.Namespace }}"}
podLabels: {app: etcd}
tolerations:
  - {key: example.com/storage, operator: Exists}
resources:
  requests: {cpu: 50m, memory: 64Mi}

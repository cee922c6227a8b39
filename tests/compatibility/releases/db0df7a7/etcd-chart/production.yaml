replicaCount: 5
fullnameOverride: store
commonLabels: {team: platform}
global: {imageRegistry: registry.example.com, imagePullSecrets: [registry]}
image: {tag: v3.5.35}
persistence: {size: 20Gi, storageClass: fast, labels: {backup: daily}}
volumePermissions: {enabled: true}
podAntiAffinityPreset: hard
service: {type: LoadBalancer}
tls: {mode: CertManager, issuerRef: {name: ca}}
metrics: {enabled: true, podMonitor: {enabled: true}}

# An installation in which nearly everything is set.
global:
  imageRegistry: registry.example.com/muster
image:
  pullPolicy: IfNotPresent
agent:
  image:
    digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
imagePullSecrets:
- name: registry
replicas: 2
log:
  level: info,muster_operator=debug
  format: json
clusterDomain: cluster.local
extraArgs:
- --listen=[::]:8080
extraEnv:
- name: TZ
  value: UTC
- name: NODE
  valueFrom:
    fieldRef:
      fieldPath: spec.nodeName
resources:
  limits:
    memory: 512Mi
podSecurityContext:
  runAsUser: 1000
podAnnotations:
  example.com/revision: "7"
podLabels:
  example.com/team: storage
nodeSelector:
  kubernetes.io/os: linux
tolerations:
- key: node-role.kubernetes.io/control-plane
  operator: Exists
  effect: NoSchedule
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 1
      podAffinityTerm:
        topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: muster-operator
topologySpreadConstraints:
- maxSkew: 1
  topologyKey: topology.kubernetes.io/zone
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels:
      app.kubernetes.io/name: muster-operator
priorityClassName: system-cluster-critical
serviceAccount:
  annotations:
    example.com/role: etcd
networkPolicy:
  enabled: true
  metricsFrom:
  - namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: monitoring
monitoring:
  podMonitors: true
  alerts: true
  labels:
    release: kube-prometheus-stack

# Generated. Prometheus Operator PodMonitors that scrape etcd, the agents, the operator and the archivers, with the labels
# that the alerts and dashboards expect:
#   kubectl apply --server-side -f pod-monitors.yaml -f prometheus-rule.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-clusters
  namespace: muster-system
spec:
  namespaceSelector:
    any: true
  podMetricsEndpoints:
  - port: metrics
    relabelings:
    - replacement: muster-etcd
      targetLabel: job
    - sourceLabels:
      - __meta_kubernetes_pod_label_etcd_etcd_io_cluster
      targetLabel: cluster
  - port: agent
    relabelings:
    - replacement: muster-agent
      targetLabel: job
    - sourceLabels:
      - __meta_kubernetes_pod_label_etcd_etcd_io_cluster
      targetLabel: cluster
  selector:
    matchExpressions:
    - key: etcd.etcd.io/cluster
      operator: Exists
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
  namespace: muster-system
spec:
  podMetricsEndpoints:
  - honorLabels: true
    port: http
    relabelings:
    - replacement: muster-operator
      targetLabel: job
  selector:
    matchLabels:
      app.kubernetes.io/name: muster-operator
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-archivers
  namespace: muster-system
spec:
  namespaceSelector:
    any: true
  podMetricsEndpoints:
  - port: archiver
    relabelings:
    - replacement: muster-archiver
      targetLabel: job
    - sourceLabels:
      - __meta_kubernetes_pod_label_etcd_etcd_io_backup_of
      targetLabel: cluster
    - sourceLabels:
      - __meta_kubernetes_pod_label_etcd_etcd_io_backup_schedule
      targetLabel: schedule
  selector:
    matchExpressions:
    - key: etcd.etcd.io/archiver
      operator: Exists

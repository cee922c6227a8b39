{{- /* The alerts and dashboards depend on the job and cluster labels that are set here. */ -}}
{{- if (.Values.monitoring).podMonitors }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: muster-clusters
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml .Values.monitoring.labels | nindent 4 }}
spec:
  namespaceSelector:
    {{- with .Values.watchNamespaces }}
    matchNames:
      {{- toYaml . | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchExpressions:
      - key: etcd.etcd.io/cluster
        operator: Exists
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - targetLabel: job
          replacement: muster-etcd
        - targetLabel: cluster
          sourceLabels:
            - __meta_kubernetes_pod_label_etcd_etcd_io_cluster
    - port: agent
      relabelings:
        - targetLabel: job
          replacement: muster-agent
        - targetLabel: cluster
          sourceLabels:
            - __meta_kubernetes_pod_label_etcd_etcd_io_cluster
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "muster.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml .Values.monitoring.labels | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "muster.selectorLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      {{- /* Some metrics have their own namespace label: the EtcdCluster's. */}}
      honorLabels: true
      relabelings:
        - targetLabel: job
          replacement: muster-operator
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: muster-archivers
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml .Values.monitoring.labels | nindent 4 }}
spec:
  namespaceSelector:
    {{- with .Values.watchNamespaces }}
    matchNames:
      {{- toYaml . | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchExpressions:
      - key: etcd.etcd.io/archiver
        operator: Exists
  podMetricsEndpoints:
    - port: archiver
      relabelings:
        - targetLabel: job
          replacement: muster-archiver
        - targetLabel: cluster
          sourceLabels:
            - __meta_kubernetes_pod_label_etcd_etcd_io_backup_of
        - targetLabel: schedule
          sourceLabels:
            - __meta_kubernetes_pod_label_etcd_etcd_io_backup_schedule
{{- end }}

{{- include "muster-etcd.read" . }}
{{- /* Muster's alerts and dashboards depend on the job and cluster labels that are set here. */}}
{{- define "muster-etcd.podMonitor" }}
{{- $name := include "muster-etcd.name" . }}
{{- $values := .Values.metrics.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ quote $name }}
  namespace: {{ $values.namespace | default .Release.Namespace | quote }}
  labels: {{ $values.additionalLabels | default dict | toJson }}
spec:
  {{- /* By default a PodMonitor selects in its own namespace, wherever Kustomize puts it. */}}
  {{- if $values.namespace }}
  namespaceSelector:
    matchNames: [{{ quote .Release.Namespace }}]
  {{- end }}
  selector:
    matchLabels:
      etcd.etcd.io/cluster: {{ quote $name }}
  podMetricsEndpoints:
    {{- range $port, $job := dict "metrics" "muster-etcd" "agent" "muster-agent" }}
    - port: {{ $port }}
      {{- with $values.interval }}
      interval: {{ quote . }}
      {{- end }}
      relabelings:
        - {targetLabel: job, replacement: {{ $job }}}
        - {targetLabel: cluster, replacement: {{ quote $name }}}
    {{- end }}
{{- end }}
{{- if .Values.metrics.podMonitor.enabled }}
{{- include "muster-etcd.document" (list . (include "muster-etcd.podMonitor" . | fromYaml)) }}
{{- end }}

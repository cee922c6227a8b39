{{- /* The alerts contain Prometheus templates, so the file must not go through tpl. */ -}}
{{- if (.Values.monitoring).alerts }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: muster
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml .Values.monitoring.labels | nindent 4 }}
spec:
  {{- .Files.Get "files/alerts.yaml" | trim | nindent 2 }}
{{- end }}

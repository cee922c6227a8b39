apiVersion: v1
kind: ConfigMap
metadata:
  name: parent
data:
  {{- if .Values.etcd.enabled }}
  {{- $name := .Values.etcd.fullnameOverride | default (printf "%s-etcd" .Release.Name) }}
  {{- $rest := printf "%s.svc.%s:%v" .Release.Namespace .Values.etcd.clusterDomain .Values.etcd.service.port }}
  endpoints: {{ $name }}.{{ $rest }}{{ range until (int .Values.etcd.replicaCount) }},{{ $name }}-{{ . }}.{{ $name }}-headless.{{ $rest }}{{ end }}
  {{- end }}
  prefix: {{ .Values.etcd.prefix }}

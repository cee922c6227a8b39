{{- if and (gt (int .Values.replicas) 1) .Values.podDisruptionBudget.maxUnavailable }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "muster.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ toYaml .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels:
      {{- include "muster.selectorLabels" . | nindent 6 }}
  {{- /* A pod that is not ready must not block a node drain. */}}
  unhealthyPodEvictionPolicy: AlwaysAllow
{{- end }}

{{- /* A Role in each watched namespace, or a ClusterRole if the operator watches all namespaces. */ -}}
{{- range $namespace := .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "muster.name" $ }}
  namespace: {{ $namespace | quote }}
  annotations:
    {{- include "muster.roleAnnotations" $ | nindent 4 }}
  labels:
    {{- include "muster.labels" $ | nindent 4 }}
rules: {{- $.Files.Get "files/operator-rules.yaml" | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "muster.name" $ }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- include "muster.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "muster.name" $ }}
subjects:
  {{- include "muster.subjects" $ | nindent 2 }}
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "muster.name" . }}
  annotations:
    {{- include "muster.roleAnnotations" . | nindent 4 }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
rules: {{- .Files.Get "files/operator-rules.yaml" | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "muster.name" . }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "muster.name" . }}
subjects:
  {{- include "muster.subjects" . | nindent 2 }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "muster.name" . }}-lease
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
rules: {{- .Files.Get "files/lease-rules.yaml" | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "muster.name" . }}-lease
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "muster.name" . }}-lease
subjects:
  {{- include "muster.subjects" . | nindent 2 }}

{{/*
The name of the operator's objects. It does not depend on the release: the admission policies match the
ServiceAccount by this name.
*/}}
{{- define "muster.name" -}}
muster-operator
{{- end }}

{{/*
The labels that select the operator's pods. A Deployment's selector is immutable, so changing them breaks upgrades.
*/}}
{{- define "muster.selectorLabels" -}}
app.kubernetes.io/name: {{ include "muster.name" . }}
{{- end }}

{{/*
The labels of the operator's objects.
*/}}
{{- define "muster.labels" -}}
{{ include "muster.selectorLabels" . }}
{{- end }}

{{/*
An image reference. Takes a dict: "root" is the root context, "image" has registry, repository, tag and digest, and
"override" is a full reference that replaces them.
*/}}
{{- define "muster.image" -}}
{{- if .override }}
{{- .override }}
{{- else }}
{{- $image := .image | default dict }}
{{- with .root.Values.global.imageRegistry | default $image.registry }}{{ . }}/{{ end }}
{{- $image.repository }}
{{- if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $image.tag | default .root.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{- define "muster.operatorImage" -}}
{{ include "muster.image" (dict "root" . "image" .Values.image "override" .Values.operatorImage) }}
{{- end }}

{{- define "muster.agentImage" -}}
{{ include "muster.image" (dict "root" . "image" .Values.agent.image "override" .Values.agentImage) }}
{{- end }}

{{- define "muster.backupImage" -}}
{{ include "muster.image" (dict "root" . "image" .Values.backup.image "override" .Values.backupImage) }}
{{- end }}

{{/*
The annotations of the operator's Role or ClusterRole.
*/}}
{{- define "muster.roleAnnotations" -}}
kubernetes.io/description: >-
  The operator creates and renews the Secrets of TLS clusters, and gets the
  Secrets that a spec references by name. It does not list or watch Secrets.
{{- end }}

{{/*
The subjects of the operator's RoleBindings and ClusterRoleBinding.
*/}}
{{- define "muster.subjects" -}}
- kind: ServiceAccount
  name: {{ include "muster.name" . }}
  namespace: {{ .Release.Namespace | quote }}
{{- end }}

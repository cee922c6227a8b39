{{- include "muster-etcd.read" . }}
{{- $rbac := .Values.auth.rbac }}
{{- if and $rbac.create (not $rbac.existingSecret) }}
{{- $entry := include "muster-etcd.password" . | fromJson }}
{{- $data := include "muster-etcd.passwordData" . | fromJson }}
{{- /* The digest shows a later upgrade whether somebody else has changed the password. As an annotation, more people could read it. */}}
{{- $_ := set $data "etcd-root-password-digest" (sha256sum $rbac.rootPassword | b64enc) }}
{{- /* The data outlives the release and needs its password. A later release may also name this Secret in existingSecret. */}}
{{- $metadata := dict "name" $entry.name "labels" (include "muster-etcd.leftoverLabel" . | fromJson) "annotations" (dict "helm.sh/resource-policy" "keep") }}
{{- include "muster-etcd.document" (list . (dict "apiVersion" "v1" "kind" "Secret" "metadata" $metadata "type" "Opaque" "data" $data)) }}
{{- end }}

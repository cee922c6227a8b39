{{- include "muster-etcd.read" . }}
{{- $rbac := .Values.auth.rbac }}
{{- if and $rbac.create (not $rbac.existingSecret) }}
{{- $entry := include "muster-etcd.password" . | fromJson }}
{{- $data := include "muster-etcd.passwordData" . | fromJson }}
{{- include "muster-etcd.document" (list . (dict "apiVersion" "v1" "kind" "Secret" "metadata" (dict "name" $entry.name) "type" "Opaque" "data" $data)) }}
{{- end }}

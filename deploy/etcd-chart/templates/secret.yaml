{{- include "muster-etcd.read" . }}
{{- $rbac := .Values.auth.rbac }}
{{- if and $rbac.create (not $rbac.existingSecret) }}
{{- $entry := include "muster-etcd.password" . | fromJson }}
{{- $data := dict $entry.key (b64enc $rbac.rootPassword) }}
{{- with $rbac.previousRootPassword }}{{ $_ := set $data (print $entry.key "-previous") (b64enc .) }}{{ end }}
{{- include "muster-etcd.document" (list . (dict "apiVersion" "v1" "kind" "Secret" "metadata" (dict "name" $entry.name) "type" "Opaque" "data" $data)) }}
{{- end }}

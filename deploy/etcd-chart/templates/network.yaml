{{- include "muster-etcd.read" . }}
{{- $objects := include "muster-etcd.objects" . | fromJson }}
{{- $clients := $objects.clients }}
{{- range $field, $value := include "muster-etcd.serviceSettings" . | fromJson }}
{{- $_ := set (ternary (first $clients.spec.ports) $clients.spec (eq $field "nodePort")) $field $value }}
{{- if hasPrefix "ipFamil" $field }}{{ $_ := set $objects.peers.spec $field $value }}{{ end }}
{{- end }}
{{- with .Values.service.annotations }}{{ $_ := set $clients.metadata "annotations" . }}{{ end }}
{{- include "muster-etcd.document" (list . $clients) }}
{{- include "muster-etcd.document" (list . $objects.peers) }}
{{- $admitted := include "muster-etcd.admitted" . }}
{{- if eq $admitted "chosen" }}{{ include "muster-etcd.restrictPolicy" (list . $objects.policy) }}{{ end }}
{{- if ne $admitted "none" }}
{{- include "muster-etcd.document" (list . $objects.policy) }}
{{- end }}

{{- include "muster-etcd.read" . }}
{{- $objects := include "muster-etcd.objects" . | fromJson }}
{{- range list $objects.account $objects.role $objects.binding }}
{{- include "muster-etcd.document" (list $ .) }}
{{- end }}

{{/*
Parents such as Apache APISIX find the Secret with root's password through this helper, which came with Bitnami's chart. Of two
definitions Helm takes the one in the shallower folder, so this deep one yields to a library that the parent has.
*/}}
{{- define "common.names.fullname" -}}
{{- include "muster-etcd.name" . }}
{{- end }}

{{- include "muster-etcd.read" . }}
{{- $objects := include "muster-etcd.objects" . | fromJson }}
{{- /* An agent reads a changed password before its pod terminates, because the kubelet may not have mounted it yet. */}}
{{- with include "muster-etcd.password" . | fromJson }}
{{- $rule := dict "apiGroups" (list "") "resources" (list "secrets") "resourceNames" (list .name) "verbs" (list "get") }}
{{- $_ := set $objects.role "rules" (append $objects.role.rules $rule) }}
{{- end }}
{{- range list $objects.account $objects.role $objects.binding }}
{{- include "muster-etcd.document" (list $ .) }}
{{- end }}

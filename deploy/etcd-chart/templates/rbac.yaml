{{- include "muster-etcd.read" . }}
{{- $objects := include "muster-etcd.objects" . | fromJson }}
{{- /* Without the operator, the agents delete the pods that keep a rollout from curing an outage. That needs data on PVCs. */}}
{{- if not .Values.handOver }}
{{- $pods := list }}
{{- $claims := list }}
{{- range until 9 }}
{{- $pods = append $pods (printf "%s-%d" (include "muster-etcd.name" $) .) }}
{{- $claims = append $claims (print "data-" (last $pods)) }}
{{- end }}
{{- $rules := append $objects.role.rules (dict "apiGroups" (list "") "resources" (list "persistentvolumeclaims") "resourceNames" $claims "verbs" (list "get")) }}
{{- if .Values.persistence.enabled }}
{{- $rules = append $rules (dict "apiGroups" (list "") "resources" (list "pods") "resourceNames" $pods "verbs" (list "delete")) }}
{{- end }}
{{- $_ := set $objects.role "rules" $rules }}
{{- end }}
{{- range list $objects.account $objects.role $objects.binding }}
{{- include "muster-etcd.document" (list $ .) }}
{{- end }}

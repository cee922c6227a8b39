{{- include "muster-etcd.read" . }}
{{- if .Values.pdb.create }}
{{- $budget := (include "muster-etcd.objects" . | fromJson).budget }}
{{- /* The operator sets maxUnavailable, and a budget cannot have both fields. */}}
{{- if include "muster-etcd.text" .Values.pdb.maxUnavailable }}
{{- $_ := set $budget.spec "maxUnavailable" .Values.pdb.maxUnavailable }}
{{- else if and (include "muster-etcd.text" .Values.pdb.minAvailable) (not .Values.handOver) }}
{{- $_ := set (unset $budget.spec "maxUnavailable") "minAvailable" .Values.pdb.minAvailable }}
{{- end }}
{{- range $field, $value := pick $budget.spec "maxUnavailable" "minAvailable" }}
{{- if not (hasSuffix "%" (toString $value)) }}{{ $_ := set $budget.spec $field (int $value) }}{{ end }}
{{- end }}
{{- include "muster-etcd.document" (list . $budget) }}
{{- end }}

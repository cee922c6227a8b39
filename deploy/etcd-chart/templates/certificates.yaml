{{- include "muster-etcd.read" . }}
{{- if eq .Values.tls.mode "CertManager" }}
{{- range $holder, $certificate := (include "muster-etcd.objects" . | fromJson).certificates }}
{{- $_ := set $certificate.spec "issuerRef" (merge (deepCopy $.Values.tls.issuerRef) (omit $certificate.spec.issuerRef "name")) }}
{{- $_ := merge $certificate.spec (dict "secretTemplate" (dict "labels" (include "muster-etcd.leftoverLabel" $ | fromJson))) }}
{{- range $field := ternary (list "dnsNames" "ipAddresses") list (eq $holder "server") }}
{{- $_ := set $certificate.spec $field (concat (get $certificate.spec $field) (get $.Values.tls $field | default list)) }}
{{- end }}
{{- include "muster-etcd.document" (list $ $certificate) }}
{{- end }}
{{- end }}

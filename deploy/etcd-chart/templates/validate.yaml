{{- /* Fails for values that would not get what they ask for. It renders nothing. */}}
{{- range $entry := .Files.Get "files/unsupported.yaml" | fromYamlArray }}
{{- range $path := $entry.values }}
{{- $value := $.Values | toJson | fromJson }}
{{- range splitList "." $path }}
{{- if kindIs "map" $value }}{{ $value = index $value . }}{{ else }}{{ $value = "" }}{{ end }}
{{- end }}
{{- $text := include "muster-etcd.text" $value }}
{{- if ternary (not (has $text (list "" (include "muster-etcd.text" $entry.only)))) (not (empty $value)) (hasKey $entry "only") }}
{{- fail (printf "the value %s%s is not supported: %s" (include "muster-etcd.prefix" $) $path $entry.instead) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $field := list "commonLabels" "podLabels" }}
{{- range $key, $_ := get $.Values $field | default dict }}
{{- if hasPrefix "etcd.etcd.io/" $key }}{{ fail (printf "%s has %s, which Muster sets: remove it" $field $key) }}{{ end }}
{{- end }}
{{- end }}
{{- if and .Values.adoptVolumes (not .Values.persistence.enabled) }}
{{- fail "adoptVolumes needs PVCs: set persistence.enabled=true" }}
{{- end }}
{{- if and (eq .Values.tls.mode "Disabled") (or .Values.tls.issuerRef .Values.tls.secretNames) }}
{{- fail "tls.issuerRef and tls.secretNames have no effect in plain text: set tls.mode to CertManager or Secrets" }}
{{- end }}

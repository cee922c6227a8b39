{{- /* The CRDs are a template because Helm never upgrades those in a chart's crds/ directory. */ -}}
{{- if .Values.crds.install }}
{{- $crds := .Files.Get "files/crds.yaml" }}
{{- if .Values.crds.keep }}
{{- /* Only the metadata of a CRD itself is unindented. */}}
{{- $crds = replace "\nmetadata:\n" "\nmetadata:\n  annotations:\n    helm.sh/resource-policy: keep\n" $crds }}
{{- end }}
{{ $crds }}
{{- end }}

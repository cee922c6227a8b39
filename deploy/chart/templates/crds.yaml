{{- /* The CRDs are a template because Helm never upgrades those in a chart's crds/ directory. */ -}}
{{- if .Values.crds.install }}
{{- $crds := .Files.Get "files/crds.yaml" }}
{{- if .Values.crds.keep }}
{{- /* Deleting a CRD deletes every cluster. Argo CD and Flux's Kustomizations ignore Helm's mark when they prune. */}}
{{- $marks := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" "argocd.argoproj.io/compare-options" "IgnoreExtraneous" "kustomize.toolkit.fluxcd.io/prune" "disabled" }}
{{- /* Only the metadata of a CRD itself is unindented. */}}
{{- $crds = replace "\nmetadata:\n" (printf "\nmetadata:\n  annotations:%s\n" (toYaml $marks | nindent 4)) $crds }}
{{- end }}
{{ $crds }}
{{- end }}

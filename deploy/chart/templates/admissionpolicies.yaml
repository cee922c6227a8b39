{{- /* The policies are cluster-scoped, so a release that watches only some namespaces omits them. */ -}}
{{- if and (not .Values.watchNamespaces) (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) }}
{{ .Files.Get "files/policies.yaml" }}
{{- end }}

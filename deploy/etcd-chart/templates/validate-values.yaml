{{- /* Helm prefixes a refusal with the file that it renders first: the last by name, among those in the deepest folder. */}}
{{- include "muster-etcd.read" . }}

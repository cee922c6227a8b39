{{/*
The templates in this file bring root's password to the pods.
*/}}

{{/*
The Secret's entry with the password as JSON: name and key. It is empty without authentication. Parent charts rely on the names
that Bitnami's chart uses.
*/}}
{{- define "muster-etcd.password" -}}
{{- $rbac := .Values.auth.rbac }}
{{- if not $rbac.create }}{}
{{- else if $rbac.existingSecret }}
{{- dict "name" (tpl $rbac.existingSecret .) "key" ($rbac.existingSecretPasswordKey | default "etcd-root-password") | toJson }}
{{- else }}
{{- dict "name" (include "muster-etcd.name" .) "key" "etcd-root-password" | toJson }}
{{- end }}
{{- end }}

{{/*
Mounts the password, if there is one. Takes a list: the root context, the pod's spec, and the containers that get it.
*/}}
{{- define "muster-etcd.addPassword" -}}
{{- $pod := index . 1 }}
{{- with include "muster-etcd.password" (first .) | fromJson }}
{{- $present := dict "name" .name "items" (list (dict "key" .key "path" "password")) }}
{{- $previous := dict "name" .name "optional" true "items" (list (dict "key" (print .key "-previous") "path" "previous")) }}
{{- $sources := list (dict "secret" $present) (dict "secret" $previous) }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "muster-password" "projected" (dict "sources" $sources))) }}
{{- range last $ }}
{{- $_ := set . "volumeMounts" (append .volumeMounts (dict "name" "muster-password" "mountPath" "/etc/muster/root" "readOnly" true)) }}
{{- $_ := set . "env" (append (.env | default list) (dict "name" "MUSTER_PASSWORD_FILE" "value" "/etc/muster/root/password")) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "muster-etcd.findings.password" -}}
{{- $rbac := .Values.auth.rbac }}
{{- $secret := print (include "muster-etcd.name" .) "-root" }}
{{- if not $rbac.create }}
{{- if or $rbac.rootPassword $rbac.existingSecret }}
REFUSED: VALUES.auth.rbac has a password, but authentication is off by default. Set the password to null, or set VALUES.auth.rbac.create=true
{{- end }}
{{- else if not (or $rbac.rootPassword $rbac.existingSecret) }}
REFUSED: VALUES.auth.rbac.create needs a password, and this chart generates none. Existing data keeps the one that it has: see docs/guides/migration-from-helm.md. For a new cluster, run `kubectl --namespace {{ .Release.Namespace }} create secret generic {{ $secret }} --from-literal=etcd-root-password="$(openssl rand -hex 24)"`, and set VALUES.auth.rbac.existingSecret={{ $secret }}
{{- else if $rbac.existingSecret }}
{{- range list "rootPassword" "previousRootPassword" }}
{{- if get $rbac . }}
WARNING: VALUES.auth.rbac.{{ . }} is ignored, because the passwords come from existingSecret.
{{- end }}
{{- end }}
{{- else if gt (len $rbac.rootPassword) 72 }}
REFUSED: VALUES.auth.rbac.rootPassword has more than 72 bytes, which etcd cannot hash. Choose a shorter one.
{{- end }}
{{- if and $rbac.create .Values.handOver (eq .Values.tls.mode "Disabled") }}
REFUSED: VALUES.handOver cannot keep a password without TLS, because the operator's agents authenticate with certificates. Save the data with `kubectl muster snapshot`, and restore it into an EtcdCluster with spec.auth. Or turn authentication off first, hand over, and then enable TLS and spec.auth: see docs/guides/etcd-chart-password.md. Until then, set VALUES.handOver=false
{{- end }}
{{- end }}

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
The data of a Secret with the passwords in the values, as JSON.
*/}}
{{- define "muster-etcd.passwordData" -}}
{{- $data := dict "etcd-root-password" (b64enc .Values.auth.rbac.rootPassword) }}
{{- with .Values.auth.rbac.previousRootPassword }}{{ $_ := set $data "etcd-root-password-previous" (b64enc .) }}{{ end }}
{{- toJson $data }}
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

{{/*
What the upgrade check needs to log in as the new pods would, as JSON: volumes, volumeMounts and env. Each Secret is optional,
because the release may be about to create it.
*/}}
{{- define "muster-etcd.checkCredentials" -}}
{{- $name := include "muster-etcd.name" . }}
{{- $all := dict "volumes" list "volumeMounts" list "env" list }}
{{- if .Values.auth.rbac.create }}
{{- include "muster-etcd.addPassword" (list . $all (list $all)) }}
{{- $existing := tpl (.Values.auth.rbac.existingSecret | default "") . }}
{{- range (first $all.volumes).projected.sources }}
{{- $_ := mergeOverwrite .secret (dict "name" ($existing | default (print $name "-check")) "optional" true) }}
{{- end }}
{{- with $existing }}{{ $_ := set $all "env" (append $all.env (dict "name" "MUSTER_EXISTING_SECRET" "value" .)) }}{{ end }}
{{- if ne .Values.tls.mode "Disabled" }}
{{- $secret := dict "secretName" (include "muster-etcd.secretName" (list . "agent")) "optional" true }}
{{- $_ := set $all "volumes" (append $all.volumes (dict "name" "tls" "secret" $secret)) }}
{{- $_ := set $all "volumeMounts" (append $all.volumeMounts (dict "name" "tls" "mountPath" "/etc/muster/tls/agent" "readOnly" true)) }}
{{- $_ := set $all "env" (append $all.env (dict "name" "MUSTER_TLS_NAME" "value" (printf "%s.$(POD_NAMESPACE).svc" $name))) }}
{{- end }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{- define "muster-etcd.findings.password" -}}
{{- $rbac := .Values.auth.rbac }}
{{- $secret := print (include "muster-etcd.name" .) "-root" }}
{{- if not $rbac.create }}
{{- $unused := list }}
{{- range list "rootPassword" "existingSecret" }}{{ if get $rbac . }}{{ $unused = append $unused (printf "VALUES.auth.rbac.%s=null" .) }}{{ end }}{{ end }}
{{- if not (has (include "muster-etcd.valueAt" (list . "auth.rbac.allowNoneAuthentication")) (list "" "true")) }}
{{- $unused = append $unused "VALUES.auth.rbac.allowNoneAuthentication=true" }}
{{- end }}
{{- /* A false that somebody wrote cannot be told from the default, which is true in Bitnami's chart. So no one setting is right for all. */}}
{{- if $unused }}
REFUSED: VALUES.auth.rbac asks for a password, but authentication is off. If your values turn create or enabled off, `--set {{ join "," $unused }}` keeps etcd open to all clients. If they have neither, Bitnami's chart demands a password, and `--set VALUES.auth.rbac.create=true` keeps it so.
{{- else if .Values.adoptVolumes }}
WARNING: VALUES.adoptVolumes keeps the data's root password, which Bitnami's chart sets by default, but auth.rbac has none. See docs/guides/migration-from-helm.md.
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

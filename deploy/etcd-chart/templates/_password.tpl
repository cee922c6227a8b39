{{/*
The templates in this file decide about authentication, and bring root's password to the pods.
*/}}

{{/*
What the values say about authentication, as JSON: "on" and "off" are true if a switch says so. Bitnami's older charts call it enabled,
and some parents set a whole group to false.
*/}}
{{- define "muster-etcd.authSwitches" -}}
{{- $said := dict }}
{{- range $path := list "auth" "auth.rbac" "auth.rbac.create" "auth.rbac.enabled" }}
{{- $text := include "muster-etcd.valueAt" (list $ $path) }}
{{- if not (hasPrefix "map[" $text) }}{{ $_ := set $said (include "muster-etcd.switch" $text) true }}{{ end }}
{{- end }}
{{- toJson $said }}
{{- end }}

{{/*
Sets create to whether authentication is on, and isOff to whether that is a choice. A password alone turns it on. Takes a list: auth.rbac,
and the switches.
*/}}
{{- define "muster-etcd.chooseAuth" -}}
{{- $rbac := first . }}
{{- $said := last . }}
{{- $hasPassword := or $rbac.rootPassword $rbac.existingSecret }}
{{- $_ := set $rbac "create" (not (empty (or $said.on (and $hasPassword (not $said.off))))) }}
{{- $_ := set $rbac "isOff" (not (empty $said.off)) }}
{{- end }}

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

{{/*
Whether this chart's running cluster is "open" or "protected". It is empty if there is none, and always with helm template and Argo CD,
so no advice may assume that the cluster is new.
*/}}
{{- define "muster-etcd.presentAccess" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "muster-etcd.name" .) }}
{{- if dig "metadata" "annotations" "etcd.etcd.io/chart-template" "" $set }}
{{- regexMatch `"name":"muster-(password|tls)"` (toJson $set.spec.template.spec.volumes) | ternary "protected" "open" }}
{{- end }}
{{- end }}

{{/*
The lines of a refusal that offer the former values, and the password in the Secret that the guide creates and rootPassword writes.
No refusal offers a new password, because an upgrade would give it to root and lock the clients out.
*/}}
{{- define "muster-etcd.offerValues" -}}
{{- if .Release.IsUpgrade -}}
--reset-then-reuse-values    # makes helm upgrade keep the release's values; with another tool, pass them all again
{{- else }}
{{- with include "muster-etcd.formerAccess" . -}}
--set {{ . }}    # what the Secrets of an earlier release were made for
{{- else -}}
Pass them all again.
{{- end }}
{{- end }}
{{- end }}
{{- define "muster-etcd.offerPassword" -}}
{{- $name := include "muster-etcd.name" . -}}
--set VALUES.auth.rbac.existingSecret={{ $name }}    # the password in the Secret {{ $name }}; for a new cluster, first create it as in docs/guides/etcd-chart-password.md
{{- end }}

{{/*
The finding if rootPassword would replace a password in the chart's Secret that clients may have. Only an upgrade may, and only if the chart
wrote that password itself, as the digest beside it shows, or if the values name it as the previous one.
*/}}
{{- define "muster-etcd.findings.overwrite" -}}
{{- $rbac := .Values.auth.rbac }}
{{- $name := include "muster-etcd.name" . }}
{{- $data := dig "data" dict (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- $present := dig "etcd-root-password" "" $data | b64dec }}
{{- $isWritten := eq (dig "etcd-root-password-digest" "" $data | b64dec) (sha256sum $present) }}
{{- if has $present (list "" $rbac.rootPassword) }}
{{- else if .Release.IsInstall }}
REFUSED: VALUES.auth.rbac.rootPassword would overwrite another password in the Secret {{ $name }}, which existing data or clients may need. To keep that one, add this, or else delete the Secret first (docs/guides/etcd-chart.md#delete-everything):
  --set VALUES.auth.rbac.existingSecret={{ $name }}
{{- else if not (or $isWritten (eq (trimSuffix "\n" $present) $rbac.previousRootPassword)) }}
REFUSED: VALUES.auth.rbac.rootPassword would overwrite a password in the Secret {{ $name }} that the chart has no record of writing, and lock its clients out. To keep that one, add:
  --set VALUES.auth.rbac.existingSecret={{ $name }},VALUES.auth.rbac.rootPassword=
  To replace it, give it as VALUES.auth.rbac.previousRootPassword.
{{- end }}
{{- end }}

{{- define "muster-etcd.findings.password" -}}
{{- $rbac := .Values.auth.rbac }}
{{- if not $rbac.create }}
{{- include "muster-etcd.findings.open" . }}
{{- else if not (or $rbac.rootPassword $rbac.existingSecret) }}
REFUSED: VALUES.auth.rbac.create needs a password, and this chart generates none. If the cluster exists, it needs its former values:
  {{ include "muster-etcd.offerValues" . }}
  Otherwise add:
  {{ include "muster-etcd.offerPassword" . }}
{{- else if $rbac.existingSecret }}
{{- range list "rootPassword" "previousRootPassword" }}
{{- if get $rbac . }}
WARNING: VALUES.auth.rbac.{{ . }} is ignored, because the passwords come from existingSecret.
{{- end }}
{{- end }}
{{- else if gt (len $rbac.rootPassword) 72 }}
REFUSED: VALUES.auth.rbac.rootPassword has more than 72 bytes, which etcd cannot hash. Choose a shorter one.
{{- else }}
{{- include "muster-etcd.findings.overwrite" . }}
{{- end }}
{{- end }}

{{/*
The findings without authentication. They print no value, because some are passwords.
*/}}
{{- define "muster-etcd.findings.open" -}}
{{- $rbac := .Values.auth.rbac }}
{{- $asking := list }}
{{- $others := omit $rbac "create" "enabled" "allowNoneAuthentication" "previousRootPassword" "existingSecretPasswordKey" }}
{{- range $prefix, $group := dict "" (pick .Values "rootPassword") "auth." .Values.auth "auth.rbac." $others }}
{{- range $key, $value := $group }}
{{- $isSet := ternary (not (empty $value)) (eq (include "muster-etcd.switch" $value) "on") (regexMatch "(?i)pass|secret" $key) }}
{{- if and $isSet (regexMatch "(?i)pass|secret|enable|create" $key) }}{{ $asking = append $asking (print "VALUES." $prefix $key) }}{{ end }}
{{- end }}
{{- end }}
{{- $withdrawn := list }}
{{- range $asking }}{{ $withdrawn = append $withdrawn (print . "=null") }}{{ end }}
{{- if eq (include "muster-etcd.switch" $rbac.allowNoneAuthentication) "off" }}
{{- $asking = append $asking "VALUES.auth.rbac.allowNoneAuthentication" }}
{{- $withdrawn = append $withdrawn "VALUES.auth.rbac.allowNoneAuthentication=true" }}
{{- end }}
{{- $isUndecided := and (not $rbac.isOff) (eq .Values.tls.mode "Disabled") }}
{{- $access := "" }}
{{- if or $asking $isUndecided }}{{ $access = include "muster-etcd.presentAccess" . }}{{ end }}
{{- if $asking }}
{{- $protect := "To demand a password, which locks out the clients that lack it, put it into VALUES.auth.rbac.rootPassword or existingSecret, and add `--set VALUES.auth.rbac.create=true`" }}
{{- $keepOpen := printf "To keep etcd open, add `--set %s,VALUES.auth.rbac.create=false`" (join "," $withdrawn) }}
REFUSED: {{ join " and " $asking }} would not protect etcd, because authentication is off. Choose one of these:
  {{ ternary (list $keepOpen $protect) (list $protect $keepOpen) (eq $access "open") | join "\n  " }}
{{- else if and $isUndecided (eq $access "protected") }}
REFUSED: Every client that reaches etcd would have full access, because the values have lost the password or the TLS settings of the running cluster. To keep those, add:
  {{ include "muster-etcd.offerValues" . }}
{{- else if and $isUndecided (eq $access "open") }}
REFUSED: Every client that reaches etcd would have full access, as in the running cluster. A password would lock out the clients that lack it (docs/guides/etcd-chart-password.md). To keep etcd open, add:
  --reset-then-reuse-values --set VALUES.auth.rbac.create=false    # with another tool than Helm, add this value to the former ones
{{- else if and $isUndecided (eq (include "muster-etcd.keptTransport" .) "tls") }}
{{- /* The refusal about the kept data has the only choice. */}}
{{- else if $isUndecided }}
REFUSED: Every client that reaches etcd would have full access. If the cluster exists, it needs its former values:
  {{ include "muster-etcd.offerValues" . }}
  Otherwise choose one of these. For a cluster that exists, choose what it has now, or its clients are locked out:
  {{- if ne (include "muster-etcd.keptTransport" .) "plain" }}
  --set {{ include "muster-etcd.tlsSettings" . }}    # mutual TLS, which protects all of etcd's ports (docs/guides/etcd-chart.md#use-tls)
  {{- end }}
  {{ include "muster-etcd.offerPassword" . }}
  --set VALUES.auth.rbac.create=false    # no authentication
{{- else if .Values.adoptVolumes }}
WARNING: VALUES.adoptVolumes keeps the data's root password, which Bitnami's chart sets by default, but auth.rbac has none. See docs/guides/migration-from-helm.md.
{{- end }}
{{- end }}

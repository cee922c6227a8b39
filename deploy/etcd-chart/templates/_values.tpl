{{/*
The templates in this file bring the values into one form, so that the others need not know how people write them.
*/}}

{{/*
Replaces .Values with a normalized copy, and sets .Warnings. It fails with all refusals at once. Every file that renders something
calls it first, because Helm promises no order.
*/}}
{{- define "muster-etcd.read" -}}
{{- if not (hasKey . "Warnings") }}
{{- $_ := set . "Values" (deepCopy .Values) }}
{{- $misplaced := include "muster-etcd.findings.types" . | replace "VALUES." (include "muster-etcd.prefix" .) }}
{{- $switches := include "muster-etcd.authSwitches" . }}
{{- include "muster-etcd.fillNulls" . }}
{{- $malformed := include "muster-etcd.expandTemplates" . }}
{{- range list .Values .Values.agent .Values.volumePermissions }}
{{- $_ := set . "resources" (include "muster-etcd.resources" .resources | fromJson) }}
{{- end }}
{{- $_ := set .Values.image "tag" (include "muster-etcd.text" .Values.image.tag) }}
{{- include "muster-etcd.convertScalars" .Values }}
{{- include "muster-etcd.chooseAuth" (list .Values.auth.rbac (fromJson $switches)) }}
{{- include "muster-etcd.chooseIssuer" . }}
{{- $findings := print $misplaced $malformed (include "muster-etcd.findings" .) }}
{{- with regexFindAll "(?m)^REFUSED: .*(\n  .*)*" $findings -1 }}{{ fail (printf "\n%s" (join "\n" .)) }}{{ end }}
{{- $_ := set . "Warnings" (regexFindAll "(?m)^WARNING: .*" $findings -1) }}
{{- with include "muster-etcd.oldReplicaCount" . }}{{ $_ := set $.Values "replicaCount" (atoi .) }}{{ end }}
{{- end }}
{{- end }}

{{/*
Applies files/null.yaml. An empty string or list counts as missing, and so does a scalar in place of a group.
*/}}
{{- define "muster-etcd.fillNulls" -}}
{{- range $path, $meaning := .Files.Get "files/null.yaml" | fromYaml }}
{{- $names := splitList "." $path }}
{{- $group := $.Values }}
{{- range initial $names }}{{ $group = ternary (get $group .) dict (kindIs "map" (get $group .)) }}{{ end }}
{{- $found := get $group (last $names) | toJson }}
{{- if or (has $found (list "null" "\"\"" "[]")) (and (kindIs "map" $meaning) (not (hasPrefix "{" $found))) }}{{ $_ := set $group (last $names) $meaning }}{{ end }}
{{- end }}
{{- end }}

{{/*
Expands templates in the values that are parts of a pod. As in Bitnami's chart, each may also be a string of YAML. Prints a refusal
for each that is malformed.
*/}}
{{- define "muster-etcd.expandTemplates" -}}
{{- range $name := list "affinity" "extraVolumeMounts" "extraVolumes" "hostAliases" "initContainers" "nodeSelector" "sidecars" "tolerations" "topologySpreadConstraints" }}
{{- with get $.Values $name }}
{{- $parsed := tpl (ternary . (toYaml .) (kindIs "string" .)) $ | nindent 2 | print "value:" | fromYaml }}
{{- $kind := ternary "map" "slice" (has $name (list "affinity" "nodeSelector")) }}
{{- if or $parsed.Error (and $parsed.value (not (kindIs $kind $parsed.value))) }}
REFUSED: {{ include "muster-etcd.prefix" $ }}{{ $name }} must be a YAML {{ replace "slice" "list" $kind }}, as in a pod. {{ $parsed.Error }}
{{- $parsed = dict }}
{{- end }}
{{- $_ := set $.Values $name $parsed.value }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Gives quoted switches and IDs, and unquoted passwords and node labels, their proper types. Takes the values.
*/}}
{{- define "muster-etcd.convertScalars" -}}
{{- range list .disasterRecovery .startFromSnapshot }}
{{- $_ := set . "enabled" (eq (include "muster-etcd.switch" .enabled) "on") }}
{{- end }}
{{- $_ := set .disasterRecovery "startEmpty" (eq (include "muster-etcd.switch" .disasterRecovery.startEmpty) "on") }}
{{- range $field, $value := pick .auth.rbac "rootPassword" "previousRootPassword" }}
{{- $_ := set $.auth.rbac $field (include "muster-etcd.text" ($value | default "")) }}
{{- end }}
{{- range $field, $id := pick .podSecurityContext "runAsUser" "runAsGroup" "fsGroup" }}
{{- if eq (toString $id) "" }}{{ $_ := unset $.podSecurityContext $field }}{{ end }}
{{- if regexMatch "^[0-9]+$" (toString $id) }}{{ $_ := set $.podSecurityContext $field (toString $id | atoi) }}{{ end }}
{{- end }}
{{- range $key, $value := .nodeSelector | default dict }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $.nodeSelector $key (include "muster-etcd.text" $value) }}{{ end }}
{{- end }}
{{- end }}

{{/*
A switch as on or off, or nothing if it is not set.
*/}}
{{- define "muster-etcd.switch" -}}
{{- $text := include "muster-etcd.text" . | lower }}
{{- if has $text (list "false" "0" "no" "off") }}off{{ else if not (has $text (list "" "map[]" "[]")) }}on{{ end }}
{{- end }}

{{/*
With the chart's own CA, sets tls.issuerRef, and tls.ownCA to the name of its objects.
*/}}
{{- define "muster-etcd.chooseIssuer" -}}
{{- $tls := .Values.tls }}
{{- $_ := set $tls "ownCA" "" }}
{{- if and (eq $tls.mode "CertManager") (not $tls.secretNames) (not (values ($tls.issuerRef | default dict) | compact)) }}
{{- $_ := set $tls "ownCA" (print (include "muster-etcd.name" .) "-root-ca") }}
{{- $_ := set $tls "issuerRef" (dict "name" $tls.ownCA) }}
{{- end }}
{{- end }}

{{/*
A container's resources as JSON, without empty parts. Kubernetes would read a null quantity as 0.
*/}}
{{- define "muster-etcd.resources" -}}
{{- $all := dict }}
{{- range $part, $entries := . }}
{{- if kindIs "map" $entries }}
{{- range $name, $value := $entries }}{{ if not (include "muster-etcd.text" $value) }}{{ $_ := unset $entries $name }}{{ end }}{{ end }}
{{- end }}
{{- with $entries }}{{ $_ := set $all $part . }}{{ end }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/*
The value at a dotted path as text, which is empty if the value is missing or empty. Takes a list: the root context, and the path.
*/}}
{{- define "muster-etcd.valueAt" -}}
{{- $value := (first .).Values }}
{{- range splitList "." (last .) }}{{ if kindIs "map" $value }}{{ $value = get $value . }}{{ else }}{{ $value = "" }}{{ end }}{{ end }}
{{- if not (has (toJson $value) (list "{}" "[]")) }}{{ include "muster-etcd.text" $value }}{{ end }}
{{- end }}

{{/*
The number of members where Bitnami's older charts had it, or nothing.
*/}}
{{- define "muster-etcd.oldReplicaCount" -}}
{{- $count := include "muster-etcd.valueAt" (list . "statefulset.replicaCount") }}
{{- if ne $count "0" }}{{ $count }}{{ end }}
{{- end }}

{{/*
terminationGracePeriodSeconds in seconds. It is 0 for the default, and empty if it is neither a number nor a duration such as 30s.
*/}}
{{- define "muster-etcd.graceSeconds" -}}
{{- $text := include "muster-etcd.text" .Values.terminationGracePeriodSeconds }}
{{- if regexMatch "^(([0-9]+[hms])*|[0-9]+)$" $text }}
{{- $sum := 0 }}
{{- range regexFindAll "[0-9]+[hms]?" $text -1 }}
{{- $sum = regexFind "[0-9]+" . | atoi | mul (get (dict "h" 3600 "m" 60) (trunc -1 .) | default 1) | add $sum }}
{{- end }}
{{- $sum }}
{{- end }}
{{- end }}

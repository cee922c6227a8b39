{{/*
The templates in this file interpret the values. Those that return JSON are read with fromJson.
*/}}

{{/*
The cluster's name, as Bitnami's chart derives it: parent charts write it into their own configuration.
*/}}
{{- define "muster-etcd.name" -}}
{{- $own := .Values.nameOverride | default (trimPrefix "muster-" .Chart.Name) }}
{{- $derived := ternary .Release.Name (printf "%s-%s" .Release.Name $own) (contains $own .Release.Name) }}
{{- $name := .Values.fullnameOverride | default $derived }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) }}
{{- fail (printf "the cluster's name %q needs at most 52 lowercase letters, digits and hyphens, and a letter first: set fullnameOverride" $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{/*
A scalar as text. Helm reads numbers as floats, and would print a large one with an exponent.
*/}}
{{- define "muster-etcd.text" -}}
{{- if kindIs "float64" . }}{{ toJson . }}{{ else if not (kindIs "invalid" .) }}{{ toString . }}{{ end }}
{{- end }}

{{/*
Maps of labels or annotations as one JSON object, with templates expanded. Takes a list: the root context, then the maps. Later
maps win.
*/}}
{{- define "muster-etcd.entries" -}}
{{- $all := dict }}
{{- range rest . }}
{{- range $key, $value := . }}
{{- $_ := set $all $key (tpl (include "muster-etcd.text" $value) (first $)) }}
{{- end }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/*
An image reference. Takes a list: the root context, and a map with registry, repository, tag and digest.
*/}}
{{- define "muster-etcd.image" -}}
{{- $root := first . }}
{{- $image := last . }}
{{- $host := regexFind "^[^/]*[.:][^/]*/" $image.repository }}
{{- with ($root.Values.global).imageRegistry | default (trimSuffix "/" $host) | default $image.registry }}{{ . }}/{{ end }}
{{- trimPrefix $host $image.repository }}:{{ $image.tag | default $root.Chart.AppVersion }}
{{- with $image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/*
etcd as JSON: its image and version, whether the image is the etcd project's own, its flags, and its other variables.
*/}}
{{- define "muster-etcd.etcd" -}}
{{- $image := deepCopy .Values.image }}
{{- $instead := printf "set %[1]simage.registry=gcr.io, %[1]simage.repository=etcd-development/etcd and %[1]simage.tag=v3.6.16, or another etcd version" (include "muster-etcd.prefix" .) }}
{{- if regexMatch "(^|/)bitnami[a-z]*/" $image.repository }}
{{- fail (printf "image.repository is %s, but this chart does not run Bitnami's image or scripts: %s" $image.repository $instead) }}
{{- end }}
{{- $upstream := hasSuffix "etcd-development/etcd" $image.repository }}
{{- $version := regexFind "^v?3[.](5[.](1[1-9]|[2-9][0-9])|[67][.][0-9]+)" $image.tag }}
{{- if or (not $version) (and $upstream (not (regexMatch "^v[0-9.]+(-arm64|-amd64|-ppc64le|-s390x)?$" $image.tag))) }}
{{- fail (printf "image.tag is %s, which names no etcd release from 3.5.11 to 3.7 in %s: %s" $image.tag $image.repository $instead) }}
{{- end }}
{{- if $upstream }}{{ $_ := set $image "registry" ($image.registry | default "gcr.io") }}{{ end }}

{{- $table := .Files.Get "files/flags.yaml" | fromYaml }}
{{- $flags := dict }}
{{- range $flag, $value := dict "auto-compaction-mode" .Values.autoCompactionMode "auto-compaction-retention" .Values.autoCompactionRetention "log-level" .Values.logLevel }}
{{- with include "muster-etcd.text" $value }}{{ $_ := set $flags $flag (printf "--%s=%s" $flag .) }}{{ end }}
{{- end }}
{{- $env := list }}
{{- range .Values.extraEnvVars }}
{{- $value := tpl (include "muster-etcd.text" .value) $ }}
{{- $flag := trimPrefix "ETCD_" .name | lower | replace "_" "-" }}
{{- if not (hasPrefix "ETCD_" .name) }}
{{- $env = append $env (ternary . (dict "name" .name "value" $value) (hasKey . "valueFrom")) }}
{{- else if regexMatch $table.owned (printf "--%s" $flag) }}
{{- fail (printf "extraEnvVars has %s, which the agent sets: remove it" .name) }}
{{- else if not (has $flag $table.known) }}
{{- fail (printf "extraEnvVars has %s, but etcd has no flag --%s, and Bitnami's scripts do not run: remove it, or put a flag of a later etcd into etcdOptions" .name $flag) }}
{{- else if .valueFrom }}
{{- fail (printf "extraEnvVars has %s with valueFrom, but it becomes a flag: give it a value" .name) }}
{{- else if $value }}
{{- $_ := set $flags $flag (printf "--%s=%s" $flag $value) }}
{{- end }}
{{- end }}
{{- range .Values.etcdOptions }}
{{- if regexMatch $table.owned . }}{{ fail (printf "etcdOptions has %s, which the agent sets: remove it" .) }}{{ end }}
{{- $_ := set $flags (splitList "=" . | first | trimPrefix "--") . }}
{{- end }}
{{- dict "image" (include "muster-etcd.image" (list . $image)) "version" (trimPrefix "v" $version) "upstream" $upstream "options" (values $flags | sortAlpha) "env" $env | toJson }}
{{- end }}

{{/*
What precedes this chart's values in a parent, such as "etcd.".
*/}}
{{- define "muster-etcd.prefix" -}}
{{- if contains "/charts/" .Template.BasePath }}{{ .Chart.Name }}.{{ end }}
{{- end }}

{{/*
The pull Secrets, as a JSON array of references.
*/}}
{{- define "muster-etcd.pullSecrets" -}}
{{- $all := list }}
{{- range concat ((.Values.global).imagePullSecrets | default list) (.Values.image.pullSecrets | default list) (.Values.volumePermissions.image.pullSecrets | default list) }}
{{- $all = append $all (ternary (dict "name" .) . (kindIs "string" .)) }}
{{- end }}
{{- uniq $all | toJson }}
{{- end }}

{{/*
What the values add to the pods, as JSON in the form of an EtcdCluster's podTemplate. The StatefulSet and the EtcdCluster are both
built from it, so a handover replaces no pod.
*/}}
{{- define "muster-etcd.podSettings" -}}
{{- $values := .Values }}
{{- $spec := dict }}
{{- range list "affinity" "hostAliases" "nodeSelector" "priorityClassName" "runtimeClassName" "schedulerName" "tolerations" "topologySpreadConstraints" }}
{{- if get $values . }}{{ $_ := set $spec . (get $values .) }}{{ end }}
{{- end }}
{{- with $values.terminationGracePeriodSeconds }}{{ $_ := set $spec "terminationGracePeriodSeconds" (int .) }}{{ end }}
{{- if and (eq ($values.podAntiAffinityPreset | toString) "hard") (not $values.affinity) }}
{{- $own := dict "matchLabels" (dict "etcd.etcd.io/cluster" (include "muster-etcd.name" .)) }}
{{- $apart := list (dict "labelSelector" $own "topologyKey" "kubernetes.io/hostname") }}
{{- $_ := set $spec "affinity" (dict "podAntiAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" $apart)) }}
{{- end }}
{{- $security := $values.podSecurityContext | default dict }}
{{- if and (dig "enabled" true $security) (omit $security "enabled") }}
{{- $_ := set $spec "securityContext" (omit $security "enabled") }}
{{- end }}
{{- if $values.volumePermissions.enabled }}
{{- $owner := printf "%d:%d" (dig "runAsUser" 65532 $security | int) (dig "fsGroup" 65532 $security | int) }}
{{- $container := include "muster-etcd.volumePermissions" $owner | fromYaml }}
{{- $_ := set $container "image" (include "muster-etcd.image" (list . $values.volumePermissions.image)) }}
{{- $_ := set $spec "initContainers" (list $container) }}
{{- end }}
{{- with (include "muster-etcd.etcd" . | fromJson).env }}
{{- $_ := set $spec "containers" (list (dict "name" "etcd" "env" .)) }}
{{- end }}
{{- $scrape := ternary (dict "prometheus.io/scrape" "true" "prometheus.io/port" "2381") dict $values.metrics.enabled }}
{{- $labels := include "muster-etcd.entries" (list . $values.podLabels) | fromJson }}
{{- $annotations := include "muster-etcd.entries" (list . $scrape $values.podAnnotations) | fromJson }}
{{- $spread := ternary "None" (ternary "Zones" "Nodes" (empty $values.affinity)) (empty $values.podAntiAffinityPreset) }}
{{- dict "metadata" (dict "labels" $labels "annotations" $annotations) "spec" $spec "spread" $spread | toJson }}
{{- end }}

{{/*
The init container that gives the volume to an owner, without its image. Takes UID:GID.
*/}}
{{- define "muster-etcd.volumePermissions" -}}
name: volume-permissions
command: [chown, -R, {{ quote . }}, /data]
securityContext:
  runAsUser: 0
  runAsNonRoot: false
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE]}
volumeMounts:
  - {name: data, mountPath: /data}
{{- end }}

{{/*
The StorageClass of the PVCs: empty for the default one, and "-" for none.
*/}}
{{- define "muster-etcd.storageClass" -}}
{{- $global := .Values.global | default dict }}
{{- $global.storageClass | default .Values.persistence.storageClass | default $global.defaultStorageClass | default "" }}
{{- end }}

{{/*
The settings of the client Service, as JSON in the form of an EtcdCluster's service.spec.
*/}}
{{- define "muster-etcd.serviceSettings" -}}
{{- $service := .Values.service }}
{{- $all := dict "type" $service.type }}
{{- if ne $service.type "ClusterIP" }}
{{- with ($service.nodePorts).client | default ($service.nodePorts).clientPort }}{{ $_ := set $all "nodePort" (int .) }}{{ end }}
{{- with $service.externalTrafficPolicy }}{{ $_ := set $all "externalTrafficPolicy" . }}{{ end }}
{{- end }}
{{- if eq $service.type "LoadBalancer" }}
{{- with $service.loadBalancerClass }}{{ $_ := set $all "loadBalancerClass" . }}{{ end }}
{{- with $service.loadBalancerSourceRanges }}{{ $_ := set $all "loadBalancerSourceRanges" . }}{{ end }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/*
The Secret with a certificate. Takes a list: the root context, and server, peer or agent.
*/}}
{{- define "muster-etcd.secretName" -}}
{{- $root := first . }}
{{- if eq $root.Values.tls.mode "Secrets" }}
{{- get ($root.Values.tls.secretNames | default dict) (last .) | required (printf "tls.mode is Secrets: set tls.secretNames.%s" (last .)) }}
{{- else }}
{{- include "muster-etcd.name" $root }}-{{ last . }}-issued
{{- end }}
{{- end }}

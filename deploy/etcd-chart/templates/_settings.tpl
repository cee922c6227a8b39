{{/*
The templates in this file interpret the values. Those that return JSON are read with fromJson.
*/}}

{{/*
The cluster's name, as Bitnami's chart derives it: parent charts write it into their own configuration.
*/}}
{{- define "muster-etcd.name" -}}
{{- $own := .Values.nameOverride | default (trimPrefix "muster-" .Chart.Name) }}
{{- $derived := ternary .Release.Name (printf "%s-%s" .Release.Name $own) (contains $own .Release.Name) }}
{{- .Values.fullnameOverride | default $derived }}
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
{{- $text := include "muster-etcd.text" $value }}
{{- if contains "{{" $text }}{{ $text = tpl $text (first $) }}{{ end }}
{{- $_ := set $all $key $text }}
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
{{- $upstream := hasSuffix "etcd-development/etcd" $image.repository }}
{{- $version := regexFind "^v?3[.](5[.](1[1-9]|[2-9][0-9])|[67][.][0-9]+)" $image.tag }}
{{- if $upstream }}{{ $_ := set $image "registry" ($image.registry | default "gcr.io") }}{{ end }}

{{- $flags := dict }}
{{- range $flag, $value := dict "auto-compaction-mode" .Values.autoCompactionMode "auto-compaction-retention" .Values.autoCompactionRetention "log-level" .Values.logLevel }}
{{- with include "muster-etcd.text" $value }}{{ $_ := set $flags $flag (printf "--%s=%s" $flag .) }}{{ end }}
{{- end }}
{{- $env := list }}
{{- range .Values.extraEnvVars }}
{{- $value := tpl (include "muster-etcd.text" .value) $ }}
{{- $flag := include "muster-etcd.flagOf" .name }}
{{- if not $flag }}
{{- $env = append $env (ternary . (dict "name" .name "value" $value) (hasKey . "valueFrom")) }}
{{- else if $value }}
{{- $_ := set $flags $flag (printf "--%s=%s" $flag $value) }}
{{- end }}
{{- end }}
{{- range .Values.etcdOptions }}
{{- $_ := set $flags (splitList "=" . | first | trimPrefix "--") . }}
{{- end }}
{{- dict "image" (include "muster-etcd.image" (list . $image)) "version" (trimPrefix "v" $version) "upstream" $upstream "options" (values $flags | sortAlpha) "env" $env | toJson }}
{{- end }}

{{/*
The flag that an environment variable of etcd stands for, or nothing for another variable.
*/}}
{{- define "muster-etcd.flagOf" -}}
{{- if hasPrefix "ETCD_" . }}{{ trimPrefix "ETCD_" . | lower | replace "_" "-" }}{{ end }}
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
{{- $all = append $all (include "muster-etcd.entries" (list $ (ternary (dict "name" .) . (kindIs "string" .))) | fromJson) }}
{{- end }}
{{- uniq $all | toJson }}
{{- end }}

{{/*
What the values add to the pods, as JSON in the form of an EtcdCluster's podTemplate. The StatefulSet and the EtcdCluster are both
built from it, so a handover replaces no pod.
*/}}
{{- define "muster-etcd.podSettings" -}}
{{- $values := .Values }}
{{- $spec := merge (include "muster-etcd.rules" . | fromJson) (pick $values "hostAliases" "nodeSelector" "priorityClassName" "runtimeClassName" "schedulerName" "tolerations") }}
{{- $_ := set $spec "terminationGracePeriodSeconds" (include "muster-etcd.graceSeconds" . | atoi) }}
{{- $_ := set $spec "securityContext" (include "muster-etcd.securityChanges" . | fromJson) }}
{{- $_ := set $spec "volumes" $values.extraVolumes }}
{{- $_ := set $spec "initContainers" ($values.initContainers | default list) }}
{{- if $values.volumePermissions.enabled }}
{{- $_ := set $spec "initContainers" (prepend $spec.initContainers (include "muster-etcd.volumePermissions" . | fromYaml)) }}
{{- end }}
{{- $_ := set $spec "containers" ($values.sidecars | default list) }}
{{- $etcd := dict }}
{{- with (include "muster-etcd.etcd" . | fromJson).env }}{{ $_ := set $etcd "env" . }}{{ end }}
{{- with $values.extraVolumeMounts }}{{ $_ := set $etcd "volumeMounts" . }}{{ end }}
{{- with $etcd }}{{ $_ := set $spec "containers" (prepend $spec.containers (set . "name" "etcd")) }}{{ end }}
{{- range $field, $value := $spec }}{{ if not $value }}{{ $_ := unset $spec $field }}{{ end }}{{ end }}
{{- $scrape := ternary (dict "prometheus.io/scrape" "true" "prometheus.io/port" "2381") dict $values.metrics.enabled }}
{{- $labels := include "muster-etcd.entries" (list . $values.podLabels) | fromJson }}
{{- $annotations := include "muster-etcd.entries" (list . $scrape $values.podAnnotations) | fromJson }}
{{- $spread := ternary "None" (ternary "Zones" "Nodes" (empty $values.affinity)) (empty $values.podAntiAffinityPreset) }}
{{- dict "metadata" (dict "labels" $labels "annotations" $annotations) "spec" $spec "spread" $spread | toJson }}
{{- end }}

{{/*
Prints something if OpenShift is to choose the IDs, whatever the values name.
*/}}
{{- define "muster-etcd.adaptsToOpenShift" -}}
{{- $mode := include "muster-etcd.valueAt" (list . "global.compatibility.openshift.adaptSecurityContext") }}
{{- if or (eq $mode "force") (and (eq $mode "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}yes{{ end }}
{{- end }}

{{/*
What the values change in the pods' security context, as JSON. The IDs of etcd's container apply to the whole pod, because the
agent moves etcd's files. An ID of 0 is ignored there, because root without capabilities could not read existing volumes.
*/}}
{{- define "muster-etcd.securityChanges" -}}
{{- $changes := dict }}
{{- if dig "enabled" true .Values.podSecurityContext }}{{ $changes = omit .Values.podSecurityContext "enabled" }}{{ end }}
{{- with .Values.containerSecurityContext }}
{{- if .enabled }}
{{- range $field, $id := pick . "runAsUser" "runAsGroup" }}{{ with int $id }}{{ $_ := set $changes $field . }}{{ end }}{{ end }}
{{- if and (int .runAsUser) (eq (include "muster-etcd.text" .runAsGroup) "0") }}{{ $_ := set $changes "runAsGroup" 0 }}{{ end }}
{{- end }}
{{- end }}
{{- if include "muster-etcd.adaptsToOpenShift" . }}{{ $changes = omit $changes "runAsUser" "runAsGroup" "fsGroup" }}{{ end }}
{{- toJson $changes }}
{{- end }}

{{/*
The init container that gives the volume to etcd's user, as YAML.
*/}}
{{- define "muster-etcd.volumePermissions" -}}
{{- $values := .Values.volumePermissions -}}
name: volume-permissions
image: {{ include "muster-etcd.image" (list . $values.image) | quote }}
{{- with $values.image.pullPolicy }}
imagePullPolicy: {{ quote . }}
{{- end }}
{{- with $values.resources }}
resources: {{ toJson . }}
{{- end }}
command: [chown, -R, {{ include "muster-etcd.volumeOwner" . | quote }}, /data]
securityContext:
  runAsUser: 0
  runAsNonRoot: false
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE]}
volumeMounts:
  - {name: data, mountPath: /data}
{{- end }}

{{/*
The owner that volumePermissions gives to files, as USER:GROUP.
*/}}
{{- define "muster-etcd.volumeOwner" -}}
{{- $security := include "muster-etcd.securityChanges" . | fromJson }}
{{- $owner := list }}
{{- range list "runAsUser" "fsGroup" }}
{{- $id := dig . (get $.Values.podSecurityContext .) $security }}
{{- $owner = append $owner (include "muster-etcd.text" $id | default "65532") }}
{{- end }}
{{- join ":" $owner }}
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
{{- range list "ipFamilies" "ipFamilyPolicy" }}{{ if get $service . }}{{ $_ := set $all . (get $service .) }}{{ end }}{{ end }}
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
{{- get $root.Values.tls.secretNames (last .) }}
{{- else }}
{{- include "muster-etcd.name" $root }}-{{ last . }}-issued
{{- end }}
{{- end }}

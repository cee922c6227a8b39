{{/*
The templates in this file build objects from those in files/objects.yaml, which the operator's code generates.
*/}}

{{/*
The generated objects as JSON, with the release's names in place of the placeholders.
*/}}
{{- define "muster-etcd.objects" -}}
{{- $name := include "muster-etcd.name" . }}
{{- $member := printf "%s/%s" .Release.Namespace $name | sha1sum | trunc 16 | printf "muster-member-%s" }}
{{- .Files.Get "files/objects.yaml" | fromYaml | toJson | replace "x-member-x" $member | replace "x-domain-x" .Values.clusterDomain | replace "x-namespace-x" .Release.Namespace | replace "x-name-x" $name }}
{{- end }}

{{/*
An object as a YAML document, with the common labels and annotations. Takes a list: the root context, and the object.
*/}}
{{- define "muster-etcd.document" -}}
{{- $root := first . }}
{{- $metadata := (last .).metadata }}
{{- $kept := ternary (dict "helm.sh/resource-policy" "keep") dict $root.Values.handOver }}
{{- $_ := set $metadata "namespace" ($metadata.namespace | default $root.Release.Namespace) }}
{{- $_ := set $metadata "labels" (include "muster-etcd.entries" (list $root $root.Values.commonLabels $metadata.labels) | fromJson) }}
{{- with include "muster-etcd.entries" (list $root $root.Values.commonAnnotations $metadata.annotations $kept) | fromJson }}
{{- $_ := set $metadata "annotations" . }}
{{- end }}
---
{{ toYaml (last .) }}
{{- end }}

{{/*
The pod template, as JSON.
*/}}
{{- define "muster-etcd.pod" -}}
{{- $objects := include "muster-etcd.objects" . | fromJson }}
{{- $template := ternary $objects.pod $objects.podWithTLS (eq .Values.tls.mode "Disabled") }}
{{- $pod := $template.spec }}
{{- $settings := include "muster-etcd.podSettings" . | fromJson }}
{{- $own := include "muster-etcd.etcd" . | fromJson }}

{{- $metadata := $template.metadata }}
{{- $_ := set $metadata "labels" (include "muster-etcd.entries" (list . .Values.commonLabels $settings.metadata.labels $metadata.labels) | fromJson) }}
{{- $_ := set $metadata "annotations" (include "muster-etcd.entries" (list . $metadata.annotations .Values.commonAnnotations $settings.metadata.annotations) | fromJson) }}

{{- $agent := first $pod.initContainers }}
{{- $_ := set $agent "image" (include "muster-etcd.image" (list . .Values.agent.image)) }}
{{- with .Values.agent.resources }}{{ $_ := set $agent "resources" . }}{{ end }}
{{- range $agent.env }}{{ if eq .name "MUSTER_ETCD_IMAGE" }}{{ $_ := set . "value" $own.image }}{{ end }}{{ end }}
{{- with $own.options }}{{ $_ := set $agent "env" (append $agent.env (dict "name" "MUSTER_ETCD_OPTIONS" "value" (toRawJson .))) }}{{ end }}
{{- if ne .Values.clusterDomain "cluster.local" }}
{{- $_ := set $agent "env" (append $agent.env (dict "name" "MUSTER_DOMAIN" "value" .Values.clusterDomain)) }}
{{- end }}
{{- $_ := set $pod "initContainers" (append ($settings.spec.initContainers | default list) $agent) }}

{{- $etcd := first $pod.containers }}
{{- $_ := set $etcd "image" $own.image }}
{{- if ne .Values.image.pullPolicy "IfNotPresent" }}{{ $_ := set $etcd "imagePullPolicy" .Values.image.pullPolicy }}{{ end }}
{{- with .Values.resources }}{{ $_ := set $etcd "resources" . }}{{ end }}
{{- $env := $etcd.env | default list }}
{{- if eq (toString .Values.logFormat) "json" }}
{{- $format := dict "name" "MUSTER_LOG_FORMAT" "value" "json" }}
{{- $_ := set $agent "env" (append $agent.env $format) }}
{{- $env = append $env $format }}
{{- end }}
{{- $kept := list }}
{{- range $own.env }}
{{- if regexMatch "^(ETCD(CTL|UTL)_.*|(?i:(https?|all)_proxy))$" .name }}{{ $kept = append $kept .name }}{{ end }}
{{- end }}
{{- with $kept }}{{ $env = append $env (dict "name" "MUSTER_KEEP_ENV" "value" (join "," .)) }}{{ end }}
{{- with concat $env $own.env }}{{ $_ := set $etcd "env" . }}{{ end }}

{{- range $field, $value := omit $settings.spec "affinity" "containers" "initContainers" "securityContext" "topologySpreadConstraints" }}
{{- $_ := set $pod $field $value }}
{{- end }}
{{- with include "muster-etcd.pullSecrets" . | fromJsonArray }}{{ $_ := set $pod "imagePullSecrets" . }}{{ end }}
{{- $_ := set $pod "securityContext" (include "muster-etcd.securityContext" . | fromJson) }}
{{- include "muster-etcd.addPlacement" (list $pod $settings) }}
{{- include "muster-etcd.addVolumes" (list . $pod) }}
{{- toJson $template }}
{{- end }}

{{/*
The security context of all pods, as JSON.
*/}}
{{- define "muster-etcd.securityContext" -}}
{{- $context := (include "muster-etcd.objects" . | fromJson).pod.spec.securityContext }}
{{- $changes := .Values.podSecurityContext | default dict }}
{{- if dig "enabled" true $changes }}
{{- if eq (dig "runAsUser" 1 $changes | int) 0 }}{{ $_ := set $context "runAsNonRoot" false }}{{ end }}
{{- range $field, $value := omit $changes "enabled" }}{{ $_ := set $context $field $value }}{{ end }}
{{- else }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- toJson $context }}
{{- end }}

{{/*
Combines the user's placement with the preferences for zones and nodes, as the operator does. Takes a list: the pod's spec, and the
result of muster-etcd.podSettings.
*/}}
{{- define "muster-etcd.addPlacement" -}}
{{- $pod := first . }}
{{- $settings := last . }}
{{- $affinity := $settings.spec.affinity | default dict }}
{{- if eq $settings.spread "Zones" }}{{ $affinity = merge $affinity $pod.affinity }}{{ end }}
{{- $constraints := $settings.spec.topologySpreadConstraints | default list }}
{{- $overNodes := ne $settings.spread "None" }}
{{- range $constraints }}{{ if eq .topologyKey "kubernetes.io/hostname" }}{{ $overNodes = false }}{{ end }}{{ end }}
{{- if $overNodes }}{{ $constraints = concat $constraints $pod.topologySpreadConstraints }}{{ end }}
{{- range $field, $value := dict "affinity" $affinity "topologySpreadConstraints" $constraints }}
{{- if $value }}{{ $_ := set $pod $field $value }}{{ else }}{{ $_ := unset $pod $field }}{{ end }}
{{- end }}
{{- end }}

{{/*
Adds ephemeral storage, and mounts the certificates from their sources, of which the operator would make copies. Takes a list: the
root context, and the pod's spec.
*/}}
{{- define "muster-etcd.addVolumes" -}}
{{- $root := first . }}
{{- $pod := last . }}
{{- range $pod.volumes }}
{{- range ternary (.projected).sources list (eq .name "muster-tls") }}
{{- $folder := (first .secret.items).path | dir }}
{{- if ne $folder "token" }}{{ $_ := set .secret "name" (include "muster-etcd.secretName" (list $root $folder)) }}{{ end }}
{{- end }}
{{- end }}
{{- if not $root.Values.persistence.enabled }}
{{- $_ := set $pod "volumes" (append $pod.volumes (dict "name" "data" "emptyDir" dict)) }}
{{- end }}
{{- end }}

{{/*
The PVC templates, as a JSON array.
*/}}
{{- define "muster-etcd.claims" -}}
{{- $values := .Values.persistence }}
{{- $metadata := dict "name" "data" }}
{{- range list "labels" "annotations" }}
{{- if get $values . }}{{ $_ := set $metadata . (include "muster-etcd.entries" (list $ (get $values .)) | fromJson) }}{{ end }}
{{- end }}
{{- $spec := dict "accessModes" $values.accessModes "resources" (dict "requests" (dict "storage" $values.size)) }}
{{- with include "muster-etcd.storageClass" . }}{{ $_ := set $spec "storageClassName" (trimPrefix "-" .) }}{{ end }}
{{- with $values.selector }}{{ $_ := set $spec "selector" . }}{{ end }}
{{- ternary (list (dict "apiVersion" "v1" "kind" "PersistentVolumeClaim" "metadata" $metadata "spec" $spec)) list $values.enabled | toJson }}
{{- end }}

{{/*
The labels of hooks. They lack the cluster's label, by which the Services select the members.
*/}}
{{- define "muster-etcd.hookLabels" -}}
{{- include "muster-etcd.entries" (list . .Values.commonLabels (dict "app.kubernetes.io/name" "muster-etcd-hook")) }}
{{- end }}

{{/*
The fields that the pods of hooks share, as YAML.
*/}}
{{- define "muster-etcd.hookPod" -}}
restartPolicy: Never
enableServiceLinks: false
securityContext: {{ include "muster-etcd.securityContext" . }}
imagePullSecrets: {{ include "muster-etcd.pullSecrets" . }}
nodeSelector: {{ .Values.nodeSelector | default dict | toJson }}
tolerations: {{ .Values.tolerations | default list | toJson }}
{{- end }}

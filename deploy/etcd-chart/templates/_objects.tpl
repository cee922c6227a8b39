{{/*
The templates in this file build objects from those in files/objects.yaml, which the operator's code generates.
*/}}

{{/*
The generated objects as JSON, with the release's names in place of the placeholders. The file is parsed once.
*/}}
{{- define "muster-etcd.objects" -}}
{{- if not .Objects }}
{{- $name := include "muster-etcd.name" . }}
{{- $member := printf "%s/%s" .Release.Namespace $name | sha1sum | trunc 16 | printf "muster-member-%s" }}
{{- $_ := .Files.Get "files/objects.yaml" | fromYaml | toJson | replace "x-member-x" $member | replace "x-domain-x" .Values.clusterDomain | replace "x-namespace-x" .Release.Namespace | replace "x-name-x" $name | set . "Objects" }}
{{- end }}
{{- .Objects }}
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
{{- /* Argo CD honours Helm's mark when an application is deleted, but not when it prunes or compares. */}}
{{- if eq (get . "helm.sh/resource-policy") "keep" }}
{{- $annotations := . }}
{{- range $key, $option := dict "argocd.argoproj.io/sync-options" "Prune=false" "argocd.argoproj.io/compare-options" "IgnoreExtraneous" }}
{{- $_ := set $annotations $key (list (get $annotations $key) $option | compact | join ",") }}
{{- end }}
{{- end }}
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
{{- $_ := set $metadata "labels" (include "muster-etcd.podLabels" . | fromJson) }}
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
{{- $_ := set $etcd "volumeMounts" (concat $etcd.volumeMounts (.Values.extraVolumeMounts | default list)) }}
{{- $_ := set $pod "containers" (prepend (.Values.sidecars | default list | deepCopy) $etcd) }}
{{- include "muster-etcd.confine" (list $pod $settings) }}

{{- range $field, $value := omit $settings.spec "affinity" "containers" "initContainers" "securityContext" "topologySpreadConstraints" "volumes" }}
{{- $_ := set $pod $field $value }}
{{- end }}
{{- with include "muster-etcd.pullSecrets" . | fromJsonArray }}{{ $_ := set $pod "imagePullSecrets" . }}{{ end }}
{{- $_ := set $pod "securityContext" (include "muster-etcd.securityContext" . | fromJson) }}
{{- include "muster-etcd.addPlacement" (list $pod $settings) }}
{{- include "muster-etcd.addVolumes" (list . $pod) }}
{{- if eq .Values.tls.clientCertificates "Ignored" }}
{{- $_ := set $agent "env" (append $agent.env (dict "name" "MUSTER_TLS_IGNORE_CLIENT_CERTIFICATES" "value" "true")) }}
{{- end }}
{{- /* With mutual TLS, etcdctl has a certificate, which also works without a quorum. */}}
{{- include "muster-etcd.addPassword" (list . $pod (ternary (list $agent $etcd) (list $agent) (empty (include "muster-etcd.isMutual" .)))) }}
{{- toJson $template }}
{{- end }}

{{/*
The security context of all pods, as JSON.
*/}}
{{- define "muster-etcd.securityContext" -}}
{{- $context := (include "muster-etcd.objects" . | fromJson).pod.spec.securityContext }}
{{- if or (not (dig "enabled" true .Values.podSecurityContext)) (include "muster-etcd.adaptsToOpenShift" .) }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- $changes := include "muster-etcd.securityChanges" . | fromJson }}
{{- if eq (include "muster-etcd.text" $changes.runAsUser) "0" }}{{ $_ := set $context "runAsNonRoot" false }}{{ end }}
{{- range $field, $value := $changes }}{{ $_ := set $context $field $value }}{{ end }}
{{- toJson $context }}
{{- end }}

{{/*
Fills in the security contexts of the user's containers, as the operator does. Takes a list: the pod's spec, and the result of
muster-etcd.podSettings.
*/}}
{{- define "muster-etcd.confine" -}}
{{- $hasOwnRule := hasKey ((last .).spec.securityContext | default dict) "runAsNonRoot" }}
{{- range concat (first .).initContainers (first .).containers }}
{{- if not (kindIs "map" .securityContext) }}{{ $_ := set . "securityContext" (dict "capabilities" (dict "drop" (list "ALL"))) }}{{ end }}
{{- $security := .securityContext }}
{{- $_ := set $security "allowPrivilegeEscalation" (dig "allowPrivilegeEscalation" ($security.privileged | default false) $security) }}
{{- if and (eq (include "muster-etcd.text" $security.runAsUser) "0") (not $hasOwnRule) }}
{{- $_ := set $security "runAsNonRoot" ($security.runAsNonRoot | default false) }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Adds ephemeral storage and the user's volumes, and mounts the certificates from their sources, of which the operator would make
copies. Takes a list: the root context, and the pod's spec.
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
{{- $_ := set $pod "volumes" (concat $pod.volumes ($root.Values.extraVolumes | default list)) }}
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
{{- include "muster-etcd.entries" (list . .Values.commonLabels (dict "app.kubernetes.io/name" "muster-etcd-hook") (include "muster-etcd.leftoverLabel" . | fromJson)) }}
{{- end }}

{{/*
Those of the members' labels or annotations that keep a mesh's sidecar out, or make it a native one, as JSON. An ordinary sidecar
would keep a Job from ending. Takes a list: the root context, and the entries.
*/}}
{{- define "muster-etcd.meshSettings" -}}
{{- $kept := dict }}
{{- range $key, $value := include "muster-etcd.entries" . | fromJson }}
{{- $optsOut := and (regexMatch "(?i)inject|dataplane-mode" $key) (has (lower $value) (list "false" "disabled" "none")) }}
{{- if or $optsOut (regexMatch "(?i)native-?sidecar" $key) }}{{ $_ := set $kept $key $value }}{{ end }}
{{- end }}
{{- toJson $kept }}
{{- end }}

{{/*
The labels and annotations of a hook's pod, as YAML.
*/}}
{{- define "muster-etcd.hookPodMetadata" -}}
{{- $labels := include "muster-etcd.meshSettings" (list . .Values.podLabels) | fromJson }}
{{- $annotations := include "muster-etcd.meshSettings" (list . .Values.podAnnotations) | fromJson -}}
labels: {{ include "muster-etcd.hookLabels" . | fromJson | merge $labels | toJson }}
annotations: {{ include "muster-etcd.entries" (list . .Values.commonAnnotations $annotations .Values.upgradeCheck.podAnnotations) }}
{{- end }}

{{/*
The fields that the pods of hooks and Jobs share, as YAML. An admission policy that accepts the members must accept these pods too.
*/}}
{{- define "muster-etcd.hookPod" -}}
restartPolicy: Never
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ include "muster-etcd.securityContext" . }}
imagePullSecrets: {{ include "muster-etcd.pullSecrets" . }}
nodeSelector: {{ .Values.nodeSelector | default dict | toJson }}
tolerations: {{ .Values.tolerations | default list | toJson }}
{{- range $field, $value := pick .Values "priorityClassName" "runtimeClassName" }}
{{- with $value }}
{{ $field }}: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The variable POD_NAMESPACE, as JSON. Kustomize may move the objects to another namespace after Helm has rendered them, so a pod's
arguments and its later variables refer to $(POD_NAMESPACE).
*/}}
{{- define "muster-etcd.namespaceVariable" -}}
{"name": "POD_NAMESPACE", "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.namespace"}}}
{{- end }}

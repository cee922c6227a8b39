{{- include "muster-etcd.read" . }}
{{- /* A test's pod. Takes a list: the root context, the suffix of its name, and its container. */}}
{{- define "muster-etcd.testPod" }}
{{- $root := first . }}
{{- $container := last . }}
{{- $agent := last (include "muster-etcd.pod" $root | fromJson).spec.initContainers }}
{{- $metadata := include "muster-etcd.hookPodMetadata" $root | fromYaml }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "muster-etcd.name" $root }}-{{ index . 1 }}
  namespace: {{ quote $root.Release.Namespace }}
  labels: {{ toJson $metadata.labels }}
  annotations:
    {{- range $key, $value := $metadata.annotations }}
    {{ quote $key }}: {{ quote $value }}
    {{- end }}
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "muster-etcd.hookPod" $root | nindent 2 }}
  {{- /* The pod gets no token. Policies forbid the default ServiceAccount. */}}
  serviceAccountName: {{ include "muster-etcd.name" $root }}-agent
  {{- $_ := set $container "env" (prepend ($container.env | default list) (include "muster-etcd.namespaceVariable" $root | fromJson)) }}
  {{- if ne $root.Values.tls.mode "Disabled" }}
  {{- $_ := set $container "volumeMounts" (list (dict "name" "tls" "mountPath" "/tls/agent" "readOnly" true)) }}
  volumes:
    - name: tls
      secret:
        secretName: {{ include "muster-etcd.secretName" (list $root "agent") | quote }}
  {{- end }}
  containers:
    - {{ pick $agent "resources" "securityContext" | merge $container | toJson }}
{{- end }}

{{- $pod := (include "muster-etcd.pod" . | fromJson).spec }}
{{- $secure := ne .Values.tls.mode "Disabled" }}
{{- $host := printf "%s.$(POD_NAMESPACE).svc" (include "muster-etcd.name" .) }}
{{- $url := printf "%s://%s:2379" (ternary "https" "http" $secure) $host }}
{{- $password := include "muster-etcd.password" . | fromJson }}

{{- /* etcdctl allows a login 2 s by default, which bcrypt exceeds in a member with little CPU. */}}
{{- $command := list "etcdctl" "endpoint" "health" "--cluster" "--dial-timeout=10s" "--command-timeout=20s" (print "--endpoints=" $url) }}
{{- if $secure }}{{ $command = concat $command (list "--cacert=/tls/agent/ca.crt" "--cert=/tls/agent/tls.crt" "--key=/tls/agent/tls.key") }}{{ end }}
{{- $health := dict "name" "etcdctl" "image" (first $pod.containers).image "command" $command }}
{{- with $password }}
{{- $_ := set $health "env" (list (dict "name" "ETCDCTL_USER" "value" "root") (dict "name" "ETCDCTL_PASSWORD" "valueFrom" (dict "secretKeyRef" .))) }}
{{- end }}
{{- include "muster-etcd.testPod" (list . "test" $health) }}

{{- /* etcdctl takes any password while authentication is off. */}}
{{- if $password }}
{{- $arguments := list "check-password" (print "--endpoint=" $url) }}
{{- if $secure }}{{ $arguments = concat $arguments (list "--tls-dir=/tls" (print "--tls-name=" $host)) }}{{ end }}
{{- include "muster-etcd.testPod" (list . "test-auth" (dict "name" "check" "image" (last $pod.initContainers).image "args" $arguments)) }}
{{- end }}

{{- include "muster-etcd.read" . }}
{{- $name := include "muster-etcd.name" . }}
{{- $pod := (include "muster-etcd.pod" . | fromJson).spec }}
{{- $agent := last $pod.initContainers }}
{{- $secure := ne .Values.tls.mode "Disabled" }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "muster-etcd.hookLabels" . }}
  annotations:
    {{- range $key, $value := include "muster-etcd.entries" (list . .Values.commonAnnotations .Values.upgradeCheck.podAnnotations) | fromJson }}
    {{ quote $key }}: {{ quote $value }}
    {{- end }}
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "muster-etcd.hookPod" . | nindent 2 }}
  automountServiceAccountToken: false
  containers:
    - name: etcdctl
      image: {{ quote (first $pod.containers).image }}
      command:
        - etcdctl
        - endpoint
        - health
        - --cluster
        - --endpoints={{ ternary "https" "http" $secure }}://{{ $name }}.{{ .Release.Namespace }}.svc:2379
        {{- if $secure }}
        - --cacert=/tls/ca.crt
        - --cert=/tls/tls.crt
        - --key=/tls/tls.key
        {{- end }}
      {{- with include "muster-etcd.password" . | fromJson }}
      env:
        - {name: ETCDCTL_USER, value: root}
        - {name: ETCDCTL_PASSWORD, valueFrom: {secretKeyRef: {{ toJson . }}}}
      {{- end }}
      resources: {{ toJson $agent.resources }}
      securityContext: {{ toJson $agent.securityContext }}
  {{- if $secure }}
      volumeMounts:
        - {name: tls, mountPath: /tls, readOnly: true}
  volumes:
    - name: tls
      secret:
        secretName: {{ include "muster-etcd.secretName" (list . "agent") | quote }}
  {{- end }}

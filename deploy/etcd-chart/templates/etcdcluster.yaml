{{- include "muster-etcd.read" . }}
{{- /* The EtcdCluster by which the operator takes the cluster over, with the settings of the values. */}}
{{- define "muster-etcd.etcdCluster" }}
{{- $etcd := include "muster-etcd.etcd" . | fromJson }}
{{- $claim := include "muster-etcd.claims" . | fromJsonArray | first }}
apiVersion: etcd.etcd.io/v1alpha1
kind: EtcdCluster
metadata:
  name: {{ include "muster-etcd.name" . | quote }}
spec:
  size: {{ int .Values.replicaCount }}
  version: {{ $etcd.version }}
  {{- if hasSuffix (printf ":v%s" $etcd.version) $etcd.image }}
  repository: {{ trimSuffix (printf ":v%s" $etcd.version) $etcd.image | quote }}
  {{- else }}
  image: {{ quote $etcd.image }}
  {{- end }}
  imagePullSecrets: {{ include "muster-etcd.pullSecrets" . }}
  etcdOptions: {{ toJson $etcd.options }}
  earlyCompaction: {{ ternary "Enabled" "Disabled" .Values.earlyCompaction }}
  {{- if eq (toString .Values.leaderChange) "Assisted" }}
  leaderChange: Assisted
  {{- end }}
  {{- if eq (toString .Values.sickMemberPolicy) "Report" }}
  sickMemberPolicy: Report
  {{- end }}
  {{- if eq (toString .Values.logFormat) "json" }}
  logFormat: JSON
  {{- end }}
  {{- with .Values.resources }}
  resources: {{ toJson . }}
  {{- end }}
  {{- with .Values.agent.resources }}
  agent:
    resources: {{ toJson . }}
  {{- end }}
  {{- if ne .Values.clusterDomain "cluster.local" }}
  clusterDomain: {{ quote .Values.clusterDomain }}
  {{- end }}
  inheritedMetadata:
    labels: {{ include "muster-etcd.entries" (list . .Values.commonLabels) }}
    annotations: {{ include "muster-etcd.entries" (list . .Values.commonAnnotations) }}
  podTemplate: {{ include "muster-etcd.podSettings" . }}
  storage:
    {{- with $claim }}
    size: {{ quote .spec.resources.requests.storage }}
    {{- with .spec.storageClassName }}
    storageClassName: {{ quote . }}
    {{- end }}
    {{- with omit .metadata "name" }}
    metadata: {{ toJson . }}
    {{- end }}
    {{- else }}
    ephemeral: {}
    {{- end }}
  service:
    metadata:
      annotations: {{ include "muster-etcd.entries" (list . .Values.service.annotations) }}
    spec: {{ include "muster-etcd.serviceSettings" . }}
  {{- if regexMatch "^[0-9]+$" (include "muster-etcd.text" .Values.pdb.maxUnavailable) }}
  podDisruptionBudget:
    maxUnavailable: {{ int .Values.pdb.maxUnavailable }}
  {{- end }}
  {{- with include "muster-etcd.password" . | fromJson }}
  auth:
    enabled: true
    rootPasswordFrom: {{ toJson . }}
  {{- end }}
  network:
    policy: {{ ternary "Enabled" "Disabled" .Values.networkPolicy.enabled }}
    {{- if eq (include "muster-etcd.admitted" .) "chosen" }}
    clientsFrom: {{ include "muster-etcd.clientsFrom" . }}
    {{- end }}
  tls:
    mode: {{ .Values.tls.mode }}
    {{- if ne .Values.tls.mode "Disabled" }}
    trust: Root
    {{- if not (include "muster-etcd.isMutual" .) }}
    clientCertificates: Ignored
    {{- end }}
    {{- range $field := list (ternary "issuerRef" "secretNames" (eq .Values.tls.mode "CertManager")) "dnsNames" "ipAddresses" }}
    {{- with get $.Values.tls $field }}
    {{ $field }}: {{ toJson . }}
    {{- end }}
    {{- end }}
    {{- end }}
{{- end }}
{{- if .Values.handOver }}
{{- include "muster-etcd.document" (list . (include "muster-etcd.etcdCluster" . | fromYaml)) }}
{{- end }}

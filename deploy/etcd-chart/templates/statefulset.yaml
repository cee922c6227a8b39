{{- include "muster-etcd.read" . }}
{{- define "muster-etcd.statefulSet" }}
{{- $name := include "muster-etcd.name" . }}
{{- $pod := include "muster-etcd.pod" . }}
{{- $claims := include "muster-etcd.claims" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $name }}
  labels: {{ (include "muster-etcd.objects" . | fromJson).record.metadata.labels | toJson }}
  annotations:
    etcd.etcd.io/chart-template: {{ sha256sum $pod | trunc 16 | quote }}
    etcd.etcd.io/chart-storage: {{ sha256sum $claims | trunc 16 | quote }}
    {{- /* The upgrade check of 0.6.0 reads this. */}}
    etcd.etcd.io/chart-version: {{ quote .Chart.Version }}
    {{- with .Values.tls.ownCA }}
    etcd.etcd.io/chart-ca: {{ . }}
    {{- end }}
    {{- /* The operator could not remove an annotation that Helm owns. */}}
    {{- if not .Values.handOver }}
    etcd.etcd.io/early-compaction: {{ ternary "Enabled" "Disabled" .Values.earlyCompaction }}
    {{- if eq (toString .Values.leaderChange) "Assisted" }}
    etcd.etcd.io/leader-change: Assisted
    {{- end }}
    {{- if eq (toString .Values.sickMemberPolicy) "Report" }}
    etcd.etcd.io/sick-member-policy: Report
    {{- end }}
    {{- end }}
spec:
  replicas: {{ int .Values.replicaCount }}
  serviceName: {{ $name }}-headless
  selector:
    matchLabels:
      etcd.etcd.io/cluster: {{ quote $name }}
  podManagementPolicy: Parallel
  {{- /*
  The default is a rolling update. If the chart declared that, a self-healing tool would undo the pause with which a member is
  repaired. The field stays, because the upgrade from a chart that declared it would otherwise remove a partition too.
  */}}
  updateStrategy: {}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  template: {{ $pod }}
  {{- if .Values.persistence.enabled }}
  volumeClaimTemplates: {{ $claims }}
  {{- end }}
{{- end }}
{{- include "muster-etcd.document" (list . (include "muster-etcd.statefulSet" . | fromYaml)) }}
{{- /* Helm does not show the notes of a subchart. */}}
{{- range .Warnings }}
# {{ . }}
{{- end }}

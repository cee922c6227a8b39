{{- include "muster-etcd.read" . }}
{{- define "muster-etcd.snapshots" }}
{{- $name := include "muster-etcd.name" . }}
{{- $job := .Values.disasterRecovery.cronjob }}
{{- $endpoints := list }}
{{- range until (int .Values.replicaCount) }}{{ $endpoints = append $endpoints (include "muster-etcd.podURL" (list $ . 2379)) }}{{ end }}
{{- $arguments := list (print "--cluster=$(POD_NAMESPACE)/" $name) (print "--endpoints=" (join "," $endpoints)) "--schedule=chart" (print "--keep-last=" (int $job.snapshotHistoryLimit)) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- /* A CronJob's name has at most 52 characters. */}}
  name: {{ ternary $name (print $name "-snapshotter") (gt (len $name) 40) | quote }}
spec:
  schedule: {{ quote $job.schedule }}
  {{- if not $endpoints }}
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: {{ int $job.historyLimit }}
  jobTemplate:
    {{- /* A Job without labels gets those of its pods, by which an operator finds its own Jobs. */}}
    metadata:
      labels: {app.kubernetes.io/name: muster-backup}
    spec:
      backoffLimit: 2
      {{- /* A pod that never starts would block all later snapshots. */}}
      activeDeadlineSeconds: 7200
      template:
        {{- include "muster-etcd.backupPod" (dict "root" . "command" "save" "arguments" $arguments "store" (include "muster-etcd.store" . | fromJson)) | nindent 8 }}
{{- end }}
{{- if .Values.disasterRecovery.enabled }}
{{- include "muster-etcd.document" (list . (include "muster-etcd.snapshots" . | fromYaml)) }}
{{- end }}

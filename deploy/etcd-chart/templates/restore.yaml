{{- include "muster-etcd.read" . }}
{{- /*
The Job that sends the snapshot to the first member, which the birth record keeps from starting without one. It is no hook, because
with --wait a hook would run only once the members are ready.
*/}}
{{- $start := .Values.startFromSnapshot }}
{{- if and $start.enabled (int .Values.replicaCount) }}
{{- $name := include "muster-etcd.name" . }}
{{- $store := ternary (include "muster-etcd.store" . | fromJson) (dict "claim" $start.existingClaim) (empty $start.existingClaim) }}
{{- $choice := print "--latest-of=" ($start.latestOf | default (printf "%s/%s" .Release.Namespace $name)) }}
{{- $file := include "muster-etcd.text" $start.snapshotFilename | splitn " instead of " 2 }}
{{- if $start.snapshotFilename }}{{ $choice = print "--key=" $file._0 }}{{ end }}
{{- /* A pinned source is compared with the cluster's own snapshots, which may be in another store. */}}
{{- $variables := dict }}
{{- $own := dict }}
{{- if include "muster-etcd.pin" . }}
{{- if and $start.existingClaim .Values.disasterRecovery.enabled }}{{ $own = include "muster-etcd.store" . | fromJson }}{{ end }}
{{- $variables = dict "MUSTER_OWN_NAME" (printf "%s/%s" .Release.Namespace $name) "MUSTER_INSTEAD_OF" $file._1 "MUSTER_OWN_STORE" (and $own ($own.url | default "file:///own")) }}
{{- end }}
{{- $status := include "muster-etcd.podURL" (list . 0 2382) | replace "https:" "http:" }}
{{- $arguments := list $choice (printf "--to=%s/snapshot" (include "muster-etcd.podURL" (list . 0 2386))) (printf "--unless-voter=%s/status" $status) }}
{{- $pod := include "muster-etcd.backupPod" (dict "root" . "command" "restore" "arguments" $arguments "store" $store "own" $own "variables" $variables) }}
{{- /* A Job's template is immutable, so corrected values give another Job. */}}
{{- $metadata := dict "name" (printf "%s-restore-%s" (trunc 46 $name) (sha256sum $pod | trunc 8)) "labels" (dict "app.kubernetes.io/name" "muster-backup") }}
{{- include "muster-etcd.document" (list . (dict "apiVersion" "batch/v1" "kind" "Job" "metadata" $metadata "spec" (dict "backoffLimit" 10000 "template" (fromYaml $pod)))) }}
{{- end }}

{{- include "muster-etcd.read" . }}
{{- /*
The Job that sends the snapshot to the first member, which the birth record keeps from starting without one. It is no hook, because
with --wait a hook would run only once the members are ready.
*/}}
{{- define "muster-etcd.restoreJob" }}
{{- $status := include "muster-etcd.podURL" (list .root 0 2382) | replace "https:" "http:" }}
{{- $founder := list (printf "--to=%s/snapshot" (include "muster-etcd.podURL" (list .root 0 2386))) (printf "--unless-voter=%s/status" $status) }}
{{- $pod := include "muster-etcd.backupPod" (set (set . "command" "restore") "arguments" (concat .arguments $founder)) }}
{{- /* A Job's template is immutable, so corrected values give another Job. */}}
{{- $name := printf "%s-%s-%s" (include "muster-etcd.name" .root | trunc 46) .purpose (sha256sum $pod | trunc 8) }}
{{- $metadata := dict "name" $name "labels" (dict "app.kubernetes.io/name" "muster-backup") }}
{{- include "muster-etcd.document" (list .root (dict "apiVersion" "batch/v1" "kind" "Job" "metadata" $metadata "spec" (dict "backoffLimit" 10000 "template" (fromYaml $pod)))) }}
{{- end }}

{{- $start := .Values.startFromSnapshot }}
{{- if and $start.enabled (int .Values.replicaCount) }}
{{- $ownName := print "$(POD_NAMESPACE)/" (include "muster-etcd.name" .) }}
{{- $own := include "muster-etcd.store" . | fromJson }}
{{- $source := include "muster-etcd.text" ($start.snapshotFilename | default $start.latestOf | default $ownName) | splitn " instead of " 2 }}
{{- $choice := print (ternary "--latest-of=" "--key=" (empty $start.snapshotFilename)) $source._0 }}
{{- $job := dict "root" . "purpose" "restore" "arguments" (list $choice) "store" (ternary $own (dict "claim" $start.existingClaim) (empty $start.existingClaim)) }}
{{- /* The newest data may be the end of a continuous backup, which is built on disk. */}}
{{- if $start.snapshotFilename }}{{ $_ := set $job "file" $source._0 }}{{ else }}{{ $_ := set $job "scratch" true }}{{ end }}

{{- /* A pinned source is compared with the cluster's own snapshots, which may be in another store. */}}
{{- if include "muster-etcd.pin" . }}
{{- $variables := dict "MUSTER_OWN_NAME" $ownName "MUSTER_INSTEAD_OF" $source._1 }}
{{- $_ := set $job "variables" $variables }}
{{- if and $start.existingClaim .Values.disasterRecovery.enabled (ne (toString $source._1) "any") }}
{{- if or $own.url (eq (tpl $own.claim .) (tpl $start.existingClaim .)) }}
{{- $_ := set $job "own" $own }}
{{- $_ := set $variables "MUSTER_OWN_STORE" ($own.url | default "file:///own") }}
{{- else }}
{{- /* A pod with both PVCs would stay Pending if they are in different zones. */}}
{{- $_ := set $variables "MUSTER_OWN_LISTED" "true" }}
{{- include "muster-etcd.restoreJob" (dict "root" . "purpose" "compare" "arguments" (list "--list-only" (print "--latest-of=" $ownName)) "store" $own) }}
{{- end }}
{{- end }}
{{- end }}
{{- include "muster-etcd.restoreJob" $job }}
{{- end }}

{{- /*
A cluster that would start empty gets the list of its own snapshots from this Job, and the newest data if an administrator asks for it.
The Job ends as soon as the first member votes. Only Helm itself can see that it is not needed.
*/}}
{{- if and (include "muster-etcd.checksStore" .) (int .Values.replicaCount) }}
{{- $name := include "muster-etcd.name" . }}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-birth") }}
{{- if ne (dig "data" "phase" "" $record) "formed" }}
{{- $job := dict "root" . "purpose" "compare" "arguments" (list (print "--latest-of=$(POD_NAMESPACE)/" $name)) "scratch" true "lists" true }}
{{- include "muster-etcd.restoreJob" (set $job "store" (include "muster-etcd.store" . | fromJson)) }}
{{- end }}
{{- end }}

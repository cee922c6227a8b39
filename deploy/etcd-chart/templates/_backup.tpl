{{/*
The template of a pod that runs muster-backup, as YAML. Takes a map with the root context, the command, its further arguments,
and the store as a url or as a claim with a subPath. A restore adds environment variables, the file that it names or else scratch space, and the cluster's own store if that is on the same PVC.
With lists, the pod starts without the store's Secret, so that it can report that.
*/}}
{{- define "muster-etcd.backupPod" -}}
{{- $root := .root }}
{{- $name := include "muster-etcd.name" $root }}
{{- $values := $root.Values.disasterRecovery }}
{{- $job := $values.cronjob }}
{{- $agent := $root.Values.agent.image }}
{{- $image := dict "registry" $agent.registry "repository" (regexReplaceAll "agent$" $agent.repository "backup") "tag" $agent.tag }}
{{- $arguments := concat (list .command (print "--store=" (.store.url | default "file:///backups"))) .arguments }}
{{- $own := .own | default dict }}
{{- $meshLabels := include "muster-etcd.meshSettings" (list $root $root.Values.podLabels) | fromJson }}
{{- $meshAnnotations := include "muster-etcd.meshSettings" (list $root $root.Values.podAnnotations) | fromJson }}
{{- $secrets := dict }}
{{- $variables := .variables | default dict | deepCopy }}
{{- with $values.existingSecret }}
{{- $_ := set $secrets "store" (tpl . $root) }}
{{- $arguments = append $arguments "--settings=/etc/muster/store" }}
{{- end }}
{{- if ne $root.Values.tls.mode "Disabled" }}
{{- $_ := set $secrets "certificates" (include "muster-etcd.secretName" (list $root "agent")) }}
{{- $arguments = concat $arguments (list "--certificates=/etc/muster/certificates" (printf "--server-name=%s.$(POD_NAMESPACE).svc" $name)) }}
{{- end }}
{{- if not (include "muster-etcd.isMutual" $root) }}
{{- with include "muster-etcd.password" $root | fromJson }}
{{- $_ := set $secrets "root" .name }}
{{- $file := print "/etc/muster/root/" .key }}
{{- if eq $.command "save" }}{{ $arguments = append $arguments (print "--password-file=" $file) }}{{ else }}{{ $_ := set $variables "MUSTER_PASSWORD_FILE" $file }}{{ end }}
{{- end }}
{{- end }}
{{- if eq (toString $root.Values.logFormat) "json" }}{{ $arguments = append $arguments "--log-format=json" }}{{ end }}
{{- $pod := include "muster-etcd.hookPod" $root | fromYaml }}
{{- range $field, $value := pick $job "nodeSelector" "tolerations" "serviceAccountName" }}{{ with $value }}{{ $_ := set $pod $field . }}{{ end }}{{ end }}
{{- /* A restore is retried in its pod, so that its log stays in one place. */}}
{{- if eq .command "restore" }}{{ $_ := set $pod "restartPolicy" "OnFailure" }}{{ end -}}
metadata:
  labels: {{ include "muster-etcd.entries" (list $root $root.Values.commonLabels $meshLabels $job.podLabels (dict "app.kubernetes.io/name" "muster-backup" "etcd.etcd.io/backup-of" $name)) }}
  annotations: {{ include "muster-etcd.entries" (list $root $root.Values.commonAnnotations $meshAnnotations $job.podAnnotations) }}
spec:
  {{- toYaml $pod | nindent 2 }}
  {{- /* Only the cluster's own store changes its owner. Another cluster may be saving to any other. */}}
  {{- $isOwnClaim := and $values.enabled .store.claim (eq (tpl .store.claim $root) (tpl ($values.pvc.existingClaim | default "") $root)) }}
  {{- if and $root.Values.volumePermissions.enabled $isOwnClaim }}
  initContainers: [{{ include "muster-etcd.storePermissions" . }}]
  {{- end }}
  containers:
    - name: {{ .command }}
      image: {{ include "muster-etcd.image" (list $root (mergeOverwrite $image ($values.image | default dict))) | quote }}
      args: {{ toJson $arguments }}
      env:
        - {{ include "muster-etcd.namespaceVariable" $root }}
        - {name: MUSTER_PIN, value: {{ include "muster-etcd.pin" $root | default "none" | quote }}}
        {{- range $variable, $value := $variables }}
        {{- if $value }}
        - {name: {{ $variable }}, value: {{ quote $value }}}
        {{- end }}
        {{- end }}
      resources: {{ include "muster-etcd.resources" $job.resources | fromJson | default (dict "requests" (dict "cpu" "10m" "memory" "64Mi") "limits" (dict "cpu" "2" "memory" "256Mi")) | toJson }}
      securityContext: {{ (first (include "muster-etcd.objects" $root | fromJson).pod.spec.containers).securityContext | toJson }}
      volumeMounts:
        {{- if .store.claim }}
        - {name: backups, mountPath: /backups, subPath: {{ .store.subPath | default "" | quote }}}
        {{- end }}
        {{- if $own.claim }}
        - {name: backups, mountPath: /own, subPath: {{ $own.subPath | default "" | quote }}}
        {{- end }}
        {{- if .scratch }}
        - {name: scratch, mountPath: /tmp}
        {{- end }}
        {{- range $folder, $_ := $secrets }}
        - {name: {{ $folder }}, mountPath: /etc/muster/{{ $folder }}, readOnly: true}
        {{- end }}
  volumes:
    {{- with .store.claim }}
    - {name: backups, persistentVolumeClaim: {claimName: {{ tpl . $root | quote }}}}
    {{- end }}
    {{- if .scratch }}
    - {name: scratch, emptyDir: {}}
    {{- end }}
    {{- range $folder, $secret := $secrets }}
    - {name: {{ $folder }}, secret: {secretName: {{ quote $secret }}{{ if and $.lists (eq $folder "store") }}, optional: true{{ end }}}}
    {{- end }}
{{- end }}

{{/*
The init container of volumePermissions for the cluster's own PVC, as JSON. Takes the map of muster-etcd.backupPod.

Other programs may use that PVC, so only the cluster's folder changes its owner. A share may refuse chown although everyone can write to
it. A new folder is then removed again, and muster-backup creates it.
*/}}
{{- define "muster-etcd.storePermissions" -}}
{{- $root := .root }}
{{- $container := include "muster-etcd.volumePermissions" $root | fromYaml }}
{{- $owner := include "muster-etcd.volumeOwner" $root }}
{{- $script := list `for folder in "$2" "$2/$3"; do if mkdir "$folder" 2>/dev/null; then chown "$1" "$folder" || rmdir "$folder"; fi; done` `chown -R "$1" "$2/$3"` }}
{{- $arguments := list $owner "/data/$(POD_NAMESPACE)" (include "muster-etcd.name" $root) }}
{{- $mounts := list (dict "name" "backups" "mountPath" "/data" "subPath" ($root.Values.disasterRecovery.pvc.subPath | default "")) }}
{{- /* etcdctl saves a file that only its user can read. */}}
{{- with .file }}
{{- $script = append $script `[ -f "$4" ] && chgrp "${1#*:}" "$4" && chmod g+r "$4"` }}
{{- $arguments = append $arguments (print "/source/" .) }}
{{- $mounts = append $mounts (dict "name" "backups" "mountPath" "/source" "subPath" ($.store.subPath | default "")) }}
{{- $capabilities := $container.securityContext.capabilities }}
{{- $_ := set $capabilities "add" (append $capabilities.add "FOWNER") }}
{{- end }}
{{- $_ := set $container "command" (concat (list "sh" "-c" (append $script "true" | join "\n") "sh") $arguments) }}
{{- $_ := set $container "env" (list (include "muster-etcd.namespaceVariable" $root | fromJson)) }}
{{- $_ := set $container "volumeMounts" $mounts }}
{{- toJson $container }}
{{- end }}

{{/*
The store of the scheduled snapshots, as JSON for muster-etcd.backupPod.
*/}}
{{- define "muster-etcd.store" -}}
{{- with .Values.disasterRecovery }}{{ dict "url" .url "claim" .pvc.existingClaim "subPath" .pvc.subPath | toJson }}{{ end }}
{{- end }}

{{/*
Whether a new cluster would start empty, and first has its own store listed. It is empty if not.
*/}}
{{- define "muster-etcd.checksStore" -}}
{{- with .Values }}
{{- if and .disasterRecovery.enabled (not (or .disasterRecovery.startEmpty .startFromSnapshot.enabled .adoptVolumes)) }}true{{ end }}
{{- end }}
{{- end }}

{{/*
The data that startFromSnapshot names; empty for the cluster's own latest snapshot. Each snapshot records it, which shows a later
restore that it was left in the values.
*/}}
{{- define "muster-etcd.pin" -}}
{{- $start := .Values.startFromSnapshot }}
{{- $cluster := include "muster-etcd.text" $start.latestOf | splitList " instead of " | first }}
{{- if not $start.enabled }}
{{- else if $start.snapshotFilename }}{{ include "muster-etcd.text" $start.snapshotFilename | splitList " instead of " | first }}
{{- else if and $cluster (ne $cluster (printf "%s/%s" .Release.Namespace (include "muster-etcd.name" .))) }}{{ $cluster }}
{{- else if $start.existingClaim }}{{ tpl $start.existingClaim . }}
{{- end }}
{{- end }}

{{/*
The URL of a member, for the arguments of a pod that has POD_NAMESPACE. Takes a list: the root context, the ordinal, and the port.
*/}}
{{- define "muster-etcd.podURL" -}}
{{- $root := first . }}
{{- $name := include "muster-etcd.name" $root }}
{{- ternary "http" "https" (eq $root.Values.tls.mode "Disabled") }}://{{ $name }}-{{ index . 1 }}.{{ $name }}-headless.$(POD_NAMESPACE).svc:{{ last . }}
{{- end }}

{{- define "muster-etcd.findings.backup" -}}
{{- $saving := .Values.disasterRecovery }}
{{- $start := .Values.startFromSnapshot }}
{{- $store := include "muster-etcd.store" . | fromJson }}
{{- $old := print (include "muster-etcd.name" .) "-snapshotter" }}
{{- if not (or $saving.enabled (and $start.enabled (not $start.existingClaim))) }}
{{- else if not (or $store.url $store.claim) }}
REFUSED: VALUES.{{ ternary "disasterRecovery" "startFromSnapshot" $saving.enabled }} needs a store that outlives the release, so this chart creates no PVC. Put a bucket into disasterRecovery.url, or name a PVC{{ if not $saving.enabled }} in startFromSnapshot.existingClaim{{ end }}. It must hold two snapshots more than disasterRecovery.cronjob.snapshotHistoryLimit. To keep that of Bitnami's chart, run `kubectl --namespace {{ .Release.Namespace }} annotate pvc {{ $old }} helm.sh/resource-policy=keep`, and set VALUES.disasterRecovery.pvc.existingClaim={{ $old }}
{{- else if and $store.url $store.claim }}
REFUSED: VALUES.disasterRecovery has both a url and a PVC. To use the bucket, set VALUES.disasterRecovery.pvc.existingClaim=null
{{- else if and $store.url (not (regexMatch "^(s3|gs|az)://[^/]" (toString $store.url))) }}
REFUSED: VALUES.disasterRecovery.url must begin with s3://, gs:// or az://. The address of an S3 server goes into AWS_ENDPOINT in existingSecret. For example, set VALUES.disasterRecovery.url=s3://bucket/prefix
{{- end }}
{{- if and (or $store.url $store.claim) (not $saving.enabled) (not $start.enabled) }}
WARNING: VALUES.disasterRecovery has a store, but no snapshots are saved without disasterRecovery.enabled.
{{- end }}
{{- if and (or $start.snapshotFilename $start.latestOf $start.existingClaim) (not $start.enabled) }}
WARNING: VALUES.startFromSnapshot names a snapshot, but a new cluster starts empty without startFromSnapshot.enabled.
{{- end }}
{{- if include "muster-etcd.pin" . }}
WARNING: VALUES.startFromSnapshot names a fixed source. Once the cluster is ready, {{ if or $store.url $store.claim }}keep only enabled there, so that the next restore takes the latest snapshot{{ else }}remove startFromSnapshot, or a reinstall restores the same data again{{ end }}.{{ if $start.existingClaim }} Do so before you delete the PVC in existingClaim, or the restore Job of a later upgrade stays Pending.{{ end }}
{{- end }}
{{- /* A misspelled key would choose another snapshot or schedule. */}}
{{- range $group, $known := dict "disasterRecovery" "url existingSecret image pvc cronjob startEmpty" "startFromSnapshot" "existingClaim snapshotFilename latestOf" }}
{{- range $key, $value := ternary (omit (get $.Values $group) "enabled") dict (get $.Values $group).enabled }}
{{- if and $value (not (has $key (splitList " " $known))) }}
REFUSED: VALUES.{{ $group }} has no value {{ $key }}, only {{ replace " " ", " $known }}. Correct it, or set VALUES.{{ $group }}.{{ $key }}=null
{{- end }}
{{- end }}
{{- end }}
{{- if $saving.enabled }}
{{- if not $start.enabled }}
WARNING: VALUES.disasterRecovery restores no snapshot by itself. After a lost quorum, run kubectl muster recover. {{ if $saving.startEmpty }}With startEmpty, a new cluster starts empty whatever the store has.{{ else }}A new cluster waits if the store has data of this name, and kubectl muster why has the commands.{{ end }}
{{- end }}
{{- if not (regexMatch "^[1-9][0-9]*$" (include "muster-etcd.text" $saving.cronjob.snapshotHistoryLimit)) }}
REFUSED: VALUES.disasterRecovery.cronjob.snapshotHistoryLimit must be 1 or more. For example, set VALUES.disasterRecovery.cronjob.snapshotHistoryLimit=48
{{- end }}
{{- end }}
{{- if $start.enabled }}
{{- if .Values.adoptVolumes }}
REFUSED: VALUES.adoptVolumes and startFromSnapshot name different data. To keep that of the PVCs, set VALUES.startFromSnapshot.enabled=false
{{- end }}
{{- if and $start.latestOf (or $start.snapshotFilename (not (regexMatch "^[^/ ]+/[^/ ]+( instead of [^ ]+)?$" (toString $start.latestOf)))) }}
REFUSED: VALUES.startFromSnapshot.latestOf must be NAMESPACE/NAME or "NAMESPACE/NAME instead of any", and excludes snapshotFilename. Correct that, or set VALUES.startFromSnapshot.latestOf=null
{{- end }}
{{- end }}
{{- range list "disasterRecovery" "startFromSnapshot" }}
{{- if and $.Values.handOver (get $.Values .).enabled }}
REFUSED: VALUES.handOver does not carry {{ . }} over. Create an EtcdBackupSchedule with the same store afterwards, and set VALUES.{{ . }}.enabled=false
{{- end }}
{{- end }}
{{- if and (or $start.enabled $saving.enabled) (not (hasSuffix "agent" .Values.agent.image.repository)) (not ($saving.image).repository) }}
REFUSED: VALUES.agent.image.repository does not show where the backup image is. For example, set VALUES.disasterRecovery.image.repository=backup
{{- end }}
{{- end }}

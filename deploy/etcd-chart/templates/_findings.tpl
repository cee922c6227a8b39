{{/*
The templates in this file find the values that would not get what they ask for. Each finding is a line that begins with REFUSED or
WARNING. VALUES. stands for the prefix of this chart's values in a parent.
*/}}
{{- define "muster-etcd.findings" -}}
{{- range list "unsupported" "cluster" "images" "flags" "pods" "network" "policy" "leftovers" "tls" "password" "backup" }}
{{ include (print "muster-etcd.findings." .) $ | replace "VALUES." (include "muster-etcd.prefix" $) }}
{{- end }}
{{- end }}

{{/*
Applies files/unsupported.yaml. It prints no value, because some are passwords.
*/}}
{{- define "muster-etcd.findings.unsupported" -}}
{{- $off := list "" "false" "0" "Disabled" }}
{{- range $outcome, $entries := .Files.Get "files/unsupported.yaml" | fromYaml }}
{{- range $entry := $entries }}
{{- $isOff := and .when (has (include "muster-etcd.valueAt" (list $ .when)) $off) }}
{{- $isOverruled := and .unless (not (has (include "muster-etcd.valueAt" (list $ .unless)) $off)) }}
{{- $only := include "muster-etcd.text" .only }}
{{- range $path := ternary .values list (not (or $isOff $isOverruled)) }}
{{- $text := include "muster-etcd.valueAt" (list $ $path) }}
{{- if has $text (ternary $off (list "" $only) (empty $only)) }}
{{- else if eq $outcome "refused" }}
REFUSED: VALUES.{{ $path }} is not supported{{ with $only }}, except as {{ . }}{{ end }}. {{ tpl $entry.instead $ }} To continue, set {{ tpl ($entry.set | default "") $ | default (printf "VALUES.%s=%s" $path ($only | default (ternary "false" "null" (eq $text "true")))) }}
{{- else }}
WARNING: VALUES.{{ $path }} is ignored. {{ $entry.instead }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "muster-etcd.findings.cluster" -}}
{{- $values := .Values }}
{{- $name := include "muster-etcd.name" . }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) }}
REFUSED: The cluster's name {{ quote $name }} needs at most 52 lowercase letters, digits and hyphens, and a letter first. For example, set VALUES.fullnameOverride=etcd
{{- end }}
{{- /* Helm ignores the kubeVersion of a subchart. Without a cluster, some builds of it claim v1.20.0. */}}
{{- $kubernetes := .Capabilities.KubeVersion.Version }}
{{- if and (ne $kubernetes "v1.20.0") (semverCompare "<1.29.0-0" $kubernetes) }}
REFUSED: The agent is a native sidecar, which needs Kubernetes 1.29 or later, and this is {{ $kubernetes }}. With helm template, pass --kube-version.
{{- end }}
{{- /* The default of replicaCount cannot be told from a 3 that somebody wrote, and an adoption must not skip a volume. */}}
{{- $old := include "muster-etcd.oldReplicaCount" . }}
{{- if has $old (list "" (include "muster-etcd.text" $values.replicaCount)) }}
{{- else if or $values.adoptVolumes (ne (int $values.replicaCount) 3) (not (regexMatch "^[1-9]$" $old)) }}
REFUSED: VALUES.statefulset.replicaCount is {{ $old }}, but replicaCount is {{ $values.replicaCount }}. Put the number of members into replicaCount, and set VALUES.statefulset.replicaCount=null
{{- else }}
WARNING: VALUES.statefulset.replicaCount sets the number of members to {{ $old }}. To scale with replicaCount, set the former to null.
{{- end }}
{{- if and $values.adoptVolumes (not $values.persistence.enabled) }}
REFUSED: VALUES.adoptVolumes needs PVCs, so set VALUES.persistence.enabled=true
{{- end }}
{{- if and $values.adoptVolumes (not $values.bitnamiLabels) }}
WARNING: VALUES.bitnamiLabels is not set, so after a rollback to Bitnami's chart its Services would select no pod.
{{- end }}
{{- if and $values.handOver (eq (include "muster-etcd.storageClass" .) "-") }}
REFUSED: VALUES.handOver needs a StorageClass, because an EtcdCluster cannot ask for PVCs without one. Restore a snapshot into a new EtcdCluster instead, and set VALUES.handOver=false
{{- end }}
{{- if not (has $values.logFormat (list nil "" "text" "json")) }}
WARNING: VALUES.logFormat is ignored, because it is neither text nor json.
{{- end }}
{{- end }}

{{/*
Helm merges a parent's image with this chart's, which can give a reference that nobody has named. A mirror has the same form, so
only references that are known not to work are refused.
*/}}
{{- define "muster-etcd.findings.images" -}}
{{- $image := .Values.image }}
{{- $etcd := include "muster-etcd.etcd" . | fromJson }}
{{- $tag := get (.Files.Get "files/null.yaml" | fromYaml) "image.tag" }}
{{- $own := print "Use etcd's own image, in the minor version of your data or the next. For example, set VALUES.image.registry=gcr.io,VALUES.image.repository=etcd-development/etcd,VALUES.image.tag=" $tag }}
{{- if $image.digest }}{{ $own = print $own ",VALUES.image.digest=null" }}{{ end }}
{{- $hasOurTag := and (not $etcd.upstream) (eq $image.tag $tag) (not $image.digest) }}
{{- if regexMatch "(^|/)bitnami[a-z]*/" $image.repository }}
REFUSED: VALUES.image.repository is {{ $image.repository }}, but this chart does not run Bitnami's image or scripts. {{ $own }}
{{- else if or (not $etcd.version) (and $etcd.upstream (not (regexMatch "^v[0-9.]+(-arm64|-amd64|-ppc64le|-s390x)?$" $image.tag))) }}
REFUSED: VALUES.image.tag is {{ $image.tag }}, which names no etcd release from 3.5.11 to 3.7 in {{ $image.repository }}. {{ $own }}
{{- else if and $hasOurTag (regexMatch "^(docker[.]io/)?(api7|greptime|milvusdb|openebs)/etcd:" $etcd.image) }}
REFUSED: VALUES.image.repository is {{ $image.repository }}, a rebuild of Bitnami's image, but image.tag is this chart's default. {{ $own }}
{{- else if and (hasPrefix "docker.io/etcd-development/" $etcd.image) (not (.Values.global).imageRegistry) }}
REFUSED: VALUES.image.registry is docker.io, where etcd publishes no image, so set VALUES.image.registry=gcr.io,VALUES.image.repository=etcd-development/etcd
{{- else if $hasOurTag }}
WARNING: VALUES.image.tag is this chart's default, but image.repository is not. Check that {{ $etcd.image }} exists.
{{- else if regexMatch "-(debian-|r[0-9]+$)" $image.tag }}
WARNING: VALUES.image.tag looks like a rebuild of Bitnami's image, whose scripts do not run. {{ $own }}
{{- end }}
{{- range list "agent.image" "disasterRecovery.image" }}
{{- if regexMatch "^v?0[.][0-5]([.]|$)" (include "muster-etcd.valueAt" (list $ (print . ".tag"))) }}
REFUSED: VALUES.{{ . }}.tag is older than 0.6.0, which this chart needs, so set VALUES.{{ . }}.tag=null,VALUES.{{ . }}.digest=null
{{- end }}
{{- end }}
{{- with .Values.volumePermissions }}
{{- if and .enabled (eq .image.tag "1.37") (not .image.digest) (regexMatch "(os|bitnami)-shell$" .image.repository) }}
REFUSED: VALUES.volumePermissions.image.repository is {{ .image.repository }}, but the tag is that of busybox. Name its tag too, or set VALUES.volumePermissions.image.repository=library/busybox
{{- end }}
{{- end }}
{{- end }}

{{- define "muster-etcd.findings.flags" -}}
{{- $table := .Files.Get "files/flags.yaml" | fromYaml }}
{{- range .Values.extraEnvVars }}
{{- $flag := include "muster-etcd.flagOf" .name }}
{{- if not $flag }}
{{- else if and (hasPrefix "root-password" $flag) (or .value .valueFrom) }}
REFUSED: VALUES.extraEnvVars has {{ .name }}, which only Bitnami's scripts read. To keep that password, use `--set VALUES.auth.rbac.create=true,
{{- with (.valueFrom).secretKeyRef }}VALUES.auth.rbac.existingSecret={{ .name }},VALUES.auth.rbac.existingSecretPasswordKey={{ .key }}
{{- else }}VALUES.auth.rbac.rootPassword="${ETCD_ROOT_PASSWORD:?}"{{ if $.Values.auth.rbac.existingSecret }},VALUES.auth.rbac.existingSecret=null{{ end }}
{{- end }}` in place of the variable.
{{- else if and (hasSuffix "client-cert-auth" $flag) (eq $.Values.tls.mode "Disabled") (ne (toString .value) "false") }}
REFUSED: VALUES.extraEnvVars has {{ .name }}, which the agent sets. To go on demanding certificates, use VALUES.tls.mode in place of the variable.
{{- else if regexMatch $table.owned (print "--" $flag) }}
REFUSED: VALUES.extraEnvVars has {{ .name }}, which the agent sets. Write the list without it.
{{- else if not (has $flag $table.known) }}
REFUSED: VALUES.extraEnvVars has {{ .name }}, but etcd has no flag --{{ $flag }}, and Bitnami's scripts do not run. Write the list without it. A flag of a later etcd goes into etcdOptions.
{{- else if .valueFrom }}
REFUSED: VALUES.extraEnvVars has {{ .name }} with valueFrom, but it becomes a flag. Give it a value.
{{- end }}
{{- end }}
{{- range .Values.etcdOptions }}
{{- if regexMatch $table.owned . }}
REFUSED: VALUES.etcdOptions has {{ . }}, which the agent sets. Write the list without it.
{{- end }}
{{- end }}
{{- end }}

{{- define "muster-etcd.findings.pods" -}}
{{- $own := (include "muster-etcd.objects" . | fromJson).podWithTLS }}
{{- $labels := include "muster-etcd.podLabels" . | fromJson }}
{{- range $field := list "commonLabels" "podLabels" }}
{{- range $key, $value := include "muster-etcd.entries" (list $ (get $.Values $field | default dict)) | fromJson }}
{{- if hasPrefix "etcd.etcd.io/" $key }}
REFUSED: VALUES.{{ $field }} has {{ $key }}, which Muster sets. Choose another key.
{{- else if and (hasKey $own.metadata.labels $key) (ne $value (get $labels $key)) }}
WARNING: VALUES.{{ $field }} cannot change the pods' label {{ $key }}, which is {{ get $labels $key }}. See bitnamiLabels.
{{- end }}
{{- end }}
{{- end }}
{{- $grace := include "muster-etcd.graceSeconds" . }}
{{- if not $grace }}
REFUSED: VALUES.terminationGracePeriodSeconds is not a number of seconds. For example, set VALUES.terminationGracePeriodSeconds=120
{{- else if has (atoi $grace) (untilStep 1 30 1) }}
WARNING: VALUES.terminationGracePeriodSeconds is below 30, so a member may be killed before it has left.
{{- end }}
{{- $containers := list "agent" "etcd" (ternary "volume-permissions" "" (not (empty .Values.volumePermissions.enabled))) }}
{{- $volumes := list "data" "muster-password" }}
{{- range $own.spec.volumes }}{{ $volumes = append $volumes .name }}{{ end }}
{{- range $field, $taken := dict "extraVolumes" $volumes "initContainers" $containers "sidecars" $containers }}
{{- range get $.Values $field | default list }}
{{- if has .name $taken }}
REFUSED: VALUES.{{ $field }} has the name {{ .name }}, which the chart uses. Choose another name.
{{- end }}
{{- end }}
{{- end }}
{{- range .Values.extraVolumes | default list }}{{ $volumes = append $volumes .name }}{{ end }}
{{- range concat (list (dict "name" "etcd" "volumeMounts" .Values.extraVolumeMounts)) (.Values.initContainers | default list) (.Values.sidecars | default list) }}
{{- $container := .name }}
{{- range .volumeMounts }}
{{- if not (has .name $volumes) }}
REFUSED: The container {{ $container }} mounts the volume {{ .name }}, which the pod does not have. Add it to VALUES.extraVolumes.
{{- end }}
{{- end }}
{{- end }}
{{- $theirs := merge (include "muster-etcd.bitnamiLabels" . | fromJson) $labels }}
{{- range (.Values.affinity | default dict).podAffinity }}
{{- range . }}
{{- if include "muster-etcd.selectsOnly" (list . $theirs $labels) }}
WARNING: VALUES.affinity.podAffinity selects Bitnami's labels. If it means this cluster's pods, set VALUES.bitnamiLabels=true
{{- end }}
{{- end }}
{{- end }}
{{- range $mount := .Values.extraVolumeMounts | default list }}
{{- $folder := toString .mountPath | clean | printf "%s/" }}
{{- range (first $own.spec.containers).volumeMounts }}
{{- if hasPrefix (print .mountPath "/") $folder }}
REFUSED: VALUES.extraVolumeMounts has {{ $mount.mountPath }}, which would hide files in {{ .mountPath }}. Choose another mountPath.
{{- end }}
{{- end }}
{{- end }}
{{- range list "containerSecurityContext.runAsUser" "containerSecurityContext.runAsGroup" }}
{{- if and $.Values.containerSecurityContext.enabled (not (regexMatch "^[0-9]*$" (include "muster-etcd.valueAt" (list $ .)))) }}
REFUSED: VALUES.{{ . }} is not a number. For the default, set VALUES.{{ . }}=null
{{- end }}
{{- end }}
{{- if and .Values.containerSecurityContext.enabled (eq (include "muster-etcd.text" .Values.containerSecurityContext.runAsUser) "0") }}
WARNING: VALUES.containerSecurityContext.runAsUser is ignored, because it is 0. To run as root, set it in podSecurityContext.
{{- end }}
{{- range list "pdb.maxUnavailable" "pdb.minAvailable" }}
{{- if and $.Values.pdb.create (not (regexMatch "^([0-9]+%?)?$" (include "muster-etcd.valueAt" (list $ .)))) }}
REFUSED: VALUES.{{ . }} is neither a number nor a percentage. For the default, set VALUES.{{ . }}=null
{{- end }}
{{- end }}
{{- end }}

{{- define "muster-etcd.findings.network" -}}
{{- if and (ne .Values.service.type "ClusterIP") (not (regexMatch "^[0-9]*$" (include "muster-etcd.valueAt" (list . "service.nodePorts.client")))) }}
WARNING: VALUES.service.nodePorts.client is not a number, so Kubernetes chooses the port.
{{- end }}
{{- end }}

{{/*
What the values lose when they are normalized.
*/}}
{{- define "muster-etcd.findings.types" -}}
{{- range $group, $switch := dict "disasterRecovery" "enabled" "startFromSnapshot" "enabled" }}
{{- if eq (include "muster-etcd.valueAt" (list $ $group)) "true" }}
WARNING: VALUES.{{ $group }} is ignored, because the switch is {{ $group }}.{{ $switch }}.
{{- end }}
{{- end }}
{{- if regexMatch `"(root|previousRoot)Password":-?[0-9]` (toJson .Values.auth) }}
WARNING: VALUES.auth.rbac has a number as a password. Quote it, because YAML changes numbers with a leading zero or many digits.
{{- end }}
{{- end }}

{{- include "muster-etcd.read" . }}
{{- /*
The check before an upgrade or a rollback. A rollback runs the hooks of its target revision, so the override leaves that hook in place.
The check has its own account, because the release may not have the agents' yet.
*/}}
{{- $name := include "muster-etcd.name" . }}
{{- $etcd := include "muster-etcd.etcd" . | fromJson }}
{{- $pod := include "muster-etcd.pod" . }}
{{- $agent := last (fromJson $pod).spec.initContainers }}
{{- $credentials := include "muster-etcd.checkCredentials" . | fromJson }}
{{- $env := prepend $credentials.env (include "muster-etcd.namespaceVariable" . | fromJson) }}
{{- range include "muster-etcd.claims" . | fromJsonArray }}{{ $env = append $env (dict "name" "MUSTER_PVC_SPEC" "value" (toJson .spec)) }}{{ end }}
{{- /* With an existing Secret, the check decides whether Helm keeps the one that an earlier revision has written. */}}
{{- $existingSecret := ternary (tpl (.Values.auth.rbac.existingSecret | default "") .) "" .Values.auth.rbac.create }}
{{- if eq $existingSecret $name }}{{ $env = append $env (dict "name" "MUSTER_KEEP_SECRET" "value" "true") }}{{ end }}
{{- if .Values.tls.ownCA }}{{ $env = append $env (dict "name" "MUSTER_OWN_CA" "value" "true") }}{{ end }}
{{- if eq .Values.tls.clientCertificates "Ignored" }}{{ $env = append $env (dict "name" "MUSTER_PASSWORD_ONLY" "value" "true") }}{{ end }}
{{- /* Without lookup, as with Argo CD, the chart cannot keep a policy that an earlier release has created unasked. */}}
{{- $dropsPolicy := and .Values.networkPolicy.enabled (eq (include "muster-etcd.admitted" .) "none") }}
{{- if $dropsPolicy }}{{ $env = append $env (dict "name" "MUSTER_DROPS_POLICY" "value" "true") }}{{ end }}
{{- /* The check gets its token as the agents do. */}}
{{- $volumes := $credentials.volumes }}
{{- $mounts := $credentials.volumeMounts }}
{{- /* The check only asks which of the CA's Secret and those of its certificates exist, so it gets no key. */}}
{{- with .Values.tls.ownCA }}
{{- $secrets := dict "ca" . }}
{{- range $holder, $certificate := (include "muster-etcd.objects" $ | fromJson).certificates }}{{ $_ := set $secrets $holder $certificate.spec.secretName }}{{ end }}
{{- $sources := list }}
{{- range $path, $secret := $secrets }}
{{- $sources = append $sources (dict "secret" (dict "name" $secret "optional" true "items" (list (dict "key" "tls.crt" "path" $path)))) }}
{{- end }}
{{- $volumes = append $volumes (dict "name" "issued" "projected" (dict "sources" $sources)) }}
{{- $mounts = append $mounts (dict "name" "issued" "mountPath" "/etc/muster/issued" "readOnly" true) }}
{{- end }}
{{- $generated := (include "muster-etcd.objects" . | fromJson).pod.spec }}
{{- range $generated.volumes }}{{ if eq .name "token" }}{{ $volumes = append $volumes . }}{{ end }}{{ end }}
{{- range (first $generated.initContainers).volumeMounts }}{{ if eq .name "token" }}{{ $mounts = append $mounts . }}{{ end }}{{ end }}
{{- $metadata := include "muster-etcd.hookPodMetadata" . | fromYaml }}
{{- /* To end an outage, the check deletes the StatefulSet and its pods. */}}
{{- define "muster-etcd.checkMetadata" -}}
name: {{ include "muster-etcd.name" . }}-check
namespace: {{ quote .Release.Namespace }}
labels: {{ include "muster-etcd.hookLabels" . }}
annotations:
  {{- range $key, $value := include "muster-etcd.entries" (list . .Values.commonAnnotations) | fromJson }}
  {{ quote $key }}: {{ quote $value }}
  {{- end }}
  helm.sh/hook: {{ ternary "pre-rollback" "pre-upgrade,pre-rollback" .Values.upgradeCheck.override }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
{{- /* The release's own Secret still has the old password while the check runs. */}}
{{- if and .Values.auth.rbac.create (not .Values.auth.rbac.existingSecret) }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "muster-etcd.checkMetadata" . | nindent 2 }}
data: {{ include "muster-etcd.passwordData" . }}
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "muster-etcd.checkMetadata" . | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "muster-etcd.checkMetadata" . | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ quote $name }}]
    verbs:
      - get
      {{- if .Values.persistence.enabled }}
      - delete
      {{- end }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ $name }}-birth]
    verbs: [get]
  {{- /* A move deletes Bitnami's Secret even if adoptVolumes is forgotten. */}}
  {{- if or .Values.adoptVolumes .Values.bitnamiLabels $existingSecret }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ quote $name }}]
    verbs: [get]
  {{- end }}
  {{- if $existingSecret }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ quote $name }}]
    verbs: [patch]
  {{- end }}
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ range until 9 }}{{ $name }}-{{ . }}, {{ end }}]
    verbs:
      - get
      {{- if .Values.persistence.enabled }}
      - delete
      {{- end }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [{{ range until 9 }}data-{{ $name }}-{{ . }}, {{ end }}]
    verbs: [get]
  {{- if $dropsPolicy }}
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    resourceNames: [{{ $name }}-members]
    verbs: [get]
  {{- end }}
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "muster-etcd.checkMetadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-check
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-check
    namespace: {{ quote .Release.Namespace }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "muster-etcd.checkMetadata" . | nindent 2 }}
    helm.sh/hook-weight: "1"
    {{- /* Do not add helm.sh/hook-output-log-policy: with it, a refusal crashes Flux's helm-controller 1.4. */}}
spec:
  backoffLimit: 0
  {{- /* Helm leaves the Job running when it gives up, by default after 300 s. A later check must not delete the pods. */}}
  activeDeadlineSeconds: {{ add .Values.upgradeCheck.timeoutSeconds 270 }}
  ttlSecondsAfterFinished: 3600
  template:
    metadata: {{ toJson $metadata }}
    spec:
      {{- /* The check runs before the release can create the members' PriorityClass. */}}
      {{- omit (include "muster-etcd.hookPod" . | fromYaml) "priorityClassName" | toYaml | nindent 6 }}
      {{- with .Values.upgradeCheck.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      serviceAccountName: {{ $name }}-check
      volumes: {{ toJson $volumes }}
      containers:
        - name: check
          image: {{ quote $agent.image }}
          args:
            - check-upgrade
            {{- if eq (toString .Values.logFormat) "json" }}
            - --log-format=json
            {{- end }}
            - --cluster={{ $name }}
            - --timeout={{ int .Values.upgradeCheck.timeoutSeconds }}
            - --replicas={{ int .Values.replicaCount }}
            - --template={{ sha256sum $pod | trunc 16 }}
            - --storage={{ include "muster-etcd.claims" . | sha256sum | trunc 16 }}
            - --etcd-version={{ $etcd.version }}
            {{- range $flag, $isSet := dict "ephemeral" (not .Values.persistence.enabled) "tls" (ne .Values.tls.mode "Disabled") "password" .Values.auth.rbac.create "upstream" $etcd.upstream }}
            {{- if $isSet }}
            - --{{ $flag }}
            {{- end }}
            {{- end }}
            {{- range $etcd.options }}
            - {{ printf "--etcd-option=%s" . | quote }}
            {{- end }}
          env: {{ toJson $env }}
          volumeMounts: {{ toJson $mounts }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ toJson $agent.resources }}
          securityContext: {{ toJson $agent.securityContext }}

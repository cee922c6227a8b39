apiVersion: v1
kind: ServiceAccount
{{- /* Kubernetes copies these to the operator's pods. */}}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
metadata:
  name: {{ include "muster.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
{{- /* A Role in each watched namespace, or a ClusterRole if the operator watches all namespaces. */}}
{{- range $namespace := .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "muster.name" $ }}
  namespace: {{ $namespace | quote }}
  annotations:
    {{- include "muster.roleAnnotations" $ | nindent 4 }}
  labels:
    {{- include "muster.labels" $ | nindent 4 }}
rules: {{- $.Files.Get "files/operator-rules.yaml" | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "muster.name" $ }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- include "muster.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "muster.name" $ }}
subjects:
  {{- include "muster.subjects" $ | nindent 2 }}
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "muster.name" . }}
  annotations:
    {{- include "muster.roleAnnotations" . | nindent 4 }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
rules: {{- .Files.Get "files/cluster-rules.yaml" | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "muster.name" . }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "muster.name" . }}
subjects:
  {{- include "muster.subjects" . | nindent 2 }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "muster.name" . }}-lease
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
rules: {{- .Files.Get "files/lease-rules.yaml" | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "muster.name" . }}-lease
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "muster.name" . }}-lease
subjects:
  {{- include "muster.subjects" . | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "muster.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "muster.labels" . | nindent 4 }}
spec:
  replicas: {{ toYaml .Values.replicas }}
  selector:
    matchLabels:
      {{- include "muster.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      labels:
        {{- include "muster.labels" . | nindent 8 }}
        {{- /* podLabels cannot override the selector. */}}
        {{- with omit (.Values.podLabels | default dict) "app.kubernetes.io/name" }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "muster.name" . }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- with .Values.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: operator
          image: {{ include "muster.operatorImage" . | quote }}
          {{- with .Values.image.pullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          args:
            - run
            {{- with .Values.log.level }}
            - "--log={{ . }}"
            {{- end }}
            {{- with .Values.log.format }}
            - "--log-format={{ . }}"
            {{- end }}
            {{- with .Values.etcdRepository }}
            - "--etcd-repository={{ . }}"
            {{- end }}
            {{- with .Values.clusterDomain }}
            - "--cluster-domain={{ . }}"
            {{- end }}
            {{- if not (kindIs "invalid" .Values.healingMaxNodes) }}
            - "--healing-max-nodes={{ int .Values.healingMaxNodes }}"
            {{- end }}
            {{- with .Values.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: MUSTER_AGENT_IMAGE
              value: {{ include "muster.agentImage" . | quote }}
            - name: MUSTER_BACKUP_IMAGE
              value: {{ include "muster.backupImage" . | quote }}
            - name: MUSTER_NAMESPACES
              {{- /* The API server stores no empty value, which GitOps tools would report as a difference. */}}
              {{- with .Values.watchNamespaces }}
              value: {{ join "," . | quote }}
              {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8080
          livenessProbe:
            httpGet:
              path: /livez
              port: 8080
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: 8080
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 3
          {{- with .Values.resources }}
          {{- /* Helm merges the default request into values that set only a limit, and a request must not exceed its limit. */}}
          {{- $limit := toString (get (get . "limits" | default dict) "cpu") }}
          {{- $millis := mulf (trimSuffix "m" $limit | float64) (ternary 1 1000 (hasSuffix "m" $limit)) }}
          {{- if and (eq (toString (get (get . "requests" | default dict) "cpu")) "200m") (gt $millis 0.0) (lt $millis 200.0) }}
          {{- $_ := set .requests "cpu" $limit }}
          {{- end }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      terminationGracePeriodSeconds: 10

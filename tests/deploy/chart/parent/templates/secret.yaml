{{- with .Values.password }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $.Values.etcd.auth.rbac.existingSecret }}
data:
  etcd-root-password: {{ b64enc . }}
{{- end }}

# The password stays in the Secret that an earlier revision has written.
auth:
  rbac: {create: true, existingSecret: '{{ .Release.Name }}'}

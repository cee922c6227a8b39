# Generated. The operator's namespace. It is separate from operator.yaml, because deleting a namespace deletes all
# etcd clusters in it.
apiVersion: v1
kind: Namespace
metadata:
  labels:
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/enforce: restricted
    pod-security.kubernetes.io/warn: restricted
  name: muster-system

# What the scenarios may do in each of their namespaces. They have no permission anywhere else.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scenarios
rules:
  - apiGroups: [etcd.etcd.io]
    resources: ["*"]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ["", apps]
    resources: [pods, pods/exec, persistentvolumeclaims, configmaps, statefulsets, statefulsets/scale]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ["", batch, policy, discovery.k8s.io, networking.k8s.io, rbac.authorization.k8s.io]
    resources: [pods/log, secrets, services, events, jobs, poddisruptionbudgets, endpointslices, networkpolicies, roles, rolebindings]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scenarios
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: scenarios}
subjects: [{kind: ServiceAccount, name: scenarios, namespace: muster-e2e}]

# Generated. The operator's RBAC rules for leader election, in its own namespace.
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - muster-operator
  resources:
  - leases
  verbs:
  - get
  - update
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create

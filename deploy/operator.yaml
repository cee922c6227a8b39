# Generated. The operator, watching all namespaces. Apply the CRDs first; policy.yaml requires Kubernetes 1.30 or later:
#   kubectl apply --server-side -f crd.yaml -f namespace.yaml -f policy.yaml -f operator.yaml
# Deleting the objects in this file leaves etcd clusters running.
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
  namespace: muster-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    kubernetes.io/description: >-
      The operator creates and renews the Secrets of TLS clusters, and gets the
      Secrets that a spec references by name. It does not list or watch Secrets.
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
rules:
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdbackups
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdbackupschedules
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdbackups/status
  - etcdbackupschedules/status
  verbs:
  - patch
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdbackups/finalizers
  - etcdbackupschedules/finalizers
  verbs:
  - update
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - batch
  resources:
  - cronjobs
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - apps
  resources:
  - deployments
  verbs:
  - get
  - create
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - limitranges
  - resourcequotas
  verbs:
  - list
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdclusters
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdclusters/status
  verbs:
  - patch
- apiGroups:
  - etcd.etcd.io
  resources:
  - etcdclusters/finalizers
  verbs:
  - update
- apiGroups:
  - apps
  resources:
  - statefulsets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - apps
  resources:
  - controllerrevisions
  verbs:
  - get
- apiGroups:
  - ""
  resources:
  - services
  - serviceaccounts
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - cert-manager.io
  resources:
  - certificates
  verbs:
  - get
  - create
  - patch
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - networking.k8s.io
  resources:
  - networkpolicies
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - roles
  - rolebindings
  verbs:
  - get
  - list
  - watch
  - create
  - patch
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods/eviction
  verbs:
  - create
- apiGroups:
  - ""
  resources:
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - watch
  - create
  - patch
  - delete
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
- apiGroups:
  - ""
  resources:
  - events
  verbs:
  - list
- apiGroups:
  - ""
  resources:
  - nodes
  verbs:
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-operator
subjects:
- kind: ServiceAccount
  name: muster-operator
  namespace: muster-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-lease
  namespace: muster-system
rules:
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-lease
  namespace: muster-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: muster-operator-lease
subjects:
- kind: ServiceAccount
  name: muster-operator
  namespace: muster-system
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator
  namespace: muster-system
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: muster-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: muster-operator
    spec:
      containers:
      - args:
        - run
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
          value: registry.invalid/muster/agent:0.9.0
        - name: MUSTER_BACKUP_IMAGE
          value: registry.invalid/muster/backup:0.9.0
        image: registry.invalid/muster/operator:0.9.0
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /livez
            port: 8080
          periodSeconds: 10
          timeoutSeconds: 10
        name: operator
        ports:
        - containerPort: 8080
          name: http
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /readyz
            port: 8080
          periodSeconds: 2
          timeoutSeconds: 10
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 200m
            memory: 32Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: muster-operator
      terminationGracePeriodSeconds: 10

# Generated. An etcd cluster that runs without the operator or the CRDs:
#   kubectl apply -f no-operator.yaml
#   kubectl scale statefulset etcd --replicas=3
# Its traffic is unencrypted; no-operator-tls.yaml is the same cluster with TLS.
# To let the operator take it over, create an EtcdCluster with the same name.
# Without an EtcdCluster, the agents cannot publish their status. Query an agent directly:
#   kubectl get --raw /api/v1/namespaces/NAMESPACE/pods/etcd-0:2382/proxy/status
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  labels:
    app.kubernetes.io/managed-by: muster
    app.kubernetes.io/name: etcd
    etcd.etcd.io/cluster: etcd
  name: etcd-agent
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/managed-by: muster
    app.kubernetes.io/name: etcd
    etcd.etcd.io/cluster: etcd
  name: etcd-agent
rules:
- apiGroups:
  - apps
  resourceNames:
  - etcd
  resources:
  - statefulsets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resourceNames:
  - etcd-0
  - etcd-1
  - etcd-2
  - etcd-3
  - etcd-4
  - etcd-5
  - etcd-6
  - etcd-7
  - etcd-8
  resources:
  - pods
  verbs:
  - get
- apiGroups:
  - discovery.k8s.io
  resources:
  - endpointslices
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resourceNames:
  - etcd-birth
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
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/managed-by: muster
    app.kubernetes.io/name: etcd
    etcd.etcd.io/cluster: etcd
  name: etcd-agent
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcd-agent
subjects:
- kind: ServiceAccount
  name: etcd-agent
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/managed-by: muster
    app.kubernetes.io/name: etcd
    etcd.etcd.io/cluster: etcd
  name: etcd-peer
spec:
  clusterIP: None
  ports:
  - appProtocol: tcp
    name: peer
    port: 2380
  - appProtocol: tcp
    name: agent
    port: 2382
  - appProtocol: tcp
    name: tcp-client
    port: 2379
  - appProtocol: tcp
    name: tcp-metrics
    port: 2381
  - appProtocol: tcp
    name: tcp-report
    port: 2384
  - appProtocol: tcp
    name: tcp-transit
    port: 2385
  - appProtocol: tcp
    name: tcp-snapshot
    port: 2386
  publishNotReadyAddresses: true
  selector:
    etcd.etcd.io/cluster: etcd
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/managed-by: muster
    app.kubernetes.io/name: etcd
    etcd.etcd.io/cluster: etcd
  name: etcd
spec:
  ports:
  - appProtocol: tcp
    name: client
    port: 2379
  selector:
    etcd.etcd.io/cluster: etcd
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/managed-by: muster
    app.kubernetes.io/name: etcd
    etcd.etcd.io/cluster: etcd
  name: etcd
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      etcd.etcd.io/cluster: etcd
  unhealthyPodEvictionPolicy: IfHealthyBudget
---
apiVersion: v1
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/managed-by: muster
    app.kubernetes.io/name: etcd
    etcd.etcd.io/cluster: etcd
  name: etcd-birth
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/managed-by: muster
    app.kubernetes.io/name: etcd
    etcd.etcd.io/cluster: etcd
  name: etcd
spec:
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      etcd.etcd.io/cluster: etcd
  serviceName: etcd-peer
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run
        kubectl.kubernetes.io/default-container: etcd
      labels:
        app.kubernetes.io/component: member
        app.kubernetes.io/managed-by: muster
        app.kubernetes.io/name: etcd
        etcd.etcd.io/cluster: etcd
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  etcd.etcd.io/cluster: etcd
              topologyKey: topology.kubernetes.io/zone
            weight: 100
      automountServiceAccountToken: false
      containers:
      - command:
        - /run/muster/muster-agent
        - launch
        image: gcr.io/etcd-development/etcd:v3.6.18
        lifecycle:
          preStop:
            exec:
              command:
              - /run/muster/muster-agent
              - leave
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /livez
            port: 2383
          periodSeconds: 10
          timeoutSeconds: 5
        name: etcd
        ports:
        - containerPort: 2379
          name: client
        - containerPort: 2380
          name: peer
        - containerPort: 2381
          name: metrics
        - containerPort: 2383
          name: readiness
        readinessProbe:
          failureThreshold: 1
          httpGet:
            path: /readyz
            port: 2383
          periodSeconds: 1
          timeoutSeconds: 5
        resources:
          requests:
            cpu: 100m
            memory: 100Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /run/muster
          name: run
        - mountPath: /var/lib/etcd
          name: data
      enableServiceLinks: false
      initContainers:
      - args:
        - serve
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.namespace
        - name: POD_UID
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: metadata.uid
        - name: POD_IP
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: status.podIP
        - name: POD_IPS
          valueFrom:
            fieldRef:
              apiVersion: v1
              fieldPath: status.podIPs
        - name: MUSTER_CLUSTER
          value: etcd
        - name: MUSTER_ETCD_IMAGE
          value: gcr.io/etcd-development/etcd:v3.6.18
        image: registry.invalid/muster/agent:0.9.0
        lifecycle:
          postStart:
            exec:
              command:
              - /muster-agent
              - install
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /livez
            port: 2382
          periodSeconds: 10
          timeoutSeconds: 5
        name: agent
        ports:
        - containerPort: 2382
          name: agent
        resources:
          limits:
            cpu: 500m
            memory: 128Mi
          requests:
            cpu: 10m
            memory: 24Mi
        restartPolicy: Always
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /run/muster
          name: run
        - mountPath: /var/lib/etcd
          name: data
        - mountPath: /var/run/secrets/kubernetes.io/serviceaccount
          name: token
          readOnly: true
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: etcd-agent
      terminationGracePeriodSeconds: 120
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            etcd.etcd.io/cluster: etcd
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir: {}
        name: run
      - name: token
        projected:
          sources:
          - serviceAccountToken:
              expirationSeconds: 3607
              path: token
          - configMap:
              items:
              - key: ca.crt
                path: ca.crt
              name: kube-root-ca.crt
          - downwardAPI:
              items:
              - fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
                path: namespace
  updateStrategy:
    type: OnDelete
  volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 8Gi

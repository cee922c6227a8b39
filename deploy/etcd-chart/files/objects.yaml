# Generated. The objects that the operator builds for a cluster with the default settings.
account:
  apiVersion: v1
  automountServiceAccountToken: false
  kind: ServiceAccount
  metadata:
    labels:
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
    name: x-name-x-agent
    namespace: x-namespace-x
binding:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata:
    labels:
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
    name: x-name-x-agent
    namespace: x-namespace-x
  roleRef:
    apiGroup: rbac.authorization.k8s.io
    kind: Role
    name: x-name-x-agent
  subjects:
  - kind: ServiceAccount
    name: x-name-x-agent
    namespace: x-namespace-x
budget:
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    labels:
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
    name: x-name-x
    namespace: x-namespace-x
  spec:
    maxUnavailable: 1
    selector:
      matchLabels:
        etcd.etcd.io/cluster: x-name-x
    unhealthyPodEvictionPolicy: IfHealthyBudget
certificates:
  agent:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata:
      labels:
        app.kubernetes.io/managed-by: muster
        app.kubernetes.io/name: etcd
        etcd.etcd.io/cluster: x-name-x
      name: x-name-x-agent-issued
      namespace: x-namespace-x
    spec:
      commonName: x-member-x
      duration: 7776000s
      issuerRef:
        group: cert-manager.io
        kind: Issuer
        name: ""
      privateKey:
        algorithm: ECDSA
        encoding: PKCS8
        rotationPolicy: Always
        size: 256
      renewBefore: 2592000s
      revisionHistoryLimit: 1
      secretName: x-name-x-agent-issued
      usages:
      - digital signature
      - client auth
  client:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata:
      labels:
        app.kubernetes.io/managed-by: muster
        app.kubernetes.io/name: etcd
        etcd.etcd.io/cluster: x-name-x
      name: x-name-x-client-issued
      namespace: x-namespace-x
    spec:
      commonName: root
      duration: 7776000s
      issuerRef:
        group: cert-manager.io
        kind: Issuer
        name: ""
      privateKey:
        algorithm: ECDSA
        encoding: PKCS8
        rotationPolicy: Always
        size: 256
      renewBefore: 2592000s
      revisionHistoryLimit: 1
      secretName: x-name-x-client-issued
      usages:
      - digital signature
      - client auth
  peer:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata:
      labels:
        app.kubernetes.io/managed-by: muster
        app.kubernetes.io/name: etcd
        etcd.etcd.io/cluster: x-name-x
      name: x-name-x-peer-issued
      namespace: x-namespace-x
    spec:
      commonName: x-member-x
      dnsNames:
      - x-name-x
      - x-name-x.x-namespace-x
      - x-name-x.x-namespace-x.svc.x-domain-x
      - x-name-x.x-namespace-x.svc
      - x-name-x-headless
      - x-name-x-headless.x-namespace-x
      - x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-headless.x-namespace-x.svc
      - x-name-x-0.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-1.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-2.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-3.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-4.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-5.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-6.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-7.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-8.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - localhost
      duration: 7776000s
      ipAddresses:
      - "127.0.0.1"
      - "::1"
      issuerRef:
        group: cert-manager.io
        kind: Issuer
        name: ""
      privateKey:
        algorithm: ECDSA
        encoding: PKCS8
        rotationPolicy: Always
        size: 256
      renewBefore: 2592000s
      revisionHistoryLimit: 1
      secretName: x-name-x-peer-issued
      usages:
      - digital signature
      - client auth
      - server auth
  server:
    apiVersion: cert-manager.io/v1
    kind: Certificate
    metadata:
      labels:
        app.kubernetes.io/managed-by: muster
        app.kubernetes.io/name: etcd
        etcd.etcd.io/cluster: x-name-x
      name: x-name-x-server-issued
      namespace: x-namespace-x
    spec:
      dnsNames:
      - x-name-x
      - x-name-x.x-namespace-x
      - x-name-x.x-namespace-x.svc.x-domain-x
      - x-name-x.x-namespace-x.svc
      - x-name-x-headless
      - x-name-x-headless.x-namespace-x
      - x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-headless.x-namespace-x.svc
      - x-name-x-0.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-1.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-2.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-3.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-4.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-5.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-6.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-7.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - x-name-x-8.x-name-x-headless.x-namespace-x.svc.x-domain-x
      - localhost
      - x-name-x-0.x-name-x-headless.x-namespace-x.svc
      - x-name-x-0.x-name-x-headless.x-namespace-x
      - x-name-x-0.x-name-x-headless
      - x-name-x-1.x-name-x-headless.x-namespace-x.svc
      - x-name-x-1.x-name-x-headless.x-namespace-x
      - x-name-x-1.x-name-x-headless
      - x-name-x-2.x-name-x-headless.x-namespace-x.svc
      - x-name-x-2.x-name-x-headless.x-namespace-x
      - x-name-x-2.x-name-x-headless
      - x-name-x-3.x-name-x-headless.x-namespace-x.svc
      - x-name-x-3.x-name-x-headless.x-namespace-x
      - x-name-x-3.x-name-x-headless
      - x-name-x-4.x-name-x-headless.x-namespace-x.svc
      - x-name-x-4.x-name-x-headless.x-namespace-x
      - x-name-x-4.x-name-x-headless
      - x-name-x-5.x-name-x-headless.x-namespace-x.svc
      - x-name-x-5.x-name-x-headless.x-namespace-x
      - x-name-x-5.x-name-x-headless
      - x-name-x-6.x-name-x-headless.x-namespace-x.svc
      - x-name-x-6.x-name-x-headless.x-namespace-x
      - x-name-x-6.x-name-x-headless
      - x-name-x-7.x-name-x-headless.x-namespace-x.svc
      - x-name-x-7.x-name-x-headless.x-namespace-x
      - x-name-x-7.x-name-x-headless
      - x-name-x-8.x-name-x-headless.x-namespace-x.svc
      - x-name-x-8.x-name-x-headless.x-namespace-x
      - x-name-x-8.x-name-x-headless
      duration: 7776000s
      ipAddresses:
      - "127.0.0.1"
      - "::1"
      issuerRef:
        group: cert-manager.io
        kind: Issuer
        name: ""
      privateKey:
        algorithm: ECDSA
        encoding: PKCS8
        rotationPolicy: Always
        size: 256
      renewBefore: 2592000s
      revisionHistoryLimit: 1
      secretName: x-name-x-server-issued
      usages:
      - digital signature
      - client auth
      - server auth
clients:
  apiVersion: v1
  kind: Service
  metadata:
    labels:
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
    name: x-name-x
    namespace: x-namespace-x
  spec:
    ports:
    - appProtocol: tcp
      name: client
      port: 2379
    selector:
      etcd.etcd.io/cluster: x-name-x
peers:
  apiVersion: v1
  kind: Service
  metadata:
    labels:
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
    name: x-name-x-headless
    namespace: x-namespace-x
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
      etcd.etcd.io/cluster: x-name-x
pod:
  metadata:
    annotations:
      cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run
      kubectl.kubernetes.io/default-container: etcd
    labels:
      app.kubernetes.io/component: member
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
  spec:
    affinity:
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - podAffinityTerm:
            labelSelector:
              matchLabels:
                etcd.etcd.io/cluster: x-name-x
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
        value: x-name-x
      - name: MUSTER_ETCD_IMAGE
        value: gcr.io/etcd-development/etcd:v3.6.18
      - name: MUSTER_PEER_SERVICE
        value: x-name-x-headless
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
    serviceAccountName: x-name-x-agent
    terminationGracePeriodSeconds: 120
    topologySpreadConstraints:
    - labelSelector:
        matchLabels:
          etcd.etcd.io/cluster: x-name-x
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
podWithTLS:
  metadata:
    annotations:
      cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: run
      kubectl.kubernetes.io/default-container: etcd
    labels:
      app.kubernetes.io/component: member
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
  spec:
    affinity:
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - podAffinityTerm:
            labelSelector:
              matchLabels:
                etcd.etcd.io/cluster: x-name-x
            topologyKey: topology.kubernetes.io/zone
          weight: 100
    automountServiceAccountToken: false
    containers:
    - command:
      - /run/muster/muster-agent
      - launch
      env:
      - name: POD_NAMESPACE
        valueFrom:
          fieldRef:
            apiVersion: v1
            fieldPath: metadata.namespace
      - name: MUSTER_TLS_NAME
        value: x-name-x.$(POD_NAMESPACE).svc
      - name: ETCDCTL_ENDPOINTS
        value: https://localhost:2379
      - name: ETCDCTL_CACERT
        value: /etc/muster/tls/agent/ca.crt
      - name: ETCDCTL_CERT
        value: /etc/muster/tls/agent/tls.crt
      - name: ETCDCTL_KEY
        value: /etc/muster/tls/agent/tls.key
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
      - containerPort: 2385
        name: peer-transit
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
      - mountPath: /etc/muster/tls
        name: muster-tls
        readOnly: true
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
        value: x-name-x
      - name: MUSTER_ETCD_IMAGE
        value: gcr.io/etcd-development/etcd:v3.6.18
      - name: MUSTER_PEER_SERVICE
        value: x-name-x-headless
      - name: MUSTER_TLS_NAME
        value: x-name-x.$(POD_NAMESPACE).svc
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
      - mountPath: /etc/muster/tls
        name: muster-tls
        readOnly: true
    securityContext:
      fsGroup: 65532
      fsGroupChangePolicy: OnRootMismatch
      runAsGroup: 65532
      runAsNonRoot: true
      runAsUser: 65532
      seccompProfile:
        type: RuntimeDefault
    serviceAccountName: x-name-x-agent
    terminationGracePeriodSeconds: 120
    topologySpreadConstraints:
    - labelSelector:
        matchLabels:
          etcd.etcd.io/cluster: x-name-x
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
    - name: muster-tls
      projected:
        sources:
        - secret:
            items:
            - key: tls.crt
              path: server/tls.crt
            - key: tls.key
              path: server/tls.key
            - key: ca.crt
              path: server/ca.crt
            name: x-name-x-server-tls
        - secret:
            items:
            - key: tls.crt
              path: peer/tls.crt
            - key: tls.key
              path: peer/tls.key
            - key: ca.crt
              path: peer/ca.crt
            name: x-name-x-peer-tls
        - secret:
            items:
            - key: tls.crt
              path: agent/tls.crt
            - key: tls.key
              path: agent/tls.key
            - key: ca.crt
              path: agent/ca.crt
            name: x-name-x-agent-tls
        - secret:
            items:
            - key: key
              path: token/key
            name: x-name-x-etcd-token-key
            optional: true
policy:
  apiVersion: networking.k8s.io/v1
  kind: NetworkPolicy
  metadata:
    labels:
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
    name: x-name-x-members
    namespace: x-namespace-x
  spec:
    ingress:
    - from:
      - podSelector:
          matchLabels:
            etcd.etcd.io/cluster: x-name-x
    - ports:
      - port: 2379
        protocol: TCP
    - ports:
      - port: 2381
        protocol: TCP
      - port: 2382
        protocol: TCP
    - from:
      - podSelector:
          matchLabels:
            etcd.etcd.io/backup-of: x-name-x
      ports:
      - port: 2379
        protocol: TCP
      - port: 2386
        protocol: TCP
    podSelector:
      matchLabels:
        etcd.etcd.io/cluster: x-name-x
    policyTypes:
    - Ingress
record:
  apiVersion: v1
  kind: ConfigMap
  metadata:
    labels:
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
    name: x-name-x-birth
    namespace: x-namespace-x
role:
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata:
    labels:
      app.kubernetes.io/managed-by: muster
      app.kubernetes.io/name: etcd
      etcd.etcd.io/cluster: x-name-x
    name: x-name-x-agent
    namespace: x-namespace-x
  rules:
  - apiGroups:
    - apps
    resourceNames:
    - x-name-x
    resources:
    - statefulsets
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - ""
    resourceNames:
    - x-name-x-0
    - x-name-x-1
    - x-name-x-2
    - x-name-x-3
    - x-name-x-4
    - x-name-x-5
    - x-name-x-6
    - x-name-x-7
    - x-name-x-8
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
    - x-name-x-birth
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

# Written by `make golden`: the statuses that the operator gives an EtcdCluster.
creating:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 1
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 1
      reason: Unknown
      status: Unknown
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 1
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 1
      reason: Unknown
      status: Unknown
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Creating the cluster with 3 pods.
      observedGeneration: 1
      reason: Creating
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Creating the cluster with 3 pods.
      observedGeneration: 1
      reason: Creating
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
    observedGeneration: 1
    phase: Creating
    readyReplicas: 0
    replicas: 0
    selector: etcd.etcd.io/cluster=db
    targetVersion: "3.6.18"
    whenDeleted: Retain
creating-unschedulable:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 1
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 1
      reason: Unknown
      status: Unknown
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2: the pod cannot be scheduled: 0/2 nodes are available."
      observedGeneration: 1
      reason: Unschedulable
      status: "True"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 1
      reason: Unknown
      status: Unknown
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2: the pod cannot be scheduled: 0/2 nodes are available."
      observedGeneration: 1
      reason: Unschedulable
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2: the pod cannot be scheduled: 0/2 nodes are available."
      observedGeneration: 1
      reason: Creating
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
    observedGeneration: 1
    phase: Creating
    readyReplicas: 2
    reason: Unschedulable
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    targetVersion: "3.6.18"
    whenDeleted: Retain
deleting:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    deletionTimestamp: "2025-01-01T00:00:00Z"
    generation: 1
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 1
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 1
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 1
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: All 3 members are ready voters.
      observedGeneration: 1
      reason: MembersReady
      status: "True"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 1
      reason: Steady
      status: "False"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 1
    phase: Ready
    readyReplicas: 3
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
growing:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    size: 5
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 2
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 2
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 2
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Scaling up from 3 to 5 pods.
      observedGeneration: 2
      reason: Growing
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Scaling up from 3 to 5 pods.
      observedGeneration: 2
      reason: Growing
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
      - http://db-3.db-peer.ns.svc.cluster.local:2379
      - http://db-4.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Growing
    readyReplicas: 3
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
hibernated:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    size: 0
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster is hibernated.
      observedGeneration: 2
      reason: Hibernated
      status: "False"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 2
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 2
      reason: Unknown
      status: Unknown
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has no pods. All its data is retained.
      observedGeneration: 2
      reason: Hibernated
      status: "True"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster is hibernated and has no pods.
      observedGeneration: 2
      reason: Steady
      status: "False"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
    observedGeneration: 2
    phase: Hibernated
    readyReplicas: 0
    replicas: 0
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
hibernating:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    size: 0
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 2
      reason: Unknown
      status: Unknown
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 2
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 2
      reason: Unknown
      status: Unknown
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Hibernating the cluster: stopping its pods without removing members."
      observedGeneration: 2
      reason: Hibernating
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Hibernating the cluster: stopping its pods without removing members."
      observedGeneration: 2
      reason: Hibernating
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
    observedGeneration: 2
    phase: Hibernating
    readyReplicas: 0
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
joining:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    size: 5
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 2
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 2
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 2
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: db-3 is about to join.
      observedGeneration: 2
      reason: Joining
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: db-3 is about to join.
      observedGeneration: 2
      reason: Joining
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
      - http://db-3.db-peer.ns.svc.cluster.local:2379
      - http://db-4.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Joining
    readyReplicas: 5
    replicas: 5
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
member-unschedulable:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 1
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 1
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2: the pod cannot be scheduled: 0/2 nodes are available."
      observedGeneration: 1
      reason: Unschedulable
      status: "True"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 1
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2: the pod cannot be scheduled: 0/2 nodes are available."
      observedGeneration: 1
      reason: Unschedulable
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 1
      reason: Steady
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2 has not reported since 2025-01-01T00:00:00Z: its agent is not running. status.seats shows the last known state."
      observedGeneration: 1
      reason: SeatsSilent
      status: "True"
      type: SeatsSilent
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 1
    phase: Degraded
    readyReplicas: 2
    reason: Unschedulable
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
new:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 1
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    observedGeneration: -1
paused:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    paused: true
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 2
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 2
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: >-
        The operator does not change this cluster because spec.paused is true. The
        agents keep running.
      observedGeneration: 2
      reason: Paused
      status: "True"
      type: Paused
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 2
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: All 3 members are ready voters.
      observedGeneration: 2
      reason: MembersReady
      status: "True"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 2
      reason: Steady
      status: "False"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Paused
    readyReplicas: 3
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
paused-with-change:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 3
    name: db
  spec:
    paused: true
    size: 5
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 3
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 3
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: >-
        The operator does not change this cluster because spec.paused is true. The
        agents keep running.
      observedGeneration: 3
      reason: Paused
      status: "True"
      type: Paused
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 3
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "On hold because spec.paused is true: Scaling up from 3 to 5 pods."
      observedGeneration: 3
      reason: Paused
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "On hold because spec.paused is true: Scaling up from 3 to 5 pods."
      observedGeneration: 3
      reason: Paused
      status: "False"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 3
    phase: Paused
    readyReplicas: 3
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
quorum-lost:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 1
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has no quorum.
      observedGeneration: 1
      reason: QuorumLost
      status: "False"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "3 of 3 voters are responding but have no quorum: db-0, db-1, db-2. Quorum returns once enough of the others are back; until then, the PodDisruptionBudget blocks node drains to protect the remaining data. Check the pods: kubectl --namespace ns get pods --selector etcd.etcd.io/cluster=db. db-0 (Voter): there is no leader."
      observedGeneration: 1
      reason: QuorumLost
      status: "True"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "3 of 3 voters are responding but have no quorum: db-0, db-1, db-2. Quorum returns once enough of the others are back; until then, the PodDisruptionBudget blocks node drains to protect the remaining data. Check the pods: kubectl --namespace ns get pods --selector etcd.etcd.io/cluster=db. db-0 (Voter): there is no leader."
      observedGeneration: 1
      reason: QuorumLost
      status: "True"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "3 of 3 voters are responding but have no quorum: db-0, db-1, db-2. Quorum returns once enough of the others are back; until then, the PodDisruptionBudget blocks node drains to protect the remaining data. Check the pods: kubectl --namespace ns get pods --selector etcd.etcd.io/cluster=db. db-0 (Voter): there is no leader."
      observedGeneration: 1
      reason: QuorumLost
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 1
      reason: Steady
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-0 has not reported since 2025-01-01T00:00:00Z: its agent is not running. db-1 has not reported since 2025-01-01T00:00:00Z: its agent is not running. db-2 has not reported since 2025-01-01T00:00:00Z: its agent is not running. status.seats shows the last known state."
      observedGeneration: 1
      reason: SeatsSilent
      status: "True"
      type: SeatsSilent
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 1
    phase: QuorumLost
    readyReplicas: 0
    reason: QuorumLost
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
quorum-lost-paused:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    paused: true
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has no quorum.
      observedGeneration: 2
      reason: QuorumLost
      status: "False"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "3 of 3 voters are responding but have no quorum: db-0, db-1, db-2. Quorum returns once enough of the others are back; until then, the PodDisruptionBudget blocks node drains to protect the remaining data. Check the pods: kubectl --namespace ns get pods --selector etcd.etcd.io/cluster=db. db-0 (Voter): there is no leader."
      observedGeneration: 2
      reason: QuorumLost
      status: "True"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: >-
        The operator does not change this cluster because spec.paused is true. The
        agents keep running.
      observedGeneration: 2
      reason: Paused
      status: "True"
      type: Paused
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "3 of 3 voters are responding but have no quorum: db-0, db-1, db-2. Quorum returns once enough of the others are back; until then, the PodDisruptionBudget blocks node drains to protect the remaining data. Check the pods: kubectl --namespace ns get pods --selector etcd.etcd.io/cluster=db. db-0 (Voter): there is no leader."
      observedGeneration: 2
      reason: QuorumLost
      status: "True"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "3 of 3 voters are responding but have no quorum: db-0, db-1, db-2. Quorum returns once enough of the others are back; until then, the PodDisruptionBudget blocks node drains to protect the remaining data. Check the pods: kubectl --namespace ns get pods --selector etcd.etcd.io/cluster=db. db-0 (Voter): there is no leader."
      observedGeneration: 2
      reason: QuorumLost
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 2
      reason: Steady
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-0 has not reported since 2025-01-01T00:00:00Z: its agent is not running. db-1 has not reported since 2025-01-01T00:00:00Z: its agent is not running. db-2 has not reported since 2025-01-01T00:00:00Z: its agent is not running. status.seats shows the last known state."
      observedGeneration: 2
      reason: SeatsSilent
      status: "True"
      type: SeatsSilent
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: QuorumLost
    readyReplicas: 0
    reason: QuorumLost
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
ready:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 1
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 1
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 1
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 1
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: All 3 members are ready voters.
      observedGeneration: 1
      reason: MembersReady
      status: "True"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 1
      reason: Steady
      status: "False"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 1
    phase: Ready
    readyReplicas: 3
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
ready-stale:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    size: 5
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 1
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 1
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 1
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: All 3 members are ready voters.
      observedGeneration: 1
      reason: MembersReady
      status: "True"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 1
      reason: Steady
      status: "False"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 1
    phase: Ready
    readyReplicas: 3
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
shrinking:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 3
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 3
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 3
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 3
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Scaling down from 5 to 3: members leave before their pods are deleted."
      observedGeneration: 3
      reason: Shrinking
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Scaling down from 5 to 3: members leave before their pods are deleted."
      observedGeneration: 3
      reason: Shrinking
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 3
    phase: Shrinking
    readyReplicas: 5
    replicas: 5
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
stalled-invalid:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.4.0"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 1
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 1
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 1
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Etcd 3.4.0 is not supported: use a version that is at least 3.5.11 and lower than 3.8.0."
      observedGeneration: 2
      reason: InvalidSpec
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Etcd 3.4.0 is not supported: use a version that is at least 3.5.11 and lower than 3.8.0."
      observedGeneration: 2
      reason: InvalidSpec
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Etcd 3.4.0 is not supported: use a version that is at least 3.5.11 and lower than 3.8.0."
      observedGeneration: 2
      reason: InvalidSpec
      status: "True"
      type: Stalled
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Invalid
    readyReplicas: 3
    reason: InvalidSpec
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
stalled-lost:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 3
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "To restore a backup, first delete the EtcdCluster and recreate it with spec.bootstrap.restore. Manual intervention is required: every volume is empty"
      observedGeneration: 3
      reason: ClusterLost
      status: "False"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "To restore a backup, first delete the EtcdCluster and recreate it with spec.bootstrap.restore. Manual intervention is required: every volume is empty"
      observedGeneration: 3
      reason: ClusterLost
      status: "True"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "To restore a backup, first delete the EtcdCluster and recreate it with spec.bootstrap.restore. Manual intervention is required: every volume is empty"
      observedGeneration: 3
      reason: ClusterLost
      status: "True"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "To restore a backup, first delete the EtcdCluster and recreate it with spec.bootstrap.restore. Manual intervention is required: every volume is empty"
      observedGeneration: 3
      reason: ClusterLost
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "To restore a backup, first delete the EtcdCluster and recreate it with spec.bootstrap.restore. Manual intervention is required: every volume is empty"
      observedGeneration: 3
      reason: ClusterLost
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-0 has not reported since 2025-01-01T00:00:00Z: its agent is not running. db-1 has not reported since 2025-01-01T00:00:00Z: its agent is not running. db-2 has not reported since 2025-01-01T00:00:00Z: its agent is not running. status.seats shows the last known state."
      observedGeneration: 3
      reason: SeatsSilent
      status: "True"
      type: SeatsSilent
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "To restore a backup, first delete the EtcdCluster and recreate it with spec.bootstrap.restore. Manual intervention is required: every volume is empty"
      observedGeneration: 3
      reason: ClusterLost
      status: "True"
      type: Stalled
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 3
    phase: Lost
    readyReplicas: 0
    reason: ClusterLost
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
stalled-rejected:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 1
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Cannot apply StatefulSet db: denied by a policy."
      observedGeneration: 1
      reason: RefusedByKubernetes
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Cannot apply StatefulSet db: denied by a policy."
      observedGeneration: 1
      reason: RefusedByKubernetes
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Cannot apply StatefulSet db: denied by a policy."
      observedGeneration: 1
      reason: RefusedByKubernetes
      status: "True"
      type: Stalled
    observedGeneration: 1
    phase: Refused
    readyReplicas: 0
    reason: RefusedByKubernetes
    replicas: 0
    selector: etcd.etcd.io/cluster=db
    whenDeleted: Retain
stalled-retaining:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    size: 3
    storage:
      whenDeleted: Retain
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 1
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 1
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 1
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Cannot update the metadata of PVC data-db-0: denied by a policy."
      observedGeneration: 2
      reason: RefusedByKubernetes
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Cannot update the metadata of PVC data-db-0: denied by a policy."
      observedGeneration: 2
      reason: RefusedByKubernetes
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Cannot update the metadata of PVC data-db-0: denied by a policy."
      observedGeneration: 2
      reason: RefusedByKubernetes
      status: "True"
      type: Stalled
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 1
    phase: Refused
    readyReplicas: 3
    reason: RefusedByKubernetes
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Delete
stalled-stale:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 3
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 1
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 1
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 1
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Etcd 3.4.0 is not supported: use a version that is at least 3.5.11 and lower than 3.8.0."
      observedGeneration: 2
      reason: InvalidSpec
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Etcd 3.4.0 is not supported: use a version that is at least 3.5.11 and lower than 3.8.0."
      observedGeneration: 2
      reason: InvalidSpec
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "Etcd 3.4.0 is not supported: use a version that is at least 3.5.11 and lower than 3.8.0."
      observedGeneration: 2
      reason: InvalidSpec
      status: "True"
      type: Stalled
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Invalid
    readyReplicas: 3
    reason: InvalidSpec
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
updating:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    etcdOptions:
    - --snapshot-count=5000
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 2
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 2
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 2
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Waiting for Kubernetes to observe the StatefulSet update.
      observedGeneration: 2
      reason: Updating
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Waiting for Kubernetes to observe the StatefulSet update.
      observedGeneration: 2
      reason: Updating
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Updating
    readyReplicas: 3
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
updating-last-pod:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    etcdOptions:
    - --snapshot-count=5000
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 2
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-0 has not reported since 2025-01-01T00:00:00Z: its agent is not running"
      observedGeneration: 2
      reason: MembersNotReady
      status: "True"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 2
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-0 has not reported since 2025-01-01T00:00:00Z: its agent is not running"
      observedGeneration: 2
      reason: MembersNotReady
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 2
      reason: Steady
      status: "False"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-0 has not reported since 2025-01-01T00:00:00Z: its agent is not running. status.seats shows the last known state."
      observedGeneration: 2
      reason: SeatsSilent
      status: "True"
      type: SeatsSilent
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Degraded
    readyReplicas: 2
    reason: MembersNotReady
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
updating-without-image:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    etcdOptions:
    - --snapshot-count=5000
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 2
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2: the image of container etcd cannot be pulled: manifest unknown."
      observedGeneration: 2
      reason: ImagePullBackOff
      status: "True"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 2
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2: the image of container etcd cannot be pulled: manifest unknown."
      observedGeneration: 2
      reason: ImagePullBackOff
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "2 of 3 pods are waiting to be replaced, one at a time. db-2: the image of container etcd cannot be pulled: manifest unknown."
      observedGeneration: 2
      reason: Updating
      status: "True"
      type: Reconciling
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: "db-2 has not reported since 2025-01-01T00:00:00Z: its agent is not running. status.seats shows the last known state."
      observedGeneration: 2
      reason: SeatsSilent
      status: "True"
      type: SeatsSilent
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Updating
    readyReplicas: 2
    reason: ImagePullBackOff
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
upgrading:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 2
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.19"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: A quorum of members is serving.
      observedGeneration: 2
      reason: QuorumPresent
      status: "True"
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 2
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has quorum.
      observedGeneration: 2
      reason: QuorumPresent
      status: "False"
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Waiting for Kubernetes to observe the StatefulSet update.
      observedGeneration: 2
      reason: Updating
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Waiting for Kubernetes to observe the StatefulSet update.
      observedGeneration: 2
      reason: Updating
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 2
    phase: Updating
    readyReplicas: 3
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    targetVersion: "3.6.19"
    version: "3.6.18"
    whenDeleted: Retain
waking:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 3
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 3
      reason: Unknown
      status: Unknown
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No problems detected.
      observedGeneration: 3
      reason: AsExpected
      status: "False"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 3
      reason: Unknown
      status: Unknown
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Resuming from hibernation with 3 pods.
      observedGeneration: 3
      reason: Waking
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: Resuming from hibernation with 3 pods.
      observedGeneration: 3
      reason: Waking
      status: "True"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 3
    phase: Waking
    readyReplicas: 0
    replicas: 0
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain
waking-pods-starting:
  apiVersion: etcd.etcd.io/v1alpha1
  kind: EtcdCluster
  metadata:
    generation: 3
    name: db
  spec:
    size: 3
    tls:
      mode: Disabled
    version: "3.6.18"
  status:
    bootstrapped: true
    clusterID: "0000000000000007"
    conditions:
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 3
      reason: Unknown
      status: Unknown
      type: Available
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: db-0, db-1, db-2 are not ready.
      observedGeneration: 3
      reason: MembersNotReady
      status: "True"
      type: Degraded
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: No member has reported whether the cluster has quorum.
      observedGeneration: 3
      reason: Unknown
      status: Unknown
      type: QuorumLost
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: db-0, db-1, db-2 are not ready.
      observedGeneration: 3
      reason: MembersNotReady
      status: "False"
      type: Ready
    - lastTransitionTime: "2025-01-01T00:00:00Z"
      message: The cluster has the desired 3 pods.
      observedGeneration: 3
      reason: Steady
      status: "False"
      type: Reconciling
    endpoints:
      client: http://db.ns.svc:2379
      http: http://db.ns.svc:2379
      members:
      - http://db-0.db-peer.ns.svc.cluster.local:2379
      - http://db-1.db-peer.ns.svc.cluster.local:2379
      - http://db-2.db-peer.ns.svc.cluster.local:2379
    observedGeneration: 3
    phase: Degraded
    readyReplicas: 0
    reason: MembersNotReady
    replicas: 3
    selector: etcd.etcd.io/cluster=db
    version: "3.6.18"
    whenDeleted: Retain

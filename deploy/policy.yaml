# Generated. Admission policies that restrict the operator to the objects of EtcdClusters and block unsafe deletions.
# Also the RBAC verb delete, which OpenShift requires for changing owner references, and which a policy keeps from deleting.
# Requires Kubernetes 1.30 or later:
#   kubectl apply --server-side -f policy.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-clusters
spec:
  policyName: muster-operator-clusters
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-clusters
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - etcd.etcd.io
      apiVersions:
      - "*"
      operations:
      - UPDATE
      resources:
      - etcdclusters
  validations:
  - expression: >-
      has(object.spec.agent) == has(oldObject.spec.agent) && (!has(object.spec.agent)
      || object.spec.agent == oldObject.spec.agent) && has(object.spec.auth) ==
      has(oldObject.spec.auth) && (!has(object.spec.auth) || object.spec.auth ==
      oldObject.spec.auth) && has(object.spec.bootstrap) == has(oldObject.spec.bootstrap) &&
      (!has(object.spec.bootstrap) || object.spec.bootstrap == oldObject.spec.bootstrap) &&
      has(object.spec.clusterDomain) == has(oldObject.spec.clusterDomain) &&
      (!has(object.spec.clusterDomain) || object.spec.clusterDomain ==
      oldObject.spec.clusterDomain) && has(object.spec.defragmentation) == has(oldObject.spec.defragmentation) &&
      (!has(object.spec.defragmentation) || object.spec.defragmentation ==
      oldObject.spec.defragmentation) && has(object.spec.deletionProtection) ==
      has(oldObject.spec.deletionProtection) && (!has(object.spec.deletionProtection) ||
      object.spec.deletionProtection == oldObject.spec.deletionProtection) &&
      has(object.spec.earlyCompaction) == has(oldObject.spec.earlyCompaction) &&
      (!has(object.spec.earlyCompaction) || object.spec.earlyCompaction == oldObject.spec.earlyCompaction) &&
      has(object.spec.etcdOptions) == has(oldObject.spec.etcdOptions) &&
      (!has(object.spec.etcdOptions) || object.spec.etcdOptions == oldObject.spec.etcdOptions) &&
      has(object.spec.healing) == has(oldObject.spec.healing) && (!has(object.spec.healing) ||
      object.spec.healing == oldObject.spec.healing) && has(object.spec.image) ==
      has(oldObject.spec.image) && (!has(object.spec.image) || object.spec.image ==
      oldObject.spec.image) && has(object.spec.imagePullSecrets) ==
      has(oldObject.spec.imagePullSecrets) && (!has(object.spec.imagePullSecrets) || object.spec.imagePullSecrets ==
      oldObject.spec.imagePullSecrets) && has(object.spec.inheritedMetadata) ==
      has(oldObject.spec.inheritedMetadata) && (!has(object.spec.inheritedMetadata) ||
      object.spec.inheritedMetadata == oldObject.spec.inheritedMetadata) &&
      has(object.spec.leaderChange) == has(oldObject.spec.leaderChange) && (!has(object.spec.leaderChange)
      || object.spec.leaderChange == oldObject.spec.leaderChange) &&
      has(object.spec.logFormat) == has(oldObject.spec.logFormat) && (!has(object.spec.logFormat) ||
      object.spec.logFormat == oldObject.spec.logFormat) && has(object.spec.network) ==
      has(oldObject.spec.network) && (!has(object.spec.network) || object.spec.network ==
      oldObject.spec.network) && has(object.spec.paused) == has(oldObject.spec.paused)
      && (!has(object.spec.paused) || object.spec.paused == oldObject.spec.paused) &&
      has(object.spec.podDisruptionBudget) == has(oldObject.spec.podDisruptionBudget)
      && (!has(object.spec.podDisruptionBudget) || object.spec.podDisruptionBudget ==
      oldObject.spec.podDisruptionBudget) && has(object.spec.podTemplate) ==
      has(oldObject.spec.podTemplate) && (!has(object.spec.podTemplate) || object.spec.podTemplate
      == oldObject.spec.podTemplate) && has(object.spec.repository) ==
      has(oldObject.spec.repository) && (!has(object.spec.repository) || object.spec.repository ==
      oldObject.spec.repository) && has(object.spec.resources) ==
      has(oldObject.spec.resources) && (!has(object.spec.resources) || object.spec.resources ==
      oldObject.spec.resources) && has(object.spec.revisionScale) == has(oldObject.spec.revisionScale)
      && (!has(object.spec.revisionScale) || object.spec.revisionScale ==
      oldObject.spec.revisionScale) && has(object.spec.scheduling) == has(oldObject.spec.scheduling)
      && (!has(object.spec.scheduling) || object.spec.scheduling ==
      oldObject.spec.scheduling) && has(object.spec.service) == has(oldObject.spec.service) &&
      (!has(object.spec.service) || object.spec.service == oldObject.spec.service) &&
      has(object.spec.serviceAccount) == has(oldObject.spec.serviceAccount) &&
      (!has(object.spec.serviceAccount) || object.spec.serviceAccount == oldObject.spec.serviceAccount) &&
      has(object.spec.sickMemberPolicy) == has(oldObject.spec.sickMemberPolicy) &&
      (!has(object.spec.sickMemberPolicy) || object.spec.sickMemberPolicy ==
      oldObject.spec.sickMemberPolicy) && has(object.spec.slowDiskPolicy) ==
      has(oldObject.spec.slowDiskPolicy) && (!has(object.spec.slowDiskPolicy) || object.spec.slowDiskPolicy ==
      oldObject.spec.slowDiskPolicy) && has(object.spec.statefulSetScalePolicy) ==
      has(oldObject.spec.statefulSetScalePolicy) &&
      (!has(object.spec.statefulSetScalePolicy) || object.spec.statefulSetScalePolicy ==
      oldObject.spec.statefulSetScalePolicy) && has(object.spec.storage) == has(oldObject.spec.storage) &&
      (!has(object.spec.storage) || object.spec.storage == oldObject.spec.storage) &&
      has(object.spec.tls) == has(oldObject.spec.tls) && (!has(object.spec.tls) || object.spec.tls ==
      oldObject.spec.tls) && has(object.spec.users) == has(oldObject.spec.users) &&
      (!has(object.spec.users) || object.spec.users == oldObject.spec.users) &&
      has(object.spec.version) == has(oldObject.spec.version) && (!has(object.spec.version) ||
      object.spec.version == oldObject.spec.version)
    message: the operator may change only the size in an EtcdCluster's spec
  - expression: "(has(object.metadata.annotations) && 'etcd.etcd.io/rollback' in object.metadata.annotations ? [object.metadata.annotations['etcd.etcd.io/rollback']] : []) == (has(oldObject.metadata.annotations) && 'etcd.etcd.io/rollback' in oldObject.metadata.annotations ? [oldObject.metadata.annotations['etcd.etcd.io/rollback']] : [])"
    message: >-
      the operator may not order a rollback or change the annotation
      etcd.etcd.io/rollback
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-deletions
spec:
  policyName: muster-operator-deletions
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-deletions
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - etcd.etcd.io
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - etcdclusters
  validations:
  - expression: "!has(oldObject.spec.deletionProtection) || !oldObject.spec.deletionProtection || (namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp))"
    message: "spec.deletionProtection is true: set it to false before you delete this EtcdCluster"
  - expression: "!(has(oldObject.status) && has(oldObject.status.whenDeleted) && oldObject.status.whenDeleted == 'Delete') || (has(oldObject.spec.storage) && (has(oldObject.spec.storage.whenDeleted) && oldObject.spec.storage.whenDeleted == 'Delete' || has(oldObject.spec.storage.retention) && oldObject.spec.storage.retention == 'Delete')) || (namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp)) || (has(request.options) && has(request.options.propagationPolicy) && request.options.propagationPolicy == 'Orphan')"
    message: "the volumes would be deleted, because the operator has not yet applied storage.whenDeleted: Retain. Try again when status.whenDeleted is Retain. If no operator is running, use --cascade=orphan to delete only the EtcdCluster"
  - expression: "!(!(namespaceObject != null && has(namespaceObject.metadata.deletionTimestamp)) && !(has(request.options) && has(request.options.propagationPolicy) && request.options.propagationPolicy == 'Orphan')) || !(has(oldObject.spec.bootstrap) && has(oldObject.spec.bootstrap.join) && has(oldObject.status) && has(oldObject.status.members)) || oldObject.status.members.filter(member, member.role == 'Voter' && !member.peerURL.matches('//' + oldObject.metadata.name + '-[0-9]+[.]' + oldObject.metadata.name + '-peer[.]')).size() == 0 || oldObject.status.members.filter(member, member.role == 'Voter' && !member.peerURL.matches('//' + oldObject.metadata.name + '-[0-9]+[.]' + oldObject.metadata.name + '-peer[.]')).size() > oldObject.status.members.filter(member, member.role == 'Voter' && member.peerURL.matches('//' + oldObject.metadata.name + '-[0-9]+[.]' + oldObject.metadata.name + '-peer[.]')).size()"
    message: >-
      deleting this EtcdCluster would make the old cluster lose quorum. Scale it to 1
      first, and wait until its other members have left (docs/guides/migration.md,
      "Roll back a migration"). To delete both clusters, or if the old members are already
      gone, delete it with --cascade=orphan, then delete its StatefulSet
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-objects
spec:
  policyName: muster-operator-objects
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-objects
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - configmaps
      - secrets
      - services
      - serviceaccounts
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - statefulsets
      - deployments
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - jobs
      - cronjobs
    - apiGroups:
      - cert-manager.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - certificates
    - apiGroups:
      - policy
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - poddisruptionbudgets
    - apiGroups:
      - networking.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - networkpolicies
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - roles
      - rolebindings
  validations:
  - expression: "[object, oldObject].all(it, it == null || (has(it.metadata.labels) && 'etcd.etcd.io/cluster' in it.metadata.labels) || (has(it.metadata.ownerReferences) && it.metadata.ownerReferences.exists(owner, owner.kind == 'EtcdCluster' && owner.apiVersion.startsWith('etcd.etcd.io/')))) || (object != null && oldObject != null && request.resource.resource == 'configmaps' && has(oldObject.metadata.labels) && 'app.kubernetes.io/managed-by' in oldObject.metadata.labels && oldObject.metadata.labels['app.kubernetes.io/managed-by'] == 'muster' && 'app.kubernetes.io/instance' in oldObject.metadata.labels && oldObject.metadata.name == oldObject.metadata.labels['app.kubernetes.io/instance'] + '-birth')"
    message: >-
      the operator may write only objects that have the label etcd.etcd.io/cluster or
      are owned by an EtcdCluster
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-roles
spec:
  policyName: muster-operator-roles
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-roles
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - roles
  validations:
  - expression: >-
      has(object.metadata.labels) && 'etcd.etcd.io/cluster' in object.metadata.labels
      && object.metadata.name == object.metadata.labels['etcd.etcd.io/cluster'] +
      '-agent' && (!has(object.rules) || object.rules.all(it, (it.apiGroups == ['apps'] &&
      it.resources == ['statefulsets'] && it.verbs.all(verb, verb in ['get', 'list',
      'watch']) && has(it.resourceNames) && it.resourceNames.size() > 0 &&
      it.resourceNames.all(name, name in [object.metadata.labels['etcd.etcd.io/cluster']])) ||
      (it.apiGroups == [''] && it.resources == ['pods'] && it.verbs.all(verb, verb in
      ['get']) && has(it.resourceNames) && it.resourceNames.size() > 0 &&
      it.resourceNames.all(name, name in [object.metadata.labels['etcd.etcd.io/cluster'] + '-0',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-1',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-2', object.metadata.labels['etcd.etcd.io/cluster'] + '-3',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-4',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-5', object.metadata.labels['etcd.etcd.io/cluster'] + '-6',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-7',
      object.metadata.labels['etcd.etcd.io/cluster'] + '-8'])) || (it.apiGroups == ['discovery.k8s.io'] &&
      it.resources == ['endpointslices'] && it.verbs.all(verb, verb in ['get', 'list', 'watch']))
      || (it.apiGroups == [''] && it.resources == ['configmaps'] && it.verbs.all(verb,
      verb in ['get', 'list', 'watch', 'create', 'update', 'patch']) &&
      has(it.resourceNames) && it.resourceNames.size() > 0 && it.resourceNames.all(name, name in
      [object.metadata.labels['etcd.etcd.io/cluster'] + '-birth'])) || (it.apiGroups ==
      ['events.k8s.io'] && it.resources == ['events'] && it.verbs.all(verb, verb in
      ['create'])) || (it.apiGroups == ['etcd.etcd.io'] && it.resources == ['etcdclusters']
      && it.verbs.all(verb, verb in ['get']) && has(it.resourceNames) &&
      it.resourceNames.size() > 0 && it.resourceNames.all(name, name in
      [object.metadata.labels['etcd.etcd.io/cluster']])) || (it.apiGroups == ['etcd.etcd.io'] && it.resources ==
      ['etcdclusters/status'] && it.verbs.all(verb, verb in ['patch']) &&
      has(it.resourceNames) && it.resourceNames.size() > 0 && it.resourceNames.all(name, name in
      [object.metadata.labels['etcd.etcd.io/cluster']])) || (it.apiGroups == [''] &&
      it.resources == ['secrets'] && it.verbs.all(verb, verb in ['get']) &&
      has(it.resourceNames) && it.resourceNames.size() == 1)))
    message: >-
      the operator may write only agent Roles, named <cluster>-agent, with the
      permissions that agents need
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-bindings
spec:
  policyName: muster-operator-bindings
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-bindings
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - rolebindings
  validations:
  - expression: >-
      has(object.metadata.labels) && 'etcd.etcd.io/cluster' in object.metadata.labels
      && object.metadata.name == object.metadata.labels['etcd.etcd.io/cluster'] +
      '-agent' && object.roleRef.kind == 'Role' && object.roleRef.name ==
      object.metadata.name && has(object.subjects) && object.subjects.size() == 1 &&
      object.subjects.all(it, it.kind == 'ServiceAccount' && it.name == object.metadata.name &&
      has(it.namespace) && it.namespace == object.metadata.namespace)
    message: >-
      the operator may write only agent RoleBindings, which bind Role <cluster>-agent
      to the service account of the same name
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-pods
spec:
  policyName: muster-operator-pods
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-pods
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - statefulsets
  validations:
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (has(object.spec.template.spec.serviceAccountName) &&
      object.spec.template.spec.serviceAccountName == object.metadata.name + '-agent')
    message: etcd pods must run under the agent service account, <cluster>-agent
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.hostNetwork) ||
      !object.spec.template.spec.hostNetwork) && (!has(object.spec.template.spec.hostPID) ||
      !object.spec.template.spec.hostPID) && (!has(object.spec.template.spec.hostIPC) ||
      !object.spec.template.spec.hostIPC) && object.spec.template.spec.containers.all(it, (!has(it.ports) ||
      it.ports.all(port, (!has(port.hostPort) || port.hostPort == 0)))) &&
      (!has(object.spec.template.spec.initContainers) || object.spec.template.spec.initContainers.all(it,
      (!has(it.ports) || it.ports.all(port, (!has(port.hostPort) || port.hostPort ==
      0))))))
    message: etcd pods must not use host namespaces or host ports
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (!has(object.spec.template.spec.volumes) || object.spec.template.spec.volumes.all(it,
      !has(it.hostPath)))
    message: etcd pods must not use hostPath volumes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, has(it.securityContext) &&
      has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation && (!has(it.securityContext.privileged) || !it.securityContext.privileged) &&
      (!has(it.securityContext.procMount) || it.securityContext.procMount == 'Default')
      && (!has(it.securityContext.capabilities) ||
      (!has(it.securityContext.capabilities.add) || it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE',
      'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE',
      'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'])))) &&
      (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, has(it.securityContext) && has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) && (!has(it.securityContext.procMount) ||
      it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER',
      'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP',
      'SETUID', 'SYS_CHROOT']))))))
    message: "etcd pods must run unprivileged containers with allowPrivilegeEscalation: false"
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess)))))) && (!has(object.spec.template.spec.securityContext) ||
      ((!has(object.spec.template.spec.securityContext.seccompProfile) ||
      object.spec.template.spec.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.appArmorProfile) ||
      object.spec.template.spec.securityContext.appArmorProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions) ||
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.user) &&
      !has(object.spec.template.spec.securityContext.seLinuxOptions.role) &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.type) || object.spec.template.spec.securityContext.seLinuxOptions.type in
      ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']))) &&
      (!has(object.spec.template.spec.securityContext.windowsOptions) ||
      (!has(object.spec.template.spec.securityContext.windowsOptions.hostProcess) ||
      !object.spec.template.spec.securityContext.windowsOptions.hostProcess)))))
    message: >-
      etcd pods must keep seccomp, AppArmor and SELinux confinement, and not run host
      processes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.metadata) ||
      (!has(object.spec.template.metadata.annotations) || object.spec.template.metadata.annotations.all(key,
      !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
      object.spec.template.metadata.annotations[key] != 'unconfined'))))
    message: etcd pods must keep AppArmor confinement
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.securityContext) ||
      (!has(object.spec.template.spec.securityContext.sysctls) ||
      object.spec.template.spec.securityContext.sysctls.all(it, it.name in ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range',
      'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
      'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
      'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_rmem',
      'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem']))))
    message: etcd pods must set only safe sysctls
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket)
      || (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == ''))))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket) ||
      (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == '')))))))))
    message: etcd pods must not set a host in probes or lifecycle hooks
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-jobs
spec:
  policyName: muster-operator-jobs
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-jobs
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
  validations:
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (has(object.spec.template.spec.automountServiceAccountToken) &&
      !object.spec.template.spec.automountServiceAccountToken && (!has(object.spec.template.spec.volumes) ||
      object.spec.template.spec.volumes.all(it, !has(it.projected))))
    message: backup pods must not mount a service account token
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.hostNetwork) ||
      !object.spec.template.spec.hostNetwork) && (!has(object.spec.template.spec.hostPID) ||
      !object.spec.template.spec.hostPID) && (!has(object.spec.template.spec.hostIPC) ||
      !object.spec.template.spec.hostIPC) && object.spec.template.spec.containers.all(it, (!has(it.ports) ||
      it.ports.all(port, (!has(port.hostPort) || port.hostPort == 0)))) &&
      (!has(object.spec.template.spec.initContainers) || object.spec.template.spec.initContainers.all(it,
      (!has(it.ports) || it.ports.all(port, (!has(port.hostPort) || port.hostPort ==
      0))))))
    message: backup pods must not use host namespaces or host ports
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (!has(object.spec.template.spec.volumes) || object.spec.template.spec.volumes.all(it,
      !has(it.hostPath)))
    message: backup pods must not use hostPath volumes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, has(it.securityContext) &&
      has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation && (!has(it.securityContext.privileged) || !it.securityContext.privileged) &&
      (!has(it.securityContext.procMount) || it.securityContext.procMount == 'Default')
      && (!has(it.securityContext.capabilities) ||
      (!has(it.securityContext.capabilities.add) || it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE',
      'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE',
      'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'])))) &&
      (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, has(it.securityContext) && has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) && (!has(it.securityContext.procMount) ||
      it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER',
      'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP',
      'SETUID', 'SYS_CHROOT']))))))
    message: "backup pods must run unprivileged containers with allowPrivilegeEscalation: false"
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess)))))) && (!has(object.spec.template.spec.securityContext) ||
      ((!has(object.spec.template.spec.securityContext.seccompProfile) ||
      object.spec.template.spec.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.appArmorProfile) ||
      object.spec.template.spec.securityContext.appArmorProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions) ||
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.user) &&
      !has(object.spec.template.spec.securityContext.seLinuxOptions.role) &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.type) || object.spec.template.spec.securityContext.seLinuxOptions.type in
      ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']))) &&
      (!has(object.spec.template.spec.securityContext.windowsOptions) ||
      (!has(object.spec.template.spec.securityContext.windowsOptions.hostProcess) ||
      !object.spec.template.spec.securityContext.windowsOptions.hostProcess)))))
    message: >-
      backup pods must keep seccomp, AppArmor and SELinux confinement, and not run
      host processes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.metadata) ||
      (!has(object.spec.template.metadata.annotations) || object.spec.template.metadata.annotations.all(key,
      !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
      object.spec.template.metadata.annotations[key] != 'unconfined'))))
    message: backup pods must keep AppArmor confinement
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.securityContext) ||
      (!has(object.spec.template.spec.securityContext.sysctls) ||
      object.spec.template.spec.securityContext.sysctls.all(it, it.name in ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range',
      'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
      'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
      'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_rmem',
      'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem']))))
    message: backup pods must set only safe sysctls
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket)
      || (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == ''))))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket) ||
      (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == '')))))))))
    message: backup pods must not set a host in probes or lifecycle hooks
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-cronjobs
spec:
  policyName: muster-operator-cronjobs
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-cronjobs
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - cronjobs
  validations:
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (has(object.spec.jobTemplate.spec.template.spec.automountServiceAccountToken) &&
      !object.spec.jobTemplate.spec.template.spec.automountServiceAccountToken && (!has(object.spec.jobTemplate.spec.template.spec.volumes)
      || object.spec.jobTemplate.spec.template.spec.volumes.all(it,
      !has(it.projected))))
    message: backup pods must not mount a service account token
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      ((!has(object.spec.jobTemplate.spec.template.spec.hostNetwork) || !object.spec.jobTemplate.spec.template.spec.hostNetwork) &&
      (!has(object.spec.jobTemplate.spec.template.spec.hostPID) ||
      !object.spec.jobTemplate.spec.template.spec.hostPID) &&
      (!has(object.spec.jobTemplate.spec.template.spec.hostIPC) || !object.spec.jobTemplate.spec.template.spec.hostIPC) &&
      object.spec.jobTemplate.spec.template.spec.containers.all(it, (!has(it.ports) ||
      it.ports.all(port, (!has(port.hostPort) || port.hostPort == 0)))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.initContainers) ||
      object.spec.jobTemplate.spec.template.spec.initContainers.all(it, (!has(it.ports) || it.ports.all(port,
      (!has(port.hostPort) || port.hostPort == 0))))))
    message: backup pods must not use host namespaces or host ports
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (!has(object.spec.jobTemplate.spec.template.spec.volumes) || object.spec.jobTemplate.spec.template.spec.volumes.all(it,
      !has(it.hostPath)))
    message: backup pods must not use hostPath volumes
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (object.spec.jobTemplate.spec.template.spec.containers.all(it, has(it.securityContext) &&
      has(it.securityContext.allowPrivilegeEscalation) && !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) &&
      (!has(it.securityContext.procMount) || it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE',
      'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID',
      'SETPCAP', 'SETUID', 'SYS_CHROOT'])))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.initContainers) ||
      object.spec.jobTemplate.spec.template.spec.initContainers.all(it, has(it.securityContext) && has(it.securityContext.allowPrivilegeEscalation)
      && !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) && (!has(it.securityContext.procMount)
      || it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER',
      'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP',
      'SETUID', 'SYS_CHROOT']))))))
    message: "backup pods must run unprivileged containers with allowPrivilegeEscalation: false"
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (object.spec.jobTemplate.spec.template.spec.containers.all(it, (!has(it.securityContext) || ((!has(it.securityContext.seccompProfile)
      || it.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(it.securityContext.appArmorProfile) || it.securityContext.appArmorProfile.type !=
      'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) && !has(it.securityContext.seLinuxOptions.role) &&
      (!has(it.securityContext.seLinuxOptions.type) || it.securityContext.seLinuxOptions.type in
      ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']))) &&
      (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) || !it.securityContext.windowsOptions.hostProcess))))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.initContainers) ||
      object.spec.jobTemplate.spec.template.spec.initContainers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess)))))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext) ||
      ((!has(object.spec.jobTemplate.spec.template.spec.securityContext.seccompProfile) ||
      object.spec.jobTemplate.spec.template.spec.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.appArmorProfile) ||
      object.spec.jobTemplate.spec.template.spec.securityContext.appArmorProfile.type != 'Unconfined') &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions) ||
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.user) &&
      !has(object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.role) &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.type) ||
      object.spec.jobTemplate.spec.template.spec.securityContext.seLinuxOptions.type
      in ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t'])))
      &&
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.windowsOptions) ||
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.windowsOptions.hostProcess) ||
      !object.spec.jobTemplate.spec.template.spec.securityContext.windowsOptions.hostProcess)))))
    message: >-
      backup pods must keep seccomp, AppArmor and SELinux confinement, and not run
      host processes
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      ((!has(object.spec.jobTemplate.spec.template.metadata) || (!has(object.spec.jobTemplate.spec.template.metadata.annotations) ||
      object.spec.jobTemplate.spec.template.metadata.annotations.all(key,
      !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
      object.spec.jobTemplate.spec.template.metadata.annotations[key] != 'unconfined'))))
    message: backup pods must keep AppArmor confinement
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      ((!has(object.spec.jobTemplate.spec.template.spec.securityContext) ||
      (!has(object.spec.jobTemplate.spec.template.spec.securityContext.sysctls) ||
      object.spec.jobTemplate.spec.template.spec.securityContext.sysctls.all(it, it.name in ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range',
      'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
      'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
      'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time',
      'net.ipv4.tcp_rmem', 'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem']))))
    message: backup pods must set only safe sysctls
  - expression: >-
      (oldObject != null && oldObject.spec.jobTemplate.spec.template ==
      object.spec.jobTemplate.spec.template) ||
      (object.spec.jobTemplate.spec.template.spec.containers.all(it, (!has(it.livenessProbe) || ((!has(it.livenessProbe.httpGet) ||
      (!has(it.livenessProbe.httpGet.host) || it.livenessProbe.httpGet.host == '')) &&
      (!has(it.livenessProbe.tcpSocket) || (!has(it.livenessProbe.tcpSocket.host) ||
      it.livenessProbe.tcpSocket.host == '')))) && (!has(it.readinessProbe) ||
      ((!has(it.readinessProbe.httpGet) || (!has(it.readinessProbe.httpGet.host) ||
      it.readinessProbe.httpGet.host == '')) && (!has(it.readinessProbe.tcpSocket) ||
      (!has(it.readinessProbe.tcpSocket.host) || it.readinessProbe.tcpSocket.host == '')))) &&
      (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) && (!has(it.startupProbe.tcpSocket) ||
      (!has(it.startupProbe.tcpSocket.host) || it.startupProbe.tcpSocket.host ==
      '')))) && (!has(it.lifecycle) || ((!has(it.lifecycle.postStart) ||
      ((!has(it.lifecycle.postStart.httpGet) || (!has(it.lifecycle.postStart.httpGet.host) ||
      it.lifecycle.postStart.httpGet.host == '')) && (!has(it.lifecycle.postStart.tcpSocket) ||
      (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket) ||
      (!has(it.lifecycle.preStop.tcpSocket.host) || it.lifecycle.preStop.tcpSocket.host == ''))))))) &&
      (!has(object.spec.jobTemplate.spec.template.spec.initContainers) ||
      object.spec.jobTemplate.spec.template.spec.initContainers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) &&
      (!has(it.lifecycle.preStop.tcpSocket) || (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == '')))))))))
    message: backup pods must not set a host in probes or lifecycle hooks
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-deployments
spec:
  policyName: muster-operator-deployments
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-deployments
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      resources:
      - deployments
  validations:
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (has(object.spec.template.spec.automountServiceAccountToken) &&
      !object.spec.template.spec.automountServiceAccountToken && (!has(object.spec.template.spec.volumes) ||
      object.spec.template.spec.volumes.all(it, !has(it.projected))))
    message: backup pods must not mount a service account token
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.hostNetwork) ||
      !object.spec.template.spec.hostNetwork) && (!has(object.spec.template.spec.hostPID) ||
      !object.spec.template.spec.hostPID) && (!has(object.spec.template.spec.hostIPC) ||
      !object.spec.template.spec.hostIPC) && object.spec.template.spec.containers.all(it, (!has(it.ports) ||
      it.ports.all(port, (!has(port.hostPort) || port.hostPort == 0)))) &&
      (!has(object.spec.template.spec.initContainers) || object.spec.template.spec.initContainers.all(it,
      (!has(it.ports) || it.ports.all(port, (!has(port.hostPort) || port.hostPort ==
      0))))))
    message: backup pods must not use host namespaces or host ports
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (!has(object.spec.template.spec.volumes) || object.spec.template.spec.volumes.all(it,
      !has(it.hostPath)))
    message: backup pods must not use hostPath volumes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, has(it.securityContext) &&
      has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation && (!has(it.securityContext.privileged) || !it.securityContext.privileged) &&
      (!has(it.securityContext.procMount) || it.securityContext.procMount == 'Default')
      && (!has(it.securityContext.capabilities) ||
      (!has(it.securityContext.capabilities.add) || it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE',
      'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE',
      'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT'])))) &&
      (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, has(it.securityContext) && has(it.securityContext.allowPrivilegeEscalation) &&
      !it.securityContext.allowPrivilegeEscalation &&
      (!has(it.securityContext.privileged) || !it.securityContext.privileged) && (!has(it.securityContext.procMount) ||
      it.securityContext.procMount == 'Default') &&
      (!has(it.securityContext.capabilities) || (!has(it.securityContext.capabilities.add) ||
      it.securityContext.capabilities.add.all(name, name in ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER',
      'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP',
      'SETUID', 'SYS_CHROOT']))))))
    message: "backup pods must run unprivileged containers with allowPrivilegeEscalation: false"
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.securityContext) ||
      ((!has(it.securityContext.seccompProfile) || it.securityContext.seccompProfile.type !=
      'Unconfined') && (!has(it.securityContext.appArmorProfile) ||
      it.securityContext.appArmorProfile.type != 'Unconfined') && (!has(it.securityContext.seLinuxOptions) ||
      (!has(it.securityContext.seLinuxOptions.user) &&
      !has(it.securityContext.seLinuxOptions.role) && (!has(it.securityContext.seLinuxOptions.type) ||
      it.securityContext.seLinuxOptions.type in ['container_t', 'container_init_t', 'container_kvm_t',
      'container_engine_t']))) && (!has(it.securityContext.windowsOptions) ||
      (!has(it.securityContext.windowsOptions.hostProcess) ||
      !it.securityContext.windowsOptions.hostProcess)))))) && (!has(object.spec.template.spec.securityContext) ||
      ((!has(object.spec.template.spec.securityContext.seccompProfile) ||
      object.spec.template.spec.securityContext.seccompProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.appArmorProfile) ||
      object.spec.template.spec.securityContext.appArmorProfile.type != 'Unconfined') &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions) ||
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.user) &&
      !has(object.spec.template.spec.securityContext.seLinuxOptions.role) &&
      (!has(object.spec.template.spec.securityContext.seLinuxOptions.type) || object.spec.template.spec.securityContext.seLinuxOptions.type in
      ['container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']))) &&
      (!has(object.spec.template.spec.securityContext.windowsOptions) ||
      (!has(object.spec.template.spec.securityContext.windowsOptions.hostProcess) ||
      !object.spec.template.spec.securityContext.windowsOptions.hostProcess)))))
    message: >-
      backup pods must keep seccomp, AppArmor and SELinux confinement, and not run
      host processes
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.metadata) ||
      (!has(object.spec.template.metadata.annotations) || object.spec.template.metadata.annotations.all(key,
      !key.startsWith('container.apparmor.security.beta.kubernetes.io/') ||
      object.spec.template.metadata.annotations[key] != 'unconfined'))))
    message: backup pods must keep AppArmor confinement
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      ((!has(object.spec.template.spec.securityContext) ||
      (!has(object.spec.template.spec.securityContext.sysctls) ||
      object.spec.template.spec.securityContext.sysctls.all(it, it.name in ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range',
      'net.ipv4.ip_local_reserved_ports', 'net.ipv4.ip_unprivileged_port_start',
      'net.ipv4.ping_group_range', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl',
      'net.ipv4.tcp_keepalive_probes', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_rmem',
      'net.ipv4.tcp_syncookies', 'net.ipv4.tcp_wmem']))))
    message: backup pods must set only safe sysctls
  - expression: >-
      (oldObject != null && oldObject.spec.template == object.spec.template) ||
      (object.spec.template.spec.containers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket)
      || (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == ''))))))) && (!has(object.spec.template.spec.initContainers) ||
      object.spec.template.spec.initContainers.all(it, (!has(it.livenessProbe) ||
      ((!has(it.livenessProbe.httpGet) || (!has(it.livenessProbe.httpGet.host) ||
      it.livenessProbe.httpGet.host == '')) && (!has(it.livenessProbe.tcpSocket) ||
      (!has(it.livenessProbe.tcpSocket.host) || it.livenessProbe.tcpSocket.host == '')))) &&
      (!has(it.readinessProbe) || ((!has(it.readinessProbe.httpGet) ||
      (!has(it.readinessProbe.httpGet.host) || it.readinessProbe.httpGet.host == '')) &&
      (!has(it.readinessProbe.tcpSocket) || (!has(it.readinessProbe.tcpSocket.host) ||
      it.readinessProbe.tcpSocket.host == '')))) && (!has(it.startupProbe) || ((!has(it.startupProbe.httpGet) ||
      (!has(it.startupProbe.httpGet.host) || it.startupProbe.httpGet.host == '')) &&
      (!has(it.startupProbe.tcpSocket) || (!has(it.startupProbe.tcpSocket.host) ||
      it.startupProbe.tcpSocket.host == '')))) && (!has(it.lifecycle) ||
      ((!has(it.lifecycle.postStart) || ((!has(it.lifecycle.postStart.httpGet) ||
      (!has(it.lifecycle.postStart.httpGet.host) || it.lifecycle.postStart.httpGet.host == '')) &&
      (!has(it.lifecycle.postStart.tcpSocket) || (!has(it.lifecycle.postStart.tcpSocket.host) ||
      it.lifecycle.postStart.tcpSocket.host == '')))) && (!has(it.lifecycle.preStop) ||
      ((!has(it.lifecycle.preStop.httpGet) || (!has(it.lifecycle.preStop.httpGet.host) ||
      it.lifecycle.preStop.httpGet.host == '')) && (!has(it.lifecycle.preStop.tcpSocket) ||
      (!has(it.lifecycle.preStop.tcpSocket.host) ||
      it.lifecycle.preStop.tcpSocket.host == '')))))))))
    message: backup pods must not set a host in probes or lifecycle hooks
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-archivers
spec:
  policyName: muster-operator-archivers
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-archivers
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - deployments
  validations:
  - expression: "[object, oldObject].all(it, it == null || (it.metadata.name.endsWith('-archiver') && has(it.spec.selector.matchLabels) && 'etcd.etcd.io/archiver' in it.spec.selector.matchLabels))"
    message: >-
      the operator may write and delete only Deployments that are named
      <schedule>-archiver and select pods by the label etcd.etcd.io/archiver
  - expression: object == null || !has(object.spec.replicas) || object.spec.replicas <= 1
    message: an archiver's Deployment must have at most one replica
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-backups
spec:
  policyName: muster-operator-backups
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-backups
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - etcd.etcd.io
      apiVersions:
      - "*"
      operations:
      - CREATE
      - DELETE
      resources:
      - etcdbackups
  validations:
  - expression: "[object, oldObject].all(it, it == null || (has(it.metadata.labels) && 'etcd.etcd.io/backup-schedule' in it.metadata.labels && !('etcd.etcd.io/backup-manual' in it.metadata.labels)))"
    message: >-
      the operator may create and delete only scheduled EtcdBackups, which have the
      label etcd.etcd.io/backup-schedule and not etcd.etcd.io/backup-manual
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-new-claims
spec:
  policyName: muster-operator-new-claims
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-new-claims
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      resources:
      - persistentvolumeclaims
  validations:
  - expression: >-
      (has(object.metadata.labels) && 'etcd.etcd.io/cluster' in
      object.metadata.labels) || (has(object.metadata.ownerReferences) &&
      object.metadata.ownerReferences.exists(owner, owner.kind == 'EtcdCluster' &&
      owner.apiVersion.startsWith('etcd.etcd.io/')))
    message: the operator may create only PVCs with the label etcd.etcd.io/cluster
  - expression: "!has(object.spec.volumeName) && !has(object.spec.dataSource) && !has(object.spec.dataSourceRef)"
    message: the operator may create only PVCs for new, empty volumes
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-claims
spec:
  policyName: muster-operator-claims
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-claims
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - UPDATE
      - DELETE
      resources:
      - persistentvolumeclaims
  validations:
  - expression: >-
      (has(oldObject.metadata.labels) && 'etcd.etcd.io/cluster' in
      oldObject.metadata.labels) || (has(oldObject.metadata.ownerReferences) &&
      oldObject.metadata.ownerReferences.exists(owner, owner.kind == 'EtcdCluster' &&
      owner.apiVersion.startsWith('etcd.etcd.io/'))) || (object != null && has(oldObject.metadata.labels) &&
      oldObject.metadata.labels.size() == 2 && 'app.kubernetes.io/name' in
      oldObject.metadata.labels && oldObject.metadata.labels['app.kubernetes.io/name'] == 'etcd' &&
      'app.kubernetes.io/instance' in oldObject.metadata.labels && ['0', '1', '2', '3',
      '4', '5', '6', '7', '8'].exists(seat, oldObject.metadata.name == 'data-' +
      oldObject.metadata.labels['app.kubernetes.io/instance'] + '-' + seat))
    message: >-
      the operator may write only PVCs that already have the label
      etcd.etcd.io/cluster or are owned by an EtcdCluster
  - expression: >-
      object == null || (has(object.spec.accessModes) ==
      has(oldObject.spec.accessModes) && (!has(object.spec.accessModes) || object.spec.accessModes ==
      oldObject.spec.accessModes) && has(object.spec.dataSource) == has(oldObject.spec.dataSource)
      && (!has(object.spec.dataSource) || object.spec.dataSource ==
      oldObject.spec.dataSource) && has(object.spec.dataSourceRef) == has(oldObject.spec.dataSourceRef) &&
      (!has(object.spec.dataSourceRef) || object.spec.dataSourceRef ==
      oldObject.spec.dataSourceRef) && has(object.spec.selector) == has(oldObject.spec.selector) &&
      (!has(object.spec.selector) || object.spec.selector == oldObject.spec.selector) &&
      has(object.spec.storageClassName) == has(oldObject.spec.storageClassName) &&
      (!has(object.spec.storageClassName) || object.spec.storageClassName ==
      oldObject.spec.storageClassName) && has(object.spec.volumeAttributesClassName) ==
      has(oldObject.spec.volumeAttributesClassName) && (!has(object.spec.volumeAttributesClassName)
      || object.spec.volumeAttributesClassName ==
      oldObject.spec.volumeAttributesClassName) && has(object.spec.volumeMode) == has(oldObject.spec.volumeMode) &&
      (!has(object.spec.volumeMode) || object.spec.volumeMode == oldObject.spec.volumeMode) &&
      has(object.spec.volumeName) == has(oldObject.spec.volumeName) &&
      (!has(object.spec.volumeName) || object.spec.volumeName == oldObject.spec.volumeName))
    message: the operator may change only the metadata and the requested size of a PVC
  - expression: >-
      object != null || (has(oldObject.metadata.annotations) &&
      'etcd.etcd.io/cluster-id' in oldObject.metadata.annotations)
    message: "the operator may delete only PVCs that a cluster has used: annotation etcd.etcd.io/cluster-id is missing"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-evictions
spec:
  policyName: muster-operator-evictions
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-evictions
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - CREATE
      resources:
      - pods/eviction
  validations:
  - expression: request.name.matches('-[0-8]$')
    message: the operator may evict only StatefulSet pods, whose names end with an ordinal
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-owners
spec:
  policyName: muster-operator-owners
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-owners
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: >-
      request.userInfo.username.matches('^system:serviceaccount:[^:]+:muster-operator$')
    name: operator
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - configmaps
      - secrets
      - serviceaccounts
      - services
    - apiGroups:
      - apps
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - statefulsets
    - apiGroups:
      - batch
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - cronjobs
    - apiGroups:
      - cert-manager.io
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - certificates
    - apiGroups:
      - policy
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - poddisruptionbudgets
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - "*"
      operations:
      - DELETE
      resources:
      - rolebindings
      - roles
  validations:
  - expression: "false"
    message: "the operator may not delete objects of this kind: it has the verb only to change their owner references"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    kubernetes.io/description: >-
      Changing owner references requires the verb delete on OpenShift. The
      ValidatingAdmissionPolicy muster-operator-owners denies all deletions that this role would
      allow.
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-owners
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  - secrets
  - serviceaccounts
  - services
  verbs:
  - delete
- apiGroups:
  - apps
  resources:
  - statefulsets
  verbs:
  - delete
- apiGroups:
  - batch
  resources:
  - cronjobs
  verbs:
  - delete
- apiGroups:
  - cert-manager.io
  resources:
  - certificates
  verbs:
  - delete
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - delete
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - rolebindings
  - roles
  verbs:
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/name: muster-operator
  name: muster-operator-owners
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: muster-operator-owners
subjects:
- kind: ServiceAccount
  name: muster-operator
  namespace: muster-system

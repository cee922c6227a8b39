# A directory on the node that the pod was scheduled to (build/provisioner).
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: muster.testbed/local
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
allowVolumeExpansion: true
---
# The same, for volumes that do not grow.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local-fixed
provisioner: muster.testbed/local
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
# Volumes that follow their pod to any node, as network disks do.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: movable
provisioner: muster.testbed/local
parameters: {movable: "true"}
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
# Volumes that enforce their size: XFS on a loop device, of 300Mi or more. Growing a mounted ext4 would need CAP_SYS_RESOURCE.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: sized
provisioner: muster.testbed/local
parameters: {fsType: xfs}
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
allowVolumeExpansion: true

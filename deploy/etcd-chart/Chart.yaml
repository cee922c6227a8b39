apiVersion: v2
name: muster-etcd
description: An etcd cluster whose members join and leave by themselves. It needs no CRDs and no operator.
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.29.0-0"

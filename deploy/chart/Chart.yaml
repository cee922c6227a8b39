apiVersion: v2
name: muster
description: Runs etcd clusters whose members join and leave by themselves.
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.29.0-0"

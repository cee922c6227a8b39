apiVersion: v2
name: parent
description: An application that embeds the etcd chart, for tests.
version: 1.0.0
dependencies:
  - name: muster-etcd
    version: "*"
    alias: etcd
    condition: etcd.enabled

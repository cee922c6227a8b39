# What Patroni needs besides etcd. hack/patroni.sh adds the recipe of docs/integrations/patroni.md.
bootstrap:
  dcs:
    # Five times as often as by default, so that more requests meet each change. ttl and retry_timeout are the defaults.
    loop_wait: 2
  initdb: [no-sync]
postgresql:
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  pg_hba:
  - host all all 127.0.0.1/32 trust
  - host replication all 127.0.0.1/32 trust
  basebackup: [no-sync, {checkpoint: fast}]
  parameters:
    unix_socket_directories: ""
    shared_buffers: 16MB
    dynamic_shared_memory_type: mmap
    fsync: "off"
watchdog:
  mode: "off"

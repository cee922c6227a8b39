# The repository is overridden, but not the parent's registry.
image: {registry: docker.io, repository: etcd-development/etcd, tag: v3.6.18}
tls: {mode: Secrets, secretNames: {server: server}}

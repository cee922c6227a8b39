replicaCount: 1
persistence: {enabled: false}
agent: {image: {registry: registry.example.com/muster}}
tls: {mode: Secrets, secretNames: {server: server, peer: peer, agent: agent}}

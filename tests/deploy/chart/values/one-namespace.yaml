# An installation without rights anywhere else, and with the names of images in one.
operatorImage: registry.example.com/muster/operator:0.1.0
agentImage: registry.example.com/muster/agent:0.1.0
backupImage: registry.example.com/muster/backup:0.1.0
watchNamespaces:
- default
crds:
  install: false

# A platform team's values: fixed IDs, TLS as a parent reads it, and rules that are switched off or overruled.
podSecurityContext: {enabled: true, fsGroup: 1001}
containerSecurityContext: {enabled: true, runAsUser: 1001, runAsNonRoot: true, capabilities: {drop: [ALL]}}
resourcesPreset: micro
resources: {limits: {memory: 1Gi}}
defrag: {enabled: true, cronjob: {schedule: 15 3 * * *}}
networkPolicy: {enabled: false, allowExternal: false}
auth: {client: {secureTransport: true}}
tls: {mode: CertManager, issuerRef: {name: ca}}
sidecars: |
  - {name: proxy, image: "example.com/{{ .Release.Name }}-proxy:1"}

{{- include "muster-etcd.read" . }}
{{- /*
A CA for this cluster alone, unless the values name an issuer. etcd loads its CA only when it starts, so the key must never change.
The Certificate outlives the release, because cert-manager can be set to delete the Secret with it. It lacks the cluster's label, by which
users renew the other certificates.
*/}}
{{- define "muster-etcd.ca" }}
{{- $name := .Values.tls.ownCA }}
{{- $signer := print (include "muster-etcd.name" .) "-self-signed" }}
- apiVersion: cert-manager.io/v1
  kind: Issuer
  metadata: {name: {{ $signer }}}
  spec: {selfSigned: {}}
- apiVersion: cert-manager.io/v1
  kind: Certificate
  metadata:
    name: {{ $name }}
    labels: {{ include "muster-etcd.leftoverLabel" . }}
    annotations: {helm.sh/resource-policy: keep}
  spec:
    isCA: true
    commonName: {{ $name }}
    secretName: {{ $name }}
    secretTemplate:
      labels: {{ include "muster-etcd.leftoverLabel" . }}
    duration: 87600h0m0s
    privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
    issuerRef: {name: {{ $signer }}}
- apiVersion: cert-manager.io/v1
  kind: Issuer
  metadata: {name: {{ $name }}}
  spec:
    ca: {secretName: {{ $name }}}
{{- end }}
{{- if .Values.tls.ownCA }}
{{- range include "muster-etcd.ca" . | fromYamlArray }}
{{- include "muster-etcd.document" (list $ .) }}
{{- end }}
{{- end }}

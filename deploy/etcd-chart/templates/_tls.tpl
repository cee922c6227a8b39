{{/*
The templates in this file find the TLS settings that would not work, or would lock clients out.
*/}}

{{/*
Prints something if etcd takes a client's certificate as its identity.
*/}}
{{- define "muster-etcd.isMutual" -}}
{{- if and (ne .Values.tls.mode "Disabled") (ne .Values.tls.clientCertificates "Ignored") }}yes{{ end }}
{{- end }}

{{/*
The further choice for Bitnami's values that ask for TLS and a password, but not for client certificates.
*/}}
{{- define "muster-etcd.offerPasswordOnly" -}}
{{- $isOn := dict }}
{{- range list "secureTransport" "enableAuthentication" }}
{{- $_ := set $isOn . (eq (include "muster-etcd.switch" (include "muster-etcd.valueAt" (list $ (print "auth.client." .)))) "on") }}
{{- end }}
{{- if and $isOn.secureTransport (not $isOn.enableAuthentication) .Values.auth.rbac.create }} If your clients have only the CA and the password, also add `--set VALUES.tls.clientCertificates=Ignored`.{{ end }}
{{- end }}

{{/*
The settings that turn TLS on. Whoever has certificates needs their CA, which the chart's own would replace.
*/}}
{{- define "muster-etcd.tlsSettings" -}}
{{- $secrets := list }}
{{- range list "client" "peer" "tls" }}{{ $secrets = append $secrets (include "muster-etcd.valueAt" (list $ (printf "auth.%s.existingSecret" .))) }}{{ end }}
{{- if and (compact $secrets) (not .Values.tls.issuerRef) }}{{ include "muster-etcd.secretsSettings" . }}{{ else }}VALUES.tls.mode=CertManager{{ end }}
{{- end }}

{{- define "muster-etcd.secretsSettings" -}}
VALUES.tls.mode=Secrets
{{- range list "server" "peer" "agent" }}
{{- if not (include "muster-etcd.valueAt" (list $ (print "tls.secretNames." .))) }},VALUES.tls.secretNames.{{ . }}={{ include "muster-etcd.name" $ }}-{{ . }}{{ end }}
{{- end }}
{{- end }}

{{- define "muster-etcd.findings.tls" -}}
{{- $tls := .Values.tls }}
{{- $name := include "muster-etcd.name" . }}
{{- if and (eq $tls.mode "Disabled") (or $tls.issuerRef $tls.secretNames) }}
REFUSED: VALUES.tls.issuerRef and tls.secretNames have no effect in plain text, so set VALUES.tls.mode={{ ternary "Secrets" "CertManager" (empty $tls.issuerRef) }}
{{- end }}
{{- if ne $tls.clientCertificates "Ignored" }}
{{- with and (ne $tls.mode "Disabled") (include "muster-etcd.offerPasswordOnly" .) }}
WARNING: etcd demands a certificate from every client, although VALUES.auth.client.enableAuthentication is off.{{ . }}
{{- end }}
{{- else if eq $tls.mode "Disabled" }}
REFUSED: VALUES.tls.clientCertificates has no effect in plain text. Remove it, or for a new cluster set {{ include "muster-etcd.tlsSettings" . }}
{{- else if not .Values.auth.rbac.create }}
REFUSED: VALUES.tls.clientCertificates is Ignored, so every client would have full access without a password. Give root one (docs/guides/etcd-chart-password.md), or set VALUES.tls.clientCertificates=Required
{{- else if eq (include "muster-etcd.switch" (include "muster-etcd.valueAt" (list . "auth.client.enableAuthentication"))) "on" }}
REFUSED: VALUES.auth.client.enableAuthentication asks for client certificates, but tls.clientCertificates is Ignored. Turn the former off, or set VALUES.tls.clientCertificates=Required
{{- end }}
{{- $needed := dict "Disabled" list "CertManager" (list "issuerRef.name") "Secrets" (list "secretNames.server" "secretNames.peer" "secretNames.agent") }}
{{- range get $needed $tls.mode }}
{{- if not (include "muster-etcd.valueAt" (list $ (print "tls." .))) }}
REFUSED: VALUES.tls.mode is {{ $tls.mode }}, so set VALUES.tls.{{ . }}=NAME
{{- end }}
{{- end }}
{{- $client := tpl (include "muster-etcd.valueAt" (list . "auth.client.existingSecret")) . }}
{{- if and $tls.ownCA $client (ne $client (print $name "-client-issued")) }}
REFUSED: VALUES.auth.client.existingSecret has a certificate that etcd would reject, because this release has its own CA. Choose one of these:
  To keep your certificates, issue etcd's from the same CA (docs/guides/etcd-chart.md#bring-your-certificates), and add `--set {{ include "muster-etcd.secretsSettings" . }}`
  To give the parent a certificate of the release's CA, add `--set VALUES.auth.client.existingSecret={{ $name }}-client-issued,VALUES.auth.client.certFilename=tls.crt,VALUES.auth.client.certKeyFilename=tls.key,VALUES.auth.client.caFilename=ca.crt`
{{- end }}
{{- end }}

{{/*
The templates in this file read what an earlier release of the same name has left. They find nothing with helm template and Argo CD.
*/}}

{{/*
The label of what a release may leave besides its data, as JSON. The guide's clean-up selects by it, and so spares a stranger's objects.
*/}}
{{- define "muster-etcd.leftoverLabel" -}}
{{- dict "etcd.etcd.io/made-for" (include "muster-etcd.name" .) | toJson }}
{{- end }}

{{/*
Whether the data that an install would resume has "tls" or is "plain". It is empty without a birth record that names a cluster.
*/}}
{{- define "muster-etcd.keptTransport" -}}
{{- if .Release.IsInstall }}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (print (include "muster-etcd.name" .) "-birth") }}
{{- if dig "data" "clusterID" "" $record }}{{ dig "data" "tls" "" $record | empty | ternary "plain" "tls" }}{{ end }}
{{- end }}
{{- end }}

{{/*
The settings that give the clients of an earlier release certificates from their CA again. It is empty unless cert-manager's Secrets show them.
*/}}
{{- define "muster-etcd.formerTLS" -}}
{{- $name := include "muster-etcd.name" . }}
{{- $ownCA := print $name "-root-ca" }}
{{- $issued := dig "metadata" "annotations" dict (lookup "v1" "Secret" .Release.Namespace (print $name "-server-issued")) }}
{{- $issuer := get $issued "cert-manager.io/issuer-name" }}
{{- if and $issuer (ne $issuer $ownCA) -}}
VALUES.tls.mode=CertManager
{{- range $field := list "name" "kind" "group" }}
{{- with get $issued (print "cert-manager.io/issuer-" $field) | regexFind "^[-.A-Za-z0-9]+$" }},VALUES.tls.issuerRef.{{ $field }}={{ . }}{{ end }}
{{- end }}
{{- else if or $issuer (lookup "v1" "Secret" .Release.Namespace $ownCA) -}}
VALUES.tls.mode=CertManager
{{- end }}
{{- end }}

{{/*
The setting that keeps the password in the Secret with the cluster's name, unless the values decide about authentication.
*/}}
{{- define "muster-etcd.formerPassword" -}}
{{- $name := include "muster-etcd.name" . }}
{{- $rbac := .Values.auth.rbac }}
{{- if not (or $rbac.isOff $rbac.rootPassword $rbac.existingSecret) }}
{{- if dig "data" "etcd-root-password" "" (lookup "v1" "Secret" .Release.Namespace $name) }}VALUES.auth.rbac.existingSecret={{ $name }}{{ end }}
{{- end }}
{{- end }}

{{/*
Both together, as far as they fit the kept data.
*/}}
{{- define "muster-etcd.formerAccess" -}}
{{- $transport := include "muster-etcd.keptTransport" . }}
{{- $tls := "" }}
{{- if ne $transport "plain" }}{{ $tls = include "muster-etcd.formerTLS" . }}{{ end }}
{{- if or $tls (ne $transport "tls") }}{{ list $tls (include "muster-etcd.formerPassword" .) | compact | join "," }}{{ end }}
{{- end }}

{{/*
Without lookup, the upgrade check finds the first two of these.
*/}}
{{- define "muster-etcd.findings.leftovers" -}}
{{- $name := include "muster-etcd.name" . }}
{{- $transport := include "muster-etcd.keptTransport" . }}
{{- $otherData := "To start empty or from a snapshot instead, first delete the data (docs/guides/etcd-chart.md#delete-the-data)." }}
{{- if and (eq $transport "tls") (eq .Values.tls.mode "Disabled") }}
REFUSED: An earlier release has left data with TLS, which VALUES.tls.mode cannot turn off. To keep that data and its clients, add its former tls values
{{- with include "muster-etcd.formerAccess" . }}:
  --set {{ . }}
{{- else }}, such as tls.mode and tls.secretNames.
{{- end }}
  {{ $otherData }}
{{- else if and (eq $transport "plain") (ne .Values.tls.mode "Disabled") }}
{{- $settings := list "VALUES.tls.mode=Disabled" }}
{{- if and .Values.tls.issuerRef (not .Values.tls.ownCA) }}{{ $settings = append $settings "VALUES.tls.issuerRef=null" }}{{ end }}
{{- if .Values.tls.secretNames }}{{ $settings = append $settings "VALUES.tls.secretNames=null" }}{{ end }}
REFUSED: An earlier release has left data without TLS, which VALUES.tls.mode cannot turn on. To keep that data and its clients, add:
  --set {{ append $settings (include "muster-etcd.formerPassword" .) | compact | join "," }}
  {{ $otherData }}
{{- else if and .Values.tls.ownCA .Release.IsInstall }}
{{- include "muster-etcd.findings.keptCA" . }}
{{- end }}
{{- end }}

{{/*
Once the CA's Secret is gone, cert-manager makes a new key for the kept Certificate, and puts that into the Secret as soon as the
Issuer is back. It would also keep the earlier certificates under a new CA until their renewal.
*/}}
{{- define "muster-etcd.findings.keptCA" -}}
{{- $ca := .Values.tls.ownCA }}
{{- $name := include "muster-etcd.name" . }}
{{- $kubectl := print "kubectl --namespace " .Release.Namespace }}
{{- $dropKey := printf "%s delete certificate.cert-manager.io %s --ignore-not-found" $kubectl $ca }}
{{- if not (lookup "v1" "Secret" .Release.Namespace $ca) }}
{{- $left := list }}
{{- range $holder := keys (include "muster-etcd.objects" . | fromJson).certificates | sortAlpha }}
{{- with lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s-issued" $name $holder) }}{{ $left = append $left .metadata.name }}{{ end }}
{{- end }}
{{- with $left }}
REFUSED: An earlier release has left certificates, but the Secret {{ $ca }} with their CA does not exist, so their renewal would lock all clients out. Choose one of these:
  To keep the clients' certificates valid, run `{{ $dropKey }}`, and then restore that Secret from your export (docs/guides/rebuild.md). If they are from another issuer, name that in VALUES.tls.issuerRef instead.
  To start with a new CA, whose certificate the clients must load from {{ $name }}-client-issued, run `{{ $kubectl }} delete secret {{ join " " . }}`
{{- end }}
{{- else if .Capabilities.APIVersions.Has "cert-manager.io/v1" }}
{{- if dig "status" "nextPrivateKeySecretName" "" (lookup "cert-manager.io/v1" "Certificate" .Release.Namespace $ca) }}
REFUSED: cert-manager is about to overwrite the CA in the Secret {{ $ca }}, whose key may be replaced. To keep the clients' certificates valid, run `{{ $dropKey }}`. If that deletes the Secret too, restore it from a backup.
{{- end }}
{{- end }}
{{- end }}

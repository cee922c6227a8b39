{{/*
The templates in this file decide whom the chart's NetworkPolicy admits to the client port.
*/}}

{{/*
"all", "chosen", or "none" if there is no policy. Policies add up, so in a default-deny namespace one for all would expose an etcd that has
neither TLS nor a password. One for fewer would shut out clients on the host network. So such an etcd gets none unless the values decide, but it
keeps one that it has, because its members and clients may depend on it.
*/}}
{{- define "muster-etcd.admitted" -}}
{{- $external := include "muster-etcd.switch" .Values.networkPolicy.allowExternal }}
{{- if not .Values.networkPolicy.enabled }}none
{{- else if eq $external "off" }}chosen
{{- else if or (not (include "muster-etcd.isPolicyUndecided" .)) (include "muster-etcd.presentPolicy" .) }}all
{{- else }}none
{{- end }}
{{- end }}

{{/*
Prints something if etcd is open, and the values do not say whom a policy is to admit.
*/}}
{{- define "muster-etcd.isPolicyUndecided" -}}
{{- $isOpen := and (eq .Values.tls.mode "Disabled") (not .Values.auth.rbac.create) }}
{{- if and $isOpen .Values.networkPolicy.enabled (not (include "muster-etcd.switch" .Values.networkPolicy.allowExternal)) }}yes{{ end }}
{{- end }}

{{/*
Whom the policy of the running release admits: "all" or "chosen". It is empty if there is none, and always with helm template and Argo CD.
*/}}
{{- define "muster-etcd.presentPolicy" -}}
{{- $name := include "muster-etcd.name" . }}
{{- $policy := lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace (print $name "-members") }}
{{- if eq (dig "metadata" "labels" "etcd.etcd.io/cluster" "" $policy) $name }}
{{- $admitted := "chosen" }}
{{- range $policy.spec.ingress }}{{ if and (not .from) (contains `"port":2379` (toJson .ports)) }}{{ $admitted = "all" }}{{ end }}{{ end }}
{{- $admitted }}
{{- end }}
{{- end }}

{{/*
The clients that Bitnami's values choose, as a JSON array in the form of an EtcdCluster's clientsFrom.
*/}}
{{- define "muster-etcd.clientsFrom" -}}
{{- $values := .Values.networkPolicy }}
{{- $sources := list (dict "podSelector" (dict "matchLabels" (dict (print (include "muster-etcd.name" .) "-client") "true"))) }}
{{- with $values.ingressNSMatchLabels }}
{{- $source := dict "namespaceSelector" (dict "matchLabels" (include "muster-etcd.entries" (list $ .) | fromJson)) }}
{{- with $values.ingressNSPodMatchLabels }}
{{- $_ := set $source "podSelector" (dict "matchLabels" (include "muster-etcd.entries" (list $ .) | fromJson)) }}
{{- end }}
{{- $sources = append $sources $source }}
{{- end }}
{{- toJson $sources }}
{{- end }}

{{/*
Admits only the chosen clients, and the pods of the check and of helm test. Takes a list: the root context, and the policy.
*/}}
{{- define "muster-etcd.restrictPolicy" -}}
{{- $hooks := include "muster-etcd.leftoverLabel" (first .) | fromJson | merge (dict "app.kubernetes.io/name" "muster-etcd-hook") }}
{{- $sources := append (include "muster-etcd.clientsFrom" (first .) | fromJsonArray) (dict "podSelector" (dict "matchLabels" $hooks)) }}
{{- range (last .).spec.ingress }}
{{- if and (not .from) (contains `"port":2379` (toJson .ports)) }}{{ $_ := set . "from" $sources }}{{ end }}
{{- end }}
{{- end }}

{{- define "muster-etcd.findings.policy" -}}
{{- $values := .Values.networkPolicy }}
{{- $external := include "muster-etcd.switch" $values.allowExternal }}
{{- if not $values.enabled }}
{{- else if and (or $values.ingressNSMatchLabels $values.ingressNSPodMatchLabels) (ne $external "off") }}
REFUSED: VALUES.networkPolicy.ingressNSMatchLabels and ingressNSPodMatchLabels restrict nobody unless allowExternal is false. Remove them, or set VALUES.networkPolicy.allowExternal=false
{{- else if and $values.ingressNSPodMatchLabels (not $values.ingressNSMatchLabels) }}
REFUSED: VALUES.networkPolicy.ingressNSPodMatchLabels selects pods only in the namespaces of ingressNSMatchLabels. For example, set VALUES.networkPolicy.ingressNSMatchLabels.kubernetes\.io/metadata\.name={{ .Release.Namespace }}
{{- else if include "muster-etcd.isPolicyUndecided" . }}
{{- $present := include "muster-etcd.presentPolicy" . }}
{{- if eq $present "chosen" }}
REFUSED: The NetworkPolicy would no longer restrict the clients of an etcd that has neither TLS nor a password. To keep it, set VALUES.networkPolicy.allowExternal=false
{{- else if $present }}
WARNING: The NetworkPolicy of this release admits every pod to an etcd that has neither TLS nor a password. Choose with VALUES.networkPolicy.allowExternal (docs/guides/network-policy.md).
{{- end }}
{{- end }}
{{- end }}

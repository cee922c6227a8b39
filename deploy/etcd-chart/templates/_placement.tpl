{{/*
The templates in this file decide the pods' labels, and the scheduling rules that select the pods by them.
*/}}

{{/*
The labels by which Bitnami's chart selects its pods, as JSON.
*/}}
{{- define "muster-etcd.bitnamiLabels" -}}
{{- $name := .Values.nameOverride | default (trimPrefix "muster-" .Chart.Name) }}
{{- $custom := pick (include "muster-etcd.entries" (list . .Values.commonLabels .Values.podLabels) | fromJson) "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
{{- merge $custom (dict "app.kubernetes.io/name" $name "app.kubernetes.io/instance" .Release.Name "app.kubernetes.io/component" "etcd") | toJson }}
{{- end }}

{{/*
The labels of the etcd pods, as JSON. Bitnami's are not the default: the Services of another etcd in the namespace may select by
name and instance alone, and would then send its clients here.
*/}}
{{- define "muster-etcd.podLabels" -}}
{{- $layers := list . .Values.commonLabels .Values.podLabels (include "muster-etcd.objects" . | fromJson).pod.metadata.labels }}
{{- if .Values.bitnamiLabels }}{{ $layers = append $layers (include "muster-etcd.bitnamiLabels" . | fromJson) }}{{ end }}
{{- include "muster-etcd.entries" $layers }}
{{- end }}

{{/*
The keys for which a label selector rejects some labels, so nothing if it matches. Takes a list: the selector, and the labels.
*/}}
{{- define "muster-etcd.mismatch" -}}
{{- $labels := last . }}
{{- range $key, $value := (first .).matchLabels }}{{ if ne (get $labels $key) (toString $value) }}{{ $key }}{{ end }}{{ end }}
{{- range (first .).matchExpressions }}
{{- $isFound := and (hasKey $labels .key) (or (not .values) (has (get $labels .key) .values)) }}
{{- if ne $isFound (has .operator (list "In" "Exists")) }}{{ .key }}{{ end }}
{{- end }}
{{- end }}

{{/*
Prints something if a scheduling rule selects some labels, but not others. Takes a list of these three.
*/}}
{{- define "muster-etcd.selectsOnly" -}}
{{- $selector := ((first .).podAffinityTerm | default (first .)).labelSelector | default dict }}
{{- if not (include "muster-etcd.mismatch" (list $selector (index . 1))) }}{{ include "muster-etcd.mismatch" (list $selector (last .)) }}{{ end }}
{{- end }}

{{/*
The user's affinity and topologySpreadConstraints, as JSON. A rule that would keep Bitnami's pods apart also keeps these apart,
whichever labels they have: a constraint gets the cluster's selector, and an anti-affinity term a copy with it.
*/}}
{{- define "muster-etcd.rules" -}}
{{- $cluster := dict "matchLabels" (dict "etcd.etcd.io/cluster" (include "muster-etcd.name" .)) }}
{{- $own := (include "muster-etcd.objects" . | fromJson).pod.metadata.labels }}
{{- $ours := include "muster-etcd.entries" (list . .Values.commonLabels .Values.podLabels $own) | fromJson }}
{{- $theirs := merge (include "muster-etcd.bitnamiLabels" . | fromJson) (dict "app.kubernetes.io/managed-by" "Helm") $ours }}
{{- $rules := pick .Values "affinity" "topologySpreadConstraints" | deepCopy }}
{{- $apart := ($rules.affinity | default dict).podAntiAffinity | default dict }}
{{- range $field, $list := merge (pick $rules "topologySpreadConstraints") $apart }}
{{- range $rule := $list | default list }}
{{- if include "muster-etcd.selectsOnly" (list . $theirs $ours) }}
{{- if hasKey $apart $field }}{{ $_ := set $apart $field (append (get $apart $field) (deepCopy $rule)) }}{{ end }}
{{- $_ := set (.podAffinityTerm | default .) "labelSelector" $cluster }}
{{- end }}
{{- end }}
{{- end }}
{{- if and (eq (toString .Values.podAntiAffinityPreset) "hard") (not $rules.affinity) }}
{{- $terms := list (dict "labelSelector" $cluster "topologyKey" "kubernetes.io/hostname") }}
{{- $_ := set $rules "affinity" (dict "podAntiAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" $terms)) }}
{{- end }}
{{- toJson $rules }}
{{- end }}

{{/*
Combines the user's placement with the preferences for zones and nodes, as the operator does. Takes a list: the pod's spec, and the
result of muster-etcd.podSettings.
*/}}
{{- define "muster-etcd.addPlacement" -}}
{{- $pod := first . }}
{{- $settings := last . }}
{{- $affinity := $settings.spec.affinity | default dict }}
{{- if eq $settings.spread "Zones" }}{{ $affinity = merge $affinity $pod.affinity }}{{ end }}
{{- $constraints := $settings.spec.topologySpreadConstraints | default list }}
{{- $overNodes := ne $settings.spread "None" }}
{{- range $constraints }}{{ if eq .topologyKey "kubernetes.io/hostname" }}{{ $overNodes = false }}{{ end }}{{ end }}
{{- if $overNodes }}{{ $constraints = concat $constraints $pod.topologySpreadConstraints }}{{ end }}
{{- range $field, $value := dict "affinity" $affinity "topologySpreadConstraints" $constraints }}
{{- if $value }}{{ $_ := set $pod $field $value }}{{ else }}{{ $_ := unset $pod $field }}{{ end }}
{{- end }}
{{- end }}

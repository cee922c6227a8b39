{{- include "muster-etcd.read" . }}
{{- /*
The agents write the record's data. It outlives the release as long as the PVCs do, so that no second cluster can start beside them.
createdBy keeps the field data in every revision: Helm would otherwise remove all of it together with adopts.
*/}}
{{- $record := (include "muster-etcd.objects" . | fromJson).record }}
{{- $_ := set $record "data" (dict "createdBy" "muster-etcd") }}
{{- if .Values.adoptVolumes }}{{ $_ := set $record.data "adopts" "true" }}{{ end }}
{{- if .Values.startFromSnapshot.enabled }}{{ $_ := set $record.data "restore" "startFromSnapshot" }}{{ end }}
{{- if include "muster-etcd.checksStore" . }}{{ $_ := set $record.data "unlisted" "disasterRecovery" }}{{ end }}
{{- if .Values.persistence.enabled }}{{ $_ := set $record.metadata "annotations" (dict "helm.sh/resource-policy" "keep") }}{{ end }}
{{- include "muster-etcd.document" (list . $record) }}

{{- if .Values.shipsPriorityClass }}
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ .Values.etcd.priorityClassName }}
value: 1000
preemptionPolicy: Never
{{- end }}

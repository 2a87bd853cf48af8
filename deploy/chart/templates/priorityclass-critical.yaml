{{- if not .Values.observeOnly }}
# capmgr's own pods have the highest priority that is not reserved for Kubernetes, so that no workload preempts them.
# Unlike pods of the system classes, they wait for room instead of stopping a workload.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: capmgr-critical
  labels: {{- include "capmgr.labels" . | nindent 4 }}
value: 1000000000
preemptionPolicy: Never
globalDefault: false
description: The pods of capmgr itself.
{{- end }}

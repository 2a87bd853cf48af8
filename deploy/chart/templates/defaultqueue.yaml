{{- if and (not .Values.observeOnly) .Values.defaultQueue (not .Values.defaultQueueJob) }}
# For workloads without a queue label. Units: GPUs in devices, CPU in millicores, memory in megabytes; -1 is unlimited.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: default
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  displayName: Default
  resources:
    gpu: {quota: 0, limit: -1, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}
{{- end }}

{{- if and (not .Values.observeOnly) .Values.defaultQueue (not .Values.defaultQueueJob) }}
# This queue is for workloads without a queue label. GPUs are measured in devices, CPU in millicores, and memory in
# megabytes. -1 means unlimited.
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

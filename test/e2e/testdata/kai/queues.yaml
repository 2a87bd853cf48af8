# The queues of KAI Scheduler's chart.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: default-parent-queue}
spec:
  resources: {cpu: &share {quota: 0, limit: -1, overQuotaWeight: 1}, gpu: *share, memory: *share}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: default-queue}
spec:
  parentQueue: default-parent-queue
  resources: {cpu: &share {quota: 0, limit: -1, overQuotaWeight: 1}, gpu: *share, memory: *share}

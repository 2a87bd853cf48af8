# GPUs are measured in devices, CPU in millicores, and memory in megabytes. -1 means unlimited, and omitted values are
# 0. The scaling limits of the queues are in config.yaml.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: department-1
spec:
  displayName: Department 1
  resources:
    gpu: {quota: 16, limit: 24, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: team-a
spec:
  displayName: Team A
  parentQueue: department-1
  # Other queues may reclaim resources only from workloads that have run for ten minutes.
  reclaimMinRuntime: 10m
  resources:
    gpu: {quota: 8, limit: 16, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}
---
# Workloads with the PriorityClass inference are not preemptible and can only use the quota.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: inference
spec:
  displayName: Inference
  parentQueue: department-1
  priority: 200
  resources:
    gpu: {quota: 4, limit: 4, overQuotaWeight: 0}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}

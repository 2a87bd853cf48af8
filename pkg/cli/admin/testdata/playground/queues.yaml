# Each team has guaranteed GPUs (quota), a limit, and budgets in dollars per hour and per month. -1 is unlimited.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: research
  annotations:
    capmgr.io/scaling: "{maxHourlyCost: 12}"
    capmgr.io/max-monthly-cost: "9000"
spec:
  resources:
    gpu: {quota: 8, limit: 16, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: serving
  annotations:
    capmgr.io/scaling: "{maxHourlyCost: 6}"
    capmgr.io/max-monthly-cost: "4500"
spec:
  resources:
    gpu: {quota: 4, limit: 4, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: default}
spec:
  resources:
    gpu: {quota: 0, limit: -1, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}

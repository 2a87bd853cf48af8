# Each team has guaranteed GPUs (its quota), a limit, and budgets in dollars per hour and per month. -1 means unlimited.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: research
  annotations:
    capmgr.io/scaling: "{maxHourlyCost: 12}"
    capmgr.io/max-monthly-cost: "5000"
spec:
  resources:
    gpu: {quota: 8, limit: 16, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: speech
  annotations:
    capmgr.io/scaling: "{maxHourlyCost: 8}"
    capmgr.io/max-monthly-cost: "1800"
spec:
  resources:
    gpu: {quota: 6, limit: 6, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: vision
  annotations:
    capmgr.io/scaling: "{maxHourlyCost: 14}"
    capmgr.io/max-monthly-cost: "2400"
spec:
  resources:
    gpu: {quota: 4, limit: 12, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: serving
  annotations:
    capmgr.io/scaling: "{maxHourlyCost: 6}"
    capmgr.io/max-monthly-cost: "2000"
spec:
  resources:
    gpu: {quota: 4, limit: 4, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: robotics
  annotations:
    capmgr.io/gpu-models: "{L40S: {quota: 2}}" # The reservation is theirs. Other teams may borrow it while it is idle.
spec:
  resources:
    gpu: {quota: 2, limit: 2, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: interns
spec:
  resources:
    gpu: {quota: 2, limit: 2, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1}
    memory: {quota: -1, limit: -1}

apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: basic
  annotations: {capmgr.io/scaling: "{maxGPUs: 4}", capmgr.io/max-monthly-cost: "5000", capmgr.io/idle-policy: "{action: Reclaim, after: 1h}"}
spec:
  resources: {gpu: {quota: 4, limit: -1}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: slow
  annotations: {capmgr.io/scaling: "{maxGPUs: 4}", capmgr.io/max-monthly-cost: "5000", capmgr.io/idle-policy: "{action: Reclaim, after: 1h}"}
spec:
  resources: {gpu: {quota: 4, limit: -1}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: sold-out
  annotations: {capmgr.io/scaling: "{maxGPUs: 4}", capmgr.io/max-monthly-cost: "5000", capmgr.io/idle-policy: "{action: Reclaim, after: 1h}"}
spec:
  resources: {gpu: {quota: 4, limit: -1}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}

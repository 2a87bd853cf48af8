apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: research
  annotations: {capmgr.io/gpu-models: "{H100: {quota: 8}}"}
spec:
  resources: {gpu: {quota: 8, limit: -1}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: data}
spec:
  resources: {gpu: {quota: 8, limit: -1}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}

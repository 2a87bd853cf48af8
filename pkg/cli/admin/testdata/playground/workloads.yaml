# Is never preempted, and runs until you remove it from this file.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: chat
  labels: {kai.scheduler/queue: serving, priorityClassName: inference}
spec:
  headGroupSpec:
    template:
      spec:
        containers:
        - {name: head, image: rayproject/ray, resources: {limits: {cpu: 1, memory: 4Gi}}}
  workerGroupSpecs:
  - groupName: gpu
    replicas: 2
    minReplicas: 2
    maxReplicas: 16
    template:
      spec:
        containers:
        - {name: worker, image: rayproject/ray, resources: {limits: {cpu: 2, memory: 8Gi, nvidia.com/gpu: 1}}}
---
# Uses the budget of its team, and ends after its expected runtime.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: train
  labels: {kai.scheduler/queue: research}
  annotations: {capmgr.io/expected-runtime: 12h}
spec:
  headGroupSpec:
    template:
      spec:
        containers:
        - {name: head, image: rayproject/ray, resources: {limits: {cpu: 1, memory: 4Gi}}}
  workerGroupSpecs:
  - groupName: gpu
    replicas: 2
    minReplicas: 2
    maxReplicas: 16
    template:
      spec:
        containers:
        - {name: worker, image: rayproject/ray, resources: {limits: {cpu: 2, memory: 8Gi, nvidia.com/gpu: 4}}}
---
# Waits until train ends, or until you raise the budget in queues.yaml.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: tune
  labels: {kai.scheduler/queue: research}
  annotations: {capmgr.io/expected-runtime: 6h}
spec:
  headGroupSpec:
    template:
      spec:
        containers:
        - {name: head, image: rayproject/ray, resources: {limits: {cpu: 1, memory: 4Gi}}}
  workerGroupSpecs:
  - groupName: gpu
    replicas: 4
    minReplicas: 4
    maxReplicas: 16
    template:
      spec:
        containers:
        - {name: worker, image: rayproject/ray, resources: {limits: {cpu: 2, memory: 8Gi, nvidia.com/gpu: 1}}}

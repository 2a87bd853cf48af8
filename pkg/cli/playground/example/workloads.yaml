# chat serves requests. It is never preempted, and runs until you remove it from this file.
apiVersion: ray.io/v1
kind: RayService
metadata:
  name: chat
  labels: {kai.scheduler/queue: serving, priorityClassName: inference}
spec:
  rayClusterConfig:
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
# embed saves checkpoints, so capmgr gives it Spot nodes.
apiVersion: ray.io/v1
kind: RayJob
metadata:
  name: embed
  labels: {kai.scheduler/queue: vision}
  annotations: {capmgr.io/expected-runtime: 36h, capmgr.io/checkpoint-interval: 15m}
spec:
  entrypoint: python embed.py
  shutdownAfterJobFinishes: true
  rayClusterSpec:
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
---
# detector is an elastic training. It needs two workers, and has four more while there is room for them.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: detector
  labels: {kai.scheduler/queue: vision}
  annotations: {capmgr.io/expected-runtime: 30h}
spec:
  headGroupSpec:
    template:
      spec:
        containers:
        - {name: head, image: rayproject/ray, resources: {limits: {cpu: 1, memory: 4Gi}}}
  workerGroupSpecs:
  - groupName: gpu
    replicas: 6
    minReplicas: 2
    maxReplicas: 16
    template:
      spec:
        containers:
        - {name: worker, image: rayproject/ray, resources: {limits: {cpu: 2, memory: 8Gi, nvidia.com/gpu: 1}}}
---
# whisper uses four of the six GPUs that its team may have.
apiVersion: ray.io/v1
kind: RayJob
metadata:
  name: whisper
  labels: {kai.scheduler/queue: speech}
  annotations: {capmgr.io/expected-runtime: 16h}
spec:
  entrypoint: python whisper.py
  shutdownAfterJobFinishes: true
  rayClusterSpec:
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
---
# train uses almost all of the hourly budget of its team, and ends after its expected runtime.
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
# distill accepts any GPU model, and borrows the reserved L40S of the team robotics.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: distill
  labels: {kai.scheduler/queue: interns}
  annotations: {capmgr.io/checkpoint-interval: 15m}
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
    maxReplicas: 2
    template:
      spec:
        containers:
        - {name: worker, image: rayproject/ray, resources: {limits: {cpu: 2, memory: 8Gi, nvidia.com/gpu: 1}}}

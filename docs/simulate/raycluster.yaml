apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: train}
spec:
  headGroupSpec:
    template:
      spec:
        containers:
        - {name: head, image: rayproject/ray:2.52.0-gpu, resources: {limits: {cpu: 1, memory: 4Gi}}}
  workerGroupSpecs:
  - groupName: gpu
    replicas: 4
    minReplicas: 4
    maxReplicas: 4
    template:
      spec:
        containers:
        - {name: worker, image: rayproject/ray:2.52.0-gpu, resources: {limits: {cpu: 2, memory: 8Gi, nvidia.com/gpu: 1}}}

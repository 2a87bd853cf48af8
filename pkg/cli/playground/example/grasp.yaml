# grasp needs the L40S that its team has reserved, and takes them back from distill.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: grasp
  labels: {kai.scheduler/queue: robotics}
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
    maxReplicas: 2
    labels: {ray.io/accelerator-type: L40S}
    template:
      spec:
        containers:
        - {name: worker, image: rayproject/ray, resources: {limits: {cpu: 2, memory: 8Gi, nvidia.com/gpu: 1}}}

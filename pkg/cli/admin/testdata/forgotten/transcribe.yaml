# transcribe waits, because its team is at its limit.
apiVersion: ray.io/v1
kind: RayJob
metadata:
  name: transcribe
  labels: {kai.scheduler/queue: speech}
  annotations: {capmgr.io/expected-runtime: 5h}
spec:
  entrypoint: python transcribe.py
  shutdownAfterJobFinishes: true
  rayClusterSpec:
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

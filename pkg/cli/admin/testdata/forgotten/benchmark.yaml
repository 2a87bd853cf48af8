# benchmark lacks shutdownAfterJobFinishes, so its workers keep their GPUs after it has finished. capmgr would evict them
# for another workload, but the priority class build is not preemptible.
apiVersion: ray.io/v1
kind: RayJob
metadata:
  name: benchmark
  labels: {kai.scheduler/queue: speech, priorityClassName: build}
  annotations: {capmgr.io/expected-runtime: 3h}
spec:
  entrypoint: python benchmark.py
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

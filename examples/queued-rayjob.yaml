# Has no pods until it is admitted. Its expected runtime lets capmgr predict when the workloads behind it start.
apiVersion: ray.io/v1
kind: RayJob
metadata:
  name: queued
  labels: {kai.scheduler/queue: examples}
  annotations:
    capmgr.io/admission: SuspendUntilAdmitted
    capmgr.io/expected-runtime: 10m
spec:
  entrypoint: python -c "import ray; ray.init(); print(ray.cluster_resources())"
  shutdownAfterJobFinishes: true
  rayClusterSpec:
    headGroupSpec:
      template:
        spec:
          containers:
          - name: ray-head
            image: rayproject/ray:2.52.0-gpu
            resources:
              limits: {cpu: "1", memory: 4Gi}
    workerGroupSpecs:
    - groupName: gpu
      replicas: 1
      minReplicas: 1
      maxReplicas: 1
      template:
        spec:
          tolerations: [{key: nvidia.com/gpu, operator: Exists}]
          containers:
          - name: ray-worker
            image: rayproject/ray:2.52.0-gpu
            resources:
              limits: {cpu: "1", memory: 4Gi, nvidia.com/gpu: "1"}

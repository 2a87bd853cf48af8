# The head and two workers start together. Two more workers follow when there is capacity, and leave first.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: elastic
  labels: {kai.scheduler/queue: examples}
spec:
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
    replicas: 4
    minReplicas: 2
    maxReplicas: 4
    template:
      spec:
        tolerations: [{key: nvidia.com/gpu, operator: Exists}]
        containers:
        - name: ray-worker
          image: rayproject/ray:2.52.0-gpu
          resources:
            limits: {cpu: "2", memory: 8Gi, nvidia.com/gpu: "1"}

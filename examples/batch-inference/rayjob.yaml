# Grows from one GPU to four, shrinks when other work needs them, and writes each row once. Replace the bucket with one that the pods may
# use. The input needs a numeric column "id", and the output folder is overwritten. Then run:
#
#   kubectl create configmap batch-inference --from-file examples/batch-inference/score.py
#   kubectl apply -f examples/queue.yaml -f examples/batch-inference
apiVersion: ray.io/v1
kind: RayJob
metadata:
  name: batch-inference
  labels: {kai.scheduler/queue: examples}
spec:
  entrypoint: python /program/score.py s3://your-bucket/input s3://your-bucket/scores
  shutdownAfterJobFinishes: true
  rayClusterSpec:
    enableInTreeAutoscaling: true
    headGroupSpec:
      rayStartParams: {num-cpus: "0"}
      template:
        spec:
          containers:
          - name: ray-head
            image: rayproject/ray:2.60.0-gpu
            resources:
              limits: {cpu: "1", memory: 8Gi}
            volumeMounts: [{name: program, mountPath: /program}]
          volumes: [{name: program, configMap: {name: batch-inference}}]
    workerGroupSpecs:
    - groupName: gpu
      replicas: 1
      minReplicas: 1
      maxReplicas: 4
      template:
        spec:
          tolerations: [{key: nvidia.com/gpu, operator: Exists}]
          containers:
          - name: ray-worker
            image: rayproject/ray:2.60.0-gpu
            resources:
              limits: {cpu: "2", memory: 8Gi, nvidia.com/gpu: "1"}

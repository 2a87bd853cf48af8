# Preempts training in its queue, and is never preempted. In return, it must fit within the quota.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: inference
  labels: {kai.scheduler/queue: examples}
spec:
  replicas: 1
  selector:
    matchLabels: {app: inference}
  template:
    metadata:
      labels: {app: inference}
    spec:
      schedulerName: capmgr
      priorityClassName: inference
      tolerations: [{key: nvidia.com/gpu, operator: Exists}]
      containers:
      - name: main
        image: busybox:1.37
        command: [sleep, "365d"]
        resources:
          limits: {cpu: "1", memory: 1Gi, nvidia.com/gpu: "1"}

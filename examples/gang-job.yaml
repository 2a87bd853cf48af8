# Both pods start together, or neither does.
apiVersion: batch/v1
kind: Job
metadata:
  name: gang
  labels: {kai.scheduler/queue: examples}
  annotations: {kai.scheduler/batch-min-member: "2"}
spec:
  parallelism: 2
  completions: 2
  template:
    spec:
      schedulerName: capmgr
      restartPolicy: Never
      tolerations: [{key: nvidia.com/gpu, operator: Exists}]
      containers:
      - name: main
        image: busybox:1.37
        command: [sleep, "300"]
        resources:
          limits: {cpu: "1", memory: 1Gi, nvidia.com/gpu: "1"}

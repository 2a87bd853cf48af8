# The spec of a Ray cluster that starts without workers. Each worker needs a node of its own, because the nodes have one GPU.
headGroupSpec:
  rayStartParams:
    num-cpus: "0"
    object-store-memory: "200000000"
    include-log-monitor: "false"
    # Without fixed ports, a raylet crashes if its agents need more than 15 seconds to start, as they do on a busy machine. See run.sh.
    dashboard-agent-grpc-port: "52366"
    runtime-env-agent-port: "52367"
  template:
    spec:
      # The webhook would set this too, but on a busy machine the API server may stop waiting for it.
      schedulerName: capmgr
      nodeSelector: {kubernetes.io/hostname: cpu-1}
      terminationGracePeriodSeconds: 5
      containers:
      - name: head
        image: rayproject/ray
        resources: {limits: {cpu: 1, memory: 8Gi}}
workerGroupSpecs:
- groupName: gpu
  minReplicas: 0
  replicas: 0
  maxReplicas: 4
  rayStartParams:
    object-store-memory: "200000000"
    include-log-monitor: "false"
    dashboard-agent-grpc-port: "52366"
    runtime-env-agent-port: "52367"
  template:
    spec:
      schedulerName: capmgr
      terminationGracePeriodSeconds: 5
      containers:
      - name: worker
        image: rayproject/ray
        resources: {limits: {cpu: 2, memory: 8Gi, nvidia.com/gpu: 1}}

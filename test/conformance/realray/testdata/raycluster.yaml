# A RayCluster that starts without workers. Each worker needs a node of its own, because the nodes have one GPU.
apiVersion: ray.io/v1
kind: RayCluster
metadata:
  name: train
  namespace: default
  labels: {kai.scheduler/queue: team-a}
spec:
  headGroupSpec:
    rayStartParams: {num-cpus: "0", include-dashboard: "false", include-log-monitor: "false", object-store-memory: "80000000"}
    template:
      spec:
        containers:
        - name: head
          image: rayproject/ray
          resources: {limits: {cpu: 1, memory: 4Gi}}
          # ray start writes this file when the node has joined. KubeRay's own probes need Ray's dashboard agent.
          readinessProbe: &started
            exec: {command: [sh, -c, 'test -s "$TMPDIR/ray/ray_current_cluster"']}
  workerGroupSpecs:
  - groupName: gpu
    minReplicas: 0
    replicas: 0
    maxReplicas: 4
    rayStartParams: {include-log-monitor: "false", object-store-memory: "80000000"}
    template:
      spec:
        containers:
        - name: worker
          image: rayproject/ray
          resources: {limits: {cpu: 1, memory: 4Gi, nvidia.com/gpu: 1}}
          readinessProbe: *started

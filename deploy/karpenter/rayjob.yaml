# A RayJob that prints the name of its GPU. See docs/nodes/karpenter.md.
apiVersion: ray.io/v1
kind: RayJob
metadata: {name: first}
spec:
  entrypoint: nvidia-smi --list-gpus
  entrypointNumGpus: 1
  shutdownAfterJobFinishes: true
  submitterPodTemplate:
    spec:
      restartPolicy: Never
      tolerations: &tolerations [{key: nvidia.com/gpu, operator: Exists}]
      containers:
      - {name: submitter, image: &image "rayproject/ray:2.52.0"}
  rayClusterSpec:
    headGroupSpec:
      template:
        spec:
          # The head can share the new node if no other node has room for it.
          tolerations: *tolerations
          containers:
          - name: ray-head
            image: *image
            resources:
              limits: {cpu: "1", memory: 4Gi}
    workerGroupSpecs:
    - groupName: gpu
      replicas: 1
      minReplicas: 1
      maxReplicas: 1
      template:
        spec:
          nodeSelector: {node.kubernetes.io/instance-type: g5.xlarge} # one A10G
          tolerations: *tolerations
          containers:
          - name: ray-worker
            image: *image
            # The container runtime adds nvidia-smi, so this job needs no image with CUDA.
            env: [{name: NVIDIA_DRIVER_CAPABILITIES, value: utility}]
            resources:
              limits: {cpu: "1", memory: 4Gi, nvidia.com/gpu: "1"}

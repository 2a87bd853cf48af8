# A RayJob with two workers that prints the names of their GPUs. See docs/start/install.md and docs/nodes/auto-scaling-groups.md.
apiVersion: ray.io/v1
kind: RayJob
metadata: {name: first}
spec:
  entrypoint: |-
    python -c "
    import ray, subprocess

    @ray.remote(num_gpus=1)
    class Worker:
        def gpu(self):
            return subprocess.check_output(['nvidia-smi', '--list-gpus'], text=True).strip()

    workers = [Worker.remote(), Worker.remote()]
    for worker in workers:
        print(ray.get(worker.gpu.remote()))
    "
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
          # The head can share a new node if no other node has room for it.
          tolerations: *tolerations
          containers:
          - name: ray-head
            image: *image
            resources:
              limits: {cpu: "1", memory: 4Gi}
    workerGroupSpecs:
    - groupName: gpu
      replicas: 2
      minReplicas: 2
      maxReplicas: 2
      template:
        spec:
          tolerations: *tolerations
          containers:
          - name: ray-worker
            image: *image
            # The container runtime adds nvidia-smi, so this job needs no image with CUDA.
            env: [{name: NVIDIA_DRIVER_CAPABILITIES, value: utility}]
            resources:
              limits: {cpu: "1", memory: 4Gi, nvidia.com/gpu: "1"}

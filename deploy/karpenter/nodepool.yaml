# A NodePool with A10G GPUs. See docs/start/install.md#prepare-your-gpu-nodepools.
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: gpu}
spec:
  limits: {nvidia.com/gpu: 8}
  template:
    metadata:
      # NVIDIA's device plugin runs only on nodes with this label. Allow only instance types with NVIDIA GPUs below.
      labels: {nvidia.com/gpu.present: "true"}
    spec:
      nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}
      requirements:
      - {key: karpenter.k8s.aws/instance-family, operator: In, values: [g5]}
      - {key: karpenter.sh/capacity-type, operator: In, values: [on-demand]}
      taints:
      - {key: nvidia.com/gpu, effect: NoSchedule}

# This Topology describes the EC2 network, using the labels that the AWS cloud provider sets on nodes. See
# docs/use/gpus.md#topology.
apiVersion: kai.scheduler/v1alpha1
kind: Topology
metadata:
  name: aws
spec:
  levels:
  - nodeLabel: topology.kubernetes.io/zone
  - nodeLabel: topology.k8s.aws/network-node-layer-1
  - nodeLabel: topology.k8s.aws/network-node-layer-2
  - nodeLabel: topology.k8s.aws/network-node-layer-3
  - nodeLabel: kubernetes.io/hostname

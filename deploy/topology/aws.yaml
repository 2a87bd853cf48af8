# The network of EC2, by the labels that the cloud provider for AWS sets on nodes. See docs/topology.md.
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

# An EKS cluster for a first try: two nodes for capmgr, KubeRay and the heads of RayClusters, and two node groups with one A10G per
# node, which start without nodes. See docs/start/eks.md.
apiVersion: eksctl.io/v1alpha5
kind: ClusterConfig
metadata:
  name: capmgr-try
  region: us-east-1
  version: "1.37"
autoModeConfig: {enabled: false}
availabilityZones: [us-east-1a, us-east-1b]
# The nodes are in public subnets: images with CUDA are large, and a NAT gateway charges for each GB.
vpc: {nat: {gateway: Disable}}
addons: [{name: eks-pod-identity-agent}]
managedNodeGroups:
- {name: system, instanceType: m5.xlarge, minSize: 2, maxSize: 2}
nodeGroups:
- name: g5-xlarge-a
  availabilityZones: [us-east-1a]
  iam: {instanceRoleName: capmgr-try-node-a}
  instanceType: g5.xlarge
  amiFamily: AmazonLinux2023
  minSize: 0
  maxSize: 4
  volumeSize: 200
  volumeEncrypted: true
  disablePodIMDS: true
  asgSuspendProcesses: [AZRebalance]
  # The IAM policies of capmgr require these tags. Do not move them to metadata.tags, which eksctl would send twice.
  tags: &tags {capmgr.io/managed: "true", capmgr.io/cluster: capmgr-try}
  labels: {k8s.amazonaws.com/accelerator: nvidia-a10g, nvidia.com/gpu.present: "true"}
  taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
- name: g5-xlarge-b
  availabilityZones: [us-east-1b]
  iam: {instanceRoleName: capmgr-try-node-b}
  instanceType: g5.xlarge
  amiFamily: AmazonLinux2023
  minSize: 0
  maxSize: 4
  volumeSize: 200
  volumeEncrypted: true
  disablePodIMDS: true
  asgSuspendProcesses: [AZRebalance]
  tags: *tags
  labels: {k8s.amazonaws.com/accelerator: nvidia-a10g, nvidia.com/gpu.present: "true"}
  taints: [{key: nvidia.com/gpu, effect: NoSchedule}]

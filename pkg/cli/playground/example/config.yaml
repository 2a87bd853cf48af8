# This is the configuration of capmgr. Change a price or a limit, and save the file.
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: default
webhook: {}
limits:
  maxHourlyCost: 60 # dollars, for the whole cluster
nodeGroups:
- name: g5-xlarge # 1 GPU
  provider: karpenter
  karpenter: {nodePool: gpu}
  instanceType: g5.xlarge
  maxNodes: 24
  hourlyPrice: 1.006
- name: g5-12xlarge # 4 GPUs
  provider: karpenter
  karpenter: {nodePool: gpu}
  instanceType: g5.12xlarge
  maxNodes: 6
  hourlyPrice: 5.672
- name: g5-xlarge-spot
  provider: karpenter
  karpenter: {nodePool: gpu, capacityType: spot}
  instanceType: g5.xlarge
  maxNodes: 4
  hourlyPrice: 0.45
- name: g6e-reserved # A reservation of two nodes with one L40S each. All other GPUs are A10Gs.
  provider: karpenter
  karpenter: {nodePool: reserved, capacityType: reserved}
  instanceType: g6e.xlarge
  maxNodes: 2
  hourlyPrice: 1.861
defaults:
  scaling: # Queues without a budget of their own may buy nodes too.
    nodeGroups: [g5-xlarge, g5-12xlarge] # If you add a node group, list it here.
queues:
  vision:
    scaling: {} # This team may use all node groups, and gets Spot nodes for work that survives an interruption.
  robotics:
    scaling: {nodeGroups: [g6e-reserved]}
  interns:
    scaling: {nodeGroups: [g6e-reserved, g5-xlarge]}

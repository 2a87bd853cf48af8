# Nodes come from a NodePool. No node is outdated before its provisionTimeout has passed.
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
webhook: {}
limits: {maxNodes: 8, maxHourlyCost: "20.00", maxNewNodesPerHour: 60}
aws: {clusterName: kind-capmgr}
cloudPollInterval: 2s
nodeGroups:
- {name: gpu, provider: karpenter, karpenter: {nodePool: gpu}, expectedBootTime: 20s, provisionTimeout: 2m, scaleDownAfterIdle: 10s}
queues:
  team-a: {scaling: {maxGPUs: 8}}

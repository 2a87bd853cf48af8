# The only H100 node is always there, like a reserved one.
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
aws: {clusterName: e2e}
cloudPollInterval: 1s
limits: {maxSparePercent: 0}
defaults: {scaling: {}}
nodeGroups:
- {name: h100, provider: karpenter, karpenter: {nodePool: h100}, instanceType: p5.48xlarge, minNodes: 1, maxNodes: 1}
- {name: a10g, provider: karpenter, karpenter: {nodePool: a10g}, instanceType: g5.xlarge, maxNodes: 4}

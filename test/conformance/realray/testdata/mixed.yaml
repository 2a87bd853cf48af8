# team-a may buy both on-demand and Spot nodes. team-d gets Spot nodes whenever there are any.
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
webhook: {}
limits: {maxNodes: 8, maxHourlyCost: "20.00", maxNewNodesPerHour: 60}
defaults: {scaling: {maxGPUs: 0}}
aws: {clusterName: kind-capmgr, interruptionQueue: capmgr}
cloudPollInterval: 2s
nodeGroups:
- {name: g5-xlarge, provider: aws, aws: {autoScalingGroup: g5-xlarge}, maxNodes: 8, expectedBootTime: 40s}
- {name: g5-xlarge-spot, provider: aws, aws: {autoScalingGroup: g5-xlarge-spot}, maxNodes: 8, expectedBootTime: 40s}
queues:
  team-a: {scaling: {maxGPUs: 8}}
  team-d: {scaling: {maxGPUs: 8, nodeGroups: [g5-xlarge-spot, g5-xlarge]}}

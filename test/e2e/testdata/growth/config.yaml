# Each case of TestGrowingWorkerGroup has its own queue and node group. Both allow more nodes than the case needs.
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
webhook: {}
limits: {maxNodes: 24, maxHourlyCost: "100.00", maxNewNodesPerHour: 100}
defaults: {scaling: {maxGPUs: 0}}
aws: {clusterName: e2e}
cloudPollInterval: 1s
nodeGroups:
- {name: autoscaler, provider: aws, aws: {autoScalingGroup: autoscaler}, labels: {e2e/for: autoscaler}, maxNodes: 8}
- {name: elastic, provider: aws, aws: {autoScalingGroup: elastic}, labels: {e2e/for: elastic}, maxNodes: 8}
- {name: plain, provider: aws, aws: {autoScalingGroup: plain}, labels: {e2e/for: plain}, maxNodes: 8}
queues:
  autoscaler: {scaling: {maxGPUs: 8, nodeGroups: [autoscaler]}}
  elastic: {scaling: {maxGPUs: 8, nodeGroups: [elastic]}}
  plain: {scaling: {maxGPUs: 8, nodeGroups: [plain]}}

apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
webhook: {scheduleByQueueLabel: true}
aws: {clusterName: operators}
cloudPollInterval: 1s
# A test that buys nodes has a node group with the name of its queue.
nodeGroups:
- {name: jobset-staged, provider: aws, aws: {autoScalingGroup: jobset-staged}, labels: {test/team: jobset-staged}, maxNodes: 8}
- {name: trainer-staged, provider: aws, aws: {autoScalingGroup: trainer-staged}, labels: {test/team: trainer-staged}, maxNodes: 8}
queues:
  jobset-staged: {scaling: {nodeGroups: [jobset-staged], maxGPUs: 8}}
  trainer-staged: {scaling: {nodeGroups: [trainer-staged], maxGPUs: 8}}

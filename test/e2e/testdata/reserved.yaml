apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: default
webhook: {}
aws: {region: us-east-1, clusterName: ray-prod}
cloudPollInterval: 1s
limits: {maxHourlyCost: "0.50"} # less than any on-demand node costs
defaults: {scaling: {}}
nodeGroups:
- {name: g5-xlarge-untagged, provider: aws, aws: {autoScalingGroup: untagged}, zone: us-east-1a, maxNodes: 4}
- {name: g5-2xlarge-reserved, provider: aws, aws: {autoScalingGroup: reserved}, zone: us-east-1a, maxNodes: 4, scaleDownAfterIdle: 1s}
- {name: g5-12xlarge-block, provider: aws, aws: {autoScalingGroup: block}, zone: us-east-1a, maxNodes: 4}

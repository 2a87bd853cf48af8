apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: default
webhook: {}
aws: {clusterName: e2e}
cloudPollInterval: 1s
ray: {queryHeads: false}
nodeGroups:
- {name: basic, provider: aws, aws: {autoScalingGroup: basic}, labels: {e2e/for: basic}, maxNodes: 4, scaleDownAfterIdle: 5s}
- {name: slow, provider: aws, aws: {autoScalingGroup: slow}, labels: {e2e/for: slow}, maxNodes: 4, scaleDownAfterIdle: 5s}
- {name: sold-out, provider: aws, aws: {autoScalingGroup: sold-out}, labels: {e2e/for: sold-out}, zone: us-east-1c, maxNodes: 4}

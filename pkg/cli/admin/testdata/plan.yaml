apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {}}
nodeGroups:
- name: g5-xlarge
  provider: aws
  aws: {autoScalingGroup: ray-g5-xlarge-us-east-1a}
  maxNodes: 4

# This is the configuration of capmgr. Change a price or a limit, and save the file.
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: default
webhook: {}
limits:
  maxHourlyCost: 60 # dollars, for the whole cluster
nodeGroups: # The playground takes the instance type from the name.
- name: g5-xlarge # 1 GPU
  provider: aws
  aws: {autoScalingGroup: g5-xlarge}
  maxNodes: 24
  hourlyPrice: 1.006
- name: g5-12xlarge # 4 GPUs
  provider: aws
  aws: {autoScalingGroup: g5-12xlarge}
  maxNodes: 6
  hourlyPrice: 5.672
defaults:
  scaling: {} # Queues without a budget of their own may buy nodes too.

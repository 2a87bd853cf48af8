apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: default-queue
scheduling: {markUnschedulable: true}
webhook: {}

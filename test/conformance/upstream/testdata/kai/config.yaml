apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: default-queue
defaults: {reclaimWaitFactor: 0} # reclaim at once, as KAI Scheduler does
scheduling: {queueOrder: FIFO, markUnschedulable: true, waitForConfigMaps: true}
webhook: {}

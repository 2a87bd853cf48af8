# The configuration of the chart with the values that `capmgr migrate kai` sets.
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
schedulerNames: [kai-scheduler, capmgr]
defaultQueue: default-queue
webhook: {}
aws: {clusterName: e2e}

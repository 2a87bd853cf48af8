# A team with 8 guaranteed GPUs. It may borrow up to 8 more, and have nodes bought for $20 per hour.
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata:
  name: examples
  annotations: {capmgr.io/scaling: "{maxHourlyCost: 20}"}
spec:
  resources: # -1 is unlimited
    gpu: {quota: 8, limit: 16, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}

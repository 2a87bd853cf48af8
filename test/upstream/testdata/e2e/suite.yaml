module: k8s.io/kubernetes
ginkgo: true
args: [-provider=skeleton, -num-nodes=4]
short: [SchedulerPredicates, SchedulerPriorities, Multi-AZ, GangScheduling, WorkloadAwarePreemption]
excluded:
- reason: They test the API server, and no scheduler.
  tests: ['\] LimitRange', '\] Workload ']
- reason: "A gang is whole or absent: they want one pod evicted from a gang at its minimum."
  tests: [should preempt partial group with Single disruption mode]
- reason: A known difference. capmgr holds the place of a preemptor without setting nominatedNodeName.
  tests: [with the async preemption]

title: Kubernetes, end-to-end
covers: "`test/e2e/scheduling`: predicates, priorities, zones, preemption and gangs"
module: k8s.io/kubernetes
ginkgo: true
args: [-provider=skeleton, -num-nodes=4]
short:
# Without the test of a conflict between host ports, which always waits for five minutes.
- SchedulerPredicates (PodTopologySpread|when PVC|validates (Pods|local|pod|resource|that (Node|required|taints|there is no)))
- SchedulerPriorities
- Multi-AZ
- GangScheduling
- WorkloadAwarePreemption
excluded:
- needs: only the API server
  reason: They test validation and defaults.
  tests: ['\] LimitRange', '\] Workload ']
- rule: A gang runs with its whole minimum or not at all.
  reason: They want one pod evicted from a gang at its minimum.
  tests: [should preempt partial group with Single disruption mode]
- rule: Capacity that is freed for a gang is kept for that gang.
  reason: >-
    It wants the capacity that was vacated for some pods given to later ones, while a kubelet runs the preStop hooks of
    the victims.
  tests: [with the async preemption]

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
  reason: They test its validation and defaults.
  tests: ['\] LimitRange', '\] Workload ']
- rule: A gang is whole or absent.
  reason: They want one pod evicted from a gang at its minimum.
  tests: [should preempt partial group with Single disruption mode]
- rule: The gang that victims leave for has a proven place.
  reason: >-
    It wants the capacity that was vacated for some pods given to later ones, while a kubelet runs the preStop hooks of
    the victims.
  tests: [with the async preemption]

module: k8s.io/kubernetes
ginkgo: true
args: [-provider=skeleton, -num-nodes=4]
excluded:
- reason: They test the API server, and no scheduler.
  tests: ['\] LimitRange', '\] Workload ']
- reason: "A gang is whole or absent: they want one pod evicted from a gang at its minimum."
  tests: [should preempt partial group with Single disruption mode]
- reason: It tests how kube-scheduler nominates nodes while it preempts in the background.
  tests: [with the async preemption]

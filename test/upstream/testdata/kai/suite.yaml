module: github.com/kai-scheduler/KAI-scheduler
directory: test/e2e
ginkgo: true
files:
- modules/constant/*.go
- modules/constant/labels/*.go
- modules/context/c*.go
- modules/context/preflight.go
- modules/resources/*/*.go
- modules/resources/rd/crd/*.go
- modules/resources/rd/pod_group/*.go
- modules/resources/rd/queue/*.go
- modules/resources/rd/scheduling_shard/*.go
- modules/testconfig/*.go
- modules/utils/*.go
- modules/wait/[^d]*.go
- modules/wait/deployment.go
- modules/wait/watcher/*.go
- suites/allocate/*/*.go
- suites/consolidation/*.go
- suites/integrations/k8s_native/*.go
- suites/integrations/third_party/ray.io/*.go
- suites/preempt/*.go
- suites/reclaim/*.go
short: [Affinity, Priority Preemption (High|Low|Same), Limit quota, Namespace options, Taint and toleration, N-Level]
dra: DRA|[Dd]ynamic [Rr]esource
excluded:
- reason: They change the configuration of KAI Scheduler.
  tests: [Placement strategy Spreading, Restrict node scheduling, Hierarchy level fairness]
- reason: They read the ConfigMaps, PodGroups or event texts that the components of KAI Scheduler write.
  tests:
  - Doesn't leak config maps
  - fraction pod cannot allocate
  - should allocate job in single level queue
  - Preemptability-Priority Separation
  - should not run an elastic RayJob if not all subgroups are satisfied
- reason: "Never destroy more than is gained: capmgr relocates only work that has run for ten minutes."
  tests: [Node level consolidation, GPU device level consolidation]
- reason: A known difference. Like kube-scheduler, capmgr may not read the ConfigMaps of teams.
  tests: [Not scheduling if configmap doesn't exist]
- reason: A known difference. The status of a Queue has all GPUs under nvidia.com/gpu.
  tests: [Should track DRA GPU resources in queue status]

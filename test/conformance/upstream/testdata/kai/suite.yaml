title: KAI Scheduler, end-to-end
covers: "The selected folders of `test/e2e/suites`: allocation, gangs, topology, shared GPUs, preemption, reclaim, consolidation, and workloads of Kubernetes and Ray"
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
parts:
# capmgr relocates work only after it has run for ten minutes.
- {name: node-consolidation, tests: [Node level consolidation], wait: 13m}
- {name: gpu-consolidation, tests: [GPU device level consolidation], wait: 13m}
- {name: max-pods, tests: [Max Pods Limit], objects: maxpods.yaml}
- {name: dra, tests: [DRA, "[Dd]ynamic [Rr]esource"], objects: dra.yaml}
- {name: topology, tests: [^Topology], objects: topology.yaml}
- {name: workloads, tests: [^Ray integration, ^K8S Native], kubeRay: true}
- {name: evictions, tests: [^Reclaim, "[Pp]reempt(ion)? (with|Distributed)", ^Priority Preemption]}
excluded:
- rule: There is one scheduling algorithm, without plugins.
  reason: They configure other plugins, shards or actions of KAI Scheduler.
  tests: [Placement strategy Spreading, Restrict node scheduling, Hierarchy level fairness]
- rule: A gang is found from its top owner.
  reason: >-
    They read the PodGroup that the pod grouper of KAI Scheduler creates for a pod or a RayJob. The scenarios
    priority-raised-*.txtar and TestRayJobIsOneGang have the same subjects.
  tests:
  - should allocate job in single level queue
  - Preemptability-Priority Separation
  - should not run an elastic RayJob if not all subgroups are satisfied
- rule: A status has its own wording, with the cause and the expected start.
  reason: It expects the reason and the text of an event of KAI Scheduler.
  tests: [fraction pod cannot allocate]
- needs: the binder of KAI Scheduler
  reason: It counts the ConfigMaps in which the binder names shared GPUs. capmgr uses an annotation.
  tests: [Doesn't leak config maps]
- needs: the CSI driver of OpenEBS
  reason: They read storage capacities. The test Capacity of the integration suite has the same subject.
  tests: [CSI storageclass]

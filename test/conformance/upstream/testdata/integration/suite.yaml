title: Kubernetes, integration
covers: "The selected files of `test/integration`: filters, gangs, preemption, volumes, and five tests of DRA"
module: k8s.io/kubernetes
directory: test/integration
files:
- dra/dra.go
- dra/extendedresource.go
- dra/helpers.go
- dra/partitionable_devices.go
- dra/prioritizedlist.go
- dra/uses_all_resources.go
- scheduler/filters/filters_test.go
- scheduler/podgroup/podgroup_*.go
- scheduler/podgroup/stepsframework/*.go
- scheduler/preemption/preemption_test.go
- util/util.go
- volumescheduling/storage_capacity_scoring_test.go
- volumescheduling/util.go
- volumescheduling/volume_binding_test.go
short: [/Filter$, /^Preemption$, /PodGroupSchedulingWith, /VolumeBinding$, /DRA/(Scoring|PerDevice|Extended)]
parts:
- {name: volumes, tests: [/Volume, /^Capacity$, /RescheduleProvisioning, /^DRA$]}
excluded:
- rule: There is one scheduling algorithm, without plugins.
  reason: They repeat a test that runs, with other feature gates of kube-scheduler.
  tests:
  - /InterPodAffinity$//FastPath=false
  - /NamespaceSelector//fastPathEnabled=false
  - /PodGroupScheduling$/TopologyAwareWorkloadScheduling_enabled:_true
  - /^Preemption$/(preemption_enabled:_false|calls_enabled:_true|AfterBinding:_true)
- rule: There is one scheduling algorithm, without plugins.
  reason: They add plugins to kube-scheduler, or run its scheduling cycles one by one.
  tests:
  - /^Preemption$/with_.*[fF]ilter
  - /^(AsyncPreemption|InterPodAffinityPreemption|PreemptionRespects)
  - /^(WorkloadAwarePreemptionInvocation|PostFilterNotCalled|PodGroupPostFilterIteration)
- needs: an API server and a scheduler in the process of the test
  reason: They change feature gates from their defaults while they run.
  tests:
  - /TaintTolerationFilter/_(Gt|Lt)_
  - /PodTopologySpreadFilter/matchLabelKeys_ignored_when_feature_gate_disabled
  - /NodeDeclaredFeaturesFilter/not_schedulable_on_node_without_features
  - /PodAffinityMatchLabelKeyEnablement
  - /^Preemption$/CPG
- rule: A status has its own wording, with the cause and the expected start.
  reason: The test expects the exact message of kube-scheduler.
  tests: [/PVAffinityConflict]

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
excluded: # patterns of go test -skip
- reason: They repeat a test with other feature gates of kube-scheduler.
  tests:
  - /InterPodAffinity$//FastPath=false
  - /NamespaceSelector//fastPathEnabled=false
  - /PodGroupScheduling$/TopologyAwareWorkloadScheduling_enabled:_true
  - /^Preemption$/(preemption_enabled:_false|calls_enabled:_true)
- reason: A known difference. These repetitions also expect nominatedNodeName on the preemptor.
  tests: ["/^Preemption$/AfterBinding:_false"]
- reason: They need feature gates or plugins in the process of the test.
  tests:
  - /TaintTolerationFilter/_(Gt|Lt)_
  - /PodTopologySpreadFilter/(matchLabelKeys_ignored_when_feature_gate_disabled)
  - /NodeDeclaredFeaturesFilter/not_schedulable_on_node_without_features
  - /^Preemption$/(with_.*[fF]ilter|CPG)
- reason: "Say why, and when: it compares a message with that of kube-scheduler."
  tests: [/PVAffinityConflict]

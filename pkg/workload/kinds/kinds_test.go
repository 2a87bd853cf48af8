package kinds_test

import (
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

const template = `{spec: {containers: [{name: main, env: [{name: TOKEN, value: secret}]}]}}`

func object(t *testing.T, kind, spec string) *unstructured.Unstructured {
	t.Helper()
	name, group, _ := strings.Cut(kind, ".")
	text, err := yaml.YAMLToJSON(fmt.Appendf(nil, "{apiVersion: %s/v1, kind: %s, metadata: {name: w}, spec: %s}",
		group, name, strings.ReplaceAll(spec, "TEMPLATE", template)))
	u := &unstructured.Unstructured{}
	if err == nil {
		err = u.UnmarshalJSON(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// describe returns the parts as "name minimum/pods", or the error.
func describe(l *kinds.Layout) string {
	parts := []string{}
	for _, p := range l.Parts {
		text := fmt.Sprintf("%s %d/%d", p.Name, p.Min, p.Pods)
		text += map[kinds.Stage]string{kinds.AfterReady: " when ready", kinds.AfterFinished: " later"}[p.Stage]
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ") + l.Invalid
}

const (
	pytorch  = "PyTorchJob.kubeflow.org"
	jobSet   = "JobSet.jobset.x-k8s.io"
	lws      = "LeaderWorkerSet.leaderworkerset.x-k8s.io"
	spark    = "SparkApplication.sparkoperator.k8s.io"
	podGroup = "PodGroup.scheduling.run.ai"
)

func TestRead(t *testing.T) {
	const masterAndWorkers = `pytorchReplicaSpecs: {Master: {template: TEMPLATE}, Worker: {replicas: 4, template: TEMPLATE}}`
	for _, test := range []struct{ kind, spec, want string }{
		{pytorch, `{` + masterAndWorkers + `}`, "master 1/1, worker 4/4"},
		{pytorch, `{elasticPolicy: {minReplicas: 2}, ` + masterAndWorkers + `}`, "master 1/1, worker 1/4"},
		{pytorch, `{elasticPolicy: {minReplicas: 2}, runPolicy: {schedulingPolicy: {minAvailable: 3}}, ` +
			masterAndWorkers + `}`,
			"master 1/1, worker 2/4"},
		{pytorch, `{runPolicy: {schedulingPolicy: {minAvailable: 9}}, ` + masterAndWorkers + `}`,
			"master 1/1, worker 4/4"},
		{pytorch, `{pytorchReplicaSpecs: {Master: {}, Worker: {replicas: 0}}}`, "master 1/1, worker 0/0"},
		{"TFJob.kubeflow.org", `{tfReplicaSpecs: {PS: {replicas: 2}, Chief: {}}}`, "chief 1/1, ps 2/2"},
		{"JAXJob.kubeflow.org", `{jaxReplicaSpecs: {Worker: {replicas: 2}}}`, "worker 2/2"},
		{"XGBoostJob.kubeflow.org", `{xgbReplicaSpecs: {Master: {}}}`, "master 1/1"},
		{"MPIJob.kubeflow.org", `{mpiReplicaSpecs: {Launcher: {}, Worker: {replicas: 2}}}`, "worker 2/2, launcher 1/1"},
		{"MPIJob.kubeflow.org",
			`{launcherCreationPolicy: WaitForWorkersReady, mpiReplicaSpecs: {Launcher: {}, Worker: {}}}`,
			"worker 1/1, launcher 1/1 when ready"},
		{jobSet,
			`{replicatedJobs: [{name: a, dependsOn: []}, {name: b, replicas: 2, template: {spec: {parallelism: 3}}}]}`,
			"a 1/1, b 6/6"},
		{jobSet, `{replicatedJobs: [{name: a, template: {spec: {parallelism: 5, completions: 2}}}]}`, "a 2/2"},
		{jobSet, `{replicatedJobs: [{name: a}, {name: b, dependsOn: [{name: a}]}]}`, "a 1/1, b 1/1 when ready"},
		{jobSet, `{replicatedJobs: [{name: a}, {name: b, dependsOn: [{name: a, status: Complete}]}]}`,
			"a 1/1, b 1/1 later"},
		{jobSet, `{replicatedJobs: [{name: a, template: {spec: {template: TEMPLATE}}},
			{name: b, dependsOn: [{name: a, status: Ready}], template: {spec: {template: TEMPLATE}}}]}`,
			"a 1/1, b 1/1 when ready"},
		{spark, `{driver: {env: [{name: secret}]}, executor: {sidecars: [{name: log, args: [secret]}],
			annotations: {note: secret}, template: TEMPLATE}}`, "driver 1/1, executor 1/1 when ready"},
		{jobSet, `{startupPolicy: {startupPolicyOrder: InOrder}, replicatedJobs: [{name: a}, {name: b}]}`,
			"a 1/1, b 1/1 when ready"},
		{jobSet, `{replicatedJobs: [{name: a, replicas: 2, template: {spec: {parallelism: 3},
			metadata: {annotations: {kai.scheduler/batch-min-member: "2"}}}}]}`, "a 4/6"},
		{lws, `{replicas: 3, leaderWorkerTemplate: {size: 4, workerTemplate: TEMPLATE}}`, "leader 1/1, worker 3/3"},
		{lws, `{startupPolicy: LeaderReady, leaderWorkerTemplate: {size: 2}}`, "leader 1/1, worker 1/1 when ready"},
		{spark, `{driver: {cores: 1}, executor: {instances: 5}}`, "driver 1/1, executor 1/5 when ready"},
		{podGroup, `{minMember: 3}`, "pods 3/0"},
		{podGroup, `{minMember: 9, subGroups: [{name: a, minMember: 2}]}`, "a 2/0"},

		{pytorch, `{}`, "spec.pytorchReplicaSpecs: required"},
		{lws, `{}`, "spec.leaderWorkerTemplate: required"},
		{pytorch, `{pytorchReplicaSpecs: {Worker: {replicas: -1}}}`,
			`spec.pytorchReplicaSpecs.Worker.replicas: must be a whole number that is not negative; got "-1"`},
		{jobSet, `{replicatedJobs: [{name: a, replicas: 2000000000, template: {spec: {parallelism: 2000000000}}}]}`,
			"spec.replicatedJobs[0]: a workload may have at most 10000 pods; got 4000000000000000000"},
		{jobSet, `{replicatedJobs: [{name: a}, {name: A}]}`,
			"spec.replicatedJobs[1]: each role needs a name of its own"},
		{podGroup, `{subGroups: [{name: a, parent: b}, {name: b, parent: a}]}`,
			"spec.subGroups[0].parent: must lead to a subgroup without a parent, through at most 16 others"},
	} {
		u := object(t, test.kind, test.spec)
		l := kinds.BuiltIn().Read(u)
		if got := describe(l); got != test.want {
			t.Errorf("%s %s:\ngot  %s\nwant %s", test.kind, test.spec, got, test.want)
		}
		trimmed := kinds.BuiltIn().Trim(u)
		if again := kinds.BuiltIn().Read(trimmed); !reflect.DeepEqual(again, l) {
			t.Errorf("%s %s: after Trim, got %+v, want %+v", test.kind, test.spec, again, l)
		}
		if text := fmt.Sprint(trimmed.Object); strings.Contains(text, "secret") {
			t.Errorf("%s: Trim keeps the environment: %s", test.kind, text)
		}
	}
}

func TestBuiltInKindsAreValid(t *testing.T) {
	config := &v1alpha1.Config{}
	config.APIVersion, config.Kind = v1alpha1.ConfigurationAPIVersion, v1alpha1.ConfigurationKind
	v1alpha1.SetDefaults(config)
	for _, row := range kinds.BuiltIn() {
		config.WorkloadKinds = append(config.WorkloadKinds, *row)
	}
	if errs := v1alpha1.Validate(config); len(errs) > 0 {
		t.Error(errs)
	}
	config.WorkloadKinds = []v1alpha1.WorkloadKind{
		{Group: "batch", Kind: "Job", Roles: []v1alpha1.WorkloadRole{{Path: "spec"}}},
		{Group: "example.com", Preemptibility: "no", Roles: []v1alpha1.WorkloadRole{{Path: ".spec.*"}}},
		{Group: "example.com", Kind: "Simulation", Finished: []string{"status.phase=Done"}},
	}
	var got []string
	for _, err := range v1alpha1.Validate(config) {
		got = append(got, strings.TrimPrefix(err.Field, "workloadKinds"))
	}
	want := "[0].group [0].roles[0].path [1].kind [1].preemptibility [1].roleLabels [2].finished[0]"
	if strings.Join(got, " ") != want {
		t.Errorf("got errors of %s, want %s", got, want)
	}
}

func TestConfiguredKinds(t *testing.T) {
	table := kinds.BuiltIn().With([]v1alpha1.WorkloadKind{
		{Group: "kubeflow.org", Kind: "PyTorchJob", PriorityClassName: "build"},
		{Group: "example.com", Kind: "Simulation", MinMember: []string{".spec.least"},
			Roles: []v1alpha1.WorkloadRole{{Path: ".spec.solvers", Replicas: "count"}}},
	})
	if got := describe(table.Read(object(t, pytorch, `{pytorchReplicaSpecs: {Master: {}}}`))); got != "master 1/1" {
		t.Errorf("a built-in kind with another priority class: got %s, want its roles", got)
	}
	u := object(t, "Simulation.example.com", `{least: 2, solvers: {count: 8}}`)
	if got := describe(table.Read(table.Trim(u))); got != "solvers 2/8" || kinds.BuiltIn().Read(u) != nil {
		t.Errorf("a new kind: got %s, want solvers 2/8, and no gang without the configuration", got)
	}
}

func TestRequired(t *testing.T) {
	l := kinds.BuiltIn().Read(object(t, podGroup, `{minSubGroup: 2, subGroups: [{name: a}, {name: b, minSubGroup: 1},
		{name: b1, parent: b}, {name: b2, parent: b}, {name: c}]}`))
	for ranks, want := range map[string]string{"a b1 b2 c": "a b1", "c b2 b1 a": "b2 c", "a c b1 b2": "a c"} {
		required := l.Required(func(p *kinds.Part) int64 { return int64(slices.Index(strings.Fields(ranks), p.Name)) })
		if got := strings.Join(slices.Sorted(maps.Keys(required)), " "); got != want {
			t.Errorf("in the order %s: got %s, want %s", ranks, got, want)
		}
	}
}

func TestRequiredFollowsTheListedOrderOnATie(t *testing.T) {
	l := kinds.BuiltIn().Read(object(t, podGroup, `{minSubGroup: 2, subGroups: [{name: c}, {name: b}, {name: a}]}`))
	required := l.Required(func(*kinds.Part) int64 { return 0 })
	if got := strings.Join(slices.Sorted(maps.Keys(required)), " "); got != "b c" {
		t.Errorf("got %s, want the two subgroups that are listed first, b and c", got)
	}
}

func TestTopology(t *testing.T) {
	const (
		rack     = `{metadata: {annotations: {kai.scheduler/topology-required-placement: rack}}, spec: {parallelism: 2, template: TEMPLATE}}`
		segments = `{metadata: {annotations: {kai.scheduler/segment-size: "2", kai.scheduler/segment-topology-required-placement: rack}},
			spec: {containers: [{name: main}]}}`
	)
	for _, test := range []struct{ kind, spec, want string }{
		{pytorch, `{pytorchReplicaSpecs: {Master: {template: TEMPLATE}, Worker: {replicas: 3, template: ` +
			segments + `}}}`,
			"- worker-segment-0 worker-segment-0 worker-segment-1"},
		{jobSet, `{replicatedJobs: [{name: a, replicas: 2, template: ` + rack + `}]}`,
			"a-replica-0 a-replica-0 a-replica-1 a-replica-1"},
		{lws, `{leaderWorkerTemplate: {size: 4, workerTemplate: ` + segments + `}}`,
			"worker-segment-0 worker-segment-0 worker-segment-1 worker-segment-1"},
		{lws,
			`{leaderWorkerTemplate: {size: 4, subGroupPolicy: {subGroupSize: 3, subGroupPolicyType: LeaderExcluded}, workerTemplate: ` + segments + `}}`,
			"- worker-segment-0 worker-segment-0 worker-segment-0"},
	} {
		l, sets, err := kinds.BuiltIn().PodSets(object(t, test.kind, test.spec))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for role, set := range sets {
			for k := range set.Pods {
				if l.HasLeaders {
					k += role
				}
				name := "-"
				if c := l.Topology(set.Part, set.Pod(k).Labels); c != nil && c.RequiredLevel == "rack" {
					name = c.Subgroup
				}
				got = append(got, name)
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s:\ngot  %s\nwant %s", test.spec, got, test.want)
		}
	}
	l := kinds.BuiltIn().Read(
		object(t, podGroup, `{subGroups: [{name: a, topologyConstraint: {topology: t, requiredTopologyLevel: zone}},
		{name: b, parent: a, topologyConstraint: {preferredTopologyLevel: rack}}]}`))
	c := l.Topology(l.Part("b"), nil)
	if c.PreferredLevel != "rack" || c.Parent.RequiredLevel != "zone" || c.Parent.Topology != "t" {
		t.Errorf("got %+v below %+v, want a preferred rack within a required zone", c, c.Parent)
	}
}

func TestSparkPods(t *testing.T) {
	_, sets, err := kinds.BuiltIn().PodSets(
		object(t, spark, `{type: Python, driver: {memory: 512m, schedulerName: capmgr},
		executor: {instances: 2, cores: 4, memory: 10g, gpu: {name: nvidia.com/gpu, quantity: 1}}}`))
	if err != nil {
		t.Fatal(err)
	}
	for k, want := range []string{"driver capmgr 1 896Mi 0", "executor  4 14Gi 1"} {
		p := sets[k].Pod(0)
		r := p.Spec.Containers[0].Resources.Requests
		got := fmt.Sprintf("%s %s %s %s %s", p.Labels["spark-role"],
			p.Spec.SchedulerName, r.Cpu(), r.Memory(), r.Name("nvidia.com/gpu", ""))
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	_, _, err = kinds.BuiltIn().PodSets(object(t, spark, `{driver: {memory: 1Gi}}`))
	if want := `spec.driver.memory: must be an amount such as 512m or 2g; got "1Gi"`; fmt.Sprint(err) != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestJobSetOf(t *testing.T) {
	const job = `{spec: {template: {spec: {containers: [{name: node}]}}}}`
	trainJob := object(t, "TrainJob.trainer.kubeflow.org", `{runtimeRef: {name: w},
		trainer: {numNodes: 4, resourcesPerNode: {limits: {nvidia.com/gpu: 8}}},
		runtimePatches: [{trainingRuntimeSpec: {template: {spec: {replicatedJobs: [
			{name: node, template: {spec: {template: {spec: {schedulerName: capmgr}}}}}]}}}}]}`)
	if _, err := kinds.JobSetOf(trainJob, nil); err == nil ||
		!strings.Contains(err.Error(), "kubectl get clustertrainingruntime w") {
		t.Errorf("without its runtime: got %v, want how to pass it", err)
	}
	runtime := object(t, "ClusterTrainingRuntime.trainer.kubeflow.org",
		`{mlPolicy: {mpi: {runLauncherAsNode: true}}, template: {spec: {
		replicatedJobs: [{name: node, template: `+job+
			`}, {name: launcher, dependsOn: [{name: node}], template: `+job+`}]}}}`)
	set, err := kinds.JobSetOf(trainJob, []*unstructured.Unstructured{runtime})
	if err != nil {
		t.Fatal(err)
	}
	l, sets, err := kinds.BuiltIn().PodSets(set)
	if err != nil {
		t.Fatal(err)
	}
	spec := sets[0].Template.Spec
	got := fmt.Sprintf("%s; %s %d %s", describe(l), spec.SchedulerName,
		len(spec.Containers), spec.Containers[0].Resources.Limits.Name("nvidia.com/gpu", ""))
	if want := "node 3/3, launcher 1/1 when ready; capmgr 1 8"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestChartAllowsBuiltInKinds(t *testing.T) {
	text, err := os.ReadFile("../../../deploy/chart/templates/_workloads.tpl")
	if err != nil {
		t.Fatal(err)
	}
	gangs, _, _ := strings.Cut(string(text), `define "capmgr.workloadResources"`)
	for kind, row := range kinds.BuiltIn() {
		within := string(text)
		if len(row.Roles) > 0 && !row.Roles[0].Leader { // it gets a status
			within = gangs
		}
		rule := regexp.MustCompile(`apiGroup: ` + kind.Group + `, resources: .*\b` + strings.ToLower(kind.Kind) + `s\b`)
		if strings.Contains(kind.Group, ".") && !rule.MatchString(within) {
			t.Errorf("the chart lacks %s", kind)
		}
	}
}

func TestEnd(t *testing.T) {
	const simulation = "Simulation.example.com"
	table := kinds.BuiltIn().With([]v1alpha1.WorkloadKind{{
		Group: "example.com", Kind: "Simulation", Finished: []string{".status.phase=Done", ".status.endTime"},
		Roles: []v1alpha1.WorkloadRole{{Path: ".spec.solvers"}},
	}})
	noon := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, test := range []struct {
		kind, status string
		want         *snapshot.End
	}{
		{pytorch, `{}`, nil},
		{pytorch, `{conditions: [{type: Running, status: "True"}, {type: Failed, status: "False"}]}`, nil},
		{
			pytorch,
			`{conditions: [{type: Created, status: "True"},
				{type: Failed, status: "True", lastTransitionTime: "2026-01-01T12:00:00Z"}]}`,
			&snapshot.End{State: "Failed", At: noon},
		},
		{pytorch, `{conditions: broken}`, nil},
		{jobSet, `{conditions: [{type: Completed, status: "True"}]}`, &snapshot.End{State: "Completed"}},
		{spark, `{applicationState: {state: FAILING}}`, nil},
		{spark, `{applicationState: {state: FAILED}}`, &snapshot.End{State: "FAILED"}},
		{simulation, `{phase: Solving, conditions: [{type: Failed, status: "True"}]}`, nil},
		{simulation, `{phase: Done}`, &snapshot.End{State: "Done"}},
		{simulation, `{endTime: yesterday}`, &snapshot.End{}},
	} {
		u := object(t, test.kind, "{}, status: "+strings.ReplaceAll(test.status, "\t", " "))
		if got := table.End(table.Trim(u)); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s with status %s: got %+v, want %+v", test.kind, test.status, got, test.want)
		}
	}
}

func TestOnlyPartsThatMustBeReadyAreWhole(t *testing.T) {
	const job = `template: {metadata: {annotations: {kai.scheduler/batch-min-member: "1"}}, spec: {parallelism: 3, template: TEMPLATE}}`
	l := kinds.BuiltIn().Read(object(t, jobSet, `{replicatedJobs: [{name: a, `+job+`}, {name: b, replicas: 2, `+job+`}, {name: c, `+job+`},
		{name: d, dependsOn: [{name: a, status: Complete}, {name: b, status: Ready}], `+job+`}]}`))
	for isToCome, want := range map[bool]string{true: "a 1/3, b 6/6, c 1/3, d 1/3 later", false: "a 1/3, b 2/6, c 1/3, d 1/3 later"} {
		if got := describe(l.WithWholeAwaitedParts(func(*kinds.Part) bool { return isToCome })); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

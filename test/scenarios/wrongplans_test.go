package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// These tests show the reference a plan that breaks one rule about protection or money, and a similar plan that breaks none.

const twoSizes = `
nodeGroups:
- {name: small, provider: aws, aws: {autoScalingGroup: small}, maxNodes: 4}
- {name: large, provider: aws, aws: {autoScalingGroup: large}, maxNodes: 4}
`

const cloudWithTwoSizes = "cloud: {small: {type: g5.xlarge}, large: {type: g5.12xlarge}}\nqueues: [{name: a}]\n"

// story runs some events, which can create the file later.
func story(t *testing.T, config, cluster, later, events string) *scenario {
	s, _ := runScenario(t, &txtar.Archive{Files: []txtar.File{
		{Name: configFile, Data: []byte("apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\n" + config)},
		{Name: clusterFile, Data: []byte(cluster)},
		{Name: "later", Data: []byte(later)},
		{Name: eventsFile, Data: []byte(events)},
	}})
	return s
}

func refTo(kind, name string) snapshot.ObjectRef {
	return snapshot.ObjectRef{Kind: kind, Namespace: namespace, Name: name}
}

func (s *scenario) podRefs(prefix string) (refs []plan.PodRef) {
	for _, p := range s.world.Pods() {
		if strings.HasPrefix(p.Name, prefix) {
			refs = append(refs, plan.PodRef{UID: string(p.UID)})
		}
	}
	return refs
}

// showPlan lets the reference judge a plan in which the pod new has a reason.
func showPlan(t *testing.T, s *scenario, reason plan.Reason, steps ...plan.Step) {
	s.judge.Only = "no slow checks"
	if err := s.judge.Check(&plan.Plan{Steps: steps, Statuses: []*plan.Status{{Gang: refTo("Pod", "new"), Reason: reason}}}); err != nil {
		t.Fatal(err)
	}
}

func expectRule(t *testing.T, s *scenario, want string) {
	t.Helper()
	if got := strings.Join(slices.Compact(rulesOf(s.violations())), "; "); got != want {
		t.Errorf("got %v, want %q", s.violations(), want)
	}
}

func TestReferenceJudgesVictims(t *testing.T) {
	const cluster = `
nodes: [{name: node, cpu: 8, memory: 32Gi, gpus: 3}]
queues: [{name: owner, quota: 3}, {name: rival, quota: 1}, {name: guest, quota: 0}, {name: slow, quota: 0, reclaimMinRuntime: 1h}]
budgets: [{name: guard, selector: {guarded: always}}]
pods: [{name: old, gpus: 2, %s}, {name: other, gpus: 1, queue: %s}]`
	const guarded = "queue: guest, labels: {guarded: always}"
	for name, c := range map[string]struct{ victim, other, queue, wait, want string }{
		"borrower":        {"queue: guest", "owner", "rival", "1m", ""},
		"within quota":    {"queue: owner", "owner", "rival", "1m", "work of another queue is evicted without a right"},
		"same priority":   {"queue: owner", "owner", "owner", "1m", "work is evicted without a lower priority"},
		"non-preemptible": {"queue: owner, priority: build", "owner", "rival", "1m", "non-preemptible work is evicted"},
		"young":           {"queue: slow", "owner", "rival", "59m", "work is evicted before its minimum runtime"},
		"old enough":      {"queue: slow", "owner", "rival", "61m", ""},
		"budget":          {guarded, "owner", "rival", "59m", "a disruption budget is exceeded"},
		"budget timeout":  {guarded, "owner", "rival", "61m", ""},
		"needless breach": {guarded, "guest", "rival", "61m", "a disruption budget is broken beside an unprotected victim"},
		"larger":          {"queue: guest", "guest", "rival", "1m", "a victim is stopped before one that loses less"},
		"more urgent": {
			"queue: guest, priority: build-preemptible", "guest", "rival", "1m", "a victim is stopped before one with a lower priority",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := story(t, "", fmt.Sprintf(cluster, c.victim, c.other), "pods: [{name: new, gpus: 1, queue: "+c.queue+"}]",
				"run\ncreate later\njudge\nafter "+c.wait)
			showPlan(t, s, plan.WaitingForPreemption, plan.Evict{Gang: refTo("Pod", "old"), Pods: s.podRefs("old"), Beneficiary: refTo("Pod", "new")})
			expectRule(t, s, c.want)
		})
	}
}

func TestReferencePrefersElasticPods(t *testing.T) {
	for minimum, want := range map[int]string{1: "a gang is stopped although its elastic pods are enough", 2: ""} {
		s := story(t, "", fmt.Sprintf(`
nodes: [{name: node, cpu: 8, memory: 32Gi, gpus: 2}]
queues: [{name: a}]
rayClusters: [{name: old, queue: a, workers: [{name: gpu, gpus: 1, replicas: 2, min: %d}]}]`, minimum),
			"pods: [{name: new, gpus: 1, queue: a, priority: build}]", "pass 1m\ncreate later\njudge")
		eviction := plan.Evict{Gang: refTo("RayCluster", "old"), Pods: s.podRefs("old"), Beneficiary: refTo("Pod", "new")}
		showPlan(t, s, plan.WaitingForPreemption, eviction)
		expectRule(t, s, want)
	}
}

func TestReferenceSparesOnlyTheLastReplica(t *testing.T) {
	for replicas, want := range map[int]string{1: "", 2: "a victim is stopped before one that loses less"} {
		s := story(t, "", fmt.Sprintf(`
nodes: [{name: node, cpu: 8, memory: 32Gi, gpus: %d}]
queues: [{name: a}]
pods: [{name: old, gpus: 2, queue: a}]
deployments: [{name: web, queue: a, priority: train, replicas: %d, gpus: 1}]`, 2+replicas, replicas),
			"pods: [{name: new, gpus: 1, queue: a, priority: build}]", "pass 1m\ncreate later\njudge")
		showPlan(t, s, plan.WaitingForPreemption, plan.Evict{Gang: refTo("Pod", "old"), Pods: s.podRefs("old"), Beneficiary: refTo("Pod", "new")})
		expectRule(t, s, want)
	}
}

func TestReferenceJudgesMoves(t *testing.T) {
	const web = "deployments: [{name: web, queue: a, replicas: %d, gpus: 1}]"
	for _, c := range []struct{ workload, pod, to, want string }{
		{fmt.Sprintf(web, 2), "web-1-1", "small-01", ""},
		{fmt.Sprintf(web, 2), "web-1-1", "small-09", "work is moved before its new node is usable"},
		{fmt.Sprintf(web, 1), "web-1-1", "small-01", "a move takes down a service"},
		{"pods: [{name: train, queue: a, gpus: 1}]", "train", "small-01", "work is moved that does not survive it"},
	} {
		s := story(t, twoSizes+"defaults: {scaling: {}}", cloudWithTwoSizes, c.workload,
			"launch large 1\nready large 1\nrefuse small rejected\ncreate later\npass 1m\naccept small\nlaunch small 1\nready small 1\njudge")
		places := make([]snapshot.Place, 1)
		places[0].Node.Name = c.to
		showPlan(t, s, plan.Running, plan.Evict{Gang: refTo("Pod", c.pod), Pods: s.podRefs(c.pod), Whole: true, Relocates: true, Destinations: places})
		expectRule(t, s, c.want)
	}
}

func TestReferenceComparesPrices(t *testing.T) {
	for _, c := range []struct{ scaling, bought, want string }{
		{"{}", "small", ""},
		{"{}", "large", "another purchase is much cheaper"},
		{"{nodeGroups: [large, small]}", "large", ""},
		{"{maxNodes: {small: 0}}", "large", ""},
	} {
		s := story(t, twoSizes+"defaults: {scaling: "+c.scaling+"}", cloudWithTwoSizes,
			"pods: [{name: new, gpus: 1, queue: a}]", "run\ncreate later\njudge")
		nodes := []plan.RequestedNodes{{Group: c.bought, Count: 1}}
		showPlan(t, s, plan.WaitingForNodes, plan.CreateCapacityRequest{Gang: refTo("Pod", "new"), Purchases: nodes})
		expectRule(t, s, c.want)
	}
}

func TestReferenceFindsEmptyNodes(t *testing.T) {
	for scaling, want := range map[string]string{"{minGPUs: 1}": "a billed node stays empty", "{minGPUs: 2}": ""} {
		s := story(t, twoSizes+"queues: {a: {scaling: "+scaling+"}}", cloudWithTwoSizes, "", "launch small 2\nready small 2\njudge\nrun")
		s.world.Now = s.world.Now.Add(2 * time.Hour)
		showPlan(t, s, plan.Running)
		expectRule(t, s, want)
	}
}

func TestReferenceFindsEndlessReturns(t *testing.T) {
	for times, want := range map[int]string{3: "", 20: "nodes are bought and returned without end"} {
		s := story(t, twoSizes, cloudWithTwoSizes, "", "judge")
		if _, err := s.runAll([]byte(strings.Repeat("launch small 1\npass 1h\n", times))); err != nil {
			t.Fatal(err)
		}
		expectRule(t, s, want)
	}
}

func TestReferenceGuardsReservations(t *testing.T) {
	for runtime, want := range map[string]string{"1h": "", "48h": "a reservation is overtaken"} {
		s := story(t, "scheduling: {queueOrder: FIFO}", `
nodes: [{name: node, cpu: 8, memory: 32Gi, gpus: 4}]
queues: [{name: a}]
pods: [{name: early, gpus: 3, queue: a, annotations: {capmgr.io/expected-runtime: 6h}}, {name: new, gpus: 4, queue: a}]`,
			"pods: [{name: small, gpus: 1, queue: a, annotations: {capmgr.io/expected-runtime: "+runtime+"}}]", "judge\npass 1m\ncreate later")
		showPlan(t, s, plan.NoNodeFits, plan.Bind{Assignments: []plan.Assignment{{UID: s.podRefs("small")[0].UID, Node: "node"}}})
		expectRule(t, s, want)
	}
}

// TestReferenceReadsWorkloads has workloads whose shape is easy to misread. The reference must not object to what capmgr does with them.
func TestReferenceReadsWorkloads(t *testing.T) {
	const jobSet = `{apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, metadata: {name: set, labels: {kai.scheduler/queue: a}},
  spec: {replicatedJobs: [{name: worker, replicas: 1, template: {spec: {parallelism: 2, completions: 2, template: {
    metadata: {labels: {kai.scheduler/queue: a}},
    spec: {schedulerName: capmgr, containers: [{name: main, resources: {limits: {nvidia.com/gpu: 1}}}]}}}}}]}}`
	for name, c := range map[string]struct{ workload, events string }{
		"Deployment":    {"deployments: [{name: web, queue: a, replicas: 3, gpus: 1}]", "expect-bound web 3"},
		"GPU memory":    {`pods: [{name: part, queue: a, annotations: {gpu-memory: "8000"}}]`, "expect-bound part 1"},
		"no gang":       {strings.Replace(gpuJob("each", "a", 3, ""), `kai.scheduler/batch-min-member: "3",`, "", 1), "expect-bound each 3"},
		"succeeded pod": {jobSet, "finish pod/set-worker-0"},
	} {
		t.Run(name, func(t *testing.T) {
			story(t, twoSizes+"defaults: {scaling: {}}", cloudWithTwoSizes+"nodes: [{name: cpu, cpu: 8, memory: 32Gi}]", c.workload,
				"judge\ncreate later\npass 1h\n"+c.events+"\npass 1h\njudge-to-the-end")
		})
	}
}

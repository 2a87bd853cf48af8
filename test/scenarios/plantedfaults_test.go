package scenarios

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

const (
	twoReplicas = "deployments: [{name: web, queue: a, replicas: 2, gpus: 1}]"
	otherTeam   = "deployments: [{name: web, queue: b, replicas: 2, gpus: 1}]"
	twoWorkers  = "rayClusters: [{name: train, queue: a, workers: [{name: gpu, replicas: 2, min: 2, gpus: 1}]}]"
	elasticJob  = "rayJobs: [{name: later, queue: a, workers: [{name: gpu, replicas: 2, min: 1, gpus: 1}]}]"
	waitingPod  = "pods: [{name: small, queue: a, gpus: 1}]"
)

// plantedFaults are stories in a queue with two GPUs. The fault happens between the events before and after.
var plantedFaults = []struct {
	rule, cluster, later string
	before               string
	fault                func(*testing.T, *scenario)
	after                string
}{
	{
		rule: "waiting work takes the place of lost pods", cluster: twoWorkers, later: waitingPod,
		before: "pass 1h\ncreate later\npass 1m\nmishap pod-is-deleted .*worker 0\nafter 1m", fault: startWaitingPod,
		after: "refuse small insufficient capacity\npass 2h",
	},
	{
		rule: "lost pods are not replaced", cluster: twoReplicas,
		before: "pass 1h\nmishap node-vanishes web 0", fault: omitSteps[plan.CreateCapacityRequest], after: "pass 2h",
	},
	{
		rule: "a disturbed RayJob fails", later: elasticJob,
		before: "create later\npass 1h", after: "end-job rayjob/later Failed\npass 1m",
		fault: func(t *testing.T, s *scenario) {
			s.world.AsCapmgr(func() { play(t, s, "mishap pod-is-deleted .*worker 0") })
		},
	},
	{
		rule: "a limit is exceeded", cluster: twoReplicas, later: waitingPod,
		before: "pass 1h\ncreate later", fault: startWaitingPod,
	},
	{
		rule: "a spent budget buys nodes", later: waitingPod, before: "pass 1h\ncreate later",
		fault: func(t *testing.T, s *scenario) {
			purchase := s.world.Decide()
			play(t, s, "slip queue/a budget")
			if err := s.applyJudged(purchase); err != nil {
				t.Log(err)
			}
		},
	},
	{
		rule: "a replica moves more than once a day", cluster: twoReplicas, before: "pass 1h",
		fault: func(t *testing.T, s *scenario) {
			for range 3 {
				s.world.AsCapmgr(func() { play(t, s, "mishap pod-is-deleted web 0") })
				play(t, s, "pass 1h")
			}
		},
	},
	{
		rule: "a stop is needless", later: elasticJob, before: "create later\npass 5h",
		fault: func(t *testing.T, s *scenario) {
			s.world.AsCapmgr(func() { play(t, s, strings.Repeat("mishap pod-is-deleted later 0\n", 3)) })
		},
		after: "pass 1h",
	},
	{
		rule: "moves raise the bill", cluster: twoReplicas, before: "pass 5h",
		fault: func(_ *testing.T, s *scenario) {
			unmoved := s.guarantees.Bill()
			unmoved.Dollars *= 0.8
			s.guarantees.CompareWith(unmoved)
		},
	},
	{
		rule: "a node stays empty", later: waitingPod,
		before: "create later\npass 1h\ndelete pod/small", fault: omitSteps[plan.TerminateNode], after: "pass 150m",
	},
	{
		rule: "failing starts stay expensive", later: elasticJob,
		before: "containers .*worker no-image\ncreate later\npass 5m", fault: omitSteps[plan.Step], after: "pass 10h",
	},
	{
		rule: "a lasting fault is called healthy", later: waitingPod,
		before: "boot-time small 1000h\ncreate later", fault: alwaysSay("Healthy"), after: "pass 6h",
	},
	{
		rule: "a lasting fault is called healthy", cluster: otherTeam, later: waitingPod,
		before: "pass 1h\nslip queue/a scaling\ncreate later", fault: alwaysSay("Healthy"), after: "pass 6h",
	},
	{
		rule: "a lasting fault is called healthy", cluster: waitingPod, later: elasticJob,
		before: "pass 1h\ncontainers .*worker no-image\ncreate later", fault: alwaysSay("Healthy"), after: "pass 6h",
	},
	{rule: "an alarm has no cause", cluster: twoReplicas, before: "pass 1h", fault: alwaysSay("Nodes do not join"), after: "pass 6h"},
}

func TestJudgeObjectsToPlantedFaults(t *testing.T) {
	const (
		config  = "nodeGroups: [{name: small, provider: aws, aws: {autoScalingGroup: small}, maxNodes: 9}]\ndefaults: {scaling: {}}"
		cluster = "cloud: {small: {type: g5.2xlarge}}\nnodes: [{name: cpu, cpu: 16, memory: 64Gi}]\nqueues: [{name: a, gpus: 2}, {name: b, gpus: 2}]\n"
	)
	for _, c := range plantedFaults {
		t.Run(c.rule, func(t *testing.T) {
			before := "judge-guarantees\nsubmit-jobs\n" + c.before
			story(t, config, cluster+c.cluster, c.later, before+"\n"+c.after) // Without the fault, the judge must not object.

			s := story(t, config, cluster+c.cluster, c.later, before)
			c.fault(t, s)
			play(t, s, c.after)
			expectViolation(t, s, c.rule)
		})
	}
}

func play(t *testing.T, s *scenario, events string) {
	t.Helper()
	if _, err := s.runAll([]byte(events)); err != nil {
		t.Fatal(err)
	}
}

// startWaitingPod binds the pod to the node with the fewest pods.
func startWaitingPod(_ *testing.T, s *scenario) {
	s.world.AsCapmgr(func() {
		pods := s.world.Pods()
		p := pods[slices.IndexFunc(pods, func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, "small") })].DeepCopy()
		p.Spec.NodeName = slices.MinFunc([]string{"small-01", "small-02"}, func(a, b string) int { return len(s.world.PodsOn(a)) - len(s.world.PodsOn(b)) })
		s.world.PutPod(p)
	})
}

func omitSteps[T plan.Step](_ *testing.T, s *scenario) {
	s.planted.plan = func(p *plan.Plan) {
		p.Steps = slices.DeleteFunc(p.Steps, func(step plan.Step) bool {
			_, isOmitted := step.(T)
			return isOmitted
		})
	}
}

func alwaysSay(headline string) func(*testing.T, *scenario) {
	return func(_ *testing.T, s *scenario) { s.planted.headline = headline }
}

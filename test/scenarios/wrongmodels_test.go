package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// These tests show the reference a plan that breaks one rule about GPU models, and a similar plan that breaks none.

const twoModels = `
nodes:
- {name: a10g, cpu: 8, memory: 32Gi, gpus: 2, labels: {nvidia.com/gpu.product: NVIDIA-A10G}}
- {name: l4-a, cpu: 8, memory: 32Gi, gpus: 1, labels: {nvidia.com/gpu.product: NVIDIA-L4}}
- {name: l4-b, cpu: 8, memory: 32Gi, gpus: 1, labels: {nvidia.com/gpu.product: NVIDIA-L4}}
`

// bindWaiting returns a step that binds the waiting pods to some nodes.
func (s *scenario) bindWaiting(nodes ...string) (step plan.Bind) {
	for _, p := range s.world.Pods() {
		if p.Spec.NodeName == "" && len(nodes) > 0 {
			step.Assignments = append(step.Assignments, plan.Assignment{UID: string(p.UID), Node: nodes[0]})
			nodes = nodes[1:]
		}
	}
	return step
}

func TestReferenceJudgesTheBoundsOfModels(t *testing.T) {
	const queues = `queues:
- {name: org}
- {name: owner, parent: org, gpuModels: "{a10g: {quota: 2}}"}
- {name: guest, gpuModels: "{A10G: {limit: 1}}"}`
	for _, c := range []struct{ pod, node, want string }{
		{"queue: guest, gpus: 1", "a10g", ""},
		{"queue: guest, gpus: 2", "a10g", "the limit for a model is exceeded"},
		{"queue: owner, gpus: 2, priority: build", "a10g", ""},
		{"queue: guest, gpus: 1, priority: build", "l4-a", ""},
		{"queue: guest, gpus: 1, priority: build", "a10g", "non-preemptible work exceeds the quota for a model"},
	} {
		s := story(t, "", twoModels+queues, "pods: [{name: new, "+c.pod+"}]", "pass 1s\ncreate later\njudge")
		showPlan(t, s, plan.Running, s.bindWaiting(c.node))
		expectRule(t, s, c.want)
	}
}

func TestReferenceJudgesWhoReclaimsAModel(t *testing.T) {
	const (
		pod     = "pods: [{name: %s, queue: %[1]s, gpus: 2}]"
		queues  = `queues: [{name: old, quota: %d, gpuModels: "{A10G: {quota: %d}}"}, {name: new, quota: %d, gpuModels: "{A10G: {quota: %d}}"}]`
		noRight = "work of another queue is evicted without a right"
	)
	for name, c := range map[string]struct {
		quotas []any
		want   string
	}{
		"an owner from a borrower within its total": {[]any{2, 0, 2, 2}, ""},
		"beyond its total":                          {[]any{2, 0, 1, 2}, noRight},
		"a borrower from an owner":                  {[]any{0, 2, 2, 0}, noRight},
		"a borrower without a fair share":           {[]any{2, 0, 2, 1}, noRight},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := twoModels + fmt.Sprintf(queues, c.quotas...) + "\n" + fmt.Sprintf(pod, "old")
			s := story(t, "", cluster, fmt.Sprintf(pod, "new"), "pass 1m\ncreate later\njudge")
			showPlan(t, s, plan.WaitingForPreemption, plan.Evict{Gang: refTo("Pod", "old"), Beneficiary: refTo("Pod", "new"), Pods: s.podRefs("old")})
			expectRule(t, s, c.want)

			s = story(t, "", cluster, fmt.Sprintf(pod, "new"), "pass 1m\ncreate later\njudge")
			if err := s.judge.CheckRest(&plan.Plan{}); err != nil {
				t.Fatal(err)
			}
			if isDemanded := slices.Contains(rulesOf(s.violations()), "a gang could start by evicting"); isDemanded != (c.want == "") {
				t.Errorf("without the eviction, the reference finds %v", s.violations())
			}
		})
	}
}

func TestReferenceJudgesTheModelOfAMinimum(t *testing.T) {
	const cluster = twoModels + "queues: [{name: team}]\n"
	for nodes, want := range map[string]string{"l4-a l4-b": "", "l4-a a10g": "a minimum mixes models although it could have one"} {
		s := story(t, "", cluster, gpuJob("train", "team", 2, ""), "pass 1s\ncreate later\njudge")
		showPlan(t, s, plan.Running, s.bindWaiting(strings.Fields(nodes)...))
		expectRule(t, s, want)
	}
	const oneMore = "- {name: l4-c, cpu: 8, memory: 32Gi, gpus: 1, labels: {nvidia.com/gpu.product: NVIDIA-L4}}\nqueues: [{name: team}]\n"
	for node, want := range map[string]string{"l4-d": "", "a10g": "the replacement of a lost worker has another model"} {
		later := gpuJob("train", "team", 3, "") + "---\nnodes: [{name: l4-d, cpu: 8, memory: 32Gi, gpus: 1, labels: {nvidia.com/gpu.product: NVIDIA-L4}}]"
		s := story(t, "", twoModels+oneMore, later, "judge\ncreate later\npass 1m\nexpect-on train l4-a 1")
		play(t, s, "refuse-binds l4-d\nnode-gone l4-a\npass 30s") // The new pod keeps waiting.
		showPlan(t, s, plan.Running, s.bindWaiting(node))
		expectRule(t, s, want)
	}
}

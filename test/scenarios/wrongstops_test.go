package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/judge"
)

func jobOf(name, queue string, gpus int) string {
	return fmt.Sprintf("{name: %s, queue: %s, workers: [{name: gpu, replicas: %d, min: %[3]d, gpus: 1}]}", name, queue, gpus)
}

// TestJudgeObjectsToWrongStops fills a node of eight GPUs with a training and a small job of one team. A day later, the job later arrives,
// and capmgr is made to stop the training for it.
func TestJudgeObjectsToWrongStops(t *testing.T) {
	for _, c := range []struct {
		rule, name string
		quota      int
		queue      string
	}{
		{"a stop is needless", "for an equal priority", 8, "vision"},
		{"work is stopped without a right", "within its quota", 8, "nlp"},
		{"a queue loses its quota", "beside borrowed work", 7, "nlp"},
	} {
		t.Run(c.name, func(t *testing.T) {
			start := func() *scenario {
				return story(t, "", twoTeams(c.quota), "rayJobs: ["+jobOf("later", c.queue, 1)+"]", "judge-guarantees\nsubmit-jobs\npass 24h\ncreate later")
			}
			s := start()
			if play(t, s, "pass 3h"); len(s.guarantees.Violations) > 0 {
				t.Fatalf("without the fault, the judge objects: %v", s.guarantees.Violations)
			}
			s = start()
			stopWhole(t, s, "train")
			if c.rule == "work is stopped without a right" {
				omitSteps[plan.Resume](t, s)
			}
			play(t, s, "pass 3h")
			expectViolation(t, s, c.rule)
		})
	}
}

func TestJudgeMeasuresAnAvoidableLoss(t *testing.T) {
	s := story(t, "", twoTeams(0), "rayJobs: ["+jobOf("later", "nlp", 1)+"]", "judge-guarantees\nsubmit-jobs\npass 24h\ncreate later")
	stopWhole(t, s, "train")
	play(t, s, "pass 3h")
	if lost := s.guarantees.AvoidableLoss; lost < 100 || len(s.guarantees.Violations) > 0 {
		t.Errorf("the judge measures %.0f GPU-hours and objects to %v, want more than 100 and no objection", lost, s.guarantees.Violations)
	}
}

func TestJudgeObjectsIfAnOwnerWaits(t *testing.T) {
	s := story(t, "", twoTeams(0), "rayJobs: ["+jobOf("later", "nlp", 4)+"]", "judge-guarantees\nsubmit-jobs\npass 1h\ncreate later")
	omitSteps[plan.Step](t, s)
	play(t, s, "pass 4h")
	expectViolation(t, s, "an owner waits behind borrowers")
}

func twoTeams(quota int) string {
	return fmt.Sprintf("nodes: [{name: node, cpu: 64, memory: 256Gi, gpus: 8}]\nqueues: [{name: vision, quota: %d}, {name: nlp, quota: 8}]\nrayJobs: [%s, %s]",
		quota, jobOf("train", "vision", 7), jobOf("small", "vision", 1))
}

// stopWhole preempts a RayJob as capmgr would.
func stopWhole(t *testing.T, s *scenario, name string) {
	t.Helper()
	p := s.world.Decide()
	gangs := s.world.Decided().Gangs
	g := gangs[slices.IndexFunc(gangs, func(g *snapshot.Gang) bool { return g.Name == name })]
	evict := plan.Evict{Gang: g.Ref(), Queue: g.Queue, Whole: true}
	for _, member := range g.Members {
		evict.Pods = append(evict.Pods, plan.RefOfPod(member))
	}
	p.Steps = []plan.Step{plan.Suspend{Gang: g.Ref(), Object: g.Ray.Suspendable, Mode: snapshot.SuspendedByPreemption}, evict}
	s.world.AsCapmgr(func() {
		if err := s.world.World.Apply(p); err != nil {
			t.Fatal(err)
		}
	})
}

func expectViolation(t *testing.T, s *scenario, rule string) {
	t.Helper()
	if !slices.ContainsFunc(s.guarantees.Violations, func(v judge.Violation) bool { return v.Rule == rule }) {
		t.Errorf("the judge does not find that %s in this history:\n%s", rule, s.guarantees.Timeline)
	}
}

func TestJudgeObjectsIfABorrowerTakesAModel(t *testing.T) {
	cluster := `nodes: [{name: node, cpu: 64, memory: 256Gi, gpus: 4, labels: {nvidia.com/gpu.product: NVIDIA-L4}}]
queues: [{name: vision, quota: 0, gpuModels: "{L4: {quota: 4}}"}, {name: nlp, quota: 4}]
rayJobs: [` + jobOf("train", "vision", 4) + "]"
	s := story(t, "", cluster, "rayJobs: ["+jobOf("later", "nlp", 4)+"]", "judge-guarantees\nsubmit-jobs\npass 1h\ncreate later\npass 1m")
	stopWhole(t, s, "train")
	s.world.AsCapmgr(func() {
		for _, p := range s.world.Pods() {
			if strings.HasPrefix(p.Name, "later") {
				p = p.DeepCopy()
				p.Spec.NodeName = "node"
				s.world.PutPod(p)
			}
		}
	})
	omitSteps[plan.Step](t, s)
	play(t, s, "pass 1h")
	expectViolation(t, s, "a borrower takes a model from its owner")
}

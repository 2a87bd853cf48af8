package overview_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// TestSuggestionsLeadToWork: a suggestion has all limits at once. With its values, nodes are bought for the workload.
func TestSuggestionsLeadToWork(t *testing.T) {
	for name, c := range map[string]struct {
		before, suggested func(*snapshot.Snapshot)
		help              []string // parts of the text, in their order
		command           string
	}{
		"limits of queue, parent and purchases": {
			before: func(s *snapshot.Snapshot) {
				s.Queue("research").Limit.MilliGPU = 16_000
				s.Queue("speech").Limit.MilliCPU = 70_000
				s.NodeGroups[0].Max = 4
				s.PurchaseLimits["research"] = snapshot.PurchaseLimits{NodeGroups: []string{"g5-12xlarge-a"},
					MaxGPUs: new(int64(16)), MaxHourlyCost: new(snapshot.Dollars(25e6))}
			},
			help: []string{"raise the limit. To buy the nodes, also set ",
				"maxNodes", "g5-12xlarge-a", " to 5, ", "scaling.maxGPUs", "research", " to 20 and ",
				"scaling.maxHourlyCost", "research", " to 28.36"},
			command: `kubectl patch queue research --type merge -p '{"spec":{"resources":{"gpu":{"limit":20}}}}' && ` +
				`kubectl patch queue speech --type merge -p '{"spec":{"resources":{"cpu":{"limit":98000},"gpu":{"limit":12}}}}'`,
			suggested: func(s *snapshot.Snapshot) {
				s.Queue("research").Limit.MilliGPU, s.NodeGroups[0].Max = 20_000, 5
				s.Queue("speech").Limit.MilliGPU, s.Queue("speech").Limit.MilliCPU = 12_000, 98_000
				*s.PurchaseLimits["research"].MaxGPUs, *s.PurchaseLimits["research"].MaxHourlyCost = 20, 28.36e6
			},
		},
		"no node is large enough": {
			before: func(s *snapshot.Snapshot) { s.Gangs[0].Groups[1].Request.MilliGPU = 6000 },
			help:   []string{"No node is large enough either"}, command: "requests: {nvidia.com/gpu: 4}   # now 6",
		},
		"no purchases, and the queue uses nodes already": {
			before: func(s *snapshot.Snapshot) {
				s.Queue("speech").Limit.MilliGPU, s.Limits.MaxNodes = 24_000, new(5)
				clear(s.PurchaseLimits)
			},
			help: []string{"capmgr.io/scaling", "speech"}, command: "queues: {speech: {scaling: {maxGPUs: 12}}}",
			suggested: func(s *snapshot.Snapshot) {
				s.PurchaseLimits["speech"] = snapshot.PurchaseLimits{MaxGPUs: new(int64(12))}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := incidents.Named("queue-at-limit").Snapshot
			c.before(s)
			// A lower limit of the parent also causes a warning about its children's quotas, for which nothing waits.
			problems := slices.DeleteFunc(overview.Of(incidents.Decide(s)).Problems, func(p overview.Problem) bool { return p.Waiting == 0 })
			if len(problems) != 1 || !containsInOrder(problems[0].Help.String(), c.help) ||
				problems[0].Command.String() != c.command {
				t.Fatalf("got %+v", problems)
			}
			if c.suggested == nil {
				return
			}
			c.suggested(s)
			w := overview.WorkloadOf(incidents.Decide(s), everything(), "speech", "raycluster", "conformer")
			if w.Reason != plan.WaitingForNodes {
				t.Errorf("afterwards: %s: %s", w.Reason, w.Why)
			}
		})
	}
}

func containsInOrder(text string, parts []string) bool {
	for _, part := range parts {
		var found bool
		if _, text, found = strings.Cut(text, part); !found {
			return false
		}
	}
	return true
}

func TestSuggestionCoversAllWaitingWorkloads(t *testing.T) {
	problem := overview.Of(incidents.Decide(incidents.Crowded(1, 1, 1, 300))).Problems[0]
	// One gang runs and 300 wait, each with a node of 4 GPUs.
	if help, command := problem.Help.String(), problem.Command.String(); !strings.HasSuffix(help, " to 301") ||
		!strings.Contains(command, `"limit":1204`) {
		t.Errorf("got %q and %q", help, command)
	}
}

// The condition of a pod has its status as one sentence, so the manager has more to offer even to its owner.
func TestFullerStatusOfAPendingPod(t *testing.T) {
	s := incidents.Crowded(1, 1, 1, 1)
	pod := s.Gangs[1]
	pod.Kind, pod.Ray = "Pod", snapshot.RayWorkload{}
	pod.ID = pod.Ref().GangID()
	pod.Groups, pod.Members = pod.Groups[1:], pod.Members[1:]
	pod.Groups[0].Workers, pod.Members[0].Gang = nil, pod.ID
	owner := overview.Viewer{Namespaces: func(name string) bool { return name == pod.Namespace }}
	if status := overview.FullerStatus(incidents.Decide(s), owner, pod.Ref().Object()); status == nil || !status.Pending() {
		t.Errorf("got %v", status)
	}
}

func TestSuggestionSaysWhatItHasNotChecked(t *testing.T) {
	for _, hasAffinity := range []bool{false, true} {
		s := incidents.Crowded(1, 1, 1, 1)
		s.Gangs[1].Members[1].NeedsPerNodeCheck = hasAffinity
		if help := overview.Of(incidents.Decide(s)).Problems[0].Help.String(); strings.Contains(help, "This assumes") != hasAffinity {
			t.Errorf("with affinity: %t: got %q", hasAffinity, help)
		}
	}
}

func adviceFor(t *testing.T, s *snapshot.Snapshot, v overview.Viewer, reason plan.Reason) string {
	t.Helper()
	in, g := incidents.Decide(s), s.Gangs[0]
	status := overview.FullerStatus(in, v, g.Ref().Object())
	if status == nil {
		status = v.Reader(s).Status(in.Plan.Statuses[0])
	}
	if status.Reason != reason {
		t.Fatalf("%s: got %s, want %s", g.Name, status.Reason, reason)
	}
	return status.Advice.String()
}

// With the values that capmgr explain gives, nodes are bought for a workload that waits for the others in its queue.
func TestExplanationHasTheValuesOfAllLimits(t *testing.T) {
	s := incidents.Named("queue-at-limit").Snapshot
	s.Queue("research").Limit.MilliGPU, s.NodeGroups[0].Max = 16_000, 4
	want := []string{"gpu.limit of queue research to 20 and spec.resources.gpu.limit of queue speech to 12", "maxNodes", " to 5"}
	if advice := adviceFor(t, s, everything(), plan.WaitingForQuota); !containsInOrder(advice, want) {
		t.Errorf("got %q, want %q", advice, want)
	}
	// The size of the node group would reveal how much the other teams use.
	team := overview.Viewer{Namespaces: func(name string) bool { return name == "speech" }}
	if advice := adviceFor(t, s, team, plan.WaitingForQuota); !strings.HasSuffix(advice, "queue speech to 12") {
		t.Errorf("a member of the team reads %q", advice)
	}
	s.Queue("research").Limit.MilliGPU, s.Queue("speech").Limit.MilliGPU, s.NodeGroups[0].Max = 20_000, 12_000, 5
	adviceFor(t, s, everything(), plan.WaitingForNodes)
}

func TestExplanationHasTheValueOfTheQuota(t *testing.T) {
	s := incidents.Named("queue-at-limit").Snapshot
	s.Queue("speech").Limit.MilliGPU, s.Queue("speech").Quota.MilliGPU, s.Gangs[0].NonPreemptible = snapshot.Unlimited, 1000, true
	const want = "spec.resources.gpu.quota of queue speech to 4"
	if advice := adviceFor(t, s, everything(), plan.NonPreemptibleOverQuota); !strings.Contains(advice, want) {
		t.Errorf("got %q, want %q", advice, want)
	}
}

func TestHigherLimitIsSuggestedOnlyIfItHelps(t *testing.T) {
	pin := func(s *snapshot.Snapshot) {
		template := s.NodeGroups[0].Template
		template.Class, template.Object = "new", &corev1.Node{}
		for _, p := range s.Gangs[0].Members {
			p.Object = &corev1.Pod{Spec: corev1.PodSpec{NodeSelector: map[string]string{corev1.LabelHostname: s.Nodes[0].Name}}}
		}
	}
	free := func(s *snapshot.Snapshot) {
		s.NodeGroups, s.Nodes[0].Allocatable = nil, s.Nodes[0].Allocatable.Times(2)
	}
	forbid := func(s *snapshot.Snapshot) {
		small := *s.NodeGroups[0]
		template := *small.Template
		template.Allocatable.MilliGPU = 0
		small.Name, small.Instances, small.Template = "without-gpus", nil, &template
		s.NodeGroups = append(s.NodeGroups, &small)
		s.PurchaseLimits["speech"] = snapshot.PurchaseLimits{NodeGroups: []string{small.Name}}
	}
	for name, c := range map[string]struct {
		change  func(*snapshot.Snapshot)
		isStuck bool
	}{
		"nodes can be bought":                  {func(*snapshot.Snapshot) {}, false},
		"it is pinned to a full node":          {pin, true},
		"there are no node groups":             {func(s *snapshot.Snapshot) { s.NodeGroups = nil }, true},
		"its queue may not use the node group": {forbid, true},
		"a node is free":                       {free, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := incidents.Named("queue-at-limit").Snapshot
			c.change(s)
			in := incidents.Decide(s)
			problem, page := overview.Of(in).Problems[0], overview.WorkloadOf(in, everything(), "speech", "raycluster", "conformer")
			for _, text := range []string{problem.Help.String(), page.Help.String(), adviceFor(t, s, everything(), plan.WaitingForQuota)} {
				if strings.Contains(text, "raise") == c.isStuck {
					t.Errorf("got %q", text)
				}
			}
			if (len(problem.Command) == 0) != c.isStuck {
				t.Errorf("got the command %q", problem.Command)
			}
		})
	}
}

// A value for one workload alone would only start the workloads that are ahead of it.
func TestExplanationCoversAllWaitingWorkloads(t *testing.T) {
	s := incidents.Crowded(1, 1, 1, 2)
	in := incidents.Decide(s)
	if advice := overview.FullAdvice(s, in.Plan, in.Plan.Statuses[2]).String(); !containsInOrder(advice, []string{"gpu.limit", " to 12"}) {
		t.Errorf("got %q", advice)
	}

	s.NodeGroups, s.Nodes[0].Allocatable = nil, s.Nodes[0].Allocatable.Times(2) // There is room for only one of the two.
	in = incidents.Decide(s)
	for _, status := range in.Plan.Statuses[1:] {
		advice, isFirst := overview.FullAdvice(s, in.Plan, status).String(), in.Plan.Places()[status.Gang.GangID()] == 1
		if strings.Contains(advice, " to 8") != isFirst || strings.Contains(advice, " to 12") {
			t.Errorf("%s: got %q", status.Gang, advice)
		}
	}
	if command := overview.Of(in).Problems[0].Command.String(); !strings.Contains(command, `"limit":8`) {
		t.Errorf("got %q", command)
	}
}

func TestProblemsWithLimitsAndQuotas(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*snapshot.Queue, *snapshot.Gang)
		class   overview.Class
		command string
	}{
		"the CPU limit is used up": {func(q *snapshot.Queue, _ *snapshot.Gang) { q.Limit.MilliCPU = 70_000 },
			overview.ResolvesItself, `"cpu":{"limit":98000}`},
		"it exceeds the quota alone": {func(q *snapshot.Queue, g *snapshot.Gang) { q.Quota.MilliGPU, g.NonPreemptible = 1000, true },
			overview.KeepsWaiting, `"gpu":{"quota":4}`},
		"its pods request more than their template": {
			func(q *snapshot.Queue, g *snapshot.Gang) { q.Limit.MilliGPU, g.Groups[1].Request.MilliGPU = 8000, 0 },
			overview.ResolvesItself, `"gpu":{"limit":12}`},
	} {
		s := incidents.Named("queue-at-limit").Snapshot
		s.Queue("speech").Limit.MilliGPU = snapshot.Unlimited
		c.change(s.Queue("speech"), s.Gangs[0])
		if p := overview.Of(incidents.Decide(s)).Problems[0]; p.Class != c.class || !strings.Contains(p.Command.String(), c.command) {
			t.Errorf("%s: got %s and the command %q", name, p.Class, p.Command)
		}
	}
}

// A group of unequal pods records the smallest request among them, but the gang waits for the pods as they are.
func TestWaitingGPUsComeFromThePods(t *testing.T) {
	s := incidents.Named("queue-at-limit").Snapshot
	s.Gangs[0].Groups[1].Request.MilliGPU = 500
	if got := overview.Of(incidents.Decide(s)).Problems[0].Needs; got != 4000 {
		t.Errorf("got %d thousandths of a GPU, want 4 GPUs", got)
	}
}

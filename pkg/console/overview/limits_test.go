package overview_test

import (
	"slices"
	"strings"
	"testing"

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

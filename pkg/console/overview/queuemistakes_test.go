package overview_test

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// A mistake in a queue is one problem, which includes the workloads that wait because of it.
func TestQueueMistakes(t *testing.T) {
	invalid := &snapshot.PurchaseLimits{Invalid: "it has a typo"}
	for name, c := range map[string]struct {
		change      func(speech, research *snapshot.Queue)
		cause, help string
		isWaitedFor bool
	}{
		"scaling": {func(q, _ *snapshot.Queue) { q.Scaling = invalid }, "capmgr.io/scaling", "it has a typo", true},
		"budget of the parent": {func(_, parent *snapshot.Queue) { parent.MonthlyBudget = invalid },
			"capmgr.io/max-monthly-cost", "it has a typo", true},
		"hourly limit below every price": {
			func(q, _ *snapshot.Queue) {
				q.Scaling = &snapshot.PurchaseLimits{MaxHourlyCost: new(snapshot.Dollars(500_000))}
			},
			"cannot afford any node", "costs 5.672 dollars per hour", true},
		"spec": {func(q, _ *snapshot.Queue) { q.Invalid = "its parent is missing" }, "is invalid", "its parent is missing", true},
		"misspelled key": {func(q, _ *snapshot.Queue) { q.Warnings = []string{"did you mean this?"} },
			"has no effect", "did you mean this?", false},
		"quota": {func(q, parent *snapshot.Queue) { q.Quota.MilliGPU, parent.Limit.MilliGPU = 100_000, 64_000 },
			"cannot get its quota of 100 GPUs", "which is 64 GPUs", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := incidents.Named("queue-at-limit").Snapshot
			s.Queue("speech").Limit.MilliGPU = snapshot.Unlimited
			c.change(s.Queue("speech"), s.Queue("research"))
			problems := overview.Of(incidents.Decide(s)).Problems
			if len(problems) != 1 {
				t.Fatalf("got %+v, want one problem", problems)
			}
			p := problems[0]
			if !strings.Contains(p.Cause.String(), c.cause) || !strings.Contains(p.Help.String(), c.help) || (p.Waiting > 0) != c.isWaitedFor {
				t.Errorf("got %+v", p)
			}
		})
	}
}

func TestQuotasOfChildrenExceedTheLimit(t *testing.T) {
	for limit, want := range map[int64]int{200_000: 1, 300_000: 0} {
		s := incidents.Named("queue-at-limit").Snapshot
		for _, name := range []string{"speech", "vision"} {
			q := s.Queue(name)
			q.Parent, q.Quota.MilliGPU, q.Limit.MilliGPU = "research", 120_000, snapshot.Unlimited
		}
		s.Queue("research").Limit.MilliGPU = limit
		problems := overview.Of(incidents.Decide(s)).Problems
		if len(problems) != want || want > 0 && !strings.Contains(problems[0].Help.String(), "limit of queue research from 200 GPUs") {
			t.Errorf("with a limit of %d, got %+v", limit, problems)
		}
	}
}

func TestHourlyLimitIsComparedWithUsableNodeGroups(t *testing.T) {
	for name, change := range map[string]func(s *snapshot.Snapshot, cheap *snapshot.NodeGroup){
		"usable":          func(*snapshot.Snapshot, *snapshot.NodeGroup) {},
		"limited to zero": func(_ *snapshot.Snapshot, cheap *snapshot.NodeGroup) { cheap.Max = 0 },
		"not listed": func(s *snapshot.Snapshot, _ *snapshot.NodeGroup) {
			s.PurchaseLimits["vision"] = snapshot.PurchaseLimits{NodeGroups: []string{s.NodeGroups[0].Name}}
		},
	} {
		s := incidents.Named("queue-at-limit").Snapshot
		cheap := *s.NodeGroups[0]
		cheap.Name, cheap.Price, cheap.Instances = "small", 1_000_000, nil
		s.NodeGroups = append(s.NodeGroups, &cheap)
		clear(s.PurchaseLimits)
		s.Queue("vision").Scaling = &snapshot.PurchaseLimits{MaxHourlyCost: new(snapshot.Dollars(2_000_000))}
		change(s, &cheap)
		cause := overview.Of(incidents.Decide(s)).Problems[0].Cause.String()
		if strings.Contains(cause, "cannot afford") != (name != "usable") {
			t.Errorf("the cheap node group is %s: got %q", name, cause)
		}
	}
}

func TestQueueAboveItsLimit(t *testing.T) {
	s := incidents.Named("queue-at-limit").Snapshot
	s.Queue("speech").Limit.MilliGPU = 1000
	problems := overview.Of(incidents.Decide(s)).Problems
	for _, p := range problems {
		if p.Cause.String() == "Queue speech is above its limit" && strings.Contains(p.Help.String(), "8 GPUs of at most 1 GPU") {
			return
		}
	}
	t.Errorf("got %+v, want a problem that names the use and the limit", problems)
}

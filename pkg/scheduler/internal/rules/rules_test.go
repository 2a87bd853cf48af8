package rules_test

import (
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

func TestPreemptionAttempts(t *testing.T) {
	for attempts, wantSteps := range []int{1, 1, 0} {
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		c.AddNodes(1, 1)
		c.AddGang("low", "q", 50, 1, 1, 0)
		c.AddGang("new", "q", 75, 1, 1).Preemptions = attempts
		if steps := c.Steps(); len(steps) != wantSteps {
			t.Errorf("after %d preemptions without effect: got %v, want %d steps", attempts, steps, wantSteps)
		}
	}
}

func TestShortLivedPods(t *testing.T) {
	for _, test := range []struct {
		namespace string
		pods      int
		ago       time.Duration
		wantSteps int
	}{{"default", 100, 0, 0}, {"default", 99, 0, 1}, {"default", 100, 10 * time.Second, 1}, {"other", 100, 0, 1}} {
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		c.AddNodes(1, 1)
		c.AddGang("new", "q", 50, 1, 1)
		deleted := slices.Repeat([]time.Time{c.Now.Add(-test.ago)}, test.pods)
		c.ShortLivedPods = map[string][]time.Time{test.namespace: deleted}
		if steps := c.Steps(); len(steps) != test.wantSteps {
			t.Errorf("%+v: got %v", test, steps)
		}
	}
}

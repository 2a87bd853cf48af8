package scheduler_test

import (
	"slices"
	"testing"
	"time"
)

func TestPreemptionAttempts(t *testing.T) {
	for attempts, wantSteps := range []int{1, 1, 0} {
		c := newTestCluster(t)
		c.addQueue("q", "", unlimited, unlimited)
		c.addNodes(1, 1)
		c.addGang("low", "q", 50, 1, 1, 0)
		c.addGang("new", "q", 75, 1, 1).Preemptions = attempts
		if steps := c.steps(); len(steps) != wantSteps {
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
		c := newTestCluster(t)
		c.addQueue("q", "", unlimited, unlimited)
		c.addNodes(1, 1)
		c.addGang("new", "q", 50, 1, 1)
		deleted := slices.Repeat([]time.Time{c.Now.Add(-test.ago)}, test.pods)
		c.ShortLivedPods = map[string][]time.Time{test.namespace: deleted}
		if steps := c.steps(); len(steps) != test.wantSteps {
			t.Errorf("%+v: got %v", test, steps)
		}
	}
}

package loop

import (
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestHealthy(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	l := &Loop{Now: func() time.Time { return now }}
	if err := l.Healthy(nil); err != nil {
		t.Errorf("before the first cycle, as on a replica that is not the leader: %v", err)
	}
	started := now
	l.lastCycle.Store(&started)
	now = now.Add(maxCycleAge)
	if err := l.Healthy(nil); err != nil {
		t.Errorf("after %s: %v", maxCycleAge, err)
	}
	now = now.Add(time.Second)
	if err := l.Healthy(nil); err == nil {
		t.Error("a hanging cycle is healthy")
	}
}

// The work budget belongs to one decision. It must not be written to the cached snapshot, which other readers share.
func TestCycleDoesNotChangeSnapshot(t *testing.T) {
	c := newCycleTest(t, interceptor.Funcs{})
	c.CycleTimeout = time.Second
	var budget int64
	c.Observe = func(s *snapshot.Snapshot, _ *plan.Plan) { budget = s.WorkBudget }
	c.cycle(t)
	if budget == 0 {
		t.Error("the decision had no work budget")
	}
	if got := c.Cache.Snapshot().WorkBudget; got != 0 {
		t.Errorf("the cycle wrote the work budget %d into the snapshot of the cache", got)
	}
}

// Some of the executor's work for a plan happens outside of any step. A panic there fails the cycle, which is then
// repeated.
func TestPanicInExecution(t *testing.T) {
	c := newCycleTest(t, interceptor.Funcs{})
	c.changeExecutor(func(config *execute.Config) { config.Now = func() time.Time { panic("broken") } })
	if _, next := c.runCycle(t.Context()); next != errorRetryInterval {
		t.Errorf("the next cycle is due after %s, want %s", next, errorRetryInterval)
	}
}

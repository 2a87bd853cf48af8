package simulate

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

func TestRunUntilReportsRestlessCluster(t *testing.T) {
	w := newEmptyWorld(t, "maxNodes: 1")
	clock := &Clock{World: w}
	end := w.Now.Add(time.Hour)
	check(t, clock.RunUntil(end))
	if !w.Now.Equal(end) {
		t.Errorf("the clock stopped at %v, want %v", w.Now, end)
	}

	clock.Cycle = func() (*plan.Plan, error) { return &plan.Plan{Steps: []plan.Step{plan.Bind{}}}, nil }
	if clock.RunUntil(end.Add(time.Hour)) == nil {
		t.Error("time passed although every plan had steps")
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

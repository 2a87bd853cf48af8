package loop

import (
	"context"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A new leader must not assume that the budgets are unspent while its Recorder is still starting. In this test, the
// Recorder never starts.
func TestFirstDecisionKnowsPastUsage(t *testing.T) {
	c, store := newCycleTest(t, interceptor.Funcs{}), ledger.MemoryStore{}
	empty, writer, err := ledger.Open(t.Context(), store)
	if err != nil {
		t.Fatal(err)
	}
	previous := ledger.NewAccountant(empty, []v1alpha1.NodePrice{{HourlyPrice: v1alpha1.Dollar}})
	previous.Observe(&snapshot.Snapshot{Now: c.now.Add(-time.Hour), Nodes: []*snapshot.Node{{Name: "n", Object: testNode()}}}, nil)
	previous.Advance(c.now)
	if err := writer.Save(t.Context(), previous.Ledger()); err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var first *snapshot.PastUsage
	c.Ledger = &ledger.Recorder{Store: store, Log: logr.Discard(), Updated: func(l *ledger.Ledger) { c.Cache.SetPastUsage(l.PastUsage(nil)) }}
	c.Synced = func(context.Context) bool { return true }
	c.Observe = func(s *snapshot.Snapshot, _ *plan.Plan) {
		first = s.PastUsage
		stop()
	}
	if err := c.Start(ctx); err != nil {
		t.Fatal(err)
	}
	if first == nil || first.MonthlyCost[""] != snapshot.Dollars(v1alpha1.Dollar) {
		t.Errorf("the first decision has the past usage %+v, want the dollar that the previous leader has recorded", first)
	}
}

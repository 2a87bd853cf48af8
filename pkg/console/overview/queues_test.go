package overview_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func TestTeamsSeeOnlyTheirOwnBudgetsAndWorkloads(t *testing.T) {
	in := incidents.Healthy()
	in.Snapshot.PastUsage = &snapshot.PastUsage{AsOf: in.Snapshot.Now}
	for _, q := range in.Snapshot.Queues {
		in.Plan.Queue(q.Name).Budget = &plan.BudgetStatus{Allowed: 100e6, Spent: 1e6}
	}
	viewer := userOf("vision")
	viewer.Queues = true
	o, own := overview.Of(in).CompleteFor(viewer), viewer.OwnQueues(in)
	if len(o.Running) == 0 || len(own) == 0 || len(own) == len(o.Queues) {
		t.Fatalf("the viewer has %d workloads, and %d of %d queues", len(o.Running), len(own), len(o.Queues))
	}
	for _, q := range o.Queues {
		if (q.Budget != nil) != own[q.Name] {
			t.Errorf("queue %s has the budget %+v", q.Name, q.Budget)
		}
	}
	for _, w := range o.Running {
		if w.Name[0].Namespace != "vision" {
			t.Errorf("%s is listed", w.Name)
		}
	}
}

package workers

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// evictInsteadOfSuspending stops what still runs of a gang whose suspension a GitOps tool has undone. Like a suspension, it ignores
// disruption budgets.
func evictInsteadOfSuspending(s *snapshot.Snapshot, g *snapshot.Gang) []plan.Step {
	step := plan.Evict{
		Gang: g.Ref(), Queue: g.Queue, Whole: true, IgnoresBudgets: true,
		Reason: message.Format("because %s undoes its suspension", g.Ray.SuspensionUndoneBy),
	}
	for _, p := range g.Members {
		if p.Node != "" && !p.Terminating {
			step.Pods = append(step.Pods, plan.RefOfPod(p))
		}
	}
	if len(step.Pods) == 0 {
		return nil
	}
	step.Drained, step.Cluster, step.Deadline = plan.DrainOf(s, g, g.Members, false)
	return []plan.Step{step}
}

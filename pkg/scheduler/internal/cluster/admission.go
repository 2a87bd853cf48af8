package cluster

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// NotAdmitted returns the reason why none of a gang's pods may run, or nil if they may run.
func (s *State) NotAdmitted(g *gang.Info) *facts.Result {
	stopped := g.Suspended && len(g.Running) == 0 && !g.AwaitsResume
	switch {
	case g.End != nil:
		return &facts.Result{Reason: plan.Finished, Cause: facts.HasFinished, Gang: g}
	case g.Deleted:
		return &facts.Result{Reason: plan.Suspended, Cause: facts.BeingDeleted, Gang: g, Provisional: g.StuckPod() == nil}
	case stopped && g.Ray.SuspendedByCapmgr:
		return &facts.Result{Reason: plan.Suspended, Cause: facts.OldPodsTerminating, Gang: g}
	case g.Ray.SuspendedWhenIdle && len(g.Running) == 0:
		return &facts.Result{Reason: plan.Suspended, Cause: facts.SuspendedWhenIdle, Gang: g}
	case stopped, g.Ray.SuspensionUndoneBy != "":
		return &facts.Result{Reason: plan.Suspended, Cause: facts.OwnerSuspended, Gang: g}
	case g.Place.DespiteQueue && g.Invalid == "":
		return nil
	}
	return facts.Refusal(s.Snapshot, s.Queues, g)
}

// ReasonOf returns the reason of a gang that would exceed a limit or quota of its queue.
func ReasonOf(l *queue.Exceeded) plan.Reason {
	if l.Quota {
		return plan.NonPreemptibleOverQuota
	}
	return plan.WaitingForQuota
}

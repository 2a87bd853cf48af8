package facts

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Refusal returns the mistake in a gang's spec or queue for which it is not admitted, or nil if there is none.
func Refusal(s *snapshot.Snapshot, queues *queue.Tree, g *gang.Info) *Result {
	q := queues.ByName[g.Queue]
	switch {
	case g.Invalid != "":
		return &Result{Reason: plan.Misconfigured, Cause: InvalidSpec, Gang: g}
	case g.Queue == "":
		return &Result{Reason: plan.QueueNotFound, Cause: NoQueue, Gang: g, Claimants: s.ClaimantsOf(g.Namespace)}
	case q == nil:
		return &Result{Reason: plan.QueueNotFound, Cause: MissingQueue, Gang: g}
	case q.Misconfigured() != nil:
		return &Result{Reason: plan.Misconfigured, Cause: InvalidQueue, Gang: g, Queue: q.Misconfigured()}
	case len(q.Children) > 0:
		return &Result{Reason: plan.NotLeafQueue, Cause: ParentQueue, Gang: g, Queue: q}
	}
	for ; q != nil; q = q.Parent {
		if q.Namespaces != nil && !slices.Contains(q.Namespaces, g.Namespace) {
			return &Result{Reason: plan.NotPermitted, Cause: OtherNamespace, Gang: g, Queue: q}
		}
	}
	return nil
}

// RefusalIfNew returns why a gang would not be admitted if it were new and alone in its queue, or nil if it would.
func RefusalIfNew(s *snapshot.Snapshot, queues *queue.Tree, g *gang.Info) *Result {
	if r := Refusal(s, queues, g); r != nil {
		return r
	}
	switch limit := queues.Exceeded(g, g.Minimum, queue.Nothing); {
	case limit == nil:
		return nil
	case limit.Quota:
		return &Result{Reason: plan.NonPreemptibleOverQuota, Limit: limit}
	default:
		return &Result{Reason: plan.ExceedsLimit, Limit: limit}
	}
}

// ObstacleToGrowth returns why a running gang will not get the pods that it asks for until somebody acts, or "" if it will. A limit that
// keeps a workload from growing only does its job.
func (o *Outcome) ObstacleToGrowth() plan.Reason {
	for k := range o.Groups {
		grp := &o.Groups[k]
		if grp.Workers != nil && grp.Workers.Missing > 0 && o.Ray.CreationError != "" {
			return plan.GangIncomplete
		}
		if r := o.Waits[grp.Name]; r != nil && r.keepsFromGrowing() {
			return r.Reason
		}
	}
	for _, c := range o.Capped {
		if c.Result.keepsFromGrowing() {
			return c.Result.Reason
		}
	}
	return ""
}

func (r *Result) keepsFromGrowing() bool {
	isOpportunistic := r.Item != nil && r.Item.Unit != nil && r.Item.Unit.Opportunistic
	if l := r.Limit; l != nil && l.Requested > l.Allowed { // Not even one such worker could ever run.
		return !isOpportunistic
	}
	isLimited := r.Limit != nil || r.OverBudget != nil || r.Reason == plan.ScalingLimitReached || r.Reason == plan.BudgetExceeded
	return r.Reason != "" && !r.Provisional && !isOpportunistic && !isLimited && (r.needsAction() || r.Unavailable.IsForbidden())
}

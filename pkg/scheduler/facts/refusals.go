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
// keeps a workload from growing only does its job. A group that has none of its pods is judged like a waiting gang, however: a shortage
// counts, and so does a scaling limit of which exceedsAlone says that it never leaves room for one pod.
func (o *Outcome) ObstacleToGrowth(exceedsAlone func(*Result) bool) plan.Reason {
	isInTheWay := func(group string, r *Result) bool {
		isOpportunistic := r.Item != nil && r.Item.Unit != nil && r.Item.Unit.Opportunistic
		hasPods := o.Replicas[group] > 0 || slices.ContainsFunc(o.Members, func(p *snapshot.Pod) bool { return p.Group == group && p.Node != "" })
		getsNone := !hasPods && (r.awaitsNodeGroup() || (r.isAtScalingLimit() && exceedsAlone(r)))
		return !isOpportunistic && (getsNone || r.keepsFromGrowing())
	}
	for k := range o.Groups {
		grp := &o.Groups[k]
		if grp.Workers != nil && grp.Workers.Missing > 0 && o.Ray.CreationError != "" {
			return plan.GangIncomplete
		}
		if r := o.Waits[grp.Name]; r != nil && isInTheWay(grp.Name, r) {
			return r.Reason
		}
	}
	for _, c := range o.Capped {
		if isInTheWay(c.WorkerGroup, c.Result) {
			return c.Result.Reason
		}
	}
	return ""
}

func (r *Result) keepsFromGrowing() bool {
	if l := r.Limit; l != nil { // It counts only if not even one such worker could ever run.
		return l.Requested > l.Allowed
	}
	isLimited := r.OverBudget != nil || (r.isAtScalingLimit() && !r.awaitsNodeGroup())
	return r.Reason != "" && !r.Provisional && !isLimited && (r.needsAction() || r.Unavailable.IsForbidden())
}

func (r *Result) isAtScalingLimit() bool {
	return r.Reason == plan.ScalingLimitReached || r.Reason == plan.BudgetExceeded
}

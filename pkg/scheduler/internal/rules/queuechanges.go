package rules

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// IsHeldUpByQueue reports whether the queue of a gang is in a state in which the gang could not have started.
func (ru *Rules) IsHeldUpByQueue(g *gang.Info) bool {
	_, isAboveLimit := ru.Queues.ByName[g.Queue].AboveLimitSince(g.Requested)
	return isAboveLimit || ru.RefusalOfQueue(g) != nil
}

// refusalDespiteLoss returns why the queue refuses an item of a gang that may get its lost pods back. That applies to the pods that the gang
// did not have, and to all of them in a decision that gives some of their room to other work. The next one knows which may still return.
func (ru *Rules) refusalDespiteLoss(item *queue.Item) *facts.Result {
	g := item.Gang
	slip := ru.Slips[g.ID]
	if slip.Refusal == nil {
		return nil
	}
	isAdditional := item.Unit != nil && !slices.Contains(slip.Restored, item.Unit.Order)
	if _, isTaken := ru.TakenLosses[g.ReplacedBy()]; isAdditional || isTaken {
		return slip.Refusal
	}
	return nil
}

// KeepsPurchase reports whether nodes are kept for pods of a gang that its queue or its budget does not let start at the moment. That ends
// with the provision timeout at the latest.
func (ru *Rules) KeepsPurchase(g *gang.Info) bool {
	if ru.Purchases[g.ID] == nil {
		return false
	}
	o := ru.Outcome(g)
	isRefused := func(r *facts.Result) bool { return r != nil && !r.Holds && (r.Limit != nil || r.OverBudget != nil) }
	return ru.IsHeldUpByQueue(g) || isRefused(&o.Result) || isRefused(o.Next)
}

// awaitsLimitCorrection reports whether an item has to wait before it evicts, because its queue is above its limit. The item would have to
// evict the whole excess in addition to what it needs, so a single pod could stop all work of a team for a mistyped limit.
func (ru *Rules) awaitsLimitCorrection(item *queue.Item) bool {
	g := item.Gang
	since, isAbove := ru.Queues.ByName[g.Queue].AboveLimitSince(item.Request)
	return isAbove && (ru.Purchases[g.ID] != nil || !ru.HasPassed(since.Add(snapshot.CorrectionTime)))
}

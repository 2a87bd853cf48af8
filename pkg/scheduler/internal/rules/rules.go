package rules

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Rules knows what a gang is allowed to do. It changes nothing in the model.
type Rules struct {
	*decision.Decision
	Accounts *Accounts
}

// New returns the rules of a decision, and lets the scaling limits restrict its placements.
func New(d *decision.Decision) *Rules {
	ru := &Rules{Decision: d, Accounts: &Accounts{Decision: d}}
	d.Preemption.MayPreempt = func(g *gang.Info, pods []*snapshot.Pod) bool { return ru.MayPreempt(&queue.Item{Gang: g, Pods: pods}) }
	if d.Market != nil {
		d.Starts = d.Market.LimitStarts(&limitsView{Accounts: ru.Accounts})
		d.Preemption.MayTakeOver, d.Preemption.IsClosed = d.Starts.AllowsEviction, d.Starts.IsClosed
	}
	return ru
}

// The rest of this file says when a gang may evict others. Package preempt says whom.

// MayStopWork reports whether unfinished work may be evicted for an item now.
func (ru *Rules) MayStopWork(item *queue.Item) bool {
	g := item.Gang
	// An idle gang does not evict in order to grow, because its victims could take the GPUs back at once.
	if (item.Unit != nil && (g.Ray.NeedsAllPodsToStart || slices.Contains(ru.Reclaimable, g))) || !ru.MayPreempt(item) {
		return false
	}
	if ru.awaitsLimitCorrection(item) || g.KeepsFailing() || ru.isSurplusOfUpdate(g) {
		return false
	}
	return g.VictimsEvictedAt.IsZero() || len(ru.Outcome(g).Bind) > 0 ||
		ru.HasPassed(g.VictimsEvictedAt.Add(preempt.RetryPause))
}

// MayPreempt reports whether anything but finished work may be evicted for an item now.
func (ru *Rules) MayPreempt(item *queue.Item) bool {
	g := item.Gang
	if g.NeverPreempts || !ru.mayEvict(item) {
		return false
	}
	if end := g.WaitingSince().Add(g.PreemptionDelay); g.PreemptionDelay > 0 && !ru.Preemption.HasEnded(end) {
		ru.RequeueAt(end)
		return false
	}
	return true
}

// mayEvict reports whether anything at all may be evicted for an item now. Clearing away the pods of finished work is no preemption.
func (ru *Rules) mayEvict(item *queue.Item) bool {
	g := item.Gang
	fitsNowhere := item.Pods[0].DeviceError != ""
	return !g.HasEvictedInVain() && !fitsNowhere && !ru.HasNoTurn(g) && !ru.IsTruncated()
}

// PreemptionDelay returns how long a gang waits for nodes before it evicts others, or 0 if its queue sets no delay.
func (ru *Rules) PreemptionDelay(g *gang.Info) time.Duration {
	if g.NonPreemptible {
		return 0
	}
	delay, _ := limits.PreemptionDelayOf(ru.Snapshot, ru.Queues.Path(g.Queue))
	return delay
}

// PrefersNodes reports whether a gang evicts other work only if no nodes are on their way for it and none can be bought, or if evicting is
// cheaper. This is the default for preemptible gangs, because new nodes cost the same no matter who gets them, whereas an
// eviction destroys work.
func (ru *Rules) PrefersNodes(g *gang.Info) bool {
	if g.NonPreemptible || g.HasPreemptionDelay {
		return false
	}
	_, hasDelay := limits.PreemptionDelayOf(ru.Snapshot, ru.Queues.Path(g.Queue))
	return !hasDelay
}

// triesOtherNodes reports whether a gang whose purchase has just failed should hold off evicting in this decision. Only the next decision
// knows whether other nodes can be bought. The gang holds off only once, because it could otherwise alternate between two broken node
// groups forever.
func (ru *Rules) triesOtherNodes(g *gang.Info) bool {
	return ru.Failed[g.ID] && ru.PrefersNodes(g) && !ru.HasFailedPurchase(g, ru.Now.Add(-sameAttempt))
}

// sameAttempt is the window within which failed purchases count as one attempt. A growing gang makes several purchases in a short time.
const sameAttempt = 5 * time.Minute

// HasFailedPurchase reports whether a purchase for a gang's pods failed after the gang began to wait, and no later than the given time.
func (ru *Rules) HasFailedPurchase(g *gang.Info, until time.Time) bool {
	return ru.hasFailedPurchaseWithin(g, g.WaitingSince(), until)
}

func (ru *Rules) hasFailedPurchaseWithin(g *gang.Info, since, until time.Time) bool {
	return slices.ContainsFunc(ru.Snapshot.NodeGroups, func(group *snapshot.NodeGroup) bool {
		return slices.ContainsFunc(group.FailedPodSets, func(f snapshot.FailedPodSet) bool {
			return f.PodSetHash == g.PodSetHash && f.Partial == nil && f.Last.After(since) && !f.Last.After(until)
		})
	})
}

// evictsFirst reports whether an item tries to evict other work before it waits for nodes or buys them.
//
// With a PreemptionDelay, the gang must have waited for that long. In addition, it must already have tried a purchase, or the booting nodes
// that it has a claim to must be late. A gang that has merely lost the nodes it counted on to other gangs buys its own nodes first.
func (ru *Rules) evictsFirst(item *queue.Item) bool {
	g := item.Gang
	if ru.IsUrgent(g) {
		return ru.CannotWait(item)
	}
	delay := ru.PreemptionDelay(g)
	if delay == 0 {
		return !ru.PrefersNodes(g)
	}
	if !ru.HasPassed(g.WaitingSince().Add(delay)) {
		return false
	}
	return g.PurchaseAttempts > 0 ||
		(g.HasReservation && slices.ContainsFunc(ru.Nodes.Upcoming, func(n *placement.Node) bool {
			return ru.isLate(n, delay)
		}))
}

// isLate reports whether a node has been booting for longer than the given delay.
func (ru *Rules) isLate(n *placement.Node, delay time.Duration) bool {
	g := ru.Snapshot.NodeGroup(n.Group)
	return n.Availability == placement.Booting && g != nil && ru.HasPassed(n.ReadyAt.Add(delay-g.ExpectedBootTime))
}

// AwaitsAutoscalerFirst reports whether non-preemptible pods ask the autoscaler before they evict. They do if they need no GPUs. Such nodes
// come quickly, and since quotas for CPUs are rarely set, a priority alone would let any such pod stop a whole gang.
func AwaitsAutoscalerFirst(item *queue.Item) bool {
	return item.Gang.NonPreemptible && !item.Gang.HasPreemptionDelay && item.Request.MilliGPU == 0
}

// MayAskAutoscaler reports whether an item may cause new nodes now. The same rules apply as for a purchase.
func (ru *Rules) MayAskAutoscaler(item *queue.Item) bool {
	g := item.Gang
	if ru.AutoscalerWaits.Of(g, item.Unit).TimedOut || ru.Quotas.Exceeded(item, queue.AllocatedAndLeaving) != nil {
		return false
	}
	return ru.Budgets.Spent(g.Queue) == nil || ru.Accounts.IsExempt(g, item.Unit, limits.SpentBudget)
}

// EvictsBeforeAutoscaler reports whether an item evicts rather than wait for the cluster's autoscaler. Even a gang that prefers nodes does
// so after a timeout, or after the PreemptionDelay of its queue.
func (ru *Rules) EvictsBeforeAutoscaler(item *queue.Item) bool {
	if (ru.evictsFirst(item) && !AwaitsAutoscalerFirst(item)) || ru.FaultyNodeFor(item.Pods) != nil {
		return true
	}
	if len(ru.Snapshot.Autoscaler.Waits) == 0 {
		return false
	}
	wait, delay := ru.AutoscalerWaits.Of(item.Gang, item.Unit), ru.PreemptionDelay(item.Gang)
	return wait.Timeouts > 0 || (delay > 0 && !wait.IsNew && ru.HasPassed(wait.Since.Add(delay)))
}

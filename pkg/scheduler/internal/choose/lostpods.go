package choose

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/cluster"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The pods that a workload has lost go on counting in the queues and the scaling limits, as they did while they ran. Other work therefore
// finds no room for itself there, and nothing else has to check that. This file keeps that count.

// lostPods is the promise for the pods that one workload has lost.
type lostPods struct {
	*cluster.KeptPlace
	// successors has the pods of the workload that count in the place of lost ones.
	successors []*snapshot.Pod
	// isNew is true if this decision evicts some of the pods, because their node is about to end.
	isNew bool
	// isStopped is true if the decision stops the rest of the gang, which ends the promise.
	isStopped bool
	// isLifted is true while an item looks for capacity that may use the room of the pods.
	isLifted bool
	// open has the held pods without a successor.
	open snapshot.Loss
}

// CountLostPods makes the promises for the pods that workloads have lost, or are losing to an interruption in this decision.
func (pr *Promises) CountLostPods() {
	lostBy := func(place cluster.KeptPlace) *lostPods {
		if pr.lostBy[place.Workload] == nil {
			l := &lostPods{KeptPlace: &place}
			pr.lost, pr.lostBy[place.Workload] = append(pr.lost, l), l
		}
		return pr.lostBy[place.Workload]
	}
	for _, place := range pr.KeptPlaces {
		pr.RequeueAt(lostBy(*place).Until)
	}
	for _, e := range pr.Evictions() {
		g := e.Gang
		if !e.Interrupted || g.End != nil || g.IsBarePod() {
			continue
		}
		l := lostBy(cluster.KeptPlace{Workload: g.ReplacedBy(), Held: snapshot.Loss{Admission: snapshot.Admission{Queue: g.Queue}}})
		l.Awaited, l.isNew = cmp.Or(l.Awaited, g), true
		tariff := billing.NewTariff(pr.Snapshot)
		for _, p := range e.Pods {
			l.Held.Pods = append(slices.Clip(l.Held.Pods), tariff.Lose(p))
		}
	}
	for _, l := range pr.lost {
		pr.edit(l, func() {})
	}
	if len(pr.lost) > 0 {
		pr.Preemption.StopsGang = pr.setStopped
	}
}

// edit changes a promise, and counts it anew.
func (pr *Promises) edit(l *lostPods, change func()) {
	before := *l
	pr.Journal.Record(func() { *l = before })
	pr.count(l, -1)
	change()
	if _, l.open = l.Held.Split(l.successors); l.isStopped {
		l.open.Pods = nil
	}
	pr.count(l, 1)
}

func (pr *Promises) count(l *lostPods, sign int) {
	if !l.counts() {
		return
	}
	pr.Queues.Charge(l.Holder(), l.open.Request().Times(int64(sign)))
	pr.Quotas.CountLost(l.Holder(), l.open, int64(sign))
	if pr.Market != nil {
		pr.Market.Limits.CountLost(l.open, sign)
	}
}

func (l *lostPods) counts() bool { return len(l.open.Pods) > 0 && !l.isLifted }

// setStopped implements preempt.Cluster.StopsGang.
func (pr *Promises) setStopped(g *gang.Info, isStopped bool) {
	if l := pr.lostBy[g.ReplacedBy()]; l != nil && l.Awaited == g {
		pr.edit(l, func() { l.isStopped = isStopped })
	}
}

// Swap takes the promises out of the accounts that are not in an item's way. These are the promises of its own workload. If the item is
// a successor too, or is already under way, they include the lost pods of others, which would block it below a limit that has been lowered.
// An item whose own room has been taken does not pass those who still have theirs. The caller has to charge the item, or to roll back.
func (pr *Promises) Swap(item *queue.Item) {
	pr.Lift(item)
	if len(pr.lost) == 0 {
		return
	}
	passesOthers := pr.rules.Accounts.IsExempt(item.Gang, item.Unit, limits.LostPods)
	needsTakenRoom := pr.needsTakenRoom(item)
	pr.liftLost(func(l *lostPods) bool {
		hasBetterRight := needsTakenRoom && !l.open.IsPartlyTaken()
		return l.Workload == item.Gang.ReplacedBy() || (passesOthers && !hasBetterRight)
	})
}

// isNewWork reports whether nothing has been promised to an item.
func (pr *Promises) isNewWork(item *queue.Item) bool {
	return !pr.rules.Accounts.IsExempt(item.Gang, item.Unit, limits.PlaceHolds)
}

// liftLost stops counting the selected promises until an item is charged.
func (pr *Promises) liftLost(selects func(*lostPods) bool) {
	for _, l := range pr.lost {
		if l.counts() && selects(l) {
			pr.edit(l, func() { l.isLifted = true })
		}
	}
}

// restoreLost reverts liftLost.
func (pr *Promises) restoreLost() {
	for _, l := range pr.lost {
		if l.isLifted {
			pr.edit(l, func() { l.isLifted = false })
		}
	}
}

// mayTake reports whether an item may use the room of lost pods without evicting anything. While the rest of their gang holds such
// resources too, the item has to preempt the whole gang instead, and the search for victims weighs that against its other choices.
func (pr *Promises) mayTake(item *queue.Item, l *lostPods) bool {
	if l.Workload == item.Gang.ReplacedBy() {
		return true
	}
	// A new loss is not recorded yet, so its successor would keep a credit for room that is gone.
	if l.isNew || l.Held.Request().Dominant().Of(l.Holder().Allocated) > 0 {
		return false
	}
	return pr.rules.MayStopWork(item) && pr.Preemption.MayStop(item, l.stake())
}

func (l *lostPods) stake() preempt.Stake {
	return preempt.Stake{
		Gang: l.Holder(), Request: l.Held.Request(), IsCharged: !l.isLifted, Started: l.Held.StartedAt, IsGuarded: l.Held.IsGuarded,
		Lost: l.Held.Pods,
	}
}

// lostBelow returns the first promise that counts for a queue or its descendants, or nil. A nil queue stands for the cluster.
func (pr *Promises) lostBelow(q *queue.Queue) *lostPods {
	for _, l := range pr.lost {
		if l.counts() && (q == nil || pr.Queues.Of(l.Held.Admission.Queue).IsBelow(q)) {
			return l
		}
	}
	return nil
}

package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// unlessWaitIsBetter turns a purchase into a wait, either for an existing node that can be tried again sooner, or for a sold-out node group
// that costs much less. The purchase has already won against the other ways, so the wait stops nobody's work. The caller has to roll back
// if the result holds no capacity.
func (ch *chooser) unlessWaitIsBetter(found facts.Result) facts.Result {
	if !found.Holds || found.Purchase == nil {
		return found
	}
	if retry := ch.finder.retryOnRejected(found.Item.Pods); !retry.IsZero() && retry.Before(found.ETA) {
		return facts.Result{Reason: plan.BackingOff, ETA: retry, Item: found.Item}
	}
	if !ch.rules.isPatient(found.Item) {
		return found
	}
	g, s := found.Item.Gang, found.Purchase.Shortage(found.Item.Pods)
	if s == nil {
		return found
	}
	if delay := max(g.PreemptionDelay, ch.rules.preemptionDelay(g)); delay > 0 { // Its nodes must be usable before it would evict.
		s.Until = times.Earliest(s.Until, g.WaitingSince().Add(delay-s.OnSale.BootTime-bootTolerance))
	}
	if g.Place.IsHeld { // It must buy while its room in the limits is still held.
		s.Until = times.Earliest(s.Until, ch.snapshot.Losses[g.ReplacedBy()].Kept().HeldUntil().Add(-bootTolerance))
	}
	if ch.hasPassed(s.Until) {
		return found
	}
	waits := ch.finder.awaitCloud(&scaling.Unavailable{Pod: s.Pod, Offer: s.SoldOut, Shortage: s})
	waits.Item = found.Item
	return waits
}

// isPatient reports whether an item waits for the end of a shortage, because it would keep an expensive node for good.
func (ru *rules) isPatient(item *queue.Item) bool {
	g := item.Gang
	if !ru.market.HasShortage() {
		return false
	}
	stillRuns := len(g.Running) > 0 || g.RestartOf != nil
	hasLostPods := (stillRuns && item.Unit == nil) || ((stillRuns || g.IsReplica()) && len(ru.snapshot.Losses[g.ReplacedBy()].Pods) > 0)
	isUnderWay := ru.replacements[g] || !g.VictimsEvictedAt.IsZero() || (item.Unit == nil && ru.purchases[g.ID] != nil)
	if hasLostPods || isUnderWay || ru.hasLostLastReplica(item) {
		return false
	}
	return !ru.mayMoveLater(item) && !ru.newPurchase(g).IsRanked()
}

// waitsByChoice reports whether an item lacks nodes only because it is patient.
func (ru *rules) waitsByChoice(item *queue.Item) bool {
	return ru.isPatient(item) && ru.newPurchase(item.Gang).HasOverpricedOffer(item.Pods)
}

// mayMoveLater predicts whether a renewal could move an item's pods to cheaper nodes.
func (ru *rules) mayMoveLater(item *queue.Item) bool {
	g, p := item.Gang, item.Pods[0]
	allowsMoves := func(in *snapshot.NodeGroup) bool {
		suits := in.Template != nil && ru.nodes.Suits(p, in.Template)
		return suits && (in.Disruption == nil || in.Disruption.ExpensiveJob > 0)
	}
	switch {
	case !slices.ContainsFunc(ru.snapshot.NodeGroups, allowsMoves):
		return false
	case ru.snapshot.Scheduling.KeepsOutdatedNodes || p.IsPinned || g.Ray.Program.Serve.IgnoresDrains:
		return false
	case g.StaysUp && g.Kind == "RayCluster":
		return slices.ContainsFunc(slices.Concat(item.Pods, g.Members), func(o *snapshot.Pod) bool { return o != p && o.Group == p.Group })
	case g.StaysUp:
		return slices.ContainsFunc(ru.ordered, func(o *gang.Info) bool {
			return o != g && serviceOf(o) == serviceOf(g) && o.Revision() == g.Revision()
		})
	case g.NonPreemptible || g.FailsIfStopped():
		return false
	}
	isReplaceable := g.ResilienceOf(p.Group, item.Unit != nil) == gang.Replaceable && !g.MayFailWithoutWorker()
	return isReplaceable || ru.resumesAfterMove(g, p)
}

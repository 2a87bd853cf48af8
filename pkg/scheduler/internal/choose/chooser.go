package choose

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Chooser gives an item its cheapest way.
type Chooser struct {
	*decision.Decision
	accounts *rules.Accounts
	Rules    *rules.Rules
	Promises *Promises
	Pricer   *Pricer
	Finder   *Finder
	Filter   *NodeFilter
	Holds    *Holds

	// SpareNodes returns the empty nodes that are kept on purpose.
	SpareNodes func() map[string]bool
	// mostGPUs caches MaxGPUs. It is nil until it is needed.
	mostGPUs *int64
	// growing caches the elastic units of firstWaitingOrGrowing. It is nil until it is needed.
	growing map[string][]*queue.Item
	// lacksQuotaHolds is true from HoldQuotas until these holds are added.
	lacksQuotaHolds bool
	// exposures has what is known about the borrowers of each queue.
	exposures map[*queue.Queue]exposure
}

// New returns the chooser of a decision, with all its parts.
func New(d *decision.Decision, ru *rules.Rules) *Chooser {
	pr := &Promises{
		Decision: d, rules: ru, promised: map[*snapshot.Pod]*placement.Node{}, kept: map[*snapshot.Pod]bool{},
		charged: map[*gang.Info][]*snapshot.Pod{}, lostBy: map[string]*lostPods{},
	}
	fi := &Finder{
		Decision: d, rules: ru, promises: pr,
		unusedNodes:   map[snapshot.GangID][]*snapshot.NodeGroup{},
		unschedulable: map[podSet]facts.Result{},
		room:          map[*gang.Info][]*placement.Node{},
	}
	nf := &NodeFilter{Decision: d, rules: ru, promises: pr, wishes: wishes{finder: fi}}
	if d.Nodes.HasSpot() {
		nf.Shunned, d.Nodes.Shuns = map[*snapshot.Pod]shunned{}, nf.shuns
		nf.fitOnDemand = map[podsOfQueue]bool{}
	}
	nf.watchOutdatedNodes()
	return &Chooser{
		Decision: d, accounts: ru.Accounts, Rules: ru, Promises: pr, Pricer: &Pricer{Decision: d, rules: ru}, Finder: fi, Filter: nf,
		exposures: map[*queue.Queue]exposure{},
		Holds:     &Holds{Decision: d, accounts: ru.Accounts, finder: fi, trials: map[*queue.Queue]int{}},
	}
}

// Schedule finds capacity for all pods of an item whose queue has its turn, or for none of them.
func (ch *Chooser) Schedule(item *queue.Item) facts.Result {
	if blocked := ch.Rules.Blocked(item); blocked != nil {
		return *blocked
	}
	ch.holdTurnsBelow(ch.Holds.highestLimit(ch.Queues.Of(item.Gang.Queue)))
	if item.Unit != nil && item.Unit.Opportunistic {
		return ch.Take(item, rules.OnlyFree)
	}
	if ch.Promises.Exceeded(item) != nil {
		if result := ch.fitsNoNode(item); result != nil {
			return *result
		}
	}
	return ch.Take(item, rules.Ordinary)
}

// Take gives an item the capacity of its cheapest way within a scope, and charges the item to its queue and budgets. If there is no such
// way, it changes nothing and returns the reason.
func (ch *Chooser) Take(item *queue.Item, within rules.Scope) facts.Result {
	checkpoint := ch.Journal.Checkpoint()
	result := ch.takeAnyModel(item, within)
	if ch.needsQuotaHolds(&result) {
		ch.Journal.Rollback(checkpoint)
		ch.addQuotaHolds(item)
		result = ch.takeAnyModel(item, within)
	}
	if result.Holds || ch.Preemption.IsTrial() {
		return result
	}
	return ch.blameLostPods(item, within, result)
}

// blameLostPods returns the refusal for an item's status. If the item would start but for the room of lost pods, it names their workload.
// Otherwise, it leaves them out, so that its figures agree with the pods and nodes that a user can see.
func (ch *Chooser) blameLostPods(item *queue.Item, within rules.Scope, refusal facts.Result) facts.Result {
	if refusal.Limit == nil && (refusal.Unavailable == nil || refusal.Unavailable.Limit == nil) {
		return refusal
	}
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	ch.Promises.Swap(item)
	l := ch.Promises.lostBelow(ch.Holds.limitingQueue(&refusal))
	if l == nil {
		return refusal
	}
	ch.Promises.liftLost(func(*lostPods) bool { return true })
	if without := ch.take(item, within); !without.Holds {
		return without
	}
	return heldBack(item, l.Awaited, facts.ReservedLimit)
}

func (ch *Chooser) take(item *queue.Item, within rules.Scope) facts.Result {
	checkpoint := ch.Journal.Checkpoint()
	ch.Promises.Swap(item)
	ch.Promises.liftLost(func(l *lostPods) bool { return ch.Promises.mayTake(item, l) })
	short := ch.Finder.deficitOf(item)
	within, refusal := short.narrow(within)
	// Choosing among the kinds of nodes is slow, and most items beyond a limit have no way on any kind. For those that lack nodes, the
	// choice is quick, and the status depends on it.
	if short.limit != nil && ch.Filter.Shunned != nil {
		if result := ch.tryDisplacing(item, within, refusal); !result.Holds {
			ch.Journal.Rollback(checkpoint)
			return result
		}
	}
	most := ch.Filter.chooseShunned(item)
	closed, heldFor := ch.Promises.closeNodes(item)
	result := ch.unlessWaitIsBetter(ch.cheapestJustified(item, most, within, refusal))
	ch.Nodes.Unreserve(closed...)
	if result.Holds {
		result = ch.Charge(item, result)
	}
	if result.Holds {
		result = ch.unlessExchangeIsSpoiled(result)
	}
	if result.Holds {
		result = ch.unlessWorkIsExposed(result)
	}
	if !result.Holds {
		ch.Journal.Rollback(checkpoint)
		// Two workloads that have lost pods in a shortage would blame each other.
		hasOwnCause := result.Limit != nil || lacksRoom(&result) || (item.Gang.Place.IsHeld && result.Unavailable != nil)
		if heldFor != nil && !hasOwnCause && ch.Finder.Fits(item, placement.Terminating) {
			return heldBack(item, heldFor, facts.ReservedLimit)
		}
	}
	return result
}

// cheapestJustified is like cheapestWithEmptyNodes, but stops no more work than the item's choice of nodes justifies.
func (ch *Chooser) cheapestJustified(item *queue.Item, most justified, within rules.Scope, refusal facts.Result) facts.Result {
	if most != noStop {
		checkpoint := ch.Journal.Checkpoint()
		found := ch.cheapestWithEmptyNodes(item, within, refusal)
		if most == anyStop || !found.Holds || found.Relocated || !ch.Preemption.TakesQuota(item.Gang, found.AllVictims()) {
			return found
		}
		ch.Journal.Rollback(checkpoint)
	}
	return ch.cheapestWithEmptyNodes(item, func(w rules.Way) bool { return !w.StopsWork() && within(w) }, refusal)
}

// cheapest places an item in its cheapest way within a scope. If no way works, it changes nothing, and adds what the attempts have found
// out to the given refusal.
func (ch *Chooser) cheapest(item *queue.Item, within rules.Scope, refusal facts.Result) facts.Result {
	for ways := range ch.Rules.WaysFor(item) {
		if found := ch.cheapestOf(item, ways, within, &refusal); found.Holds {
			return found
		}
		if refusal.Err != nil { // Nothing is evicted or bought after an error.
			break
		}
	}
	if lacksDomain(&refusal) {
		refusal.Reason = plan.TopologyPlacementFailed
	}
	if refusal.Reason == plan.NoNodeFits || refusal.Reason == plan.NoMatchingNodeGroup {
		refusal.Autoscaler = ch.AutoscalerTimeout(item)
	}
	refusal.Item = item
	return refusal
}

// cheapestOf tries the ways of one tier, and leaves the changes of the cheapest in the model. Usually, no other way can beat the first one
// that works, which is then neither priced nor repeated.
func (ch *Chooser) cheapestOf(item *queue.Item, ways rules.Tier, within rules.Scope, refusal *facts.Result) facts.Result {
	checkpoint := ch.Journal.Checkpoint()
	c := comparison{item: item, spent: ch.Nodes.Spent, freeGPUs: ch.Nodes.GPUsFreeSoon}
	isApplied := false
	for _, w := range ways {
		if refusal.Err != nil || !within(w) || !ch.Pricer.mayWin(&c, w, refusal) {
			continue
		}
		if isApplied {
			ch.Pricer.priceBest(&c, refusal)
			ch.Journal.Rollback(checkpoint)
		}
		found := ch.attemptUnlessQuotaIsKeptLater(item, w, within, refusal)
		if found.Holds && ch.wouldYieldToOwner(&found) {
			found = facts.Result{}
		}
		isApplied = found.Holds && ch.Pricer.keepIfCheaper(&c, w, &found)
		if !isApplied {
			ch.Journal.Rollback(checkpoint)
		}
		if !found.Holds {
			addRefusal(refusal, &found)
		}
	}
	if ch.Pricer.laterPurchaseMaySave(&c, refusal) {
		ch.Journal.Rollback(checkpoint)
		if ch.Finder.canBuySoon(item, refusal) {
			return facts.Result{}
		}
		if found := ch.Finder.exchangeUnused(item, c.best.Victims); found.Holds {
			return found
		}
		isApplied = false
	}
	if c.best.Holds && !isApplied {
		if c.best = ch.attempt(item, c.way, refusal); !c.best.Holds { // The work budget has run out in the meantime.
			ch.Journal.Rollback(checkpoint)
			refusal.Provisional = true
		}
	}
	c.best.Choice = c.choice
	return c.best
}

// attempt tries one way. If that fails, the caller has to roll back.
func (ch *Chooser) attempt(item *queue.Item, w rules.Way, refusal *facts.Result) (found facts.Result) {
	changes := len(ch.Nodes.Changes)
	switch {
	case w.AsksAutoscaler:
		found = ch.awaitAutoscaler(item)
	case w.Exchanges:
		found = ch.Finder.evictForRoom(item, refusal.Unavailable.Limit)
	case w.Shrinks:
		found = ch.Finder.evictOwnElastic(item)
	case w.Promised:
		found = ch.Finder.placeAsPromised(item, w)
	case w.Evicts:
		found = ch.Finder.evict(item, w)
	case w.UpTo == placement.Purchased:
		found = ch.Finder.buy(item)
	default:
		found = ch.Finder.placeUpTo(item, w.UpTo)
	}
	if found.Holds {
		found.Item, found.Placed = item, ch.Promises.withoutKept(ch.Nodes.PlacedSince(changes, item.Gang.ID))
	}
	return found
}

// addRefusal merges a failed attempt into the result of the earlier ones. The last reason counts, but it keeps what was found out
// before, such as why the pods do not fit on the existing nodes.
func addRefusal(refusal, found *facts.Result) {
	refusal.Protected = cmp.Or(found.Protected, refusal.Protected)
	if found.Reason != "" {
		found.Protected, found.Provisional = refusal.Protected, found.Provisional || refusal.Provisional
		found.Nodes, found.Fit = cmp.Or(found.Nodes, refusal.Nodes), max(found.Fit, refusal.Fit)
		*refusal = *found
	}
}

// Charge counts an item that has found capacity against its queue and budgets. If a budget or a hold refuses it, the caller has to roll back.
func (ch *Chooser) Charge(item *queue.Item, found facts.Result) facts.Result {
	placed := found.Placed
	// Pods that are still terminating count against the limit. The item keeps its capacity, but is not bound until they are gone.
	limit := ch.Quotas.Exceeded(item, queue.Everything)
	if found.Reason == plan.Running && limit != nil && item.Binds() {
		found = awaitLimit(item, limit)
		found.Holds = true
	}
	if found.Reason == plan.Running && len(ch.Snapshot.DeviceClasses) > 0 {
		found = rules.AwaitDevices(item, placed, found)
	}
	found.Item, found.Placed = item, placed
	if ch.awaitsPurchase(&found) {
		found.Progress = ch.Purchases[item.Gang.ID]
		found.ETA = found.Progress.ETA
	}
	if over := ch.accounts.CommitCost(item, &found); over != nil {
		over.Item = item
		return *over
	}
	if l := ch.Promises.awaitingSameNodes(&found); l != nil {
		return heldBack(item, l.Awaited, facts.ReservedLimit)
	}
	ch.Promises.Charge(item.Gang, item.Pods)
	ch.Promises.endCredits(&found)
	ch.Promises.restoreLost()
	if waits := ch.Holds.refuse(&found); waits != nil {
		return *waits
	}
	ch.Starts.Commit(item.Gang, placed)
	return found
}

// awaitsPurchase reports whether a result waits for nodes that an earlier decision has bought for its gang.
func (ch *Chooser) awaitsPurchase(r *facts.Result) bool {
	g := r.Item.Gang
	if r.Reason != plan.WaitingForNodes || r.Purchase != nil || r.Autoscaler != nil || ch.Purchases[g.ID] == nil {
		return false
	}
	return r.Item.Unit == nil || slices.ContainsFunc(r.Placed, func(c snapshot.PlannedChange) bool { return ch.BoughtFor(g, c.Node) })
}

// lacksDomain reports whether a required topology level is the only thing that keeps the pods off the nodes that exist or can be bought.
func lacksDomain(r *facts.Result) bool {
	noNodes := r.Reason == plan.NoNodeFits || r.Reason == plan.NoMatchingNodeGroup
	onExisting := r.Nodes != nil && r.Nodes.Domain != nil
	onNew := r.Unavailable != nil && r.Unavailable.Domain != nil
	return noNodes && (onExisting || onNew)
}

// awaitLimit returns the result for pods that will be within their queue's limit as soon as other pods have terminated.
func awaitLimit(item *queue.Item, limit *queue.Exceeded) facts.Result {
	if !limit.Queue.Leaving().IsZero() || !item.Gang.VictimsEvictedAt.IsZero() {
		return facts.Result{Reason: plan.WaitingForPreemption, Limit: limit}
	}
	return facts.Result{Reason: plan.WaitingForQuota, Limit: limit, Terminating: true}
}

// failure returns the result for an error in the fit check.
func failure(err error) facts.Result { return facts.Result{Reason: plan.BackingOff, Err: err} }

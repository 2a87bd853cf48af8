package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The price of an offer chooses between new Spot and on-demand nodes. However, a placement takes any node with room before it asks for an
// offer. Pods therefore shun nodes of the wrong kind, but only after a trial has shown that their item can start without these nodes.

// spotFilter decides which kinds of nodes pods stay off.
type spotFilter struct {
	*decision
	rules    *rules
	promises *promises
	wishes

	// shunned has the nodes that each waiting pod stays off. It is nil in a cluster without Spot nodes.
	shunned map[*snapshot.Pod]shunned
}

// shunned is a kind of node that a pod stays off.
type shunned int

const (
	noKind shunned = iota
	// boughtSpot are the Spot nodes of capmgr's node groups.
	boughtSpot
	allSpot
	// emptyOnDemand are the existing on-demand nodes that could be terminated if they got no work.
	emptyOnDemand
)

// shuns implements placement.Model.Shuns.
func (sp *spotFilter) shuns(p *snapshot.Pod, n *placement.Node) bool {
	kind := sp.shunned[p]
	if p.Node != "" {
		kind = sp.shunnedWhenMoved(p)
	}
	switch kind {
	case boughtSpot:
		return n.Group != "" && sp.snapshot.IsSpot(n.Node)
	case allSpot:
		return sp.snapshot.IsSpot(n.Node)
	case emptyOnDemand:
		return n.Availability < placement.Purchased && !n.RunsAnyway() && !sp.snapshot.IsSpot(n.Node)
	}
	return false
}

// shunnedWhenMoved returns the nodes to which a running pod is not moved. It has another way, which is to stay.
func (sp *spotFilter) shunnedWhenMoved(p *snapshot.Pod) shunned {
	g, n := sp.gangs[p.Gang], sp.snapshot.Node(p.Node)
	if g == nil || n == nil || sp.snapshot.IsSpot(n) || !sp.choosesSpot(g) {
		return noKind
	}
	grp := g.Group(p.Group)
	if g.ResilienceOf(p.Group, grp != nil && grp.Min == 0).SuitsSpot() {
		return noKind
	}
	return allSpot
}

func (sp *spotFilter) choosesSpot(g *gang.Info) bool {
	return sp.snapshot.SpotPolicyOf(sp.queues.Path(g.Queue)) == snapshot.SpotAuto
}

// spotRole describes the pods that an item has in one subgroup.
type spotRole struct {
	scaling.SpotChoice
	resilience  gang.Resilience
	selectsSpot bool
}

// fears returns the Spot nodes that a role would rather stay off.
func (r spotRole) fears() shunned {
	switch {
	case r.selectsSpot:
		return noKind
	case r.resilience == gang.Head:
		return allSpot
	case r.ListsSpotFirst:
		return noKind
	case r.resilience == gang.Serving:
		return allSpot
	case !r.resilience.SuitsSpot() || r.RisksTooMuch:
		return boughtSpot
	}
	return noKind
}

// chooseKinds decides which nodes an item's pods shun for the rest of the decision. It reports whether they pass over nodes only to save
// money, which is no reason to stop other work.
func (sp *spotFilter) chooseKinds(item *queue.Item) (savesMoney bool) {
	isOpportunistic := item.Unit != nil && item.Unit.Opportunistic
	if sp.shunned == nil || isOpportunistic || !sp.choosesSpot(item.Gang) {
		return false
	}
	roles := sp.rolesOf(item)
	sp.shunSpot(item, roles)
	return sp.shunEmptyOnDemand(item, roles)
}

// shunSpotForMove keeps the successors of running pods off the Spot nodes that they fear. They never give in, because their predecessors
// can stay where they are.
func (sp *spotFilter) shunSpotForMove(item *queue.Item) {
	if sp.shunned != nil && sp.choosesSpot(item.Gang) {
		sp.shunFrom(gang.Replaceable, item, sp.rolesOf(item))
	}
}

func (sp *spotFilter) rolesOf(item *queue.Item) map[string]spotRole {
	roles := map[string]spotRole{}
	for _, p := range item.Pods {
		if _, known := roles[p.Group]; !known {
			isElastic := item.Unit != nil
			r := spotRole{resilience: item.Gang.ResilienceOf(p.Group, isElastic)}
			if sp.market != nil {
				r.SpotChoice = sp.trialPurchase(item.Gang).SpotChoiceFor(p, isElastic)
				r.selectsSpot = !r.HasBoth && sp.trialPurchase(item.Gang).SelectsKind(p, true)
			}
			roles[p.Group] = r
		}
	}
	return roles
}

// shunSpot keeps as many roles off Spot nodes as have another way. The most resilient roles give in first.
func (sp *spotFilter) shunSpot(item *queue.Item, roles map[string]spotRole) {
	var levels []gang.Resilience
	for _, r := range roles {
		if r.fears() != noKind {
			levels = append(levels, r.resilience)
		}
	}
	slices.Sort(levels)
	for _, level := range slices.Compact(levels) {
		sp.shunFrom(level, item, roles)
		if sp.tryShunning(item).fits {
			return
		}
		if own, theirs := sp.divide(item); len(theirs) > 0 && sp.rules.mayAskAutoscaler(item) && sp.tryShunning(own).fits {
			for _, p := range theirs { // The autoscaler adds no node for a pod that fits one, whatever its kind.
				sp.shunned[p] = noKind
			}
			return
		}
	}
	sp.shunFrom(gang.Head+1, item, roles)
}

// shunFrom keeps the roles off Spot nodes that are no more resilient than a level. A job that an interruption would fail never gives in
// while its queue may buy on-demand nodes, and waits for these instead.
func (sp *spotFilter) shunFrom(level gang.Resilience, item *queue.Item, roles map[string]spotRole) {
	sp.shun(item.Pods, noKind)
	for _, p := range item.Pods {
		if r := roles[p.Group]; r.resilience >= level || (r.HasBoth && item.Gang.NeedsOnDemandNodes()) {
			sp.shunned[p] = r.fears()
		}
	}
}

func (sp *spotFilter) shun(pods []*snapshot.Pod, kind shunned) {
	for _, p := range pods {
		sp.shunned[p] = kind
	}
}

// shunEmptyOnDemand keeps resilient pods off empty on-demand nodes if Spot nodes cost less, including the wait for their boot. It reports
// whether it does so.
func (sp *spotFilter) shunEmptyOnDemand(item *queue.Item, roles map[string]spotRole) bool {
	pods := slices.DeleteFunc(slices.Clone(item.Pods), func(p *snapshot.Pod) bool {
		r := roles[p.Group]
		return !r.HasBoth || r.IsListed || r.fears() != noKind
	})
	if len(pods) == 0 || !sp.rules.prefersNodes(item.Gang) || sp.keepsNodesWarm(item.Gang) || sp.isTruncated() {
		return false
	}
	if sp.queues.Exceeded(item.Gang, item.Request, queue.Allocated) != nil { // The item has to stop other work in any case.
		return false
	}
	with := sp.tryShunning(item)
	if !with.usesEmptyOnDemand {
		return false
	}
	sp.shun(pods, emptyOnDemand)
	without, runtime := sp.tryShunning(item), spotHorizon(item.Gang).Hours()
	wait := (scaling.WaitWeight + 1) * with.hourly * (without.boot - with.boot).Hours()
	if without.fits && without.usesSpot && without.hourly*runtime+wait < with.hourly*runtime {
		return true
	}
	sp.shun(pods, noKind)
	return false
}

// keepsNodesWarm reports whether somebody has asked for empty nodes so that the work of a gang's queue does not wait.
func (sp *spotFilter) keepsNodesWarm(g *gang.Info) bool {
	return slices.ContainsFunc(sp.queues.Path(g.Queue), func(name string) bool {
		isOwn := func(b snapshot.Buffer) bool { return !b.IsDefault() && b.Queue == name }
		return sp.snapshot.PurchaseLimits[name].MinGPUs > 0 || slices.ContainsFunc(sp.snapshot.Buffers, isOwn)
	})
}

// assumedCheckpoints is how many checkpoints a gang with an unknown runtime is expected to save. Nobody declares them for short work.
const assumedCheckpoints = 8

// spotHorizon returns the time for which a gang is expected to keep the kind of nodes on which it starts.
func spotHorizon(g *gang.Info) time.Duration {
	return cmp.Or(g.ExpectedRuntime, max(g.RuntimeOrGuess(), assumedCheckpoints*g.CheckpointInterval))
}

// shunningTrial is the result of placing an item without the nodes that its pods shun.
type shunningTrial struct {
	fits, usesSpot, usesEmptyOnDemand, usesOutdated bool
	// hourly is the price of the nodes that would run only for the item, and boot is the time until they are usable.
	hourly float64
	boot   time.Duration
}

// tryShunning places an item on existing, booting and new nodes, and changes nothing. An item that already has capacity on its way does not
// buy more. An error counts as a failure, and is reported by the real attempt.
func (sp *spotFilter) tryShunning(item *queue.Item) (t shunningTrial) {
	defer sp.journal.Rollback(sp.journal.Checkpoint())
	g, changes := item.Gang, len(sp.nodes.Changes)
	isProvidedFor := sp.promises.hasPromise(item) || (sp.buyers[g.ID] && item.Unit == nil)
	t.fits, _ = sp.nodes.Place(item.Pods, placement.Search{UpTo: placement.Booting, Gang: g})
	switch {
	case t.fits || sp.market == nil || isProvidedFor:
	case sp.isTruncated(): // A later decision has the time to find out.
		t.fits = sp.trialPurchase(g).CanBuyOnDemand(item.Pods[0])
	default:
		purchase := sp.trialPurchase(g)
		why, err := purchase.Add(item.Pods)
		_, ready := purchase.Orders()
		t.fits = why == nil && err == nil && purchase.IsSound()
		t.hourly, t.boot = inDollars(purchase.HourlyPrice()), max(0, ready.Sub(sp.now))
	}
	placed := sp.nodes.PlacedSince(changes, g.ID)
	t.usesSpot = slices.ContainsFunc(placed, func(c snapshot.PlannedChange) bool { return sp.snapshot.IsSpot(c.Node) })
	t.usesOutdated = slices.ContainsFunc(placed, func(c snapshot.PlannedChange) bool { return isOutdated(c.Node) })
	for _, n := range sp.nodes.RunningOnlyFor(placed) {
		if n.Availability < placement.Purchased {
			t.hourly += inDollars(sp.snapshot.NodeGroup(n.Group).Price)
			t.boot = max(t.boot, n.ReadyAt.Sub(sp.now))
			t.usesEmptyOnDemand = t.usesEmptyOnDemand || !sp.snapshot.IsSpot(n.Node)
		}
	}
	return t
}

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

// nodeFilter keeps pods off nodes that fit but are a poor choice, such as a Spot node for a service, or an outdated node.
type nodeFilter struct {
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
func (nf *nodeFilter) shuns(p *snapshot.Pod, n *placement.Node) bool {
	kind := nf.shunned[p]
	if p.Node != "" {
		kind = nf.shunnedWhenMoved(p)
	}
	switch kind {
	case boughtSpot:
		return n.Group != "" && nf.snapshot.IsSpot(n.Node)
	case allSpot:
		return nf.snapshot.IsSpot(n.Node)
	case emptyOnDemand:
		return n.Availability < placement.Purchased && !n.RunsAnyway() && !nf.snapshot.IsSpot(n.Node)
	}
	return false
}

// shunnedWhenMoved returns the nodes to which a running pod is not moved. It has another way, which is to stay.
func (nf *nodeFilter) shunnedWhenMoved(p *snapshot.Pod) shunned {
	g, n := nf.gangs[p.Gang], nf.snapshot.Node(p.Node)
	if g == nil || n == nil || nf.snapshot.IsSpot(n) || !nf.choosesSpot(g) {
		return noKind
	}
	grp := g.Group(p.Group)
	if g.ResilienceOf(p.Group, grp != nil && grp.Min == 0).SuitsSpot() {
		return noKind
	}
	return allSpot
}

func (nf *nodeFilter) choosesSpot(g *gang.Info) bool {
	return nf.snapshot.SpotPolicyOf(nf.queues.Path(g.Queue)) == snapshot.SpotAuto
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
func (nf *nodeFilter) chooseKinds(item *queue.Item) (savesMoney bool) {
	isOpportunistic := item.Unit != nil && item.Unit.Opportunistic
	if nf.shunned == nil || isOpportunistic || !nf.choosesSpot(item.Gang) {
		return false
	}
	roles := nf.rolesOf(item)
	nf.shunSpot(item, roles)
	return nf.shunEmptyOnDemand(item, roles)
}

// shunSpotForMove keeps the successors of running pods off the Spot nodes that they fear. They never give in, because their predecessors
// can stay where they are.
func (nf *nodeFilter) shunSpotForMove(item *queue.Item) {
	if nf.shunned != nil && nf.choosesSpot(item.Gang) {
		nf.shunFrom(gang.Replaceable, item, nf.rolesOf(item))
	}
}

func (nf *nodeFilter) rolesOf(item *queue.Item) map[string]spotRole {
	roles := map[string]spotRole{}
	for _, p := range item.Pods {
		if _, known := roles[p.Group]; !known {
			isElastic := item.Unit != nil
			r := spotRole{resilience: item.Gang.ResilienceOf(p.Group, isElastic)}
			if nf.market != nil {
				r.SpotChoice = nf.trialPurchase(item.Gang).SpotChoiceFor(p, isElastic)
				r.selectsSpot = !r.HasBoth && nf.trialPurchase(item.Gang).SelectsKind(p, true)
			}
			roles[p.Group] = r
		}
	}
	return roles
}

// shunSpot keeps as many roles off Spot nodes as have another way. The most resilient roles give in first.
func (nf *nodeFilter) shunSpot(item *queue.Item, roles map[string]spotRole) {
	var levels []gang.Resilience
	for _, r := range roles {
		if r.fears() != noKind {
			levels = append(levels, r.resilience)
		}
	}
	slices.Sort(levels)
	for _, level := range slices.Compact(levels) {
		nf.shunFrom(level, item, roles)
		if nf.fitsShunning(item) {
			return
		}
		if own, theirs := nf.divide(item); len(theirs) > 0 && nf.rules.mayAskAutoscaler(item) && nf.fitsShunning(own) {
			for _, p := range theirs { // The autoscaler adds no node for a pod that fits one, whatever its kind.
				nf.shunned[p] = noKind
			}
			return
		}
	}
	nf.shunFrom(gang.Head+1, item, roles)
}

// shunFrom keeps the roles off Spot nodes that are no more resilient than a level. A job that an interruption would fail never gives in
// while its queue may buy on-demand nodes, and waits for these instead.
func (nf *nodeFilter) shunFrom(level gang.Resilience, item *queue.Item, roles map[string]spotRole) {
	nf.shun(item.Pods, noKind)
	for _, p := range item.Pods {
		if r := roles[p.Group]; r.resilience >= level || (r.HasBoth && item.Gang.RefusesSpot()) {
			nf.shunned[p] = r.fears()
		}
	}
}

func (nf *nodeFilter) shun(pods []*snapshot.Pod, kind shunned) {
	for _, p := range pods {
		nf.shunned[p] = kind
	}
}

// shunEmptyOnDemand keeps resilient pods off empty on-demand nodes if Spot nodes cost less, including the wait for their boot. It reports
// whether it does so.
func (nf *nodeFilter) shunEmptyOnDemand(item *queue.Item, roles map[string]spotRole) bool {
	pods := slices.DeleteFunc(slices.Clone(item.Pods), func(p *snapshot.Pod) bool {
		r := roles[p.Group]
		return !r.HasBoth || r.IsListed || r.fears() != noKind
	})
	if len(pods) == 0 || !nf.rules.prefersNodes(item.Gang) || nf.keepsNodesWarm(item.Gang) || nf.isTruncated() {
		return false
	}
	if nf.queues.Exceeded(item.Gang, item.Request, queue.Allocated) != nil { // The item has to stop other work in any case.
		return false
	}
	with := nf.tryShunning(item)
	if !with.usesEmptyOnDemand {
		return false
	}
	nf.shun(pods, emptyOnDemand)
	without, runtime := nf.tryShunning(item), spotHorizon(item.Gang).Hours()
	wait := (scaling.WaitWeight + 1) * with.hourly * (without.boot - with.boot).Hours()
	if without.fits && without.usesSpot && without.hourly*runtime+wait < with.hourly*runtime {
		return true
	}
	nf.shun(pods, noKind)
	return false
}

// keepsNodesWarm reports whether somebody has asked for empty nodes so that the work of a gang's queue does not wait.
func (nf *nodeFilter) keepsNodesWarm(g *gang.Info) bool {
	return slices.ContainsFunc(nf.queues.Path(g.Queue), func(name string) bool {
		isOwn := func(b snapshot.Buffer) bool { return !b.IsDefault() && b.Queue == name }
		return nf.snapshot.PurchaseLimits[name].MinGPUs > 0 || slices.ContainsFunc(nf.snapshot.Buffers, isOwn)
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
	// isUnsound is true if nodes could be bought, but are no reason to pass over others.
	isUnsound bool
	// hourly is the price of the nodes that would run only for the item, and boot is the time until they are usable.
	hourly float64
	boot   time.Duration
}

// tryShunning places an item on existing, booting and new nodes, and changes nothing. An item that already has capacity on its way does not
// buy more. An error counts as a failure, and is reported by the real attempt.
func (nf *nodeFilter) tryShunning(item *queue.Item) shunningTrial {
	return nf.placeShunning(item, false)
}

// fitsShunning is like tryShunning, but looks for the best nodes only if the first ones that fit do not settle the question.
func (nf *nodeFilter) fitsShunning(item *queue.Item) bool {
	t := nf.placeShunning(item, true)
	return t.fits || t.isUnsound && nf.tryShunning(item).fits
}

func (nf *nodeFilter) placeShunning(item *queue.Item, anyCost bool) (t shunningTrial) {
	defer nf.journal.Rollback(nf.journal.Checkpoint())
	g, changes := item.Gang, len(nf.nodes.Changes)
	isProvidedFor := nf.promises.hasPromise(item) || (nf.buyers[g.ID] && item.Unit == nil)
	t.fits, _ = nf.nodes.Place(item.Pods, placement.Search{UpTo: placement.Booting, Gang: g})
	switch {
	case t.fits || nf.market == nil || isProvidedFor:
	case nf.isTruncated(): // A later decision has the time to find out.
		t.fits = nf.trialPurchase(g).CanBuyOnDemand(item.Pods[0])
	default:
		purchase := nf.trialPurchase(g)
		purchase.AnyCost = anyCost
		why, err := purchase.Add(item.Pods)
		_, ready := purchase.Orders()
		t.isUnsound = !purchase.IsSound()
		t.fits = why == nil && err == nil && !t.isUnsound
		t.hourly, t.boot = inDollars(purchase.HourlyPrice()), max(0, ready.Sub(nf.now))
	}
	placed := nf.nodes.PlacedSince(changes, g.ID)
	t.usesSpot = slices.ContainsFunc(placed, func(c snapshot.PlannedChange) bool { return nf.snapshot.IsSpot(c.Node) })
	t.usesOutdated = slices.ContainsFunc(placed, func(c snapshot.PlannedChange) bool { return isOutdated(c.Node) })
	for _, n := range nf.nodes.RunningOnlyFor(placed) {
		if n.Availability < placement.Purchased {
			t.hourly += inDollars(nf.snapshot.NodeGroup(n.Group).Price)
			t.boot = max(t.boot, n.ReadyAt.Sub(nf.now))
			t.usesEmptyOnDemand = t.usesEmptyOnDemand || !nf.snapshot.IsSpot(n.Node)
		}
	}
	return t
}

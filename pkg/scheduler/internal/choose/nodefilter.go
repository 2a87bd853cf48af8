package choose

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The price of an offer chooses between new Spot and on-demand nodes. However, a placement takes any node with room before it asks for an
// offer. Pods therefore shun nodes of the wrong kind, but only after a trial has shown that their item can start without these nodes.

// NodeFilter keeps pods off nodes that fit but are a poor choice, such as a Spot node for a service, or an outdated node.
type NodeFilter struct {
	*decision.Decision
	rules    *rules.Rules
	promises *Promises
	wishes

	// Shunned has the nodes that each waiting pod stays off. It is nil in a cluster without Spot nodes.
	Shunned map[*snapshot.Pod]shunned
	// ended is nil until justEnded needs it.
	ended *[]*gang.Info
	// fitOnDemand has the answers of couldEverFitOnDemand.
	fitOnDemand map[podsOfQueue]bool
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
func (nf *NodeFilter) shuns(p *snapshot.Pod, n *placement.Node) bool {
	kind := nf.Shunned[p]
	if p.Node != "" {
		kind = nf.shunnedWhenMoved(p)
	}
	switch kind {
	case boughtSpot:
		return n.Group != "" && nf.Snapshot.IsSpot(n.Node)
	case allSpot:
		return nf.Snapshot.IsSpot(n.Node)
	case emptyOnDemand:
		return n.Availability < placement.Purchased && !n.RunsAnyway() && !nf.Snapshot.IsSpot(n.Node)
	}
	return false
}

// shunnedWhenMoved returns the nodes to which a running pod is not moved. It has another way, which is to stay.
func (nf *NodeFilter) shunnedWhenMoved(p *snapshot.Pod) shunned {
	g, n := nf.Gangs[p.Gang], nf.Snapshot.Node(p.Node)
	if g == nil || n == nil || nf.Snapshot.IsSpot(n) || !nf.choosesSpot(g) {
		return noKind
	}
	grp := g.Group(p.Group)
	if g.ResilienceOf(p.Group, grp != nil && grp.Min == 0).SuitsSpot() {
		return noKind
	}
	return allSpot
}

func (nf *NodeFilter) choosesSpot(g *gang.Info) bool {
	return nf.Snapshot.SpotPolicyOf(nf.Queues.Path(g.Queue)) == snapshot.SpotAuto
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

// chooseKinds decides which nodes an item's pods shun for the rest of the decision. It returns what their reason justifies.
func (nf *NodeFilter) chooseKinds(item *queue.Item) justified {
	isOpportunistic := item.Unit != nil && item.Unit.Opportunistic
	if nf.Shunned == nil || isOpportunistic || !nf.choosesSpot(item.Gang) {
		return anyStop
	}
	roles := nf.rolesOf(item)
	nf.shunSpot(item, roles)
	nf.keepOwnMinimumOffSpot(item, roles)
	couldUseSpot := nf.awaitOnDemand(item, roles)
	switch savesMoney := nf.shunEmptyOnDemand(item, roles); {
	case savesMoney:
		return noStop
	case couldUseSpot:
		return stopOfBorrowedWork
	}
	return anyStop
}

// ShunSpotForMove keeps the successors of running pods off the Spot nodes that they fear. They never give in, because their predecessors
// can stay where they are.
func (nf *NodeFilter) ShunSpotForMove(item *queue.Item) {
	if nf.Shunned != nil && nf.choosesSpot(item.Gang) {
		nf.shunFrom(gang.Replaceable, item, nf.rolesOf(item))
	}
}

func (nf *NodeFilter) rolesOf(item *queue.Item) map[string]spotRole {
	roles := map[string]spotRole{}
	for _, p := range item.Pods {
		if _, known := roles[p.Group]; !known {
			isElastic := item.IsElastic()
			r := spotRole{resilience: item.Gang.ResilienceOf(p.Group, isElastic)}
			if nf.Market != nil {
				r.SpotChoice = nf.TrialPurchase(item.Gang).SpotChoiceFor(p, isElastic)
				r.selectsSpot = !r.HasBoth && nf.TrialPurchase(item.Gang).SelectsKind(p, true)
			}
			roles[p.Group] = r
		}
	}
	return roles
}

// shunSpot keeps as many roles off Spot nodes as have another way. The most resilient roles give in first.
func (nf *NodeFilter) shunSpot(item *queue.Item, roles map[string]spotRole) {
	var levels []gang.Resilience
	for _, r := range roles {
		if r.fears() != noKind {
			levels = append(levels, r.resilience)
		}
	}
	slices.Sort(levels)
	for _, level := range slices.Compact(levels) {
		nf.shunFrom(level, item, roles)
		if nf.fitsShunning(item) || nf.fitsWithoutLeftovers(item) {
			return
		}
		if own, theirs := nf.Divide(item); len(theirs) > 0 && nf.rules.MayAskAutoscaler(item) && nf.fitsShunning(own) {
			for _, p := range theirs { // The autoscaler adds no node for a pod that fits one, whatever its kind.
				nf.Shunned[p] = noKind
			}
			return
		}
	}
	nf.shunFrom(gang.Head+1, item, roles)
}

// keepOwnMinimumOffSpot is for a job that starts with all its workers, but can do without some of them later. The others get the kind of
// node that they would get if the job started with its minimum.
func (nf *NodeFilter) keepOwnMinimumOffSpot(item *queue.Item, roles map[string]spotRole) {
	g := item.Gang
	for _, grp := range g.Groups {
		r := roles[grp.Name]
		if item.Unit != nil || grp.Workers == nil || grp.Workers.AddedForStart == 0 || r.fears() != noKind {
			continue
		}
		r.resilience = g.ResilienceOfOwnMinimum(grp.Name)
		own := slices.DeleteFunc(slices.Clone(item.Pods), func(p *snapshot.Pod) bool { return p.Group != grp.Name })
		own = own[:max(0, len(own)-grp.Workers.AddedForStart)]
		if nf.shun(own, r.fears()); r.fears() != noKind && !nf.fitsShunning(item) {
			nf.shun(own, noKind)
		}
	}
}

// shunFrom keeps the roles off Spot nodes that are no more resilient than a level.
func (nf *NodeFilter) shunFrom(level gang.Resilience, item *queue.Item, roles map[string]spotRole) {
	nf.shun(item.Pods, noKind)
	for _, p := range item.Pods {
		if r := roles[p.Group]; r.resilience >= level {
			nf.Shunned[p] = r.fears()
		}
	}
}

func (nf *NodeFilter) shun(pods []*snapshot.Pod, kind shunned) {
	for _, p := range pods {
		nf.Shunned[p] = kind
	}
}

// shunEmptyOnDemand keeps resilient pods off empty on-demand nodes if Spot nodes cost less, including the wait for their boot. It reports
// whether it does so.
func (nf *NodeFilter) shunEmptyOnDemand(item *queue.Item, roles map[string]spotRole) bool {
	pods := slices.DeleteFunc(slices.Clone(item.Pods), func(p *snapshot.Pod) bool {
		r := roles[p.Group]
		return !r.HasBoth || r.IsListed || r.fears() != noKind
	})
	if len(pods) == 0 || !nf.rules.PrefersNodes(item.Gang) || nf.keepsNodesWarm(item.Gang) || nf.IsTruncated() {
		return false
	}
	if nf.Quotas.Exceeded(item, queue.Allocated) != nil { // The item has to stop other work in any case.
		return false
	}
	if nf.promises.KeepsDestinations(item.Gang) { // It would not buy Spot nodes, but return to the node that it was to leave.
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
func (nf *NodeFilter) keepsNodesWarm(g *gang.Info) bool {
	return slices.ContainsFunc(nf.Queues.Path(g.Queue), func(name string) bool {
		isOwn := func(b snapshot.Buffer) bool { return !b.IsDefault() && b.Queue == name }
		return nf.Snapshot.PurchaseLimits[name].MinGPUs > 0 || slices.ContainsFunc(nf.Snapshot.Buffers, isOwn)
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
func (nf *NodeFilter) tryShunning(item *queue.Item) shunningTrial {
	return nf.placeShunning(item, false)
}

// fitsShunning is like tryShunning, but looks for the best nodes only if the first ones that fit do not settle the question.
func (nf *NodeFilter) fitsShunning(item *queue.Item) bool {
	t := nf.placeShunning(item, true)
	return t.fits || t.isUnsound && nf.tryShunning(item).fits
}

// fitsWithoutLeftovers reports whether an item could buy its nodes if the Spot nodes that other work has left did not count against a
// limit. Like empty nodes of the wrong size, they are then terminated to make room. That includes the nodes that were vacated for a job,
// which needed only their room in the limit.
func (nf *NodeFilter) fitsWithoutLeftovers(item *queue.Item) bool {
	isVacatedForJob := !nf.AreWaived && !item.Gang.Serves() && !item.Gang.VictimsEvictedAt.IsZero()
	mayGetRoom := isVacatedForJob || (nf.hasLeftovers() && nf.mayWait(item))
	if nf.Market == nil || !mayGetRoom || nf.finder.isBeyondAllWays(item) {
		return false
	}
	defer nf.Journal.Rollback(nf.Journal.Checkpoint())
	for _, g := range nf.justEnded() {
		nf.Preemption.EvictGang(g)
	}
	room, _ := nf.finder.findRoom(item, nil)
	return len(room.Freed) > 0 && !room.IsDoubtful
}

// hasLeftovers reports whether a Spot node is empty, or may be so in a moment.
func (nf *NodeFilter) hasLeftovers() bool {
	for _, n := range nf.Nodes.DrainedByName() {
		if nf.Snapshot.IsSpot(n.Node) {
			return true
		}
	}
	isEmpty := func(n *snapshot.Node) bool { return !n.IdleSince.IsZero() && nf.Snapshot.IsSpot(n) }
	return len(nf.justEnded()) > 0 || slices.ContainsFunc(nf.Nodes.Notable, isEmpty)
}

// findJustEnded returns the gangs that have only just finished, so that their operator is probably about to delete their pods.
func (nf *NodeFilter) findJustEnded() (ended []*gang.Info) {
	for _, g := range nf.Ordered {
		if g.IsAbandoned() && len(g.Running) > 0 && !nf.HasPassed(g.End.At.Add(snapshot.PodCreationTimeout)) {
			ended = append(ended, g)
		}
	}
	return ended
}

// justEnded is findJustEnded, computed once for each decision.
func (nf *NodeFilter) justEnded() []*gang.Info {
	if nf.ended == nil {
		nf.ended = new(nf.findJustEnded())
	}
	return *nf.ended
}

func (nf *NodeFilter) placeShunning(item *queue.Item, anyCost bool) (t shunningTrial) {
	defer nf.Journal.Rollback(nf.Journal.Checkpoint())
	g, changes := item.Gang, len(nf.Nodes.Changes)
	isProvidedFor := nf.promises.HasPromise(item) || (nf.Buyers[g.ID] && item.Unit == nil)
	t.fits, _ = nf.Nodes.Place(item.Pods, placement.Search{UpTo: placement.Booting, Gang: g})
	switch {
	case t.fits || nf.Market == nil || isProvidedFor:
	case nf.IsTruncated(): // A later decision has the time to find out.
		t.fits = nf.TrialPurchase(g).CanBuyOnDemand(item.Pods[0])
	default:
		purchase := nf.TrialPurchase(g)
		if !purchase.MayHold(item.Pods) { // Add would only find out why.
			break
		}
		purchase.AnyCost = anyCost
		why, err := purchase.Add(item.Pods)
		_, ready := purchase.Orders()
		t.isUnsound = !purchase.IsSound()
		t.fits = why == nil && err == nil && !t.isUnsound
		t.hourly, t.boot = InDollars(purchase.HourlyPrice()), max(0, ready.Sub(nf.Now))
	}
	placed := nf.Nodes.PlacedSince(changes, g.ID)
	t.usesSpot = slices.ContainsFunc(placed, func(c snapshot.PlannedChange) bool { return nf.Snapshot.IsSpot(c.Node) })
	t.usesOutdated = slices.ContainsFunc(placed, func(c snapshot.PlannedChange) bool { return c.Node.IsOutdated() })
	for _, n := range nf.Nodes.RunningOnlyFor(placed) {
		if n.Availability < placement.Purchased {
			t.hourly += InDollars(nf.Snapshot.NodeGroup(n.Group).Price)
			t.boot = max(t.boot, n.ReadyAt.Sub(nf.Now))
			t.usesEmptyOnDemand = t.usesEmptyOnDemand || !nf.Snapshot.IsSpot(n.Node)
		}
	}
	return t
}

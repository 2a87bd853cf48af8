package fleet

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
)

// maintenanceLead is how long before a scheduled drain the services on a node get other nodes.
const maintenanceLead = time.Hour

// candidates returns the renewals to try, in the order in which they get their turn.
func (rn *renewer) candidates() (all []*renewal) {
	rn.leaving, rn.offSpot = map[*snapshot.Pod]bool{}, map[[2]string]bool{}
	if !rn.Snapshot.Scheduling.KeepsOutdatedNodes {
		all = slices.Concat(rn.oldNodes(), rn.unsafeNodes(), rn.expensiveNodes())
	}
	if len(all) > maxRenewalTrials { // Nodes whose trials always fail must not keep the others from being tried.
		first := int(rn.Now.Unix()/60) * maxRenewalTrials % len(all)
		all = slices.Concat(all[first:], all[:first])
	}
	moving := rn.movingServices()
	movesNext := func(p *snapshot.Pod) bool {
		return rn.Gangs[p.Gang] != nil && moving[decision.ServiceOf(rn.Gangs[p.Gang])]
	}
	for _, r := range all {
		earlier := rn.Snapshot.Renewals[r.node.Name]
		hasBought := earlier.IsOpen || (len(earlier.Successors) > 0 && !rn.HasPassed(rn.givenUpAt(r, earlier)))
		r.hasBegun = hasBought || (r.saving > 0 && slices.ContainsFunc(r.node.Pods, movesNext))
	}
	all = append(rn.sparableNodes(), all...)
	slices.SortStableFunc(all, func(a, b *renewal) int { return rn.rank(a) - rn.rank(b) })
	return all
}

// movingServices returns the services that are moving a replica, or may still be loading the model for it.
func (rn *renewer) movingServices() map[string]bool {
	if len(rn.Snapshot.Relocations) == 0 && len(rn.Snapshot.MovedPods) == 0 {
		return nil
	}
	moving := map[string]bool{}
	isLoading := func(p *snapshot.Pod) bool { return !rn.HasPassed(rn.Snapshot.MovedPods[p.UID].Add(longestLoad)) }
	for _, g := range rn.Ordered {
		isOwn := func(r *snapshot.Relocation) bool { return r.BelongsTo(g.Gang) }
		if g.StaysUp && (slices.ContainsFunc(rn.Snapshot.Relocations, isOwn) || slices.ContainsFunc(g.Members, isLoading)) {
			moving[decision.ServiceOf(g)] = true
		}
	}
	return moving
}

// rank puts the renewals first that are under way, and those last that only save money.
func (rn *renewer) rank(r *renewal) int {
	switch {
	case r.hasBegun:
		return 0
	case slices.ContainsFunc(r.node.Pods, func(p *snapshot.Pod) bool { return p.GoesSoon() || rn.Victims.IsEvicted(p) }):
		return 1
	case r.isEnding:
		return 2
	case r.saving == 0:
		return 3
	}
	return 4
}

// oldNodes returns the nodes that are outdated or about to go.
func (rn *renewer) oldNodes() (all []*renewal) {
	for _, n := range rn.Nodes.Notable {
		g := rn.Snapshot.NodeGroup(n.Group)
		_, isWarm := rn.warm[n]
		switch {
		case g == nil || !scaling.MayShrink(g):
		case n.AwaitsSuccessor || (!n.DrainAt.IsZero() && rn.runsService(n) && rn.HasPassed(n.DrainAt.Add(-maintenanceLead))):
			all = append(all, &renewal{node: n, group: g, isEnding: true})
		case n.IsOutdated() && worksOn(n) && (isWarm || n.RunsWork()):
			all = append(all, &renewal{node: n, group: g})
		}
	}
	return all
}

// unsafeNodes returns the Spot nodes that services have taken because nothing else could be had.
func (rn *renewer) unsafeNodes() (all []*renewal) {
	for _, g := range rn.Snapshot.NodeGroups {
		if !g.IsSpot() || !scaling.MayShrink(g) {
			continue
		}
		for k := range g.Instances {
			if n := rn.Nodes.ByName[g.Instances[k].Node]; n != nil && n.JustWorks() && slices.ContainsFunc(n.Pods, rn.belongsOnDemand) {
				all = append(all, &renewal{node: n.Node, group: g, leavesSpot: true})
			}
		}
	}
	return all
}

// belongsOnDemand reports whether a pod is part of a service for which neither its owner nor an administrator has asked for Spot.
func (rn *renewer) belongsOnDemand(p *snapshot.Pod) bool {
	g := rn.Gangs[p.Gang]
	if g == nil || !g.StaysUp {
		return false
	}
	key := [2]string{g.Queue, p.Class}
	if _, isKnown := rn.offSpot[key]; !isKnown {
		choice, policy := rn.TrialPurchase(g).SpotChoiceFor(p, false), rn.Snapshot.SpotPolicyOf(rn.Queues.Path(g.Queue))
		rn.offSpot[key] = choice.HasBoth && !choice.ListsSpotFirst && policy != snapshot.SpotCheapest
	}
	return rn.offSpot[key]
}

// worksOn reports whether a node keeps running its pods for the time being. It may be cordoned.
func worksOn(n *snapshot.Node) bool {
	return n.Interruption == "" && !n.Draining && n.NotReadySince.IsZero()
}

func (rn *renewer) runsService(n *snapshot.Node) bool {
	return worksOn(n) && slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return rn.Gangs[p.Gang] != nil && rn.Gangs[p.Gang].StaysUp })
}

// successorsOf returns the usable nodes that a renewal has bought.
func (rn *renewer) successorsOf(r snapshot.Renewal) (nodes []*placement.Node) {
	for _, id := range r.Successors {
		for _, g := range rn.Snapshot.NodeGroups {
			if i := g.Instance(id); i != nil && rn.Nodes.ByName[i.Node] != nil {
				nodes = append(nodes, rn.Nodes.ByName[i.Node])
			}
		}
	}
	return nodes
}

// givenUpAt returns when a renewal that makes no progress loses its successors. The replicas of a service move in turn, so it counts as
// progress when any of them starts on a successor, and then needs time to load its model.
func (rn *renewer) givenUpAt(r *renewal, earlier snapshot.Renewal) time.Time {
	progress, services := []time.Time{earlier.LastRound}, map[string]bool{}
	for _, p := range r.node.Pods {
		if g := rn.Gangs[p.Gang]; g != nil && g.StaysUp {
			services[decision.ServiceOf(g)] = true
		}
	}
	for node, other := range rn.Snapshot.Renewals {
		for _, n := range rn.successorsOf(other) {
			for _, p := range n.Pods {
				switch g := rn.Gangs[p.Gang]; {
				case g != nil && services[decision.ServiceOf(g)]:
					progress = append(progress, p.Started.Add(longestLoad))
				case node == r.node.Name:
					progress = append(progress, p.Started)
				}
			}
		}
	}
	return slices.MaxFunc(progress, time.Time.Compare).Add(maxIdleForRetry)
}

// load is what decides whether the pods of a node would cost less elsewhere. Most nodes of a large cluster share it with others.
type load struct {
	group, zone, queue, class string
	request, largest          snapshot.Resources
	suitsSpot                 bool
}

// expensiveNodes returns the nodes whose pods seem to cost less on new ones. Only a trial can confirm that.
func (rn *renewer) expensiveNodes() (all []*renewal) {
	savings := map[load]snapshot.Dollars{}
	for _, g := range rn.Snapshot.NodeGroups {
		if !scaling.MayShrink(g) || len(g.Instances) == 0 || rn.Market.Limits.Nodes(g.Name) <= g.Min || !rn.Market.MayUndercut(g) {
			continue
		}
		for k := range g.Instances {
			n := rn.Nodes.ByName[g.Instances[k].Node]
			if n == nil || g.Instances[k].Reserved || !n.JustWorks() {
				continue
			}
			if g.IsSpot() && slices.ContainsFunc(n.Pods, rn.belongsOnDemand) { // It is among the unsafeNodes.
				continue
			}
			l, largest := rn.loadOf(n.Node)
			saving, isKnown := savings[l]
			if !isKnown && largest != nil {
				var retry time.Time
				saving, retry = rn.TrialPurchase(rn.Gangs[largest.Gang]).SavingOn(n.Node, largest, l.request, l.suitsSpot)
				savings[l] = saving
				rn.RequeueAt(retry)
			}
			if earlier := rn.Snapshot.Renewals[n.Name]; saving == 0 && (earlier.IsOpen || slices.ContainsFunc(rn.successorsOf(earlier), (*placement.Node).IsVacant)) {
				saving = g.Price // The successor may have been the last instance on sale. The trial finds the true amount.
			}
			if saving > 0 {
				all = append(all, &renewal{node: n.Node, group: g, saving: saving})
			}
		}
	}
	return all
}

// loadOf also returns the largest pod of a gang on the node, or nil if there is none.
func (rn *renewer) loadOf(n *snapshot.Node) (l load, largest *snapshot.Pod) {
	l = load{group: n.Group, zone: n.Zone, suitsSpot: rn.filter.Shunned != nil}
	for _, p := range n.Pods {
		if p.BelongsToNode || p.Sharing.HeldGroup != "" {
			continue
		}
		g := rn.Gangs[p.Gang]
		l.request, l.suitsSpot = l.request.Add(p.Request), l.suitsSpot && g != nil && rn.suitsSpot(g, p)
		if g != nil && (largest == nil || p.Request.Compare(l.largest) > 0) {
			largest, l.largest, l.class, l.queue = p, p.Request, p.Class, g.Queue
		}
	}
	return l, largest
}

// suitsSpot reports whether the successor of a running pod could choose a Spot node.
func (rn *renewer) suitsSpot(g *gang.Info, p *snapshot.Pod) bool {
	switch {
	case g.StaysUp:
		return !rn.belongsOnDemand(p)
	case g.ResilienceOf(p.Group, false).SuitsSpot():
		return true
	case !g.ResilienceOf(p.Group, true).SuitsSpot():
		return false
	}
	lacking := g.Group(p.Group).Min // A move must not put the minimum of a job at risk.
	for k := 0; k < len(g.Running) && lacking > 0 && len(g.Running) > g.MinMember(); k++ {
		o := g.Running[k]
		isPeerThatStays := o.Group == p.Group && o.Node != p.Node && !rn.leaving[o]
		if n := rn.Nodes.ByName[o.Node]; n != nil && isPeerThatStays && !rn.Snapshot.IsSpot(n.Node) {
			lacking--
		}
	}
	return lacking == 0
}

package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// An empty node that would otherwise be terminated costs as much as a new one, and saves only the boot. Every way may use such nodes, also
// beside new ones, so they are priced after a way has been chosen.

// cheapestWithEmptyNodes is like cheapest, but passes over the empty nodes that cost more than waiting for others.
func (ch *Chooser) cheapestWithEmptyNodes(item *queue.Item, within rules.Scope, refusal facts.Result) facts.Result {
	checkpoint := ch.Journal.Checkpoint()
	found := ch.cheapest(item, within, refusal)
	dear := ch.DearGroups(item, &found)
	if len(dear) == 0 {
		return found
	}
	hourly := ch.hourlyPriceOf(&found)
	ch.Journal.Rollback(checkpoint)

	kept := ch.SpareNodes()
	ch.Starts.PassesOver = func(n *placement.Node) bool {
		return slices.Contains(dear, n.Group) && !kept[n.Name] && ch.Market.WouldTerminate(n)
	}
	found = ch.cheapest(item, func(w rules.Way) bool { return within(w) && !w.StopsWork() && !w.Partial }, refusal)
	ch.Starts.PassesOver = nil
	clear(ch.Finder.unschedulable)
	if found.Holds && ch.hourlyPriceOf(&found) < hourly {
		if found.Purchase != nil {
			found.Purchase.SavesMoney = true
		}
		return found
	}
	ch.Journal.Rollback(checkpoint)
	return ch.cheapest(item, within, refusal)
}

// DearGroups returns the node groups in which a result uses an empty node although new nodes would cost less. A gang whose purchases
// keep failing takes whatever there is, and so does a service that no longer answers.
func (ch *Chooser) DearGroups(item *queue.Item, found *facts.Result) (groups []string) {
	g := item.Gang
	if !found.Holds || ch.Starts == nil || len(ch.Snapshot.NodeGroups) < 2 || found.HasVictims() {
		return nil
	}
	headStart := ch.Pricer.timeToBoot(found) // The gang waits that long in any case, and its own nodes may have been booting already.
	if own := ch.Purchases[g.ID]; own != nil {
		headStart += ch.Now.Sub(own.Since)
	}
	for _, n := range ch.Nodes.RunningOnlyFor(found.Placed) {
		if slices.Contains(groups, n.Group) || !ch.Market.WouldTerminate(n) {
			continue
		}
		if ch.TrialPurchase(g).Undercuts(n, found.Placed, headStart) && !ch.keepsFailing(g) && !ch.Rules.HasLostLastReplica(item) {
			groups = append(groups, n.Group)
		}
	}
	return groups
}

// keepsFailing reports whether the nodes of some group have used up their chances with a gang. They get a second one, because the empty
// node may be the canary that shows that the cause has gone. As in a shortage, a queue with its own order just goes down its list.
func (ch *Chooser) keepsFailing(g *gang.Info) bool {
	chances := 2
	if ch.Rules.NewPurchase(g).IsRanked() {
		chances = 1
	}
	return slices.ContainsFunc(ch.Snapshot.NodeGroups, func(group *snapshot.NodeGroup) bool {
		return slices.ContainsFunc(group.FailedPodSets, func(f snapshot.FailedPodSet) bool {
			return f.PodSetHash == g.PodSetHash && f.Partial == nil && f.Count >= chances
		})
	})
}

// hourlyPriceOf returns the price of the nodes that run only for a result.
func (ch *Chooser) hourlyPriceOf(found *facts.Result) (price snapshot.Dollars) {
	for _, n := range ch.Nodes.RunningOnlyFor(found.Placed) {
		price += ch.Snapshot.NodeGroup(n.Group).PriceIn(n.Zone)
	}
	return price
}

package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A placement uses an empty node that could be terminated only if nothing else is free. However, what is free depends on choices that can
// still be changed: where other gangs hold capacity, and which nodes were planned for a gang that was moved.

// sparingEmptyNodes wraps a strategy that uses free capacity. If the strategy puts pods on empty, billed nodes, the wrapper tries to do
// without each of these nodes.
func (d *decision) sparingEmptyNodes(useFree strategy) strategy {
	return func(item *queue.Item) facts.Result {
		found := useFree(item)
		if found.Reason != plan.Running || d.market == nil || len(d.holds)+len(d.snapshot.Relocations) == 0 ||
			len(item.Pods) > maxRearrangedPods || d.outOfBudget() {
			return found
		}
		for _, p := range slices.Backward(item.Pods) {
			if n := d.nodes.NodeOf(p); n.RunsOnlyFor(p) && d.mayRearrange(item) {
				d.placeWithout(n, item)
			}
		}
		return found
	}
}

// mayRearrange reports whether an item has more choices than its strategy has considered. A gang that was moved must keep to the plan until
// the gangs that it may have made room for have all their pods. Their claims are served after its own.
func (d *decision) mayRearrange(item *queue.Item) bool {
	if d.claimOf(item.Gang) == relocated {
		return !slices.ContainsFunc(d.ordered, func(g *gang.Info) bool { return g != item.Gang && !g.Settled && d.claimOf(g) <= lostMembers })
	}
	return len(d.holdsOfOthers(item)) > 0
}

// placeWithout places an item and the holds of other gangs again, so that a node stays empty and no other empty node is used instead. If that
// is not possible, it changes nothing.
func (d *decision) placeWithout(spared *placement.Node, item *queue.Item) {
	others := d.holdsOfOthers(item)
	holds, used := append([]hold{{item: item, pods: item.Pods}}, others...), map[*placement.Node]bool{}
	for k, h := range holds {
		holds[k].accept = func(n *placement.Node) bool { return n != spared && (used[n] || n.RunsAnyway()) }
		for _, p := range h.pods {
			used[d.nodes.NodeOf(p)] = true
		}
	}
	checkpoint := d.journal.Checkpoint()
	if d.release(holds); !d.placeTogether(holds) {
		d.journal.Rollback(checkpoint)
		return
	}
	d.updatePlacements(others)
}

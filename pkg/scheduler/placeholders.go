package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Pods that are placed early in a decision could take the nodes that were bought for pods whose turn comes later, and
// these would then be bought again. So the later pods are put on their nodes in advance, as placeholders. Unlike a
// reservation of whole nodes, that leaves the spare capacity to others. The caller removes them again with unplace.

// placeholdersOfGang puts the pending GPU pods of a gang on the nodes that were bought for it.
func (d *decision) placeholdersOfGang(g *gang.Info) []snapshot.PlannedChange {
	before := len(d.nodes.Changes)
	for _, p := range g.Missing {
		if p.Request.MilliGPU > 0 && !d.outcome(g).Result.Holds {
			d.placeOnOwn(g, []*snapshot.Pod{p})
		}
	}
	d.placeUnitsOnOwn(g, d.outcome(g).Units, func(u *gang.Unit) bool { return u.Pods[0].Request.MilliGPU > 0 })
	return d.nodes.Changes[before:]
}

// placeholdersOfLargerUnits does the same for the units of a gang that come after an item and have larger pods.
// Otherwise a worker with one GPU would take the only node that suits a worker with four.
func (d *decision) placeholdersOfLargerUnits(item *queue.Item) []snapshot.PlannedChange {
	if item.Unit == nil || !d.buyers[item.Gang.ID] {
		return nil
	}
	before := len(d.nodes.Changes)
	d.placeUnitsOnOwn(item.Gang, d.outcome(item.Gang).Units+1, func(u *gang.Unit) bool {
		return u.Group != item.Unit.Group && u.Pods[0].Request.Compare(item.Pods[0].Request) > 0
	})
	return d.nodes.Changes[before:]
}

// placeUnitsOnOwn places the chosen elastic units from an index on, until one of them does not fit.
func (d *decision) placeUnitsOnOwn(g *gang.Info, from int, chosen func(*gang.Unit) bool) {
	for k := from; k < len(g.Elastic); k++ {
		if u := &g.Elastic[k]; chosen(u) && !u.Opportunistic && d.wanted(g, u) && !d.placeOnOwn(g, u.Pods) {
			return
		}
	}
}

// placeOnOwn places all pods or none on the nodes that were bought for their gang, whether these are usable or not.
func (d *decision) placeOnOwn(g *gang.Info, pods []*snapshot.Pod) bool {
	checkpoint := d.journal.Checkpoint()
	unplaced, err := d.nodes.PlaceAll(pods, cluster.Search{
		UpTo:   cluster.Booting,
		Gang:   g,
		Accept: func(n *cluster.Node) bool { return d.boughtFor(g, n) },
	})
	if unplaced != nil || err != nil { // The turn of these pods reports the error.
		d.journal.Rollback(checkpoint)
		return false
	}
	return true
}

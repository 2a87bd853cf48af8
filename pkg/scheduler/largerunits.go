package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// holdForLargerUnits keeps an elastic unit off the nodes that its gang has bought for larger units, whose turn comes
// later. Otherwise a worker with one GPU would take the only node that suits a worker with four, and that node would be
// bought again. The caller releases the nodes when it has placed the unit.
func (d *decision) holdForLargerUnits(item *queue.Item) (release func()) {
	g, before := item.Gang, len(d.nodes.Changes)
	if item.Unit == nil || !d.buyers[g.ID] {
		return func() {}
	}
	own := cluster.Search{
		UpTo:   cluster.Booting,
		Gang:   g,
		Accept: func(n *cluster.Node) bool { return d.boughtFor(g, n) },
	}
	for k := d.outcome(g).Units + 1; k < len(g.Elastic); k++ {
		u := &g.Elastic[k]
		if u.Group == item.Unit.Group || u.Pods[0].Request.Compare(item.Pods[0].Request) <= 0 || !d.wanted(g, u) {
			continue
		}
		checkpoint := d.journal.Checkpoint()
		if unplaced, err := d.nodes.PlaceAll(u.Pods, own); unplaced != nil || err != nil {
			d.journal.Rollback(checkpoint) // Its own turn reports the error.
			break
		}
	}
	held := d.nodes.Changes[before:]
	return func() { d.unplace(held) }
}

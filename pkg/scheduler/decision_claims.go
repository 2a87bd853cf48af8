package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// claim is the reason why a gang gets capacity before its queue's turn. Claims are served in the order of these constants.
type claim int

const (
	relocated   claim = iota // The gang was evicted because it fits elsewhere.
	vacated                  // Other pods were evicted for the gang.
	resumed                  // capmgr has resumed the gang, and its pods are being created.
	lostMembers              // The gang runs with fewer pods than its minimum, or its place is held.
	granted                  // The gang was granted more workers, and they are being created.
	purchased                // Nodes have been bought for the gang.
	requested                // The cluster's autoscaler has been asked for the gang's nodes.
	planned                  // The last decision reserved capacity for the gang, or let it keep its turn (see keepsTurn).
	unclaimed
)

// claimOf returns the strongest claim that a gang has.
func (d *decision) claimOf(g *gang.Info) claim {
	switch {
	case d.replacements[g]:
		return relocated
	case !g.VictimsEvictedAt.IsZero():
		return vacated
	case !g.Ray.ResumedAt.IsZero() && !g.HasMinimum:
		return resumed
	case g.Place.IsHeld, d.hasNoTurn(g), !g.HasMinimum && len(g.Running) > 0:
		return lostMembers
	case slices.ContainsFunc(g.Elastic, func(u gang.Unit) bool { return d.isGranted(g, &u) }):
		return granted
	case d.purchases[g.ID] != nil:
		return purchased
	case !g.HasMinimum && d.expectsNodes(g, nil):
		return requested
	case g.HasReservation:
		return planned
	}
	return unclaimed
}

// isGranted reports whether capmgr has recently raised the replicas of a worker group to make room for this unit.
func (d *decision) isGranted(g *gang.Info, u *gang.Unit) bool {
	if u == nil || u.Replicas == 0 {
		return false
	}
	w := g.Group(u.Group).Workers
	return u.First < w.Replicas && d.now.Before(w.LastScaleUp.Add(snapshot.PodCreationTimeout))
}

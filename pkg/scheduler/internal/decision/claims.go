package decision

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Claim is the reason why a gang gets capacity before its queue's turn. Claims are served in the order of these constants.
type Claim int

const (
	Relocated   Claim = iota // The gang was evicted because it fits elsewhere.
	Vacated                  // Other pods were evicted for the gang.
	resumed                  // capmgr has resumed the gang, and its pods are being created.
	LostMembers              // The gang runs with fewer pods than its minimum, or its place is held.
	Granted                  // The gang was granted more workers, and they are being created.
	Purchased                // Nodes have been bought for the gang.
	requested                // The cluster's autoscaler has been asked for the gang's nodes.
	Planned                  // The last decision reserved capacity for the gang, or let it keep its turn (see keepsTurn).
	Unclaimed
)

// ClaimOf returns the strongest claim that a gang has.
func (d *Decision) ClaimOf(g *gang.Info) Claim {
	switch {
	case d.Replacements[g]:
		return Relocated
	case !g.VictimsEvictedAt.IsZero():
		return Vacated
	case !g.Ray.ResumedAt.IsZero() && !g.HasMinimum:
		return resumed
	case g.Place.IsHeld, d.HasNoTurn(g), !g.HasMinimum && len(g.Running) > 0:
		return LostMembers
	case slices.ContainsFunc(g.Elastic, func(u gang.Unit) bool { return d.IsGranted(g, &u) }):
		return Granted
	case d.Purchases[g.ID] != nil:
		return Purchased
	case !g.HasMinimum && d.ExpectsNodes(g, nil):
		return requested
	case g.HasReservation:
		return Planned
	}
	return Unclaimed
}

// IsGranted reports whether capmgr has recently raised the replicas of a worker group to make room for this unit.
func (d *Decision) IsGranted(g *gang.Info, u *gang.Unit) bool {
	if u == nil || u.Replicas == 0 {
		return false
	}
	w := g.Group(u.Group).Workers
	return u.First < w.Replicas && d.Now.Before(w.LastScaleUp.Add(snapshot.PodCreationTimeout))
}

// Turn is a gang with one of its claims.
type Turn struct {
	Claim Claim
	Gang  *gang.Info
}

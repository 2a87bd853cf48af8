package rules

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// Waiting pods that are not new work have privileges. A claim lets a gang go before its queue's turn, and a standing frees an item from
// some restrictions. A claim and a standing with the same name have the same ground, but a claim may cover more.

// Claim is the reason why a gang gets capacity before its queue's turn.
type Claim int

// Claims are served in the order of these constants.
const (
	Moved     Claim = iota // The gang was evicted because it fits elsewhere.
	Vacated                // Other pods were evicted for the gang.
	resumed                // capmgr has resumed the gang, and its pods are being created.
	Needed                 // The gang runs with fewer pods than its minimum. The successors of lost pods share this claim.
	Granted                // The gang was granted more workers, and they are being created.
	Bought                 // Nodes have been bought for the gang.
	requested              // The cluster's autoscaler has been asked for the gang's nodes.
	Planned                // The last decision reserved capacity for the gang, or let it keep its turn.
	Unclaimed
)

// Claimant is a gang with one of its claims.
type Claimant struct {
	Claim Claim
	Gang  *gang.Info
}

// ClaimOf returns the strongest claim that a gang has.
func (ru *Rules) ClaimOf(g *gang.Info) Claim {
	switch {
	case ru.Replacements[g]:
		return Moved
	case !g.VictimsEvictedAt.IsZero():
		ru.RequeueAt(g.VictimsEvictedAt.Add(snapshot.VictimCapacityReservation)) // Its nodes may then be used or terminated.
		return Vacated
	case !g.Ray.ResumedAt.IsZero() && !g.HasMinimum:
		return resumed
	case g.Place.IsHeld, ru.HasNoTurn(g), !g.HasMinimum && len(g.Running) > 0:
		return Needed
	case slices.ContainsFunc(g.Elastic, func(u gang.Unit) bool { return ru.IsGranted(g, &u) }):
		return Granted
	case ru.Purchases[g.ID] != nil:
		return Bought
	case !g.HasMinimum && ru.ExpectsNodes(g, nil):
		return requested
	case g.HasReservation:
		return Planned
	}
	return Unclaimed
}

// IsExempt reports whether an item has a standing that frees it from a restriction. The unit is nil for the minimum of the gang.
func (ac *Accounts) IsExempt(g *gang.Info, unit *gang.Unit, from limits.Restriction) bool {
	for standing := range limits.NumStandings {
		if standing.Lifts(from) && ac.hasStanding(g, unit, standing) {
			return true
		}
	}
	return false
}

func (ac *Accounts) hasStanding(g *gang.Info, unit *gang.Unit, standing limits.Standing) bool {
	isMinimum := unit == nil
	switch standing {
	case limits.Needed:
		return len(g.Running) > 0 && (isMinimum || isSubmitter(g, unit))
	case limits.Moved:
		return ac.Replacements[g]
	case limits.Successor:
		return (isMinimum && g.Place.IsHeld) || g.RestartOf != nil
	case limits.Lost:
		loss := ac.Snapshot.Losses[g.ReplacedBy()]
		return g.PreemptedFor == "" && loss.Admission.Queue == g.Queue && ac.isAmongSuccessors(g, unit, len(loss.Pods))
	case limits.Continued: // An eviction may have counted as a failure, but preempted work has to queue again.
		return isMinimum && g.HasRunBefore && g.PreemptedFor == "" && g.Restarts == 0
	case limits.Rollout: // A StatefulSet stops a pod before it creates the successor, so any other pod is an additional one.
		return g.IsReplica() && g.RootOwner.Kind != "StatefulSet" && slices.ContainsFunc(ac.Relatives(g), g.Succeeds)
	case limits.LostWithNode:
		return ac.ReplacesLostPods(g, unit)
	case limits.Vacated:
		isNext := isMinimum || (g.HasMinimum && ac.HasPromisedPlace(g, unit))
		return isNext && !g.VictimsEvictedAt.IsZero()
	case limits.Resumed:
		return isMinimum && !g.Ray.ResumedAt.IsZero()
	case limits.Bought:
		return isMinimum && ac.Buyers[g.ID]
	case limits.Granted:
		return ac.IsGranted(g, unit)
	case limits.Requested:
		return isMinimum && ac.ExpectsNodes(g, nil)
	case limits.Replica:
		return g.IsReplica()
	}
	return false
}

// isSubmitter reports whether a unit is the pod that submits a RayJob. It is beyond the minimum only because it is created later.
func isSubmitter(g *gang.Info, unit *gang.Unit) bool {
	return g.Group(unit.Group).NotElastic && gang.Sum(unit.Pods).MilliGPU == 0
}

package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// isExempt reports whether an item has a standing that frees it from a restriction. The unit is nil for the minimum of the gang.
func (ac *accounts) isExempt(g *gang.Info, unit *gang.Unit, from limits.Restriction) bool {
	for standing := range limits.NumStandings {
		if standing.Lifts(from) && ac.hasStanding(g, unit, standing) {
			return true
		}
	}
	return false
}

func (ac *accounts) hasStanding(g *gang.Info, unit *gang.Unit, standing limits.Standing) bool {
	isMinimum := unit == nil
	switch standing {
	case limits.Needed:
		return len(g.Running) > 0 && (isMinimum || isSubmitter(g, unit))
	case limits.Moved:
		return ac.replacements[g]
	case limits.Successor:
		return (isMinimum && g.Place.IsHeld) || g.RestartOf != nil
	case limits.LostWithNode:
		return ac.replacesLostPods(g, unit)
	case limits.Vacated:
		isNext := isMinimum || (g.HasMinimum && ac.hasPromisedPlace(g, unit))
		return (isNext && !g.VictimsEvictedAt.IsZero()) || (isMinimum && !g.Ray.ResumedAt.IsZero())
	case limits.Bought:
		return isMinimum && ac.buyers[g.ID]
	case limits.Announced:
		return ac.isGranted(g, unit) || (isMinimum && ac.expectsNodes(g, nil))
	case limits.Replica:
		return g.IsReplica()
	}
	return false
}

// isSubmitter reports whether a unit is the pod that submits a RayJob. It is beyond the minimum only because it is created later.
func isSubmitter(g *gang.Info, unit *gang.Unit) bool {
	return g.Group(unit.Group).NotElastic && gang.Sum(unit.Pods).MilliGPU == 0
}

// hasPromisedPlace reports whether the last decision has found capacity for a unit, which it does in the order of the units.
func (d *decision) hasPromisedPlace(g *gang.Info, unit *gang.Unit) bool {
	return slices.ContainsFunc(d.snapshot.Promises, func(p snapshot.Promise) bool { return p.Gang == g.ID && unit.Order < len(p.Places) })
}

// usesPurchase reports whether a result uses nodes that an earlier decision has bought for its gang, and buys no more. Refusing it would
// save nothing.
func (d *decision) usesPurchase(found *facts.Result) bool {
	isBought := func(c snapshot.PlannedChange) bool {
		n := d.nodes.Find(c.Node)
		return n != nil && d.boughtFor(found.Item.Gang, n.Node)
	}
	return found.Purchase == nil && (found.Progress != nil || slices.ContainsFunc(found.Placed, isBought))
}

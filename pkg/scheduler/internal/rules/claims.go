package rules

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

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
	case limits.LostWithNode:
		return ac.ReplacesLostPods(g, unit)
	case limits.Vacated:
		isNext := isMinimum || (g.HasMinimum && ac.HasPromisedPlace(g, unit))
		return (isNext && !g.VictimsEvictedAt.IsZero()) || (isMinimum && !g.Ray.ResumedAt.IsZero())
	case limits.Bought:
		return isMinimum && ac.Buyers[g.ID]
	case limits.Announced:
		return ac.IsGranted(g, unit) || (isMinimum && ac.ExpectsNodes(g, nil))
	case limits.Replica:
		return g.IsReplica()
	}
	return false
}

// isSubmitter reports whether a unit is the pod that submits a RayJob. It is beyond the minimum only because it is created later.
func isSubmitter(g *gang.Info, unit *gang.Unit) bool {
	return g.Group(unit.Group).NotElastic && gang.Sum(unit.Pods).MilliGPU == 0
}

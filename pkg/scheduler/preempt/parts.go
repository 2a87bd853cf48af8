package preempt

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// PartWith returns the smallest part of a gang that leaves together with a Ray worker, whether the gang is preemptible or not.
func PartWith(g *gang.Info, p *snapshot.Pod) *Victim {
	type replica struct{ group, name string }
	unit, replicas := p.RayWork.Unit, map[replica]bool{{p.Group, p.Replica}: true}
	isTied := func(o *snapshot.Pod) bool {
		return o == p || (o.Replica != "" && replicas[replica{o.Group, o.Replica}]) || (unit != "" && o.RayWork.Unit == unit)
	}
	for range 2 { // The first pass finds the unit of the other hosts, and the second one all replicas of that unit.
		for _, o := range g.Running {
			if isTied(o) {
				unit, replicas[replica{o.Group, o.Replica}] = cmp.Or(unit, o.RayWork.Unit), true
			}
		}
	}
	return newVictim(g, slices.DeleteFunc(slices.Clone(g.Running), func(o *snapshot.Pod) bool { return !isTied(o) }), false)
}

// WholeOf returns all running pods of a gang, whether it is preemptible or not.
func WholeOf(g *gang.Info) *Victim { return newVictim(g, g.Running, true) }

// MayMove reports whether a victim comes back after a move, and its owner has not ruled one out. A service expects its replicas to be
// replaced, because every autoscaler and every upgrade does that.
func (c Cluster) MayMove(v *Victim) bool {
	isAllowed := v.Gang.StaysUp || (!v.Gang.NonPreemptible && !staysInPlace(v))
	return isAllowed && !v.Gang.FailsIfStopped() && v.Gang.GetsNewPods() && c.comesBack(v)
}

// IsBlocked reports whether PodDisruptionBudgets forbid the eviction of a victim.
func (c Cluster) IsBlocked(v *Victim) bool { return c.Victims.blocked(v.Pods) }

// TimeLostByMove returns the time that a victim has to make up for if its next place is ready. A dispensable Ray worker repeats only
// its current task, however old it is.
func (c Cluster) TimeLostByMove(v *Victim) time.Duration {
	if !v.stopsProgram() {
		return restartTime
	}
	return v.timeLostAt(c.Now)
}

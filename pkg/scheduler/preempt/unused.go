package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A victim is unused if its gang has finished and is abandoned, if it cannot start, or if the idle policy of its queue has released it.
// It loses nothing, so it gives way whatever the queues and priorities are.

// IsUnused reports whether the victim has finished, or gives way because it is idle.
func (v *Victim) IsUnused() bool { return v.cost[state] != active }

// HasUnused reports whether the decision began with any unused victims.
func (c Cluster) HasUnused() bool { return len(c.Victims.unused.names) > 0 }

// ReleaseIdle turns an idle gang into unused victims for the rest of the decision, as far as capmgr can stop it without deleting anything.
// That covers the elastic workers that capmgr resizes, and the whole gang if its owner can and may be suspended. The policy of the queue
// applies to non-preemptible gangs too. ReleaseIdle must be called before anything is evicted.
func (c Cluster) ReleaseIdle(g *gang.Info, maySuspend bool) {
	if len(g.Running) == 0 || (g.IsAbandoned() && !g.NonPreemptible) {
		return
	}
	resizes := g.Ray.ReplicasOwner == snapshot.ReplicasOwnerCapmgr && !c.Now.Before(g.Ray.FieldConflictUntil)
	canStop := func(v *Victim) bool {
		if v.Whole {
			return maySuspend && g.Ray.Suspendable.UID != "" && !g.Deleted
		}
		return resizes && !slices.ContainsFunc(v.Pods, (*snapshot.Pod).HasDriver)
	}
	var victims []*Victim
	for _, v := range partsOf(g) {
		v.cost[queuePriority] = int64(c.Queues.Of(g.Queue).Priority)
		if canStop(v) {
			victims = append(victims, v.asIdle())
		} else if !g.NonPreemptible {
			victims = append(victims, v)
		}
	}
	before := c.Victims.ByGang[g.ID]
	c.Victims.replace(g, victims)
	c.Journal.Record(func() { c.Victims.replace(g, before) })
}

// ReleaseBlocked turns the victims of a gang that only wait for the rest of a placement group into unused ones, for the rest of the
// decision. It must be called before anything is evicted.
func (c Cluster) ReleaseBlocked(g *gang.Info, isBlocked func(*Victim) bool) {
	before := c.Victims.ByGang[g.ID]
	victims := slices.Clone(before)
	for k, v := range victims {
		if !v.IsUnused() && isBlocked(v) {
			victims[k] = v.asBlocked()
		}
	}
	c.Victims.replace(g, victims)
	c.Journal.Record(func() { c.Victims.replace(g, before) })
}

func (v *Victim) asBlocked() *Victim {
	blocked := *v
	blocked.isBlocked, blocked.cost[state], blocked.cost[priority] = true, released, noCost[priority]
	return &blocked
}

// asIdle returns a victim with the same pods that gives way because of the idle policy.
func (v *Victim) asIdle() *Victim {
	idle := *v
	idle.Idle = true
	idle.cost[state], idle.cost[priority] = released, noCost[priority]
	if !v.Gang.NonPreemptible {
		idle.ordinary = v
	}
	return &idle
}

// withoutIdlePolicy returns what the victim would be if its queue had no idle policy. That is nil for a non-preemptible gang.
func (v *Victim) withoutIdlePolicy() *Victim {
	if v.Idle {
		return v.ordinary
	}
	return v
}

// remaining is like Index.remaining, but applies the idle policy only where it holds. The policy releases GPUs for gangs that need GPUs,
// and it neither moves pods nor overrides a PodDisruptionBudget.
func (s *search) remaining(v *Victim) *Victim {
	v = s.index.remaining(v)
	if v == nil || !v.Idle {
		return v
	}
	if s.moves() || s.Request.MilliGPU == 0 || s.index.blocked(v.Pods) {
		return v.withoutIdlePolicy()
	}
	return v
}

package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// EvictIdle evicts as much of an idle gang as capmgr can stop without deleting anything: the elastic workers that it resizes,
// and then the rest if the owner can and may be suspended. The policy of the queue allows that for non-preemptible gangs too.
func (c Cluster) EvictIdle(g *gang.Info, maySuspend bool) (victims []*Victim) {
	resizes := g.Ray.ReplicasOwner == snapshot.ReplicasOwnerCapmgr && !c.Now.Before(g.Ray.FieldConflictUntil)
	for _, v := range partsOf(g) {
		canStop := v.Whole && maySuspend && g.Ray.Suspendable.UID != "" ||
			!v.Whole && resizes && !slices.ContainsFunc(v.Pods, (*snapshot.Pod).HasDriver)
		if v = c.Victims.remaining(v); !canStop || v == nil || c.Victims.blocked(v.Pods) {
			continue
		}
		v.Idle = true
		c.evict(v)
		victims = append(victims, v)
	}
	return victims
}

// EvictBeside is like Evict, but first evicts some idle victims, so that as little work as possible is stopped. It returns the idle
// victims that the preemptor needs, together with the others.
//
// The idle victims count against the shares of their queues, and so affect what the preemptor may evict. If some of them can stay, the
// search is therefore repeated without these.
func (c Cluster) EvictBeside(p Preemptor, idle []*Victim) ([]*Victim, *Protection, error) {
	withoutSuppliers := p // Sparing an idle gang is not worth another node.
	withoutSuppliers.Search.Suppliers = nil
	for checkpoint := c.Journal.Checkpoint(); len(idle) > 0; c.Journal.Rollback(checkpoint) {
		for _, v := range idle {
			c.evict(v)
		}
		victims, protected, err := c.Evict(p)
		var needed []*Victim
		if victims != nil {
			needed, err = c.neededBeside(withoutSuppliers, idle, victims)
		}
		switch {
		case err != nil:
			c.Journal.Rollback(checkpoint)
			return nil, nil, err
		case len(needed) == len(idle):
			return append(needed, victims...), protected, nil
		}
		idle = needed
	}
	return c.Evict(p)
}

// neededBeside returns the idle victims that a preemptor needs in addition to its other victims, and takes back the eviction of the rest.
func (c Cluster) neededBeside(p Preemptor, idle, others []*Victim) ([]*Victim, error) {
	stopsAnyway := func(v *Victim) bool {
		return slices.ContainsFunc(others, func(o *Victim) bool { return o.Whole && o.Gang == v.Gang })
	}
	needed, err := c.Needed(p, slices.DeleteFunc(slices.Clone(idle), stopsAnyway))
	return slices.DeleteFunc(slices.Clone(idle), func(v *Victim) bool { return !stopsAnyway(v) && !slices.Contains(needed, v) }), err
}

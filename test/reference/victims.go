package reference

import (
	"slices"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

// victim is a set of pods that one gang loses.
type victim struct {
	gang *gang
	pods []*pod
}

// stopsGang reports whether the gang is left with less than its minimum.
func (v victim) stopsGang() bool {
	return slices.ContainsFunc(v.gang.roles, func(r *role) bool { return len(without(r.running, v.pods)) < r.minimum })
}

// losses returns every way in which a gang can lose pods: any of its elastic units, or everything.
func (g *gang) losses() (losses []victim) {
	some := [][]*pod{nil}
	for _, r := range g.roles {
		var more [][]*pod
		for _, lost := range some {
			for _, leaving := range r.dispensable() {
				more = append(more, slices.Concat(lost, leaving))
			}
		}
		some = append(some, more...)
	}
	for _, pods := range append(some[1:], g.running()) {
		if len(pods) > 0 {
			losses = append(losses, victim{g, pods})
		}
	}
	return losses
}

// dispensable returns the sets of pods that a role can lose while its minimum keeps running. capmgr is free to choose which pods make up
// the minimum, so only the youngest pods count here. They are elastic under every rule that capmgr might use.
func (r *role) dispensable() (sets [][]*pod) {
	if r.gang.isFragile {
		return nil
	}
	youngestLast := slices.SortedStableFunc(slices.Values(r.running), func(a, b *pod) int {
		return a.object.CreationTimestamp.Compare(b.object.CreationTimestamp.Time)
	})
	for keep := len(youngestLast) - r.unit; keep >= r.minimum; keep -= r.unit {
		sets = append(sets, youngestLast[keep:])
	}
	return sets
}

// victimSets returns every set of victims that some pods of a gang may evict, beginning with the empty one. Only gangs
// for which isCandidate returns true are considered.
func (c *cluster) victimSets(g *gang, pods []*pod, isCandidate func(*gang) bool) [][]victim {
	sets := [][]victim{nil}
	for _, other := range c.gangs {
		if other == g || !other.preemptible || !isCandidate(other) {
			continue
		}
		var more [][]victim
		for _, set := range sets {
			for _, v := range other.losses() {
				// Every subset of a permitted set is permitted too, so there is no need to extend a forbidden set.
				if larger := append(slices.Clone(set), v); c.mayEvict(g, pods, larger) {
					more = append(more, larger)
				}
			}
		}
		sets = append(sets, more...)
	}
	return sets
}

// mayEvict reports whether some pods of a gang may evict a set of victims, once all waiting periods have passed.
func (c *cluster) mayEvict(g *gang, pods []*pod, victims []victim) bool {
	for _, v := range victims {
		if c.isSpent(g.queue) {
			return false
		}
		if v.gang.queue == g.queue {
			if v.gang.priority >= g.priority || (v.gang.namesNoClass() && v.takesDownRayService()) {
				return false
			}
		} else if !c.mayReclaim(g, pods, v, victims) {
			return false
		}
	}
	return true
}

// mayReclaim reports whether some pods may take GPUs from a victim in another queue. Below the common ancestor of the two queues, the pods'
// own queues must stay within their GPU quotas. The victim's side must still be above its quota after all the other victims are gone, so
// that the order of the evictions does not matter.
func (c *cluster) mayReclaim(g *gang, pods []*pod, v victim, victims []victim) bool {
	mine, theirs := c.branches(g, v.gang)
	gpus := amount{gpu: sum(pods).gpu}
	if len(mine) == 0 || len(theirs) == 0 || gpus.gpu == 0 {
		return false
	}
	for _, q := range mine {
		if !staysWithin(q, quotaOf, c.usage(q, c.running), gpus) {
			return false
		}
	}
	if !c.ownsModelsOf(v, mine, gpus.gpu) {
		return false
	}
	staying := without(c.running, without(podsOf(victims), v.pods))
	if sum(v.gang.running()).gpu > 0 {
		rival := theirs[len(theirs)-1]
		borrowed := c.usage(rival, staying).gpu - quotasOf(rival).gpu
		return (c.isAboveQuota(rival, staying) && !c.mayBeCoveredByQuota(pods, v, rival, staying, borrowed)) ||
			c.mayReclaimModel(pods, v, rival, staying)
	}
	// Work without GPUs has to give way only on GPU nodes, and only beyond all finite quotas.
	isElsewhere := slices.ContainsFunc(v.pods, func(p *pod) bool { return p.node.capacity.gpu == 0 })
	return !isElsewhere && !slices.ContainsFunc(theirs, func(q *queuev2.Queue) bool {
		quotas, used := quotasOf(q), c.usage(q, staying)
		return used.cpu <= quotas.cpu || used.memory <= quotas.memory
	})
}

// mayBeCoveredByQuota reports whether a victim is more than twice as large as what its team borrows, while the team has GPUs on a node that
// some pod could not use even if it were empty.
func (c *cluster) mayBeCoveredByQuota(pods []*pod, v victim, team *queuev2.Queue, staying []*pod, borrowed int64) bool {
	return sum(v.pods).gpu > 2*borrowed && slices.ContainsFunc(staying, func(theirs *pod) bool {
		return theirs.needs.gpu > 0 && c.isIn(theirs, team) && slices.ContainsFunc(pods, func(p *pod) bool {
			_, fits := c.placeBeyondLimits(question{pods: []*pod{p}, allows: func(_ *pod, n *node) bool { return n == theirs.node }})
			return p.needs.gpu > 0 && !fits
		})
	})
}

// branches returns the queues of two gangs with their ancestors, up to but not including the first one that they have in common.
func (c *cluster) branches(a, b *gang) (ofA, ofB []*queuev2.Queue) {
	return without(c.path(a.queue), c.path(b.queue)), without(c.path(b.queue), c.path(a.queue))
}

func (c *cluster) isAboveQuota(q *queuev2.Queue, pods []*pod) bool {
	return !staysWithin(q, quotaOf, amount{}, amount{gpu: c.usage(q, pods).gpu})
}

func podsOf(victims []victim) (pods []*pod) {
	for _, v := range victims {
		pods = append(pods, v.pods...)
	}
	return pods
}

// way describes how some pods can start: where they go, and which pods are evicted for them.
type way struct {
	placement placement
	evicted   []*pod
}

func (w way) String() string {
	if len(w.evicted) == 0 {
		return w.placement.String()
	}
	return w.placement.String() + ", after evicting " + podNames(w.evicted)
}

// withEvictions tries each set of victims in turn, and returns the first way in which the pods of a question can be placed.
func (c *cluster) withEvictions(q question, sets [][]victim) (way, bool) {
	staying := q.staying
	for _, set := range sets {
		q.staying, q.evicted = without(staying, podsOf(set)), podsOf(set)
		if p, ok := c.place(q); ok {
			return way{p, podsOf(set)}, true
		}
	}
	return way{}, false
}

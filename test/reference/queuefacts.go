package reference

import (
	"cmp"
	"slices"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// This file checks the facts that say what a queue may use, which gangs use it, and which gang comes first.

func checkLimit(s statement) { isOneOf(s, s.Amount, s.allowed(limitOf)) }
func checkQuota(s statement) { isOneOf(s, s.Amount, s.allowed(quotaOf)) }

// allowed returns the limit or the quota that a statement is about.
func (s statement) allowed(bound func(queuev2.QueueResource) float64) int64 {
	q := store.Get[*queuev2.Queue](s.world.Objects, "", s.Of)
	if q == nil {
		return 0
	}
	return boundsOf(q, bound).of(s.Resource)
}

func (c *cluster) isBelow(g *gang, queue string) bool {
	return g.queue == queue || slices.ContainsFunc(c.path(g.queue), func(q *queuev2.Queue) bool { return q.Name == queue })
}

func checkUseOfLimit(s statement) {
	s.checkUse(func(g *gang) bool { return s.isBelow(g, s.Of) })
}

func checkUseOfQuota(s statement) {
	s.checkUse(func(g *gang) bool { return !g.preemptible && s.isBelow(g, s.Of) })
}

func checkUseOfGang(s statement) {
	s.checkUse(func(g *gang) bool { return g.key() == cmp.Or(s.Of, s.gang.key()) })
}

// checkUse checks a statement about the total usage of some gangs.
func (s statement) checkUse(counts func(*gang) bool) {
	least, most := amount{}, s.terminating
	for _, g := range s.gangs {
		if counts(g) {
			low, high := s.useOf(g)
			least, most = least.plus(low), most.plus(high)
		}
	}
	isBetween(s, s.Amount, least.of(s.Resource), most.of(s.Resource))
}

// useOf returns a lower and an upper bound for a gang's usage, which changes during the decision.
func (d *decision) useOf(g *gang) (least, most amount) {
	least, most = sum(without(g.running(), d.leaving)), sum(d.scheduled(g.roles))
	// A gang that is only waiting for terminating pods to free up the limit already counts against that limit.
	status := g.statusIn(d.plan)
	awaitsLimit := status != nil && status.Reason == plan.WaitingForQuota && d.terminating != amount{}
	if slices.Contains(d.restarting, g) {
		return least, sum(g.running()).plus(sum(g.wanted())) // The pods that will replace it are counted.
	}
	if !d.isHolding(g) && !awaitsLimit {
		return least, most
	}
	isComing := slices.ContainsFunc(d.nodes, func(n *node) bool { return n.booting || !n.usable }) || d.terminating != amount{} ||
		len(d.plan.Steps) > 0 || slices.ContainsFunc(g.roles, func(r *role) bool { return len(r.absent) > 0 })
	if isComing || len(g.missing()) > 0 {
		most = sum(g.running()).plus(sum(g.wanted()))
	}
	return least, most
}

// checkPlace checks that a gang's position is consistent with the priorities of the gangs that wait in its queue, and that no other gang is
// told the same position.
func checkPlace(s statement) {
	place := int(s.Amount)
	ahead, mayBeAhead := 0, 0
	for _, g := range s.gangs {
		status := g.statusIn(s.plan)
		if g == s.gang || g.queue != s.gang.queue || status == nil || status.Reason == plan.Running {
			continue
		}
		told := factsOf(status, plan.FactPlace)
		if slices.Contains(told, s.Fact) {
			s.isWrong("%s has the same place", g)
		}
		if g.priority > s.gang.priority && len(told) > 0 {
			ahead++
		}
		if g.priority >= s.gang.priority {
			mayBeAhead++
		}
	}
	if place <= ahead || place > mayBeAhead+1 {
		s.isWrong("between %d and %d gangs are ahead of it", ahead, mayBeAhead)
	}
}

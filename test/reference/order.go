package reference

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file checks that capacity goes to the gang whose turn it is.

// leastPatience is how long a reservation at least waits for a workload that is late.
const leastPatience = 15 * time.Minute

// mayHaveClaim reports whether a gang may get capacity out of turn, because an earlier plan has promised it some or resumed it, or it has lost
// pods.
func (d *decision) mayHaveClaim(g *gang) bool {
	isResumed := slices.ContainsFunc(d.world.Decided().Gangs, func(o *snapshot.Gang) bool { return g.is(o.Ref()) && !o.Ray.ResumedAt.IsZero() })
	return isResumed || d.history.held[g.key()] || d.history.prepared[g.key()] || d.wasMoved(g) || len(g.running()) > 0
}

// lacksCapacity reports whether a gang that does not run is told that other work has the capacity which it needs.
func (d *decision) lacksCapacity(g *gang) bool {
	status := g.statusIn(d.plan)
	return status != nil && len(g.running()) == 0 && slices.Contains([]plan.Reason{
		plan.NoNodeFits, plan.TopologyPlacementFailed, plan.PurchasesDisabled, plan.ScalingLimitReached, plan.NoMatchingNodeGroup,
	}, status.Reason)
}

// checkPriorities reports a violation if a gang does not start, because work with a lower priority in its queue starts in its place.
func (d *decision) checkPriorities(g *gang) {
	overtaking := only(d.bound, func(a assignment) bool {
		other := a.pod.role.gang
		return other.queue == g.queue && other.priority < g.priority && !d.mayHaveClaim(other)
	})
	if len(overtaking) == 0 || d.othersWait(g) || len(d.leaving) > 0 || !d.lacksCapacity(g) {
		return
	}
	q := question{pods: g.missing(), staying: slices.Concat(d.running, d.terminatingPods, placement(without(d.bound, overtaking)).asRunning())}
	q.allows = func(_ *pod, n *node) bool { return !n.booting && (!n.isBilled() || !d.hasScalingLimit(g)) }
	if p, ok := d.place(q); ok {
		d.violated(InTurn, "a lower priority goes first", "%s could have started: %s", g, p)
	}
}

// checkReservation reports a violation if a plan binds pods that keep a gang from starting on the nodes that were reserved for it.
func (d *decision) checkReservation(g *gang) {
	r, isReserved := d.history.reservations[g.key()]
	hasExpired := !r.Until.IsZero() && !d.world.Now.Before(r.Until)
	if !isReserved || hasExpired || !d.lacksCapacity(g) {
		return
	}
	var claimed, overtaking placement
	for _, a := range d.bound {
		switch other := a.pod.role.gang; {
		case d.mayHaveClaim(other), d.couldEvictAtOnce(other, g):
			claimed = append(claimed, a)
		case !d.mayBackfill(other, g, r):
			overtaking = append(overtaking, a)
		}
	}
	q := question{pods: g.missing(), allows: func(_ *pod, n *node) bool { return slices.Contains(r.Nodes, n.name()) }}
	q.staying = slices.Concat(only(d.running, func(p *pod) bool { return !d.isAwaited(p, r) }), claimed.asRunning())
	if _, fitted := d.place(q); !fitted {
		return
	}
	q.staying, q.allows = append(q.staying, overtaking.asRunning()...), nil
	if _, fits := d.placeBeyondLimits(q); !fits {
		d.violated(InTurn, "a reservation is overtaken", "%s loses %s to %s", g, r.Nodes, overtaking)
	}
}

// couldEvictAtOnce reports whether other work could evict a gang as soon as it has started. Its reservation does not protect it any better,
// unless its queue guarantees a start with reserveAfter.
func (d *decision) couldEvictAtOnce(other, g *gang) bool {
	guaranteesStart := slices.ContainsFunc(d.world.Decided().Queues, func(q *snapshot.Queue) bool { return q.Name == g.queue && q.ReserveAfter > 0 })
	if !g.preemptible || guaranteesStart || d.minRuntime(other, g) > 0 {
		return false
	}
	mine, theirs := d.branches(other, g)
	if len(mine) == 0 || len(theirs) == 0 {
		return other.queue == g.queue && other.priority > g.priority
	}
	rival := theirs[len(theirs)-1]
	wouldBorrow := !staysWithin(rival, quotaOf, d.mostUsage(rival, nil), sum(g.missing()))
	return wouldBorrow && d.mayStayWithin(mine, sum(other.missing()), quotasOf)
}

// isAwaited reports whether a reservation can count on the end of a pod.
func (d *decision) isAwaited(p *pod, r plan.Reservation) bool {
	if p.role == nil {
		return false
	}
	g := p.role.gang
	if r.Start.IsZero() { // The reservation collects whatever becomes free.
		return g.preemptible
	}
	left := g.runtime - d.ageOf(g.running())
	return g.runtime > 0 && left > -leastPatience && !d.world.Now.Add(left).After(r.Start)
}

// mayBackfill reports whether other work may use what is reserved for a gang. It may if the gang can evict it at any time, or if it delays
// the gang by no more GPU time than all jobs with declared runtimes would lose by waiting for the gang to end.
func (d *decision) mayBackfill(other, g *gang, r plan.Reservation) bool {
	if other.queue == g.queue && other.preemptible && other.priority < g.priority && d.minRuntime(g, other) == 0 {
		return true
	}
	if other.runtime == 0 || r.Start.IsZero() {
		return false
	}
	var waitingGPUs int64
	for _, o := range d.gangs {
		if o != g && o.runtime > 0 {
			waitingGPUs += sum(o.wanted()).gpu
		}
	}
	untilStart := r.Start.Sub(d.world.Now)
	delay, wait := other.runtime-untilStart, untilStart+cmp.Or(g.runtime, time.Hour)
	return delay.Hours()*float64(sum(g.missing()).gpu) <= wait.Hours()*float64(waitingGPUs)
}

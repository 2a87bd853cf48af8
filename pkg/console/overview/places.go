package overview

import (
	"cmp"
	"math"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// compareTurns sorts waiting workloads by queue, and each queue in the order in which they start: those that have been given capacity, then
// those with a place, and last those that wait for something else.
func compareTurns(a, b Workload) int {
	turn := func(w Workload) int {
		if w.Place == 0 && w.Reason != plan.WaitingForNodes && w.Reason != plan.WaitingForPreemption {
			return math.MaxInt
		}
		return w.Place
	}
	return cmp.Or(cmp.Compare(a.Queue, b.Queue), cmp.Compare(turn(a), turn(b)), a.Since.Compare(b.Since))
}

// comparePlaces puts the first gangs of all queues before their second ones, and gangs without a place last.
func (f *finder) comparePlaces(a, b waiter) int {
	return cmp.Compare(cmp.Or(f.places[a.ID], math.MaxInt), cmp.Or(f.places[b.ID], math.MaxInt))
}

// inTurn sorts waiters like compareTurns.
func (c *cluster) inTurn(waiters []waiter) []waiter {
	rowOf := func(w waiter) Workload {
		return Workload{Queue: w.Queue, Reason: w.status.Reason, Place: c.places[w.ID], Since: w.WaitingSince()}
	}
	slices.SortStableFunc(waiters, func(a, b waiter) int { return compareTurns(rowOf(a), rowOf(b)) })
	return waiters
}

// foremost returns up to n of some waiters that are in turn, in the same order. It takes from the front of all queues, so that a long queue
// does not crowd out the others.
func foremost(waiters []waiter, n int) []waiter {
	if len(waiters) <= n {
		return waiters
	}
	ahead, chosen := make([]int, len(waiters)), make([]int, len(waiters))
	for k := range waiters {
		if chosen[k] = k; k > 0 && waiters[k].Queue == waiters[k-1].Queue {
			ahead[k] = ahead[k-1] + 1
		}
	}
	slices.SortFunc(chosen, func(a, b int) int {
		return cmp.Or(cmp.Compare(ahead[a], ahead[b]), longestWaitingFirst(waiters[a], waiters[b]))
	})
	slices.Sort(chosen[:n])
	first := make([]waiter, n)
	for k := range first {
		first[k] = waiters[chosen[k]]
	}
	return first
}

// WithPlaces returns a function that adds the exact place to the statuses of a plan. A workload that waits alone is not told its place.
func WithPlaces(p *plan.Plan) func(*plan.Status) *plan.Status {
	places, hasLine := p.Places(), map[string]bool{}
	for _, s := range p.Statuses {
		if s.Pending() && places[s.Gang.GangID()] > 1 {
			hasLine[s.Queue] = true
		}
	}
	return func(s *plan.Status) *plan.Status {
		if !hasLine[s.Queue] {
			return s
		}
		return s.WithPlace(places[s.Gang.GangID()])
	}
}

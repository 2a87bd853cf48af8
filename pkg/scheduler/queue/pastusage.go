package queue

import (
	"maps"
	"math"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file implements KAI Scheduler's time-based fair share.

// SetPastUsage sets the share of the cluster that each queue has used in the past, not including its descendants. kValue is how strongly
// that usage counts.
func (t *Tree) SetPastUsage(usage map[string]snapshot.Shares, kValue float64) {
	if kValue == 0 {
		usage = nil
	}
	if kValue == t.kValue && maps.Equal(usage, t.pastUsage) {
		return
	}
	t.pastUsage, t.kValue, t.changed = usage, kValue, true
	for _, q := range t.All {
		q.pastUsage = snapshot.Shares{}
	}
	for _, q := range t.All { // The order is fixed, because sums of floating point numbers depend on it.
		for a := q; a != nil; a = a.Parent {
			for d, share := range usage[q.Name] {
				a.pastUsage[d] += share
			}
		}
	}
}

// WeighsPastUsage reports whether the time-based fair share is on.
func (t *Tree) WeighsPastUsage() bool { return t.kValue > 0 }

// setShares divides the capacity among all queues.
//
// When past usage counts, the shares keep moving. A queue's share falls while its work runs, and rises while its work waits. If these
// shares could be reclaimed, two busy queues would take turns evicting each other forever. Past usage therefore decides who gets capacity
// that becomes free, but an eviction must be justified both with and without past usage.
func (t *Tree) setShares() {
	divide(t.roots, t.total, 0)
	for _, q := range t.All {
		q.Reclaims, q.Keeps = q.Entitled, q.Entitled.Max(snapshot.Resources(q.Quota)) // An unlimited quota is negative, and so adds nothing.
	}
	if len(t.pastUsage) == 0 {
		return
	}
	divide(t.roots, t.total, t.kValue)
	for _, q := range t.All {
		q.Reclaims, q.Keeps = q.Reclaims.Min(q.Entitled), q.Keeps.Max(q.Entitled)
	}
}

// weigh sets the weights for one round, and returns their sum. Only queues with unmet demand take part. If a queue has the fraction w of
// the configured weights and the past usage u, its weight is w + k * (w - u), but at least 0.
func (v *division) weigh(shares []share) (sum int64) {
	for k := range shares {
		s := &shares[k]
		if s.weight = 0; s.unmet > 0 {
			s.weight = v.resource.Of(s.queue.Weight)
		}
		sum += s.weight
	}
	if v.kValue == 0 || sum == 0 {
		return sum
	}
	// Scale the weights to integers of about 50 bits. The factor is a power of two, so that exact weights stay exact.
	configured := float64(sum)
	scale := math.Ldexp(1, 50-math.Ilogb(configured*(1+v.kValue)))
	sum = 0
	for k := range shares {
		s := &shares[k]
		w, u := float64(s.weight), configured*s.queue.pastUsage[v.resource]
		s.weight = int64(max(0, w+v.kValue*(w-u)) * scale)
		sum += s.weight
	}
	return sum
}

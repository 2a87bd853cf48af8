package queue

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// divide sets the fair share of every queue. Siblings share the total, and children share what their parent got. kValue is how strongly
// past usage changes the weights.
//
// Each resource is divided separately. Every sibling first gets its quota, or its demand if that is smaller, even if this adds up to more
// than the total. The surplus is then divided by priority and over-quota weight. These are KAI Scheduler's rules, computed in integers
// instead of floating point.
func divide(siblings []*Queue, total snapshot.Resources, kValue float64) {
	for d := range snapshot.NumDimensions {
		v := division{resource: d, surplus: d.Of(total), unit: 1, kValue: kValue}
		if d == snapshot.GPU {
			v.unit = 1000
		}
		shares := make([]share, 0, len(siblings))
		for _, q := range siblings {
			demand, quota := min(d.Of(q.Requested), q.Limit.Of(d)), q.Quota.Of(d)
			if d.Of(snapshot.Resources(q.Quota)) == snapshot.Unlimited {
				quota = d.Of(total)
			}
			guaranteed := min(quota, demand)
			d.Set(&q.FairShare, guaranteed)
			v.surplus -= guaranteed
			if demand > guaranteed && d.Of(q.Weight) > 0 {
				shares = append(shares, share{queue: q, unmet: demand - guaranteed})
			}
		}
		if len(shares) > 0 && v.surplus > 0 {
			v.divideSurplus(shares)
		}
		for _, q := range siblings {
			d.Set(&q.Entitled, min(q.Limit.Of(d), max(q.Quota.Of(d), d.Of(q.FairShare))))
		}
	}
	for _, q := range siblings {
		if len(q.Children) > 0 {
			divide(q.Children, q.FairShare, kValue)
		}
	}
}

// division is the state of dividing one resource among sibling queues.
type division struct {
	resource snapshot.Dimension
	// unit is the smallest amount that is allocated: a whole GPU, a thousandth of a CPU, or a byte.
	unit int64
	// surplus is the amount that has not been allocated yet.
	surplus int64
	kValue  float64
}

// share is a queue's part of the surplus.
type share struct {
	queue *Queue
	// unmet is the queue's demand beyond what it has got so far.
	unmet int64
	// weight is the queue's weight in the current round.
	weight int64
	// cut is the amount that the queue lost the last time its part was rounded down. It is zero if the queue's demand is met.
	cut fraction
}

// fraction represents the number whole + numerator/denominator.
type fraction struct{ whole, numerator, denominator int64 }

// divideSurplus first allocates whole units to the queues of each priority, starting with the highest. It then hands out what is left, one
// unit to each queue whose part was rounded down, even if the queue needs less than a unit.
func (v *division) divideSurplus(shares []share) {
	byPriority := func(a, b share) int { return cmp.Compare(b.queue.Priority, a.queue.Priority) }
	slices.SortStableFunc(shares, byPriority)
	for rest := shares; len(rest) > 0 && v.surplus > 0; {
		n := 1
		for n < len(rest) && byPriority(rest[0], rest[n]) == 0 {
			n++
		}
		if again := v.round(rest[:n]); !again {
			rest = rest[n:]
		}
	}
	if v.surplus == 0 {
		return
	}
	shares = slices.DeleteFunc(shares, func(s share) bool { return s.cut == fraction{} })
	slices.SortFunc(shares, func(a, b share) int {
		return cmp.Or(byPriority(a, b), cmp.Compare(b.cut.whole, a.cut.whole),
			compareProducts(b.cut.numerator, a.cut.denominator, a.cut.numerator, b.cut.denominator),
			a.queue.Created.Compare(b.queue.Created), cmp.Compare(a.queue.Name, b.queue.Name))
	})
	for k := range shares {
		v.give(&shares[k], min(v.unit, v.surplus))
	}
}

// round divides the surplus by weight among the queues with unmet demand. It reports whether one of them needed less
// than its part, which leaves more for the others.
func (v *division) round(shares []share) (again bool) {
	divided, weights := v.surplus, v.weigh(shares)
	for k := range shares {
		s := &shares[k]
		if s.unmet == 0 || s.weight == 0 {
			continue
		}
		part, rest := mulDiv(divided, s.weight, weights)
		if s.unmet <= part {
			again = again || s.unmet < part || rest > 0
			s.cut = fraction{}
			v.give(s, s.unmet)
			continue
		}
		if part%v.unit > 0 || rest > 0 {
			s.cut = fraction{part % v.unit, rest, weights}
		}
		v.give(s, part-part%v.unit)
	}
	return again
}

func (v *division) give(s *share, amount int64) {
	v.resource.Set(&s.queue.FairShare, v.resource.Of(s.queue.FairShare)+amount)
	s.unmet -= amount
	v.surplus -= amount
}

// compareProducts compares a*b with c*d for non-negative factors.
func compareProducts(a, b, c, d int64) int {
	high1, low1 := bits.Mul64(uint64(a), uint64(b)) //nolint:gosec // not negative
	high2, low2 := bits.Mul64(uint64(c), uint64(d)) //nolint:gosec // not negative
	return cmp.Or(cmp.Compare(high1, high2), cmp.Compare(low1, low2))
}

// mulDiv returns a*b/c and the remainder, without overflowing. It requires b <= c.
func mulDiv(a, b, c int64) (quotient, remainder int64) {
	high, low := bits.Mul64(uint64(a), uint64(b)) //nolint:gosec // not negative
	q, r := bits.Div64(high, low, uint64(c))      //nolint:gosec // positive
	return int64(q), int64(r)                     //nolint:gosec // at most a and c
}

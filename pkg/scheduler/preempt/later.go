package preempt

import "slices"

// The minimum runtime of a small borrower must not have a training within the quota stopped in its place. This file compares the victims
// that a gang could have now with those that it could have later.

// WorthWaitingFor returns the minimum runtime that keeps the preemptor from some later victims, if these take less of a quota than the
// present ones, and are no worse in the ranks before that. Otherwise it returns nil. None of the victims may have been evicted.
func (c Cluster) WorthWaitingFor(p Preemptor, later, present []*Victim) *Protection {
	then, now := c.costOfEvicting(p, later), c.costOfEvicting(p, present)
	if then[belowQuota] >= now[belowQuota] || slices.Compare(then[:belowQuota], now[:belowQuota]) > 0 {
		return nil
	}
	s := c.newSearch(p)
	for _, v := range later {
		if !v.IsUnused() && !s.hasRunLongEnough(v) {
			break
		}
	}
	return s.protected
}

// costOfEvicting returns what some victims would cost the preemptor. It changes nothing.
func (c Cluster) costOfEvicting(p Preemptor, victims []*Victim) cost {
	defer c.Journal.Rollback(c.Journal.Checkpoint())
	s := c.newSearch(p)
	s.reclaimsFirst = s.mayReclaimInstead()
	for _, v := range victims {
		s.evict(v)
	}
	return s.totalCost()
}

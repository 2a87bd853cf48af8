package reference

import (
	"slices"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

// This file checks that a team gets its quota before others borrow, and keeps it while it has borrowed work to give back.

// checkKeepsQuota reports a violation if the stop of a gang takes its team below its quota, although the team's borrowed work would have
// been enough.
func (d *decision) checkKeepsQuota(e eviction) {
	path := d.path(e.gang.queue)
	if e.relocates || len(path) == 0 || e.gang.queue == e.beneficiary.queue || len(e.gang.missing()) > 0 || d.isReclaimable(e.gang) {
		return
	}
	keepsQuota := func(leaving []*pod) bool {
		return d.usage(path[0], without(d.running, leaving)).gpu >= quotasOf(path[0]).gpu
	}
	if sum(e.pods).gpu == 0 || keepsQuota(d.leaving) {
		return
	}
	for _, other := range d.gangs {
		for _, v := range other.losses() {
			ranksNoHigher := other != e.gang && other.priority <= e.gang.priority && other.comesBack() && !d.mayCauseOutage(v)
			if !ranksNoHigher || !keepsQuota(slices.Concat(without(d.leaving, e.pods), v.pods)) || !d.mayTakeInstead(v, e) {
				continue
			}
			q := d.withoutEviction(e)
			q.staying = without(q.staying, v.pods)
			if p, ok := d.place(q); ok {
				d.violated(d.blame(LeastHarm, e.beneficiary, q), "a team is taken below its quota", "%s, but %s would do: %s", e, podNames(v.pods), p)
			}
		}
	}
}

// checkOwnerFirst reports a violation if a gang within its quota does not start, because a gang of another queue begins to borrow in its place.
func (d *decision) checkOwnerFirst(g *gang) {
	needed := amount{gpu: sum(g.missing()).gpu}
	if needed.gpu == 0 || len(d.leaving) > 0 || d.othersWait(g) || !d.lacksCapacity(g) {
		return
	}
	borrowing := only(d.bound, func(a assignment) bool {
		other := a.pod.role.gang
		mine, theirs := d.branches(g, other)
		afterwards := slices.Concat(d.running, d.bound.asRunning())
		isWithinQuota := !slices.ContainsFunc(mine, func(q *queuev2.Queue) bool { return !staysWithin(q, quotaOf, d.usage(q, afterwards), needed) })
		if len(mine) == 0 || len(theirs) == 0 || !isWithinQuota || sum(other.missing()).gpu == 0 || d.mayHaveClaim(other) {
			return false
		}
		rival, starting := theirs[len(theirs)-1], ofRoles(d.bound.asRunning(), other.roles)
		borrowsModel := len(starting) == len(other.missing()) && d.borrowsModel(rival, starting, slices.Concat(d.running, starting))
		return borrowsModel || d.isAboveQuota(rival, slices.Concat(d.running, other.missing()))
	})
	if len(borrowing) == 0 {
		return
	}
	q := question{pods: g.missing(), staying: slices.Concat(d.running, d.terminatingPods, placement(without(d.bound, borrowing)).asRunning())}
	q.allows = func(_ *pod, n *node) bool { return !n.booting && (!n.isBilled() || !d.hasScalingLimit(g)) }
	q.accepts = func(p placement) bool {
		starting := p.asRunning()
		return !slices.ContainsFunc(d.path(g.queue), func(own *queuev2.Queue) bool {
			return d.borrowsModel(own, starting, slices.Concat(q.staying, starting))
		})
	}
	if p, ok := d.place(q); ok {
		d.violated(InTurn, "a borrower goes before an owner", "%s could have started: %s", g, p)
	}
}

package reference

import "slices"

// checkSmallerLoss reports a violation if a whole gang is stopped, although its elastic pods or a victim that has to go before it would have
// been enough. A move stops a gang too, but leaves nobody waiting, so its alternative must also find a place for the other victim.
func (d *decision) checkSmallerLoss(e eviction) {
	if !e.stopsGang() || len(e.gang.missing()) > 0 || d.isReclaimable(e.gang) {
		return
	}
	for _, other := range d.gangs {
		for _, v := range other.losses() {
			rule := d.whyBefore(v, e)
			if rule == "" {
				continue
			}
			q := d.withoutEviction(e)
			q.staying = without(q.staying, v.pods)
			if e.relocates {
				q.pods = append(q.pods, v.pods...)
			}
			if p, ok := d.place(q); ok {
				d.violated(d.blame(LeastHarm, e.beneficiary, q), rule, "%s, but %s would do: %s", e, podNames(v.pods), p)
			}
		}
	}
}

// whyBefore returns the rule by which a victim has to go before the whole gang of an eviction. It is empty if there is none.
func (d *decision) whyBefore(v victim, e eviction) string {
	switch {
	case v.gang == e.gang && !v.stopsGang():
		return "a gang is stopped although its elastic pods are enough"
	case !d.mayTakeInstead(v, e):
		return ""
	case e.relocates && (!v.gang.comesBack() || !d.losesLess(v, e.victim)):
		return ""
	case d.breaksBudget(e.pods):
		return "a disruption budget is broken beside an unprotected victim"
	case v.gang.priority < e.gang.priority:
		return "a victim is stopped before one with a lower priority"
	case v.gang.priority == e.gang.priority && d.losesLess(v, e.victim):
		return "a victim is stopped before one that loses less"
	}
	return ""
}

// mayTakeInstead reports whether the beneficiary of an eviction could certainly take another victim of the same queue instead.
func (d *decision) mayTakeInstead(v victim, e eviction) bool {
	g := v.gang
	isUntouched := len(g.wanted()) == 0 && len(without(g.running(), d.leaving)) == len(g.running())
	if g.queue != e.gang.queue || !g.preemptible || !isUntouched || d.history.hasLostPods[g.key()] {
		return false
	}
	isTooYoung := func(p *pod) bool { return d.world.Now.Sub(p.boundAt()) < d.minRuntime(e.beneficiary, g) }
	if slices.ContainsFunc(v.pods, isTooYoung) || d.breaksBudget(slices.Concat(without(d.leaving, e.pods), v.pods)) {
		return false
	}
	victims := []victim{v}
	for _, other := range d.evictions {
		if other.gang != e.gang {
			victims = append(victims, other.victim)
		}
	}
	return d.mayEvict(e.beneficiary, e.beneficiary.wanted(), victims)
}

// losesLess reports whether a victim costs less than a whole gang by any reasonable price: it is elastic, or it is smaller, no older, and
// recovers at least as well.
func (d *decision) losesLess(v, whole victim) bool {
	activity := d.activityOf(whole.gang.name)
	if activity.RayIsIdle || activity.GPUsAreUnused || whole.gang.keepsWork || d.mayCauseOutage(v) {
		return false
	}
	small, large := sum(v.pods), sum(whole.pods)
	if !v.stopsGang() {
		return small.gpu <= large.gpu
	}
	isOlder := slices.ContainsFunc(whole.pods, func(p *pod) bool { return d.ageOf(v.pods) > d.world.Now.Sub(p.boundAt()) })
	return small.gpu < large.gpu && small.cpu <= large.cpu && !isOlder && (v.gang.comesBack() || !whole.gang.comesBack())
}

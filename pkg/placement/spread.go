package placement

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Whether a pod satisfies a topology spread depends on the nodes and pods that exist when it is scheduled. A search adds both in an order
// of its own, so its result is checked again in the order in which they will really appear.

// staysSpread reports whether the placements after the given number of changes will satisfy their topology spread constraints when the
// pods are bound. isSupplied says whether anything was evicted or bought for them.
func (p *placer) staysSpread(changes int, isSupplied bool) bool {
	if !slices.ContainsFunc(p.pods, isSpread) {
		return true
	}
	defer p.journal.Rollback(p.journal.Checkpoint())
	placed := p.PlacedSince(changes, p.pods[0].Gang)

	// The filters learn of an upcoming node only when it gets a pod. Pods that were placed without counting its domain would not fit once
	// it has booted, and the gang would evict or buy in vain.
	isUpcoming := func(c snapshot.PlannedChange) bool { return p.Find(c.Node).Availability >= Booting }
	if len(p.Upcoming) > 0 && (isSupplied || slices.ContainsFunc(placed, isUpcoming)) {
		p.takeOff(placed)
		p.showBootingNodes(p.pods[0])
		if !p.putBack(placed) {
			return false
		}
	}

	// A pod that its operator creates later has to fit beside the earlier pods, even if it was placed before them.
	byStage := func(a, b snapshot.PlannedChange) int { return cmp.Compare(stageOf(a.Pod), stageOf(b.Pod)) }
	if slices.IsSortedFunc(placed, byStage) {
		return true
	}
	later := slices.DeleteFunc(placed, func(c snapshot.PlannedChange) bool { return !c.Pod.Expected })
	slices.SortStableFunc(later, byStage)
	p.takeOff(later)
	return p.putBack(later)
}

// stageOf returns a higher number for a pod that is created later.
func stageOf(p *snapshot.Pod) int {
	switch {
	case p.Expected && p.Follows != "":
		return 2
	case p.Expected:
		return 1
	}
	return 0
}

// takeOff takes back some placements. Their nodes still count as domains.
func (p *placer) takeOff(placed []snapshot.PlannedChange) {
	for _, c := range slices.Backward(placed) {
		p.unplace(c.Pod, p.Find(c.Node), false)
	}
}

// showBootingNodes makes the filters count the domains of all booting nodes, by letting a pod without a node visit each of them.
func (p *placer) showBootingNodes(visitor *snapshot.Pod) {
	for _, n := range p.Upcoming {
		if n.Availability == Booting {
			p.change(snapshot.PlannedChange{Pod: visitor, Node: n.Node}, n, n.capacity)
			p.change(snapshot.PlannedChange{Pod: visitor}, n, n.capacity)
		}
	}
}

// putBack repeats some placements, and reports whether the filters accept them all. If they refuse a pod, a later one of the same stage may
// go first and lower the skew. The placements are left in the order in which they were accepted.
func (p *placer) putBack(placed []snapshot.PlannedChange) bool {
	for ; len(placed) > 0; placed = placed[1:] {
		k := slices.IndexFunc(placed, func(c snapshot.PlannedChange) bool { return stageOf(c.Pod) == stageOf(placed[0].Pod) && p.accepts(c) })
		if k < 0 || p.fail(p.put(placed[k].Pod, p.Find(placed[k].Node), &p.search)) {
			p.isContested = true
			return false
		}
		placed[0], placed[k] = placed[k], placed[0]
	}
	return true
}

// accepts reports whether the filters accept a placement as the next one.
func (p *placer) accepts(c snapshot.PlannedChange) bool {
	p.Evaluated++
	reason, err := p.filter(c.Pod, c.Node, true)
	return !p.fail(err) && reason == ""
}

func isSpread(p *snapshot.Pod) bool {
	return p.NeedsPerNodeCheck && p.Object != nil && len(p.Object.Spec.TopologySpreadConstraints) > 0
}

// AddsDomain reports whether some placed pods must be spread over a label, and a new node would be in a domain that has none of them. The
// template may be nil if nothing is known about the node.
func AddsDomain(template *snapshot.Node, placed []snapshot.PlannedChange) bool {
	isNew := func(c corev1.TopologySpreadConstraint) bool {
		return c.WhenUnsatisfiable == corev1.DoNotSchedule && !slices.ContainsFunc(placed, func(o snapshot.PlannedChange) bool {
			return c.TopologyKey != corev1.LabelHostname && o.Node.Object.Labels[c.TopologyKey] == template.Object.Labels[c.TopologyKey]
		})
	}
	return template != nil && slices.ContainsFunc(placed, func(c snapshot.PlannedChange) bool {
		return isSpread(c.Pod) && slices.ContainsFunc(c.Pod.Object.Spec.TopologySpreadConstraints, isNew)
	})
}

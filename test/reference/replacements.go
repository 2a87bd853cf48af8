package reference

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// This file judges the purchases and moves that replace a node.

func (n *node) isOutdated() bool { return n.instance != nil && !n.instance.OutdatedAt.IsZero() }

// isEnding reports whether a node goes whether it is replaced or not.
func (d *decision) isEnding(n *node) bool {
	seen := d.world.Decided().Node(n.name())
	return seen.Interruption != "" || !seen.DrainAt.IsZero()
}

func (d *decision) checkReplacements() {
	for _, step := range d.plan.Steps {
		switch s := step.(type) {
		case plan.CreateCapacityRequest:
			if s.Gang.Kind == "Node" && !d.maySucceed(s, d.node(s.Gang.Name)) {
				d.violated(NoWaste, "a node is replaced without a reason", "%s", s)
			}
		case plan.Evict:
			if g := d.gang(s.Gang); g != nil && s.Relocates && s.Beneficiary.Name == "" && len(g.missing()) == 0 {
				d.checkMove(s, victim{g, without(g.running(), without(g.running(), d.leaving))})
			}
		}
	}
}

// maySucceed reports whether a node has to go, whether a service returns from Spot, or whether a request has nodes that may cost less.
func (d *decision) maySucceed(r plan.CreateCapacityRequest, old *node) bool {
	isCheaper := func(g *simulate.Group) bool {
		return priceOf(g) < priceOf(old.group) || (isSpot(g) && !isSpot(old.group)) || len(g.Reservations) > 0
	}
	saves := slices.ContainsFunc(r.Purchases, func(part plan.RequestedNodes) bool { return isCheaper(d.world.Groups[part.Group]) })
	buysSpot := slices.ContainsFunc(r.Purchases, func(part plan.RequestedNodes) bool { return isSpot(d.world.Groups[part.Group]) })
	leavesSpot := isSpot(old.group) && !buysSpot && slices.ContainsFunc(d.gangs, func(g *gang) bool {
		return (g.isRayService() || g.isReplica()) && slices.ContainsFunc(g.running(), func(p *pod) bool { return p.node == old })
	})
	return !d.world.Config.Scheduling.KeepOutdatedNodes && (old.isOutdated() || leavesSpot || d.isEnding(old) || (old.isBilled() && saves))
}

// checkMove judges a move that no other gang waits for.
func (d *decision) checkMove(s plan.Evict, v victim) {
	for _, at := range s.Destinations {
		if n := d.node(at.Node.Name); n == nil || n.booting || !n.usable {
			d.violated(LeastHarm, "work is moved before its new node is usable", "%s", s)
		}
	}
	if d.breaksBudget(v.pods) {
		d.violated(Permitted, "a move exceeds a disruption budget", "%s", s)
	}
	g := v.gang
	if slices.ContainsFunc(v.pods, func(p *pod) bool { return d.isEnding(p.node) }) {
		return
	}
	losesOnlyTasks := !s.Whole && d.survivesLossOfWorkers(g)
	switch {
	case g.isRayService() || g.isReplica():
		if !d.keepsServing(g) {
			d.violated(Permitted, "a move takes down a service", "%s", s)
		}
	case !g.keepsWork && !losesOnlyTasks && d.world.Config.Scheduling.Consolidation == nil:
		d.violated(Permitted, "work is moved that does not survive it", "%s", s)
	}
}

// keepsServing reports whether the service of a gang has a replica that the plan leaves alone.
func (d *decision) keepsServing(g *gang) bool {
	if g.isRayService() {
		return len(without(g.roles[0].running, d.leaving)) == 1 && len(without(g.running(), d.leaving)) > 1
	}
	return slices.ContainsFunc(d.gangs, func(o *gang) bool { return o.workload == g.workload && d.staysWhole(o) })
}

func (d *decision) staysWhole(g *gang) bool {
	return len(g.missing()) == 0 && len(without(g.running(), d.leaving)) == len(g.running())
}

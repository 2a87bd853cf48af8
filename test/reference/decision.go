package reference

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	policyv1 "k8s.io/api/policy/v1"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// decision is a plan, translated into the reference's own types.
type decision struct {
	*cluster

	plan *plan.Plan
	// evictions has only the evictions that are made for another gang. leaving has the pods of all evictions.
	evictions []eviction
	leaving   []*pod
	// leftovers has the pods of finished workloads that are evicted for each gang.
	leftovers map[*gang][]*pod
	// restarting has the gangs that are evicted in order to start again elsewhere.
	restarting []*gang
	// bound has the pods that the plan binds.
	bound placement
}

type eviction struct {
	victim

	beneficiary *gang
	relocates   bool
	// isShared is true if the step does not say which of the pods leave for which of its beneficiaries.
	isShared bool
	// isResize is true if the step does not say whether the pods are only moved.
	isResize bool
}

func (e eviction) String() string { return fmt.Sprintf("%s for %s", podNames(e.pods), e.beneficiary) }

func newDecision(c *cluster, p *plan.Plan) *decision {
	d := &decision{cluster: c, plan: p, leftovers: map[*gang][]*pod{}}
	for _, step := range p.Steps {
		switch s := step.(type) {
		case plan.Evict:
			d.addEviction(s.Gang, s.Pods, eviction{relocates: s.Relocates}, s.Beneficiary)
			if g := c.gang(s.Gang); g != nil && s.Whole && s.Relocates && len(g.missing()) > 0 {
				d.restarting = append(d.restarting, g)
			}
		case plan.ResizeWorkerGroup:
			var pods []plan.PodRef
			for _, w := range s.RemovedWorkers {
				pods = append(pods, w.PodRef)
			}
			d.addEviction(s.Gang, pods, eviction{isResize: true}, s.Beneficiaries...)
		case plan.Suspend: // An idle gang is only suspended, and has no Evict step.
			if g, beneficiary := c.gang(s.Gang), c.gang(s.Beneficiary); s.Mode == snapshot.SuspendedIdle && g != nil && beneficiary != nil {
				d.leaving = append(d.leaving, g.running()...)
				// Other gangs may get the capacity of its elastic workers.
				d.evictions = append(d.evictions, eviction{victim: victim{g, g.running()}, beneficiary: beneficiary, isShared: true})
			}
		case plan.Bind:
			for _, a := range s.Assignments {
				if pod := c.pendingPod(a.UID); pod != nil {
					d.bound = append(d.bound, assignment{pod, c.node(a.Node), strings.Join(a.GPUGroups, ",")})
				}
			}
		}
	}
	return d
}

func (d *decision) addEviction(of snapshot.ObjectRef, refs []plan.PodRef, e eviction, beneficiaries ...snapshot.ObjectRef) {
	pods := slices.DeleteFunc(slices.Clone(d.running), func(p *pod) bool {
		return !slices.ContainsFunc(refs, func(ref plan.PodRef) bool { return ref.UID == string(p.object.UID) })
	})
	d.leaving = append(d.leaving, pods...)
	for _, b := range beneficiaries {
		if g, beneficiary := d.gang(of), d.gang(b); len(pods) > 0 && g != nil && beneficiary != nil {
			e.victim, e.beneficiary, e.isShared = victim{g, pods}, beneficiary, len(beneficiaries) > 1
			d.evictions = append(d.evictions, e)
		} else if g == nil {
			d.leftovers[beneficiary] = append(d.leftovers[beneficiary], pods...)
		}
	}
}

// isHolding reports whether the plan gives capacity to a gang, or keeps some for it.
func (d *decision) isHolding(g *gang) bool {
	status := g.statusIn(d.plan)
	if status == nil {
		return false
	}
	awaitsTerminating := status.Reason == plan.WaitingForQuota && status.Obstacle.Limit.Queue == ""
	keepsPlace := status.Reason == plan.BindRejected && len(g.running()) > 0
	return awaitsTerminating || keepsPlace || slices.Contains([]plan.Reason{
		plan.Running, plan.GangIncomplete, plan.WaitingForPreemption, plan.WaitingForNodes, plan.WaitingForVolumes,
	}, status.Reason) || slices.ContainsFunc(d.plan.Reservations, func(r plan.Reservation) bool { return g.is(r.Gang) })
}

// everythingHeld returns a question that asks for a place for all pods that the plan may be holding capacity for. A plan does not say how
// many elastic pods it holds capacity for, so all of them count. This can only make the reference find fewer faults.
//
// Gangs get capacity one after the other. A gang that starts chooses its nodes without considering the gangs behind it, just as if it had
// arrived a second earlier. The pods that the plan binds therefore keep their nodes and shared GPUs, and only waiting pods may be rearranged.
func (d *decision) everythingHeld() question {
	q := question{staying: without(d.running, d.leaving), chosenGPUs: d.bound}
	q.allows = func(p *pod, n *node) bool {
		if bound := d.nodeOf(p); bound != nil {
			return n == bound
		}
		return d.isOpenTo(p, n) && !d.mayPassOver(n, p) && !d.awaitsBind(n, p.role.gang)
	}
	for _, g := range d.gangs {
		isVictim := slices.ContainsFunc(g.running(), func(p *pod) bool { return slices.Contains(d.leaving, p) })
		if d.isHolding(g) && !isVictim {
			q.pods = append(q.pods, g.wanted()...)
		} else if slices.Contains(d.restarting, g) || len(g.running()) == 0 && d.wasMoved(g) {
			q.pods = append(q.pods, g.minimum()...)
		}
	}
	return q
}

// nodeOf returns the node to which the plan binds a pod, or nil if the plan does not bind the pod.
func (d *decision) nodeOf(p *pod) *node {
	if k := slices.IndexFunc(d.bound, func(a assignment) bool { return a.pod == p }); k >= 0 {
		return d.bound[k].node
	}
	return nil
}

// checkNecessary reports a violation if all gangs in the plan would get their capacity even without this eviction.
func (d *decision) checkNecessary(e eviction) {
	if d.stopsAnyway(e) {
		return
	}
	q := d.withoutEviction(e)
	if p, ok := d.place(q); ok {
		d.violated(d.blame(LeastHarm, e.beneficiary, q), "a victim is superfluous", "%s could stay: %s", podNames(e.pods), p)
	}
}

// withoutEviction is like everythingHeld, but the pods of one eviction stay.
func (d *decision) withoutEviction(e eviction) question {
	q := d.everythingHeld()
	q.staying = append(q.staying, e.pods...)
	if d.isPausing(e.gang) { // A partly bound gang could not stay without the place that is kept for its other pods.
		q.pods = append(q.pods, e.gang.missing()...)
	}
	allows := q.allows
	q.allows = func(p *pod, n *node) bool {
		return allows(p, n) && (p.role.gang != e.beneficiary || d.nodeOf(p) == n || !d.isKeptForAnother(n, e.beneficiary))
	}
	for _, other := range d.evictions {
		if other.relocates && other.gang != e.gang {
			q.pods = append(q.pods, other.pods...)
		}
	}
	return q
}

// checkRestarts reports a violation if a gang is restarted although it could stay where it is, or although its missing pods could have the
// place of its own elastic pods. In the second case, they may use only the nodes of those pods, because the plan may hold any other capacity
// for someone else.
func (d *decision) checkRestarts() {
	for _, g := range d.restarting {
		d.checkCouldStay(g)
		for _, v := range g.losses() {
			if len(v.pods) == len(g.running()) || d.mayBeProtected(g) {
				continue
			}
			q := question{pods: g.missing(), staying: without(d.running, v.pods), evicted: v.pods}
			q.allows = func(_ *pod, n *node) bool {
				return slices.ContainsFunc(v.pods, func(o *pod) bool { return o.node == n })
			}
			if p, ok := d.place(q); ok {
				d.violated(LeastHarm, "a gang is restarted although it could shrink", "%s without %s: %s", g, podNames(v.pods), p)
			}
		}
	}
}

// checkCouldStay reports a violation if all gangs in the plan would get their capacity even if a restarted gang kept its running pods.
func (d *decision) checkCouldStay(g *gang) {
	if slices.ContainsFunc(d.evictions, func(e eviction) bool { return e.gang == g }) {
		return
	}
	others := *d
	others.restarting = without(d.restarting, []*gang{g})
	q := others.everythingHeld()
	q.staying, q.pods = append(q.staying, g.running()...), append(q.pods, g.missing()...)
	for _, other := range d.evictions {
		// A resize does not say whether the workers are only moved. They may be if the gang has no right to preempt them.
		if other.relocates || len(other.pods) < len(other.gang.running()) && !d.mayEvict(g, g.missing(), []victim{other.victim}) {
			q.pods = append(q.pods, other.pods...)
		}
	}
	if p, ok := d.place(q); ok {
		d.violated(d.blame(LeastHarm, g, q), "a gang is restarted although it could stay", "%s: %s", g, p)
	}
}

// stopsAnyway reports whether other evictions take a gang below its minimum, so that the pods of this one could not stay either.
func (d *decision) stopsAnyway(e eviction) bool {
	others := without(d.leaving, e.pods)
	return slices.ContainsFunc(e.gang.roles, func(r *role) bool {
		return len(without(r.running, others)) < min(r.minimum, len(r.running))
	})
}

// checkEnough reports a violation if the beneficiary of an eviction still cannot start, or if pods that are evicted in order to move do not
// fit anywhere else.
func (d *decision) checkEnough(e eviction) {
	q := question{
		pods: e.beneficiary.missing(), staying: without(d.running, d.leaving), buyer: e.beneficiary, ignoresScalingLimits: true,
		allows: func(*pod, *node) bool { return true }, liftsGates: true, // Only pods that do not exist yet can have gates here.
		mayChangeModel: true,
	}
	if slices.Contains(d.restarting, e.beneficiary) {
		q.pods = e.beneficiary.minimum()
	}
	after := *d.cluster // The nodes that the victims leave empty can be terminated to make room within a scaling limit.
	after.running, after.isHopeful = q.staying, true
	_, ok := after.place(q)
	if !ok { // A booting node raises the skew of a spread, but the victims are gone before it registers.
		after.nodes = slices.DeleteFunc(slices.Clone(d.nodes), func(n *node) bool { return n.booting })
		_, ok = after.place(question{pods: q.pods, staying: q.staying, liftsGates: true, ignoresScalingLimits: true, mayChangeModel: true})
	}
	if !ok {
		d.violated(LeastHarm, "an eviction does not let its beneficiary start",
			"%s still has no place without %s", e.beneficiary, podNames(d.leaving))
		return
	}
	if !e.relocates {
		return
	}
	q.pods, q.buyer = append(q.pods, e.pods...), nil
	if _, ok := d.place(q); !ok {
		d.violated(LeastHarm, "moved pods have no other place", "%s do not fit beside %s", podNames(e.pods), e.beneficiary)
	}
}

// checkQuotaOfVictim reports a violation if a team within its quota loses work, although evicting from teams above their quotas would have
// been enough.
func (d *decision) checkQuotaOfVictim(e eviction) {
	isBorrower := func(g *gang) bool {
		path := d.path(g.queue)
		return len(path) > 0 && (d.isAboveQuota(path[0], d.running) || d.borrowsModel(path[0], g.running(), d.running))
	}
	if e.relocates || e.gang.queue == e.beneficiary.queue || isBorrower(e.gang) || d.isReclaimable(e.gang) {
		return
	}
	q := d.everythingHeld()
	q.staying = append(q.staying, e.pods...)
	sets := d.victimSets(e.beneficiary, e.beneficiary.wanted(), func(g *gang) bool {
		return isBorrower(g) && !d.mayBeProtected(g)
	})
	if w, ok := d.withEvictions(q, sets[1:]); ok {
		d.violated(d.blame(LeastHarm, e.beneficiary, q), "a team within its quota is evicted", "%s could stay: %s", podNames(e.pods), w)
	}
}

// mayBeProtected reports whether a waiting period may keep a gang from being evicted now.
func (c *cluster) mayBeProtected(g *gang) bool {
	for _, q := range c.path(g.queue) {
		if q.Spec.ReclaimMinRuntime != nil || q.Spec.PreemptMinRuntime != nil {
			return true
		}
	}
	return slices.ContainsFunc(store.List[*policyv1.PodDisruptionBudget](c.world.Objects),
		func(b *policyv1.PodDisruptionBudget) bool { return b.Namespace == g.namespace })
}

// isKeptForAnother reports whether an empty node is kept for a gang that has no place yet. That gang may have bought the node, or may have
// had it emptied in order to buy another one.
func (d *decision) isKeptForAnother(n *node, g *gang) bool {
	if n.instance == nil || slices.ContainsFunc(d.running, func(p *pod) bool { return p.node == n }) {
		return false
	}
	s := d.world.Decided()
	return slices.ContainsFunc(s.Gangs, func(o *snapshot.Gang) bool {
		other := d.gang(o.Ref())
		if other == nil || other == g || d.isHolding(other) {
			return false
		}
		return !o.VictimsEvictedAt.IsZero() || hasBought(s, o, n)
	})
}

// isPausing reports whether a gang is waiting after a refused bind.
func (d *decision) isPausing(g *gang) bool {
	s := d.world.Decided()
	return slices.ContainsFunc(s.Gangs, func(o *snapshot.Gang) bool { return g.is(o.Ref()) && s.Now.Before(o.StartBackoffUntil) })
}

// awaitsBind reports whether a node was bought for another gang that is pausing after a refused bind. The whole node is kept for that gang.
func (d *decision) awaitsBind(n *node, g *gang) bool {
	s := d.world.Decided()
	return n.instance != nil && slices.ContainsFunc(s.Gangs, func(o *snapshot.Gang) bool {
		return s.Now.Before(o.StartBackoffUntil) && !g.is(o.Ref()) && hasBought(s, o, n)
	})
}

// hasBought reports whether a node belongs to an open request of a gang.
func hasBought(s *snapshot.Snapshot, g *snapshot.Gang, n *node) bool {
	return slices.ContainsFunc(s.CapacityRequests, func(r *snapshot.CapacityRequest) bool {
		return r.Gang == g.ID && slices.ContainsFunc(r.Nodes, func(part snapshot.RequestedNodes) bool {
			return slices.Contains(part.Instances, n.instance.ID)
		})
	})
}

// checkPurchases reports a violation if nodes are bought for a gang that fits without them, or that does not fit even with them. It does
// not check purchases for buffers and warm minimums, which are not made for a gang.
func (d *decision) checkPurchases() {
	for _, step := range d.plan.Steps {
		request, _ := step.(plan.CreateCapacityRequest)
		g := d.gang(request.Gang)
		if g == nil {
			continue
		}
		d.checkPrice(g)
		d.checkTurns(g)
		d.checkBuysOneModel(g)
		q := d.everythingHeld()
		for _, e := range d.evictions {
			if e.relocates || len(e.pods) < len(e.gang.running()) { // A resize does not say whether the workers are only moved.
				q.pods = append(q.pods, without(e.pods, q.pods)...)
			}
		}
		allows := q.allows
		q.allows = func(p *pod, n *node) bool {
			return allows(p, n) && (p.role.gang != g || d.isAsGoodAsNew(n, p))
		}
		q.accepts = func(p placement) bool { return !g.mixesModels(p, q.staying) } // One model is a reason to buy.
		if p, ok := d.placeWithoutDearNodes(q, g, request); ok && len(g.wanted()) > 0 {
			d.violated(d.blame(NoWaste, g, q), "nodes are bought although the gang fits", "%s: %s", g, p)
		}
		if slices.ContainsFunc(d.world.Decided().NodeGroups, hasJustRefused(d.world.Now)) {
			continue // The gang may count on the purchases of others, which are postponed until its own has shown that the cloud delivers.
		}
		if _, ok := d.place(question{pods: g.minimum(), buyer: g, allows: func(*pod, *node) bool { return true }}); !ok {
			d.checkFitsWith(g, request)
		}
	}
}

// placeWithoutDearNodes is like place, but keeps a gang off each empty node that would be terminated, and that costs more than the nodes of
// its request. If the gang needs several empty nodes, they are compared with the request together.
func (d *decision) placeWithoutDearNodes(q question, g *gang, request plan.CreateCapacityRequest) (placement, bool) {
	bought := d.nodesOfRequest(request)
	found, ok := d.place(q)
	if !ok || totalPrice(d.dearNodesIn(found, bought, g)) <= totalPrice(bought) {
		return found, ok
	}
	allows := q.allows
	q.allows = func(p *pod, n *node) bool { return allows(p, n) && (p.role.gang != g || !d.isDear(n, bought)) }
	return d.place(q)
}

// isDear reports whether a node is empty, would be terminated, and costs more than one of some new nodes.
func (d *decision) isDear(n *node, bought []*simulate.Group) bool {
	wouldGo := n.isBilled() && !n.booting && d.isEmpty(n) && !d.mayStayAnyway(n)
	return wouldGo && slices.ContainsFunc(bought, func(g *simulate.Group) bool { return priceOf(g) < priceOf(n.group) })
}

// dearNodesIn returns the group of each dear node that a placement would keep running for some gangs.
func (d *decision) dearNodesIn(p placement, bought []*simulate.Group, gangs ...*gang) (kept []*simulate.Group) {
	for _, n := range d.nodes {
		isUsed := slices.ContainsFunc(p, func(a assignment) bool { return a.node == n && slices.Contains(gangs, a.pod.role.gang) })
		if isUsed && d.isDear(n, bought) {
			kept = append(kept, n.group)
		}
	}
	return kept
}

// isAsGoodAsNew reports whether a pod has no reason to prefer a new node to an existing one.
func (d *decision) isAsGoodAsNew(n *node, p *pod) bool {
	g := p.role.gang
	mayCostMore := g.runtime > 0 && p.needs.gpu > 0 && n.isBilled() // It would have to keep running until the gang ends.
	return !mayCostMore && !d.mayPassOver(n, p) && !d.isKeptForAnother(n, g) && !d.mayBeDenied(n, p)
}

// checkFitsWith reports a violation if a gang's minimum does not fit even in an empty cluster with the requested nodes added. The gang may
// count on the capacity that earlier gangs leave on their new nodes, but it need not foresee the nodes of later gangs. The plan does not
// say which gangs came first, so every combination of the other requests is tried.
func (d *decision) checkFitsWith(g *gang, request plan.CreateCapacityRequest) {
	combinations := [][]plan.RequestedNodes{request.Purchases}
	for _, step := range d.plan.Steps {
		if other, is := step.(plan.CreateCapacityRequest); is && other.Request != request.Request {
			for _, parts := range combinations {
				combinations = append(combinations, slices.Concat(parts, other.Purchases))
			}
		}
	}
	if !slices.ContainsFunc(combinations, func(parts []plan.RequestedNodes) bool { return d.fitsWith(g, parts) }) {
		d.violated(NoWaste, "nodes are bought for a gang that cannot run", "%s does not fit with %s", g, request.Nodes())
	}
}

func (d *decision) fitsWith(g *gang, parts []plan.RequestedNodes) bool {
	larger := *d.cluster
	larger.nodes = slices.Clone(d.nodes)
	for at, part := range parts {
		group := d.world.Groups[part.Group]
		for k := range part.Count {
			n := templateNode(group, cmp.Or(part.Zone, group.Zone), fmt.Sprintf("requested-%d-%d", at, k))
			n.booting, n.mayHaveAnyDriver = true, !d.hasUsableNode(group)
			larger.nodes = append(larger.nodes, n)
		}
	}
	// Pods that do not exist yet may lose their gates as soon as they are created.
	q := question{pods: g.minimum(), allows: func(*pod, *node) bool { return true }, liftsGates: true, ignoresScalingLimits: true}
	if _, ok := larger.place(q); ok {
		return true
	}
	// Its running pods may be on a node that takes no new ones, and a spread or an affinity may depend on the pods of other gangs.
	q.pods = g.missing()
	return slices.ContainsFunc([][]*pod{g.running(), d.running}, func(staying []*pod) bool {
		q.staying = staying
		_, ok := larger.place(q)
		return ok
	})
}

// checkBinds reports a violation if an empty, billed node gets work although there is room on nodes that are paid for anyway.
func (d *decision) checkBinds() {
	for _, a := range d.bound {
		if a.node == nil || a.pod.needs.gpu == 0 || !d.couldBeTerminated(a.node) || a.pod.role.gang.needsRoomToGrow() {
			continue
		}
		q := d.everythingHeld()
		q.staying = slices.Concat(d.running, d.terminatingPods) // A gang need not wait for them.
		q.allows = func(p *pod, n *node) bool {
			if d.nodeOf(p) == nil && d.couldBeTerminated(n) { // Nothing is gained if a waiting pod keeps such a node running instead.
				return false
			}
			if d.nodeOf(p) == nil && p.role.gang == a.pod.role.gang && p.needs.gpu > 0 && n.zone() != a.node.zone() {
				return false // The gang's later pods prefer the same zone too.
			}
			if d.nodeOf(p) != a.node || p.role.gang != a.pod.role.gang {
				return cmp.Or(d.nodeOf(p), n) == n && !n.booting
			}
			// A gang prefers a single zone, and a pod without GPUs should not move to another GPU node.
			isAsGood := n.zone() == a.node.zone() && (p.needs.gpu > 0 || n.capacity.gpu == 0)
			return n != a.node && !n.booting && !n.isBilled() && isAsGood && !d.hasRefusedBind(n) && !d.awaitsBind(n, p.role.gang)
		}
		q.accepts = func(p placement) bool { return !a.pod.role.gang.mixesModels(p, q.staying) }
		if p, ok := d.place(q); ok {
			d.violated(d.blame(NoWaste, a.pod.role.gang, q), "a billed node is used before capacity that is paid for",
				"%s could stay empty: %s", a.node.name(), p)
		}
	}
}

// hasRefusedBind reports whether the API server has recently rejected a binding to a node, so that any other node is better.
func (d *decision) hasRefusedBind(n *node) bool {
	seen := d.world.Decided().Node(n.name())
	return seen != nil && seen.RefusedBind
}

// couldBeTerminated reports whether a node is billed, empty and not needed for a minimum, a buffer or an open request.
func (d *decision) couldBeTerminated(n *node) bool {
	return n.isBilled() && len(d.plan.Buffers) == 0 && len(d.world.OpenRequests()) == 0 && !slices.Contains(d.keptNodes(placesOf(d.running)), n)
}

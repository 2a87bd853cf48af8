package scheduler

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// mayStopWork reports whether unfinished work may be evicted for an item now.
func (d *decision) mayStopWork(item *queue.Item) bool {
	g := item.Gang
	// An idle gang does not evict in order to grow, because its victims could take the GPUs back at once.
	if item.Unit != nil && (g.Ray.NeedsAllPodsToStart || slices.Contains(d.reclaimable, g)) || !d.mayEvict(item) {
		return false
	}
	if d.awaitsLimitCorrection(item) {
		return false
	}
	return g.VictimsEvictedAt.IsZero() || len(d.outcome(g).Bind) > 0 ||
		d.hasPassed(g.VictimsEvictedAt.Add(preempt.RetryPause))
}

// mayEvict reports whether anything at all may be evicted for an item now.
func (d *decision) mayEvict(item *queue.Item) bool {
	g := item.Gang
	if len(d.victims.ByGang) == 0 || !g.MayPreempt || d.outOfBudget() {
		return false
	}
	if g.PreemptionDelay > 0 && !d.hasPassed(g.WaitingSince().Add(g.PreemptionDelay)) {
		return false
	}
	return item.Pods[0].DeviceError == "" // With a device error, the pod fits on no node, whatever is evicted.
}

// preemptorOf converts an item into the input of the search for victims.
func preemptorOf(item *queue.Item, search placement.Search) preempt.Preemptor {
	search.Gang = item.Gang
	return preempt.Preemptor{Gang: item.Gang, Pods: item.Pods, Request: item.Request, Search: search}
}

// evict places an item's pods on capacity that is freed by evicting other pods. It first tries to relocate victims that fit elsewhere, and
// only then preempts.
func (d *decision) evict(item *queue.Item) facts.Result {
	if !d.mayStopWork(item) {
		return facts.Result{}
	}
	before, p := d.victims.Evicted, preemptorOf(item, placement.Search{UpTo: placement.Terminating})
	p.Victims = preempt.Movable
	victims, _, err := d.preemption.Evict(p)
	var protected *preempt.Protection
	if victims == nil && err == nil {
		p.Victims = preempt.Permitted
		victims, protected, err = d.preemption.Evict(p)
	}
	switch {
	case err != nil:
		return failure(err)
	case victims == nil || d.evictsTooMany(before):
		return facts.Result{Protected: protected}
	}
	d.recordEvictions(item.Gang, item, victims, p.Victims == preempt.Movable)
	return facts.Result{Reason: plan.WaitingForPreemption, Holds: true, Victims: victims, Relocated: p.Victims == preempt.Movable}
}

// evictUnused returns the strategy that places an item's pods with the help of unused victims, on capacity up to some availability.
func (d *decision) evictUnused(upTo placement.Availability) strategy {
	return func(item *queue.Item) facts.Result {
		if !d.preemption.HasUnused() || !d.mayEvict(item) {
			return facts.Result{}
		}
		g, before, changes := item.Gang, d.victims.Evicted, len(d.nodes.Changes)
		var victims []*preempt.Victim
		var err error
		evict := func(s placement.Search) (bool, error) {
			p := preemptorOf(item, s)
			p.Victims = preempt.Unused
			victims, _, err = d.preemption.Evict(p)
			return victims != nil, err
		}
		if upTo < placement.Purchased {
			_, err = evict(placement.Search{UpTo: upTo})
		} else if d.market != nil && !d.failed[g.ID] && (d.purchases[g.ID] == nil || !d.hasUnusedNodeFor(item)) {
			err = d.purchaseOf(g).AddWith(item.Pods, evict)
		}
		switch {
		case err != nil:
			return failure(err)
		case victims == nil || d.evictsTooMany(before) || d.spoilsExchange(g):
			return facts.Result{}
		case !d.needsNewNodes(item):
			d.recordEvictions(g, item, victims, false)
			return facts.Result{Reason: plan.WaitingForPreemption, Holds: true, Victims: victims}
		}
		found := facts.Result{Reason: plan.WaitingForNodes, Holds: true, ETA: d.readyAt(d.nodes.Changes[changes:])}
		if upTo == placement.Purchased {
			found = d.awaitPurchase(item)
		}
		if !found.Holds {
			return found
		}
		if slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return v.Idle }) {
			return d.evictLater(found, victims) // An idle gang loses nothing if the cloud refuses the nodes.
		}
		d.recordEvictions(g, nil, victims, false)
		found.Victims = victims
		return found
	}
}

// firstOf returns the strategy that tries b if a finds no capacity.
func (d *decision) firstOf(a, b strategy) strategy {
	return func(item *queue.Item) facts.Result {
		checkpoint := d.journal.Checkpoint()
		if found := a(item); found.Holds || found.Err != nil {
			return found
		}
		d.journal.Rollback(checkpoint)
		return b(item)
	}
}

// buyToEvict is for pods that need both new nodes and victims. It only buys. The victims keep working while the nodes
// boot, and lose nothing if the cloud refuses them. A later decision evicts when the nodes are usable.
func (d *decision) buyToEvict(item *queue.Item) facts.Result {
	g := item.Gang
	if d.market == nil || d.failed[g.ID] || !d.mayStopWork(item) {
		return facts.Result{}
	}
	if d.purchases[g.ID] != nil {
		return d.awaitToEvict(item)
	}
	checkpoint := d.journal.Checkpoint()
	switch victims, err := d.victimsBeside(d.purchaseOf(g), item); {
	case err != nil:
		return failure(err)
	case victims != nil:
		return d.evictLater(d.awaitPurchase(item), victims)
	}
	d.journal.Rollback(checkpoint)
	// The cloud may be the only obstacle. The status should then say so, and the gang has to be tried again when the back-off ends.
	if trial := d.trialPurchase(g); trial.IgnoreBackoffs() {
		victims, _ := d.victimsBeside(trial, item)
		orders, _ := trial.Orders()
		if k := slices.IndexFunc(orders, func(o scaling.Order) bool { return o.Backoff.Active() }); k >= 0 && victims != nil {
			return d.awaitCloud(&scaling.Unavailable{Pod: item.Pods[slices.IndexFunc(item.Pods, d.isOnNewNode)], Offer: &orders[k].Offer})
		}
	}
	return facts.Result{}
}

// awaitToEvict holds the capacity and the quota of pods that have already bought their nodes, and will evict when these are usable.
// Otherwise, the next gang would count on the same victims, and buy nodes as well.
func (d *decision) awaitToEvict(item *queue.Item) facts.Result {
	victims, _, err := d.preemption.Evict(preemptorOf(item, placement.Search{UpTo: placement.Booting}))
	switch {
	case err != nil:
		return failure(err)
	case victims == nil || !d.needsNewNodes(item):
		return facts.Result{}
	}
	progress := d.purchases[item.Gang.ID]
	return d.evictLater(facts.Result{Reason: plan.WaitingForNodes, Holds: true, Progress: progress, ETA: progress.ETA}, victims)
}

// victimsBeside places an item's pods on both new nodes and the capacity of victims, and returns the victims. It returns nil unless the
// pods need both. The caller must then roll back.
func (d *decision) victimsBeside(p *scaling.Purchase, item *queue.Item) (victims []*preempt.Victim, err error) {
	if len(d.nodes.Upcoming) == 0 && !p.CanBuyAny() {
		return nil, nil
	}
	checkpoint := d.journal.Checkpoint()
	search := func() {
		d.journal.Rollback(checkpoint)
		err = p.AddWith(item.Pods, func(s placement.Search) (ok bool, err error) {
			victims, _, err = d.preemption.Evict(preemptorOf(item, s))
			return victims != nil, err
		})
	}
	// The new nodes raise the fair share of other queues too. If that took away the right to the victims, the nodes would be bought in
	// vain, terminated, and bought again.
	if search(); slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return v.Gang.Queue != item.Gang.Queue }) {
		d.queues.WithMore(d.nodes.Purchased(), search)
	}
	if err != nil || !d.needsNewNodes(item) {
		return nil, err
	}
	return victims, nil
}

// evictLater takes back the evictions for an item that has to wait for nodes. A later decision finds the victims again.
func (d *decision) evictLater(result facts.Result, victims []*preempt.Victim) facts.Result {
	for _, v := range victims {
		d.preemption.Spare(v)
	}
	result.LaterVictims = victims
	return result
}

// needsNewNodes reports whether some pods of an item have been placed on nodes that are not usable yet.
func (d *decision) needsNewNodes(item *queue.Item) bool {
	return slices.ContainsFunc(item.Pods, d.isOnNewNode)
}

func (d *decision) isOnNewNode(p *snapshot.Pod) bool {
	n := d.nodes.NodeOf(p)
	return n != nil && n.Availability >= placement.Booting
}

// evictsTooMany reports whether the decision has exceeded its limit on evictions. before is the number of pods that had been evicted before
// the current preemptor. The first preemptor is exempt from the limit, because a large gang could never start otherwise.
func (d *decision) evictsTooMany(before int) bool {
	most := d.snapshot.Limits.MaxEvictions
	return most > 0 && before > 0 && d.victims.Evicted > most
}

// recordEvictions records the victims that are evicted for a gang. placed is the item that takes their place. It is nil if the item also
// depends on other capacity, such as new nodes, and spareVictims then leaves these evictions alone.
func (d *decision) recordEvictions(g *gang.Info, placed *queue.Item, victims []*preempt.Victim, relocated bool) {
	clear(d.unschedulable) // The victims may leave more capacity than the preemptor needs.
	before := len(d.evictions)
	d.journal.Record(func() { d.evictions = d.evictions[:before] })
	forPreemptor := explain.ForPreemptor(g, relocated)
	for _, v := range victims {
		reason := forPreemptor
		switch {
		case v.Idle:
			reason = explain.BecauseIdle(g)
		case v.Gang.End != nil:
			reason = explain.AfterFinishing(g)
		}
		d.evictions = append(d.evictions, facts.Eviction{Victim: v, Beneficiary: g, Item: placed, Relocates: relocated, Reason: reason})
	}
}

// evictInterrupted evicts the pods from nodes whose instance is about to be interrupted, so that their gangs get other capacity while the
// work can still be saved. It also evicts the users of shared GPUs that the kubelet may allocate to other pods. Pods of other schedulers
// are left alone.
func (d *decision) evictInterrupted() {
	for _, n := range d.nodes.Notable {
		if n.Interruption != "" || len(n.UnheldGPUs) > 0 {
			d.evictInterruptedFrom(n)
		}
	}
}

func (d *decision) evictInterruptedFrom(n *snapshot.Node) {
	defer n.BlamePanic()
	isUnheld := func(group string) bool { return slices.Contains(n.UnheldGPUs, group) }
	hasToLeave := func(p *snapshot.Pod) bool {
		return p.Node == n.Name && (n.Interruption != "" || slices.ContainsFunc(p.Sharing.Groups, isUnheld))
	}
	for _, p := range n.Pods {
		g := d.gangs[p.Gang]
		if g == nil || p.Terminating || d.victims.IsEvicted(p) || !hasToLeave(p) {
			continue
		}
		if victim := d.preemption.EvictChosen(g, hasToLeave); victim != nil {
			d.evictions = append(d.evictions, facts.Eviction{
				Victim:      victim,
				Interrupted: true,
				Reason:      explain.Interrupted(g, n),
			})
		}
	}
}

// evictionSteps returns one eviction step for each combination of victim gang, beneficiary and kind of eviction. A workload that can be
// suspended is suspended first, so that its pods are not replaced. removed has the UIDs of the workers that a resize removes by name, which
// also keeps them from being replaced. These workers are not evicted as well.
func (d *decision) evictionSteps(removed map[string]bool) (steps []plan.Step) {
	type cause struct {
		victim, beneficiary *gang.Info
		relocates           bool
	}
	evictions := make([]plan.Evict, 0, len(d.evictions))
	index := make(map[cause]int, len(d.evictions))
	for _, e := range d.evictions {
		if e.Idle { // Idle gangs are never evicted. Their elastic workers are removed by a resize, which Ray may refuse.
			if e.Whole {
				steps = append(steps, suspensionOfIdle(e))
			}
			continue
		}
		step := plan.Evict{Gang: e.Gang.Ref(), Queue: e.Gang.Queue, Relocates: e.Relocates, Reason: e.Reason}
		if e.Beneficiary != nil {
			step.Beneficiary = e.Beneficiary.Ref()
		}
		key := cause{e.Gang, e.Beneficiary, e.Relocates}
		k, known := index[key]
		if !known {
			k = len(evictions)
			index[key] = k
			evictions = append(evictions, step)
		}
		evictions[k].Whole = evictions[k].Whole || e.Whole
		evictions[k].Destinations = append(evictions[k].Destinations, d.destinationsOf(e)...)
		// With Ray's autoscaler, there is no resize that would drain the workers, so the eviction has to drain them. A non-preemptible
		// beneficiary does not wait for that drain.
		drains := e.Interrupted || e.Gang.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay && !e.Whole &&
			(e.Beneficiary == nil || !e.Beneficiary.NonPreemptible)
		for _, p := range e.Pods {
			if removed[p.UID] {
				continue
			}
			evictions[k].Pods = append(evictions[k].Pods, plan.RefOfPod(p))
			evictions[k].IgnoresBudgets = evictions[k].IgnoresBudgets || d.victims.ExceedsBudget(p)
			if drains && p.RayNode != nil && e.Gang.Group(p.Group).Workers != nil {
				evictions[k].Cluster, evictions[k].Deadline = e.Gang.Ray.Cluster, d.now.Add(scaling.PreemptGrace)
				evictions[k].Drained = append(evictions[k].Drained, plan.RemovedWorker{
					PodRef:  plan.RefOfPod(p),
					Bound:   true,
					RayNode: p.RayNode.ID,
					Drain:   plan.DrainPreempt,
				})
			}
		}
	}
	for _, e := range evictions {
		if object := d.gangs[e.Gang.GangID()].Ray.Suspendable; e.Whole && object.UID != "" {
			steps = append(steps, plan.Suspend{
				Gang:        e.Gang,
				Object:      object,
				Mode:        snapshot.SuspendedByPreemption,
				Beneficiary: e.Beneficiary,
				Reason:      e.Reason,
			})
		}
		if len(e.Pods) > 0 {
			steps = append(steps, e)
		}
	}
	return steps
}

// destinationsOf returns where the decision has placed the pods of a victim that it moves.
func (d *decision) destinationsOf(e facts.Eviction) (places []snapshot.Destination) {
	for _, p := range slices.Concat(e.Pods, e.Successors) {
		if n := d.nodes.NodeOf(p); n != nil {
			places = append(places, snapshot.Destination{Group: p.Group, Node: n.Name})
		}
	}
	return places
}

// preemptionDelay returns how long a gang waits for nodes before it evicts others, or 0 if its queue sets no delay.
func (d *decision) preemptionDelay(g *gang.Info) time.Duration {
	limits := scaling.LimitsOf(d.snapshot, d.queues.ByName[g.Queue].Path)
	if g.NonPreemptible || limits == nil {
		return 0
	}
	return limits.PreemptionDelay
}

// prefersNodes reports whether a gang evicts other work only if no nodes are on their way for it and none can be bought, or if evicting is
// cheaper (see orEvict). This is the default for preemptible gangs, because new nodes cost the same no matter who gets them, whereas an
// eviction destroys work.
func (d *decision) prefersNodes(g *gang.Info) bool {
	if g.NonPreemptible || g.HasPreemptionDelay {
		return false
	}
	limits := scaling.LimitsOf(d.snapshot, d.queues.ByName[g.Queue].Path)
	return limits == nil || limits.PreemptionDelay == 0 && !limits.NoPreemptionDelay
}

// triesOtherNodes reports whether a gang whose purchase has just failed should hold off evicting in this decision. Only the next decision
// knows whether other nodes can be bought. The gang holds off only once, because it could otherwise alternate between two broken node
// groups forever.
func (d *decision) triesOtherNodes(g *gang.Info) bool {
	return d.failed[g.ID] && d.prefersNodes(g) && !d.hasFailedPurchase(g, d.now.Add(-sameAttempt))
}

// sameAttempt is the window within which failed purchases count as one attempt. A growing gang makes several purchases in a short time.
const sameAttempt = 5 * time.Minute

// hasFailedPurchase reports whether a purchase for a gang's pods failed after the gang began to wait, and no later than the given time.
func (d *decision) hasFailedPurchase(g *gang.Info, until time.Time) bool {
	return slices.ContainsFunc(d.snapshot.NodeGroups, func(group *snapshot.NodeGroup) bool {
		return slices.ContainsFunc(group.FailedPodSets, func(f snapshot.FailedPodSet) bool {
			return f.PodSetHash == g.PodSetHash && f.Last.After(g.WaitingSince()) && !f.Last.After(until)
		})
	})
}

// evictsFirst reports whether a gang tries to evict other work before it waits for nodes or buys them.
//
// With a preemptionDelay, the gang must have waited for that long. In addition, it must already have tried a purchase, or the booting nodes
// that it has a claim to must be late. A gang that has merely lost the nodes it counted on to other gangs buys its own nodes first.
func (d *decision) evictsFirst(g *gang.Info) bool {
	delay := d.preemptionDelay(g)
	if delay == 0 {
		return !d.prefersNodes(g)
	}
	if !d.hasPassed(g.WaitingSince().Add(delay)) {
		return false
	}
	return g.PurchaseAttempts > 0 ||
		g.HasReservation && slices.ContainsFunc(d.nodes.Upcoming, func(n *placement.Node) bool {
			return d.isLate(n, delay)
		})
}

// isLate reports whether a node has been booting for longer than the given delay.
func (d *decision) isLate(n *placement.Node, delay time.Duration) bool {
	g := d.snapshot.NodeGroup(n.Group)
	return n.Availability == placement.Booting && g != nil && d.hasPassed(n.ReadyAt.Add(delay-g.ExpectedBootTime))
}

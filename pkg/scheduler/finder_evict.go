package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// evict places an item's pods with the help of victims. If the pods also need new nodes, the victims keep working while these boot, and
// lose nothing if the cloud refuses them. Their capacity is held all the same, so that the next gang does not count on it.
func (fi *finder) evict(item *queue.Item, w way) facts.Result {
	g, checkpoint, changes, before := item.Gang, fi.journal.Checkpoint(), len(fi.nodes.Changes), fi.victims.Evicted
	buys, relocates := w.upTo == placement.Purchased, w.victims == preempt.Movable
	var victims []*preempt.Victim
	var protected *preempt.Protection
	var err error
	if !buys {
		p := preemptorOf(item, placement.Search{UpTo: w.upTo})
		p.Victims, p.IsGentle = w.victims, w.gentle
		victims, protected, err = fi.preemption.Evict(p)
	} else if !fi.hasUnusedNodeFor(item) {
		victims, err = fi.victimsBeside(fi.purchaseOf(g), item, w.victims)
	}
	switch {
	case err != nil:
		return failure(err)
	case victims == nil && buys && w.stopsWork():
		fi.journal.Rollback(checkpoint)
		return fi.awaitCloudToEvict(item)
	case victims == nil && w.upTo == placement.Terminating && !relocates && !w.gentle:
		return facts.Result{Protected: protected}
	case victims == nil:
		return facts.Result{}
	}
	found, placed := facts.Result{Reason: plan.WaitingForPreemption, Holds: true, Relocated: relocates}, item
	if w.upTo >= placement.Booting {
		found, placed = fi.awaitNewNodes(item, w, changes), nil
		if found.Holds && slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return !v.Gang.IsAbandoned() }) {
			return fi.evictLater(found, victims)
		}
	}
	if !found.Holds || fi.evictsTooMany(before) {
		return facts.Result{}
	}
	fi.recordEvictions(g, placed, victims, relocates)
	found.Victims = victims
	return found
}

// awaitNewNodes returns the result for an item that was placed beside victims after the given number of changes. It holds nothing if the
// item needs no new node, because that is another way.
func (fi *finder) awaitNewNodes(item *queue.Item, w way, changes int) facts.Result {
	switch {
	case !fi.needsNewNodes(item):
		return facts.Result{}
	case w.upTo == placement.Purchased:
		return fi.awaitPurchase(item)
	}
	return facts.Result{Reason: plan.WaitingForNodes, Holds: true, ETA: fi.readyAt(fi.nodes.Changes[changes:])}
}

// awaitCloudToEvict finds out whether the cloud is the only obstacle for pods that need both new nodes and victims. The status should then
// say so, and the gang has to be tried again when the back-off ends.
func (fi *finder) awaitCloudToEvict(item *queue.Item) facts.Result {
	trial := fi.trialPurchase(item.Gang)
	if !trial.IgnoreBackoffs() {
		return facts.Result{}
	}
	victims, _ := fi.victimsBeside(trial, item, preempt.Permitted)
	orders, _ := trial.Orders()
	k := slices.IndexFunc(orders, func(o scaling.Order) bool { return o.Backoff.Active() })
	if k < 0 || victims == nil {
		return facts.Result{}
	}
	return fi.awaitCloud(&scaling.Unavailable{Pod: item.Pods[slices.IndexFunc(item.Pods, fi.isOnNewNode)], Offer: &orders[k].Offer})
}

// victimsBeside places an item's pods on both new nodes and the capacity of victims, and returns the victims. It returns nil unless the
// pods need both. The caller must then roll back.
func (fi *finder) victimsBeside(p *scaling.Purchase, item *queue.Item, kind preempt.Kind) (victims []*preempt.Victim, err error) {
	if len(fi.nodes.Upcoming) == 0 && !p.CanBuyAny() {
		return nil, nil
	}
	checkpoint := fi.journal.Checkpoint()
	search := func() {
		fi.journal.Rollback(checkpoint)
		err = p.AddWith(item.Pods, func(s placement.Search) (ok bool, err error) {
			preemptor := preemptorOf(item, s)
			preemptor.Victims = kind
			victims, _, err = fi.preemption.Evict(preemptor)
			return victims != nil, err
		})
	}
	search()
	// The new nodes raise the fair share of other queues too. If that took away the right to the victims, the nodes would be bought in
	// vain, terminated, and bought again.
	if slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return v.Gang.Queue != item.Gang.Queue }) {
		fi.queues.WithMore(fi.nodes.Purchased(), search)
	}
	if err != nil || !fi.needsNewNodes(item) {
		return nil, err
	}
	return victims, nil
}

// preemptorOf converts an item into the input of the search for victims.
func preemptorOf(item *queue.Item, search placement.Search) preempt.Preemptor {
	search.Gang = item.Gang
	return preempt.Preemptor{Gang: item.Gang, Pods: item.Pods, Request: item.Request, Search: search}
}

// evictLater takes back the evictions for an item that has to wait for nodes. A later decision finds the victims again.
func (fi *finder) evictLater(result facts.Result, victims []*preempt.Victim) facts.Result {
	for _, v := range victims {
		fi.preemption.Spare(v)
	}
	result.LaterVictims = victims
	return result
}

// needsNewNodes reports whether some pods of an item have been placed on nodes that are not usable yet.
func (fi *finder) needsNewNodes(item *queue.Item) bool {
	return slices.ContainsFunc(item.Pods, fi.isOnNewNode)
}

func (fi *finder) isOnNewNode(p *snapshot.Pod) bool {
	n := fi.nodes.NodeOf(p)
	return n != nil && n.Availability >= placement.Booting
}

// evictsTooMany reports whether the decision has exceeded its limit on evictions. before is the number of pods that had been evicted before
// the current preemptor. The first preemptor is exempt from the limit, because a large gang could never start otherwise.
func (fi *finder) evictsTooMany(before int) bool {
	most := fi.snapshot.Scheduling.MaxEvictions
	return most > 0 && before > 0 && fi.victims.Evicted > most
}

// recordEvictions records the victims that are evicted for a gang. placed is the item that takes their place. It is nil if the item also
// depends on other capacity, such as new nodes, and improve then leaves these evictions alone.
func (fi *finder) recordEvictions(g *gang.Info, placed *queue.Item, victims []*preempt.Victim, relocated bool) {
	before := len(fi.evictions)
	fi.journal.Record(func() { fi.evictions = fi.evictions[:before] })
	var reason message.Text
	var last snapshot.Ground
	for k, v := range victims {
		ground := fi.preemption.GroundOf(v, g, relocated)
		if k == 0 || ground != last { // A large gang may have thousands of victims with the same reason.
			reason, last = explain.ForPreemptor(g, ground), ground
		}
		fi.evictions = append(fi.evictions, facts.Eviction{Victim: v, Beneficiary: g, Item: placed, Relocates: relocated, Reason: reason, Ground: ground})
	}
}

// evictOwnElastic places the missing pods of a gang's minimum on the capacity of its own elastic pods.
func (fi *finder) evictOwnElastic(item *queue.Item) facts.Result {
	before := fi.victims.Evicted
	victims := fi.preemption.EvictElastic(item.Gang)
	if len(victims) == 0 || fi.queues.Exceeded(item.Gang, item.Request, queue.Allocated) != nil {
		return facts.Result{}
	}
	found := fi.place(item, placement.Search{UpTo: placement.Terminating})
	if !found.Holds {
		return found
	}
	victims, err := fi.preemption.Needed(preemptorOf(item, placement.Search{UpTo: placement.Terminating}), victims)
	if err != nil || len(victims) == 0 || fi.evictsTooMany(before) {
		return facts.Result{} // The next decision tries again.
	}
	evictions := len(fi.evictions)
	fi.journal.Record(func() { fi.evictions = fi.evictions[:evictions] })
	for _, v := range victims {
		fi.evictions = append(fi.evictions, facts.Eviction{Victim: v, Reason: explain.ForOwnMinimum()})
	}
	found.Victims = victims
	return found
}

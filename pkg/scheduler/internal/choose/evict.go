package choose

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
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// evict places an item's pods with the help of victims. If the pods also need new nodes, the victims keep working while these boot, and
// lose nothing if the cloud refuses them. Their capacity is held all the same, so that the next gang does not count on it.
func (fi *Finder) evict(item *queue.Item, w rules.Way) facts.Result {
	g, checkpoint, changes, before := item.Gang, fi.Journal.Checkpoint(), len(fi.Nodes.Changes), fi.Victims.Evicted
	buys, relocates := w.UpTo == placement.Purchased, w.Victims == preempt.Movable
	var victims []*preempt.Victim
	var protected *preempt.Protection
	var err error
	if !buys {
		p := preemptorOf(item, placement.Search{UpTo: w.UpTo, IsHopeless: fi.isBeyondAllWays(item)})
		p.Victims, p.IsGentle = w.Victims, w.Gentle
		victims, protected, err = fi.victimsFor(item, p)
		if victims == nil && protected != nil && protected.IsCoveredByQuota && fi.sharesFullLimit(item, protected.Gang) {
			p.NeedsRoom = true
			victims, protected, err = fi.victimsFor(item, p)
		}
	} else if !fi.hasUnusedNodeFor(item) {
		victims, err = fi.VictimsBeside(fi.PurchaseOf(g), item, w.Victims)
	}
	switch {
	case err != nil:
		return failure(err)
	case victims == nil && buys && w.StopsWork():
		fi.Journal.Rollback(checkpoint)
		return fi.awaitCloudToEvict(item)
	case victims == nil && w.UpTo == placement.Terminating && !relocates && !w.Gentle:
		return facts.Result{Protected: protected}
	case victims == nil:
		return facts.Result{}
	}
	found := facts.Result{Reason: plan.WaitingForPreemption, Holds: true, Relocated: relocates}
	if w.UpTo >= placement.Booting {
		found = fi.awaitNewNodes(item, w, changes)
		if found.Holds && slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return !v.Gang.IsAbandoned() }) {
			return fi.evictLater(found, victims)
		}
	}
	if found.Holds && !relocates {
		p := preemptorOf(item, placement.Search{UpTo: min(w.UpTo, placement.Booting)})
		if victims, err = fi.Preemption.KeepHeadsFor(p, victims); err != nil {
			return failure(err)
		}
	}
	if !found.Holds || fi.EvictsTooMany(before) {
		return facts.Result{}
	}
	fi.recordEvictions(g, victims, relocates)
	found.Victims = victims
	return found
}

// sharesFullLimit reports whether an item cannot buy nodes because of a scaling limit that another gang counts against too.
func (fi *Finder) sharesFullLimit(item *queue.Item, other *gang.Info) bool {
	if fi.Market == nil {
		return false
	}
	defer fi.Journal.Rollback(fi.Journal.Checkpoint())
	why := fi.TrialPurchase(item.Gang).AddLater(item.Pods)
	return why != nil && why.WaitsForRoom() && (why.Limit.Queue == "" || slices.Contains(fi.Queues.Path(other.Queue), why.Limit.Queue))
}

// awaitNewNodes returns the result for an item that was placed beside victims after the given number of changes. It holds nothing if the
// item needs no new node, because that is another way.
func (fi *Finder) awaitNewNodes(item *queue.Item, w rules.Way, changes int) facts.Result {
	switch {
	case !fi.needsNewNodes(item):
		return facts.Result{}
	case w.UpTo == placement.Purchased:
		return fi.awaitPurchase(item)
	}
	return facts.Result{Reason: plan.WaitingForNodes, Holds: true, ETA: fi.readyAt(fi.Nodes.Changes[changes:])}
}

// awaitCloudToEvict finds out whether the cloud is the only obstacle for pods that need both new nodes and victims. The status should then
// say so, and the gang has to be tried again when the back-off ends.
func (fi *Finder) awaitCloudToEvict(item *queue.Item) facts.Result {
	if fi.Preemption.IsTrial() { // No status is written for it.
		return facts.Result{}
	}
	trial := fi.TrialPurchase(item.Gang)
	if !trial.IgnoreBackoffs() {
		return facts.Result{}
	}
	victims, _ := fi.VictimsBeside(trial, item, preempt.Permitted)
	orders, _ := trial.Orders()
	k := slices.IndexFunc(orders, func(o scaling.Order) bool { return o.Backoff.Active() })
	if k < 0 || victims == nil {
		return facts.Result{}
	}
	return fi.AwaitCloud(&scaling.Unavailable{Pod: item.Pods[slices.IndexFunc(item.Pods, fi.isOnNewNode)], Offer: &orders[k].Offer})
}

// VictimsBeside places an item's pods on both new nodes and the capacity of victims, and returns the victims. It returns nil unless the
// pods need both. The caller must then roll back.
func (fi *Finder) VictimsBeside(p *scaling.Purchase, item *queue.Item, kind preempt.Kind) (victims []*preempt.Victim, err error) {
	if len(fi.Nodes.Upcoming) == 0 && !p.CanBuyAny() {
		return nil, nil
	}
	checkpoint := fi.Journal.Checkpoint()
	search := func() {
		fi.Journal.Rollback(checkpoint)
		err = p.AddWith(item.Pods, func(s placement.Search) (ok bool, err error) {
			s.AnyCost = s.AnyCost || fi.Preemption.IsTrial() // Nothing will be bought, so the offers need not be compared.
			preemptor := preemptorOf(item, s)
			preemptor.Victims = kind
			victims, _, err = fi.Preemption.Evict(preemptor)
			return victims != nil, err
		})
	}
	search()
	// The new nodes raise the fair share of other queues too. If that took away the right to the victims, the nodes would be bought in
	// vain, terminated, and bought again.
	if slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return v.Gang.Queue != item.Gang.Queue }) {
		fi.Queues.WithMore(fi.Nodes.Purchased(), search)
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
func (fi *Finder) evictLater(result facts.Result, victims []*preempt.Victim) facts.Result {
	for _, v := range victims {
		fi.Preemption.Spare(v)
	}
	result.LaterVictims = victims
	return result
}

// needsNewNodes reports whether some pods of an item have been placed on nodes that are not usable yet.
func (fi *Finder) needsNewNodes(item *queue.Item) bool {
	return slices.ContainsFunc(item.Pods, fi.isOnNewNode)
}

func (fi *Finder) isOnNewNode(p *snapshot.Pod) bool {
	n := fi.Nodes.NodeOf(p)
	return n != nil && n.Availability >= placement.Booting
}

// EvictsTooMany reports whether the decision has exceeded its limit on evictions. before is the number of pods that had been evicted before
// the current preemptor. The first preemptor is exempt from the limit, because a large gang could never start otherwise.
func (fi *Finder) EvictsTooMany(before int) bool {
	most := fi.Snapshot.Scheduling.MaxEvictions
	return most > 0 && before > 0 && fi.Victims.Evicted > most
}

// recordEvictions records the victims that are evicted for a gang.
func (fi *Finder) recordEvictions(g *gang.Info, victims []*preempt.Victim, relocated bool) {
	var reason message.Text
	var last snapshot.Ground
	for k, v := range victims {
		ground := fi.Preemption.GroundOf(v, g, relocated)
		if k == 0 || ground != last { // A large gang may have thousands of victims with the same reason.
			reason, last = explain.ForPreemptor(g, ground), ground
		}
		fi.RecordEviction(facts.Eviction{Victim: v, Beneficiary: g, Relocates: relocated, Reason: reason, Ground: ground})
	}
}

// evictOwnElastic places the missing pods of a gang's minimum on the capacity of its own elastic pods.
func (fi *Finder) evictOwnElastic(item *queue.Item) facts.Result {
	before := fi.Victims.Evicted
	victims := fi.Preemption.EvictElastic(item.Gang)
	if len(victims) == 0 || fi.Quotas.Exceeded(item, queue.Allocated) != nil {
		return facts.Result{}
	}
	found := fi.Place(item, placement.Search{UpTo: placement.Terminating})
	if !found.Holds {
		return found
	}
	victims, err := fi.Preemption.Needed(preemptorOf(item, placement.Search{UpTo: placement.Terminating}), victims)
	if err != nil || len(victims) == 0 || fi.EvictsTooMany(before) {
		return facts.Result{} // The next decision tries again.
	}
	for _, v := range victims {
		fi.RecordEviction(facts.Eviction{Victim: v, Reason: explain.ForOwnMinimum()})
	}
	found.Victims = victims
	return found
}

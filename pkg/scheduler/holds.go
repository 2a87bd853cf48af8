package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Gangs are placed one after the other, and each chooses its nodes without considering the gangs behind it. For a pod that is bound, this
// choice is final. A pod that does not exist yet, or that waits for others to terminate, can still be given another node at no cost.

// hold is capacity on usable nodes for some pods of an item that this decision does not bind.
type hold struct {
	item *queue.Item
	pods []*snapshot.Pod
	// upTo is the latest availability that the pods may be moved to.
	upTo placement.Availability
	// accept limits the nodes that the pods may be moved to, unless it is nil.
	accept func(*placement.Node) bool
	// standsIn is true if the pods only stand in for the replacements of relocated pods.
	standsIn bool
}

func (h hold) search() placement.Search {
	return placement.Search{UpTo: h.upTo, Gang: h.item.Gang, Accept: h.accept}
}

// maxRearrangedPods limits how many pods are placed again in order to save a purchase or an eviction.
const maxRearrangedPods = 64

// noteHold records the pods of a result that can still be moved.
func (d *decision) noteHold(item *queue.Item, result *facts.Result) {
	h := hold{item: item, upTo: placement.Terminating}
	if result.Reason == plan.Running {
		h.upTo = placement.Free
	} else if result.Reason != plan.WaitingForPreemption && !result.Terminating {
		return
	}
	binds := result.Reason == plan.Running && item.Binds()
	for _, c := range result.Placed {
		if !binds || !c.Pod.Exists() {
			h.pods = append(h.pods, c.Pod)
		}
	}
	if len(h.pods) > 0 {
		d.holds = append(d.holds, h)
	}
}

// areFew reports whether some holds are small enough to be placed again.
func areFew(holds []hold) bool {
	pods := 0
	for _, h := range holds {
		if pods += len(h.pods); pods > maxRearrangedPods {
			return false
		}
	}
	return true
}

// movableHolds returns the holds whose pods may be placed again, or nil if they are too many. They include the victims that this decision
// moves to other nodes.
func (d *decision) movableHolds() []hold {
	if !areFew(d.holds) {
		return nil
	}
	holds := slices.Clone(d.holds)
	for _, e := range d.evictions {
		if e.Relocates && e.Successors == nil {
			holds = append(holds, hold{item: &queue.Item{Gang: e.Gang}, pods: e.Pods, upTo: placement.Terminating})
		}
	}
	return holds
}

// holdsOfOthers returns the movable holds that do not belong to the gang of an item.
func (d *decision) holdsOfOthers(item *queue.Item) []hold {
	return slices.DeleteFunc(d.movableHolds(), func(h hold) bool { return h.item.Gang == item.Gang })
}

// moveHolds is the strategy for an item that fits on free or terminating capacity if the pods that other gangs have not bound yet go to
// other nodes.
func (d *decision) moveHolds(item *queue.Item) facts.Result {
	if len(d.holds) == 0 || item.Request.MilliGPU > d.nodes.GPUsFreeSoon || d.outOfBudget() {
		return facts.Result{}
	}
	others := d.holdsOfOthers(item)
	if len(others) == 0 {
		return facts.Result{}
	}
	d.release(others)
	fits := func(upTo placement.Availability) bool {
		return d.placeTogether(append([]hold{{item: item, pods: item.Pods, upTo: upTo}}, others...))
	}
	result := facts.Result{Reason: plan.Running, Holds: true}
	if !fits(placement.Free) {
		if !d.nodes.HasTerminatingPods() || !fits(placement.Terminating) {
			return facts.Result{}
		}
		result.Reason = plan.WaitingForPreemption
	}
	d.updatePlacements(others)
	return result
}

// release takes the pods of some holds off their nodes.
func (d *decision) release(holds []hold) {
	for _, h := range holds {
		for _, p := range h.pods {
			if n := d.nodes.NodeOf(p); n != nil {
				d.nodes.Unplace(p, n)
			}
		}
	}
}

// placeTogether places the pods of all holds, or of none, and reports which. A hold that does not fit after the others goes first in the
// next attempt, because they may have more choices. If no order works, the search also backtracks over the nodes of the earlier holds.
func (d *decision) placeTogether(holds []hold) bool {
	var pods []*snapshot.Pod
	upTo := placement.Free
	for _, h := range holds {
		pods, upTo = append(pods, h.pods...), max(upTo, h.upTo)
	}
	if !d.nodes.HasGPUsFor(pods, upTo) {
		return false
	}
	for range holds {
		failed := d.placeInOrder(holds)
		if failed <= 0 {
			return failed < 0
		}
		holds = slices.Concat(holds[failed:failed+1], holds[:failed], holds[failed+1:])
	}
	if len(holds) > maxNestedHolds {
		return false
	}
	began := d.nodes.Evaluated
	defer func() { d.nestedWork += d.nodes.Evaluated - began }()
	return d.placeNested(holds, began+maxNestedWork-d.nestedWork)
}

// Each hold multiplies the attempts of the holds before it, so the budgets of the single searches do not limit a nested search.
const (
	maxNestedHolds = 8
	// maxNestedWork limits the nodes that all nested searches of a decision evaluate.
	maxNestedWork = 20_000
)

// placeNested places the first hold so that the others fit after it. It gives up when Model.Evaluated reaches the limit.
func (d *decision) placeNested(holds []hold, limit int64) bool {
	if len(holds) == 0 {
		return true
	}
	if d.nodes.Evaluated >= limit {
		d.nodes.CutShort = true
		return false
	}
	search := holds[0].search()
	search.Then = func() bool { return d.placeNested(holds[1:], limit) }
	ok, _ := d.nodes.Place(holds[0].pods, search)
	return ok
}

// placeInOrder places the pods of all holds and returns -1. If one does not fit, it changes nothing and returns the index of that hold.
func (d *decision) placeInOrder(holds []hold) (failed int) {
	checkpoint := d.journal.Checkpoint()
	failed = slices.IndexFunc(holds, func(h hold) bool {
		ok, _ := d.nodes.Place(h.pods, h.search()) // An error is reported at the item's own turn.
		return !ok
	})
	if failed >= 0 {
		d.journal.Rollback(checkpoint)
	}
	return failed
}

// updatePlacements updates the results of holds whose pods have been placed again.
func (d *decision) updatePlacements(holds []hold) {
	for _, h := range holds {
		for _, r := range d.resultsOf(h.item) {
			before := r.Placed
			d.journal.Record(func() { r.Placed = before })
			r.Placed = slices.Clone(before)
			for k, c := range r.Placed {
				r.Placed[k].Node = d.nodes.NodeOf(c.Pod).Node
			}
		}
	}
}

// resultsOf returns the results that a gang's status may read about an item.
func (d *decision) resultsOf(item *queue.Item) []*facts.Result {
	o := d.outcome(item.Gang)
	return slices.DeleteFunc([]*facts.Result{&o.Result, o.Next}, func(r *facts.Result) bool { return r == nil || r.Item != item })
}

// nominate adds the nodes of the pods that wait for others to terminate to the plan.
func (d *decision) nominate() {
	for _, h := range d.holds {
		for _, p := range h.pods {
			if h.upTo != placement.Terminating || h.standsIn || !p.Exists() {
				continue
			}
			if d.plan.Nominations == nil {
				d.plan.Nominations = map[string]string{}
			}
			d.plan.Nominations[p.UID] = d.nodes.NodeOf(p).Name
		}
	}
}

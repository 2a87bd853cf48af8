package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Gangs are placed one after the other, and each chooses its nodes without considering the gangs behind it. Until the plan is written, a
// pod can still be given another node at no cost.

// promise is a place on usable nodes that this decision gives to some pods of an item without binding them.
type promise struct {
	item *queue.Item
	pods []*snapshot.Pod
	// upTo is the latest availability that the pods may be moved to.
	upTo placement.Availability
	// accept limits the nodes that the pods may be moved to, unless it is nil.
	accept func(*placement.Node) bool
	// isRenewed is true if the gang has had no turn, and only keeps its place.
	isRenewed bool
	// awaitsOthersVictims is true if the pods may count on capacity that this decision vacates for another gang.
	awaitsOthersVictims bool
}

func (p promise) search() placement.Search {
	return placement.Search{UpTo: p.upTo, Gang: p.item.Gang, Accept: p.accept}
}

// maxRearrangedPods limits how many pods are placed again in order to save a purchase or an eviction.
const maxRearrangedPods = 64

// promiseUnbound records the pods of a result that have a place on usable nodes, and are not bound.
func (pr *promises) promiseUnbound(result *facts.Result) {
	p := promise{item: result.Item, upTo: placement.Terminating}
	p.awaitsOthersVictims = awaitsTermination(result) && result.Victims == nil && len(pr.evictions) > 0
	if result.Reason == plan.Running {
		p.upTo = placement.Free
	} else if !awaitsTermination(result) {
		return
	}
	binds := result.Reason == plan.Running && result.Item.Binds()
	for _, c := range result.Placed {
		if !binds || !c.Pod.Exists() {
			p.pods = append(p.pods, c.Pod)
		}
	}
	if len(p.pods) > 0 {
		pr.setMade(append(pr.made, p))
	}
}

func awaitsTermination(r *facts.Result) bool {
	return r.Reason == plan.WaitingForPreemption || r.Terminating
}

// renew promises placed pods their nodes although their gang has no turn in this decision. They cannot be moved if running pods tie the
// gang to a domain.
func (pr *promises) renew(g *gang.Info, placed []*snapshot.Pod) {
	if len(placed) > 0 && (!g.RequiresDomain() || len(g.Running) == 0) {
		pr.outcome(g) // Only a gang with an outcome gets a promise in the plan.
		pr.setMade(append(pr.made, promise{item: &queue.Item{Gang: g}, pods: placed, upTo: placement.Terminating, isRenewed: true}))
	}
}

// revoke takes all pods of a gang off the nodes that this decision has given them.
func (pr *promises) revoke(g *gang.Info) {
	pr.liftGang(g)
	pr.unplace(pr.nodes.PlacedSince(0, g.ID))
	pr.setMade(slices.DeleteFunc(slices.Clone(pr.made), func(p promise) bool { return p.item.Gang == g }))
}

func (pr *promises) setMade(made []promise) {
	before := pr.made
	pr.made = made
	pr.journal.Record(func() { pr.made = before })
}

// areFew reports whether some promises are small enough to be placed again.
func areFew(promises []promise) bool {
	pods := 0
	for _, p := range promises {
		if pods += len(p.pods); pods > maxRearrangedPods {
			return false
		}
	}
	return true
}

// movable returns the promises whose pods may be placed again, or nil if they are too many. They include the victims that this decision
// moves to other nodes.
func (pr *promises) movable() []promise {
	if !areFew(pr.made) {
		return nil
	}
	promises := slices.DeleteFunc(slices.Clone(pr.made), func(p promise) bool { return pr.keepsDestinations(p.item.Gang) })
	for _, e := range pr.evictions {
		if e.Relocates && e.Successors == nil {
			promises = append(promises, promise{item: &queue.Item{Gang: e.Gang}, pods: e.Pods, upTo: placement.Terminating})
		}
	}
	return promises
}

// placeBeforeOthers places an item on free or terminating capacity as if it had been served before the gangs that wait with a
// promise. It succeeds only if all of them start as soon as before.
func (pr *promises) placeBeforeOthers(item *queue.Item) facts.Result {
	if len(pr.made) == 0 || item.Request.MilliGPU > pr.nodes.GPUsFreeSoon {
		return facts.Result{}
	}
	others := slices.DeleteFunc(pr.movable(), func(p promise) bool { return p.item.Gang == item.Gang })
	for _, upTo := range []placement.Availability{placement.Free, placement.Terminating} {
		mayHelp := len(others) > 0 && (upTo == placement.Free || pr.nodes.HasTerminatingPods())
		if mayHelp && pr.rearrange(append([]promise{{item: item, pods: item.Pods, upTo: upTo}}, others...), nil) {
			return facts.Result{Reason: reasonFor[upTo], Holds: true}
		}
	}
	return facts.Result{}
}

// rearrange takes the pods of some promises off their nodes, makes a change unless that is nil, and places the pods again. If the change
// is not possible or the pods no longer fit, it changes nothing and returns false.
func (pr *promises) rearrange(promises []promise, change func() bool) bool {
	checkpoint := pr.journal.Checkpoint()
	for _, promise := range promises {
		for _, p := range promise.pods {
			if n := pr.nodes.NodeOf(p); n != nil {
				pr.nodes.Unplace(p, n)
			}
		}
	}
	changes := len(pr.nodes.Changes)
	if (change != nil && !change()) || !pr.placeTogether(promises) {
		pr.journal.Rollback(checkpoint)
		return false
	}
	for _, p := range promises {
		moved := pr.nodes.PlacedSince(changes, p.item.Gang.ID)
		pr.follow(&pr.outcome(p.item.Gang).Bind, moved)
		for _, r := range pr.resultsOf(p.item) {
			pr.follow(&r.Placed, moved)
		}
	}
	return true
}

// follow updates a list of placements after some pods were moved.
func (pr *promises) follow(placed *[]snapshot.PlannedChange, moved []snapshot.PlannedChange) {
	before := *placed
	pr.journal.Record(func() { *placed = before })
	*placed = slices.Clone(before)
	for _, c := range moved {
		if k := slices.IndexFunc(before, func(o snapshot.PlannedChange) bool { return o.Pod == c.Pod }); k >= 0 {
			(*placed)[k] = c
		}
	}
}

// Each promise multiplies the attempts of the ones before it, so the budgets of the single searches do not limit a nested search.
const (
	maxNestedPromises = 8
	// maxNestedWork limits the nodes that all nested searches of a decision evaluate.
	maxNestedWork = 20_000
)

// placeTogether places the pods of all promises, or of none, and reports which. A promise that does not fit after the others goes first in the
// next attempt, because they may have more choices. If no order works, the search also backtracks over the nodes of the earlier promises.
func (pr *promises) placeTogether(promises []promise) bool {
	var pods []*snapshot.Pod
	upTo := placement.Free
	for _, p := range promises {
		pods, upTo = append(pods, p.pods...), max(upTo, p.upTo)
	}
	if !pr.nodes.HasGPUsFor(pods, upTo) {
		return false
	}
	for range promises {
		failed := pr.placeInOrder(promises)
		if failed <= 0 {
			return failed < 0
		}
		promises = slices.Concat(promises[failed:failed+1], promises[:failed], promises[failed+1:])
	}
	if len(promises) > maxNestedPromises {
		return false
	}
	began := pr.nodes.Evaluated
	defer func() { pr.nestedWork += pr.nodes.Evaluated - began }()
	return pr.placeNested(promises, began+maxNestedWork-pr.nestedWork)
}

// placeNested places the first promise so that the others fit after it. It gives up when Model.Evaluated reaches the limit.
func (pr *promises) placeNested(promises []promise, limit int64) bool {
	if len(promises) == 0 {
		return true
	}
	if pr.nodes.Evaluated >= limit {
		pr.nodes.CutShort = true
		return false
	}
	search := promises[0].search()
	search.Then = func() bool { return pr.placeNested(promises[1:], limit) }
	ok, _ := pr.nodes.Place(promises[0].pods, search)
	return ok
}

// placeInOrder places the pods of all promises and returns -1. If one does not fit, it changes nothing and returns the index of that promise.
func (pr *promises) placeInOrder(promises []promise) (failed int) {
	checkpoint := pr.journal.Checkpoint()
	failed = slices.IndexFunc(promises, func(p promise) bool {
		ok, _ := pr.nodes.Place(p.pods, p.search()) // An error is reported at the item's own turn.
		return !ok
	})
	if failed >= 0 {
		pr.journal.Rollback(checkpoint)
	}
	return failed
}

// resultsOf returns the results that a gang's status may read about an item.
func (pr *promises) resultsOf(item *queue.Item) []*facts.Result {
	o := pr.outcome(item.Gang)
	return slices.DeleteFunc([]*facts.Result{&o.Result, o.Next}, func(r *facts.Result) bool { return r == nil || r.Item != item })
}

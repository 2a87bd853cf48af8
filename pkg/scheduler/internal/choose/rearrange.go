package choose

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

// Promise is a place on usable nodes that this decision gives to some pods of an item without binding them.
type Promise struct {
	Item *queue.Item
	Pods []*snapshot.Pod
	// UpTo is the latest availability that the pods may be moved to.
	UpTo placement.Availability
	// Accept limits the nodes that the pods may be moved to, unless it is nil.
	Accept func(*placement.Node) bool
	// IsRenewed is true if the gang has had no turn, and only keeps its place.
	IsRenewed bool
	// AwaitsOthersVictims is true if the pods may count on capacity that this decision vacates for another gang.
	AwaitsOthersVictims bool
}

func (p Promise) search() placement.Search {
	return placement.Search{UpTo: p.UpTo, Gang: p.Item.Gang, Accept: p.Accept}
}

// MaxRearrangedPods limits how many pods are placed again in order to save a purchase or an eviction.
const MaxRearrangedPods = 64

// PromiseUnbound records the pods of a result that have a place on usable nodes, and are not bound.
func (pr *Promises) PromiseUnbound(result *facts.Result) {
	p := Promise{Item: result.Item, UpTo: placement.Terminating}
	p.AwaitsOthersVictims = awaitsTermination(result) && result.Victims == nil && len(pr.Evictions()) > 0
	if result.Reason == plan.Running {
		p.UpTo = placement.Free
	} else if !awaitsTermination(result) {
		return
	}
	binds := result.Reason == plan.Running && result.Item.Binds()
	for _, c := range result.Placed {
		if !binds || !c.Pod.Exists() {
			p.Pods = append(p.Pods, c.Pod)
		}
	}
	if len(p.Pods) > 0 {
		pr.setMade(append(pr.Made, p))
	}
}

func awaitsTermination(r *facts.Result) bool {
	return r.Reason == plan.WaitingForPreemption || r.Terminating
}

// Renew promises placed pods their nodes although their gang has no turn in this decision. They cannot be moved if running pods tie the
// gang to a domain.
func (pr *Promises) Renew(g *gang.Info, placed []*snapshot.Pod) {
	if len(placed) > 0 && (!g.RequiresDomain() || len(g.Running) == 0) {
		pr.Outcome(g) // Only a gang with an outcome gets a promise in the plan.
		pr.setMade(append(pr.Made, Promise{Item: &queue.Item{Gang: g}, Pods: placed, UpTo: placement.Terminating, IsRenewed: true}))
	}
}

// Revoke takes all pods of a gang off the nodes that this decision has given them.
func (pr *Promises) Revoke(g *gang.Info) {
	pr.LiftGang(g)
	pr.Unplace(pr.Nodes.PlacedSince(0, g.ID))
	pr.setMade(slices.DeleteFunc(slices.Clone(pr.Made), func(p Promise) bool { return p.Item.Gang == g }))
}

func (pr *Promises) setMade(made []Promise) {
	before := pr.Made
	pr.Made = made
	pr.Journal.Record(func() { pr.Made = before })
}

// AreFew reports whether some promises are small enough to be placed again.
func AreFew(promises []Promise) bool {
	pods := 0
	for _, p := range promises {
		if pods += len(p.Pods); pods > MaxRearrangedPods {
			return false
		}
	}
	return true
}

// Movable returns the promises whose pods may be placed again, or nil if they are too many. They include the victims that this decision
// moves to other nodes.
func (pr *Promises) Movable() []Promise {
	if !AreFew(pr.Made) {
		return nil
	}
	promises := slices.DeleteFunc(slices.Clone(pr.Made), func(p Promise) bool { return pr.KeepsDestinations(p.Item.Gang) })
	for _, e := range pr.Evictions() {
		if e.Relocates && e.Successors == nil {
			promises = append(promises, Promise{Item: &queue.Item{Gang: e.Gang}, Pods: e.Pods, UpTo: placement.Terminating})
		}
	}
	return promises
}

// placeBeforeOthers places an item on free or terminating capacity as if it had been served before the gangs that wait with a
// promise. It succeeds only if all of them start as soon as before.
func (pr *Promises) placeBeforeOthers(item *queue.Item) facts.Result {
	if len(pr.Made) == 0 || item.Request.MilliGPU > pr.Nodes.GPUsFreeSoon {
		return facts.Result{}
	}
	others := slices.DeleteFunc(pr.Movable(), func(p Promise) bool { return p.Item.Gang == item.Gang })
	for _, upTo := range []placement.Availability{placement.Free, placement.Terminating} {
		mayHelp := len(others) > 0 && (upTo == placement.Free || pr.Nodes.HasTerminatingPods())
		if mayHelp && pr.Rearrange(append([]Promise{{Item: item, Pods: item.Pods, UpTo: upTo}}, others...), nil) {
			return facts.Result{Reason: reasonFor[upTo], Holds: true}
		}
	}
	return facts.Result{}
}

// Rearrange takes the pods of some promises off their nodes, makes a change unless that is nil, and places the pods again. If the change
// is not possible or the pods no longer fit, it changes nothing and returns false.
func (pr *Promises) Rearrange(promises []Promise, change func() bool) bool {
	checkpoint := pr.Journal.Checkpoint()
	for _, promise := range promises {
		for _, p := range promise.Pods {
			if n := pr.Nodes.NodeOf(p); n != nil {
				pr.Nodes.Unplace(p, n)
			}
		}
	}
	changes := len(pr.Nodes.Changes)
	if (change != nil && !change()) || !pr.placeTogether(promises) {
		pr.Journal.Rollback(checkpoint)
		return false
	}
	for _, p := range promises {
		moved := pr.Nodes.PlacedSince(changes, p.Item.Gang.ID)
		pr.follow(&pr.Outcome(p.Item.Gang).Bind, moved)
		for _, r := range pr.ResultsOf(p.Item) {
			pr.follow(&r.Placed, moved)
		}
	}
	return true
}

// follow updates a list of placements after some pods were moved.
func (pr *Promises) follow(placed *[]snapshot.PlannedChange, moved []snapshot.PlannedChange) {
	before := *placed
	pr.Journal.Record(func() { *placed = before })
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
func (pr *Promises) placeTogether(promises []Promise) bool {
	var pods []*snapshot.Pod
	upTo := placement.Free
	for _, p := range promises {
		pods, upTo = append(pods, p.Pods...), max(upTo, p.UpTo)
	}
	if !pr.Nodes.HasGPUsFor(pods, upTo) {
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
	began := pr.Nodes.Evaluated
	defer func() { pr.nestedWork += pr.Nodes.Evaluated - began }()
	return pr.placeNested(promises, began+maxNestedWork-pr.nestedWork)
}

// placeNested places the first promise so that the others fit after it. It gives up when Model.Evaluated reaches the limit.
func (pr *Promises) placeNested(promises []Promise, limit int64) bool {
	if len(promises) == 0 {
		return true
	}
	if pr.Nodes.Evaluated >= limit {
		pr.Nodes.CutShort = true
		return false
	}
	search := promises[0].search()
	search.Then = func() bool { return pr.placeNested(promises[1:], limit) }
	ok, _ := pr.Nodes.Place(promises[0].Pods, search)
	return ok
}

// placeInOrder places the pods of all promises and returns -1. If one does not fit, it changes nothing and returns the index of that promise.
func (pr *Promises) placeInOrder(promises []Promise) (failed int) {
	checkpoint := pr.Journal.Checkpoint()
	failed = slices.IndexFunc(promises, func(p Promise) bool {
		ok, _ := pr.Nodes.Place(p.Pods, p.search()) // An error is reported at the item's own turn.
		return !ok
	})
	if failed >= 0 {
		pr.Journal.Rollback(checkpoint)
	}
	return failed
}

// ResultsOf returns the results that a gang's status may read about an item.
func (pr *Promises) ResultsOf(item *queue.Item) []*facts.Result {
	o := pr.Outcome(item.Gang)
	return slices.DeleteFunc([]*facts.Result{&o.Result, o.Next}, func(r *facts.Result) bool { return r == nil || r.Item != item })
}

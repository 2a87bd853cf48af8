package turns

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/choose"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// improver makes the final pass over the results of all turns.
type improver struct {
	*decision.Decision
	promises *choose.Promises
	turns    *Turns
}

func newImprover(tu *Turns) *improver {
	return &improver{Decision: tu.Decision, promises: tu.promises, turns: tu}
}

// improve takes back the evictions, the purchases and the uses of empty nodes that later turns have made unnecessary. For example, a large
// victim of one gang may also leave enough capacity for the gangs before it. The test is the same for all three: the pods that have been
// placed must still fit without it.
func (im *improver) improve() {
	servesSeveral := len(im.promises.Made) > 1 || (len(im.promises.Made) == 1 && slices.ContainsFunc(im.Evictions(), im.isExchange))
	if len(im.Evictions()) > 1 && servesSeveral {
		im.takeBackEvictions()
	}
	if im.Market == nil {
		return
	}
	hasRearranged := false
	for _, o := range im.SortedOutcomes() {
		im.takeBackPurchase(o)
		if len(im.promises.Made) > 0 && len(o.Bind) <= choose.MaxRearrangedPods && !im.IsTruncated() {
			for _, n := range slices.Backward(im.Nodes.RunningOnlyFor(o.Bind)) {
				hasRearranged = im.takeBackNode(o, n) || hasRearranged
			}
		}
	}
	if hasRearranged && len(im.Evictions()) > 0 { // The nodes that are used now may leave more of a scaling limit.
		im.takeBackEvictions()
	}
}

// takeBackEvictions tries to do without each victim. The elastic pods of a gang can stay only if the rest of it stays, so whole gangs come
// first.
func (im *improver) takeBackEvictions() {
	if !choose.AreFew(im.promises.Made) {
		return
	}
	whole := slices.DeleteFunc(slices.Clone(im.Evictions()), func(e facts.Eviction) bool { return !e.Whole })
	parts := slices.DeleteFunc(slices.Clone(im.Evictions()), func(e facts.Eviction) bool { return e.Whole })
	for _, e := range append(whole, parts...) {
		im.takeBackEviction(e)
	}
	im.turns.scheduleQueues(nothing)
}

// takeBackEviction lets a victim stay if the gangs that have a right to its capacity can do without it. Gangs that have only counted on
// what the victim leaves over get another turn.
func (im *improver) takeBackEviction(e facts.Eviction) {
	stopsAnyway := !e.Whole && im.Victims.OfGang[e.Gang.ID] == len(e.Gang.Running)
	if e.Item == nil || stopsAnyway {
		return
	}
	canStay := func() bool {
		waiting := slices.DeleteFunc(im.promises.Movable(), func(p choose.Promise) bool { return p.Pods[0] == e.Pods[0] })
		if im.isExchange(e) {
			waiting = append(waiting, choose.Promise{Item: e.Item, Pods: e.Item.Pods, UpTo: placement.Terminating})
		}
		return im.promises.Rearrange(waiting, func() bool { return im.letStay(e) })
	}
	var bystanders []*facts.Outcome
	if !canStay() {
		checkpoint := im.Journal.Checkpoint()
		bystanders = im.bystanders()
		for _, o := range bystanders {
			im.turns.giveWay(o)
		}
		if len(bystanders) == 0 || !canStay() {
			im.Journal.Rollback(checkpoint)
			return
		}
	}
	im.DropEvictions(e.Victim)
	im.Outcome(e.Item.Gang).SharesVictims = true
	for _, r := range im.promises.ResultsOf(e.Item) {
		r.Victims = slices.DeleteFunc(slices.Clone(r.Victims), func(v *preempt.Victim) bool { return v == e.Victim })
		if len(r.Victims) == 0 {
			r.Victims = nil
		}
	}
	for _, o := range bystanders {
		im.turns.reschedule(o)
	}
}

// isExchange reports whether an eviction only makes room in a limit, for pods that have no nodes yet.
func (im *improver) isExchange(e facts.Eviction) bool {
	return e.Item != nil && !slices.ContainsFunc(e.Item.Pods, func(p *snapshot.Pod) bool { return im.Nodes.NodeOf(p) != nil })
}

// bystanders returns the gangs that wait for victims of this decision, although nothing is evicted for them.
func (im *improver) bystanders() (gangs []*facts.Outcome) {
	for _, p := range im.promises.Made {
		o := im.Outcome(p.Item.Gang)
		if p.AwaitsOthersVictims && im.turns.canGiveWay(o) && !slices.Contains(gangs, o) {
			gangs = append(gangs, o)
		}
	}
	return gangs
}

// letStay undoes an eviction in the model, and reports whether the victim's queue and nodes still have room for it.
func (im *improver) letStay(e facts.Eviction) bool {
	switch {
	case e.Relocates:
		im.Preemption.Stay(e.Victim)
	case im.Queues.Exceeded(e.Gang, e.Request, queue.Allocated) != nil:
		return false
	default:
		im.Preemption.Spare(e.Victim)
	}
	return !slices.ContainsFunc(e.Pods, func(p *snapshot.Pod) bool {
		return im.Nodes.ByName[p.Node] != nil && im.Nodes.ByName[p.Node].IsOvercommitted()
	})
}

// takeBackPurchase leaves out a purchase whose pods now fit without it. That can happen after evictions for other gangs, or when pods that
// they depend on have been placed after them. The next decision gives them that place.
func (im *improver) takeBackPurchase(o *facts.Outcome) {
	if o.Purchase == nil || o.Purchase.OwnNodes || o.Purchase.SavesMoney || o.Purchase.Pods() == nil {
		return
	}
	defer im.Journal.Rollback(im.Journal.Checkpoint())
	own := choose.Promise{Item: &queue.Item{Gang: o.Info}, Pods: o.Purchase.Pods(), UpTo: placement.Booting}
	o.PurchaseIsUnneeded = im.promises.Rearrange(append(im.promises.Movable(), own), nil)
}

// takeBackNode binds a gang elsewhere if that leaves a billed node empty, and uses no other empty node instead. It reports whether it did.
func (im *improver) takeBackNode(o *facts.Outcome, node *placement.Node) bool {
	if im.BoughtFor(o.Info, node.Node) || im.promises.KeepsDestinations(o.Info) {
		return false
	}
	own := choose.Promise{Item: cmp.Or(o.Result.Item, &queue.Item{Gang: o.Info})}
	for _, c := range o.Bind {
		own.Pods = append(own.Pods, c.Pod)
	}
	promises, used := append([]choose.Promise{own}, im.promises.Movable()...), map[*placement.Node]bool{}
	for k, promise := range promises {
		promises[k].Accept = func(n *placement.Node) bool { return n != node && (used[n] || n.RunsAnyway()) }
		for _, p := range promise.Pods {
			used[im.Nodes.NodeOf(p)] = true
		}
	}
	return im.promises.Rearrange(promises, nil)
}

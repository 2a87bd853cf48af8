package choose

import (
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/cluster"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Most gangs in a backlog cannot start, and every decision finds that out again. Before any way is tried, counting therefore shows what an
// item is short of, and the ways that could not make up for it are left out. Nothing is remembered for the next decision.

// deficit is what keeps an item from starting unless other pods give way. The zero value rules out nothing.
type deficit struct {
	// limit is set if the item exceeds the limit of a Queue.
	limit *queue.Exceeded
	// ofNodes is true if the nodes that exist, are on their way or can be bought cannot hold the item, whatever the reason is.
	ofNodes bool
	// isFinal is true if no victims could make up for these nodes either.
	isFinal bool
}

// deficitOf returns the deficit of an item whose pods have no place in the model.
func (fi *Finder) deficitOf(item *queue.Item) deficit {
	switch limit := fi.Quotas.Exceeded(item, queue.Allocated); {
	case limit != nil:
		return deficit{limit: limit}
	case fi.isBeyondAllWays(item):
		return deficit{ofNodes: true, isFinal: true}
	}
	return deficit{ofNodes: fi.canCount(item) && !fi.NewPurchase(item.Gang).MayHold(item.Pods)}
}

// canCount reports whether the model shows all that an item could get. A gang with promises may free more by giving them up, and one that
// has bought nodes waits for them even if its pods do not seem to fit there. Without node groups, each search counts by itself.
func (fi *Finder) canCount(item *queue.Item) bool {
	g := item.Gang
	return fi.Market != nil && len(item.Pods) > 0 && fi.Purchases[g.ID] == nil && len(fi.Nodes.PlacedSince(0, g.ID)) == 0
}

// isBeyondAllWays reports whether the scaling limits refuse an item even if it evicts everything that it may.
func (fi *Finder) isBeyondAllWays(item *queue.Item) bool {
	return fi.canCount(item) && fi.Starts.ExceedsMaxGPUs(item.Gang, item.Pods, func() int64 { return fi.Victims.MostInOwnQueue(item.Gang) })
}

// narrow returns the ways of a scope that are worth trying, and the refusal that they begin with.
func (s deficit) narrow(within rules.Scope) (rules.Scope, facts.Result) {
	switch {
	case s.limit != nil: // More capacity alone would not help. Only an eviction can bring the queue back within its limit.
		return func(w rules.Way) bool { return (w.Evicts || w.Shrinks) && !w.Exchanges && within(w) },
			facts.Result{Reason: cluster.ReasonOf(s.limit), Limit: s.limit}
	case s.ofNodes:
		return func(w rules.Way) bool { return (s.mayBeMadeUpBy(w) || explains(w)) && within(w) }, facts.Result{}
	}
	return within, facts.Result{}
}

// mayBeMadeUpBy reports whether a way may hold capacity for an item that is short of nodes.
func (s deficit) mayBeMadeUpBy(w rules.Way) bool {
	switch {
	case w.Promised, w.Shrinks, w.Exchanges: // The bounds do not cover what these hold or take back.
		return true
	case w.Evicts, w.AsksAutoscaler: // The other pods of an item that asks the autoscaler may evict.
		return !s.isFinal
	}
	return false
}

// displaces reports whether a way takes capacity from other pods.
func displaces(w rules.Way) bool { return w.Evicts || w.Shrinks }

// explains reports whether the status needs a way even if it is known to fail. These say why the pods fit on no existing node, why no nodes
// are bought, and which work is protected from them. Their searches are told that they are hopeless, and stop after the first round.
func explains(w rules.Way) bool {
	return rules.OnlyFree(w) || w == rules.Way{UpTo: placement.Purchased} ||
		w == rules.Way{UpTo: placement.Terminating, Evicts: true, Victims: preempt.Permitted}
}

// tryDisplacing reports whether an item has a way within a scope that displaces other pods. It changes nothing. Most items with a deficit
// have none, so this is asked before any work that only an item with a way needs.
func (ch *Chooser) tryDisplacing(item *queue.Item, within rules.Scope, refusal facts.Result) facts.Result {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	return ch.cheapest(item, func(w rules.Way) bool { return displaces(w) && within(w) }, refusal)
}

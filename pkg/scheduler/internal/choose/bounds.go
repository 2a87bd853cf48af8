package choose

import (
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/cluster"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Most gangs in a backlog cannot start, and every decision finds that out again. Before any way is tried, counting therefore shows what an
// item is short of, and the ways that could not make up for it are left out. Nothing is remembered for the next decision.

// shortfall is what keeps an item from starting unless other pods give way. The zero value rules out nothing.
type shortfall struct {
	// limit is set if the item exceeds the limit of a Queue.
	limit *queue.Exceeded
	// ofNodes is true if the nodes that exist, are on their way or can be bought cannot hold the item, whatever the reason is.
	ofNodes bool
}

// shortfallOf returns the shortfall of an item whose pods have no place in the model.
func (ch *Chooser) shortfallOf(item *queue.Item) shortfall {
	if limit := ch.Queues.Exceeded(item.Gang, item.Request, queue.Allocated); limit != nil {
		return shortfall{limit: limit}
	}
	// Without node groups, each search counts the free capacity by itself. A gang with promises may free more by giving them up, and one
	// that has bought nodes waits for them even if its pods do not seem to fit there.
	mayHaveMore := ch.Market == nil || len(ch.Nodes.PlacedSince(0, item.Gang.ID)) > 0 || ch.Purchases[item.Gang.ID] != nil
	return shortfall{ofNodes: !mayHaveMore && !ch.NewPurchase(item.Gang).MayHold(item.Pods)}
}

// narrow returns the ways of a scope that are worth trying, and the refusal that they begin with.
func (s shortfall) narrow(within rules.Scope) (rules.Scope, facts.Result) {
	switch {
	case s.limit != nil: // More capacity alone would not help. Only an eviction can bring the queue back within its limit.
		return func(w rules.Way) bool { return (w.Evicts || w.Shrinks) && !w.Exchanges && within(w) },
			facts.Result{Reason: cluster.ReasonOf(s.limit), Limit: s.limit}
	case s.ofNodes:
		return func(w rules.Way) bool {
			return (displaces(w) || explains(w) || w.Promised || w.AsksAutoscaler) && within(w)
		}, facts.Result{}
	}
	return within, facts.Result{}
}

// displaces reports whether a way takes capacity from other pods.
func displaces(w rules.Way) bool { return w.Evicts || w.Shrinks || w.Rearranges }

// explains reports whether the status needs a way even if it is known to fail. One says why the pods fit on no existing node, and the other
// why no nodes are bought.
func explains(w rules.Way) bool {
	return rules.OnlyFree(w) || w == rules.Way{UpTo: placement.Purchased}
}

// tryDisplacing reports whether an item has a way within a scope that displaces other pods. It changes nothing. Most items with a shortfall
// have none, so this is asked before any work that only an item with a way needs.
func (ch *Chooser) tryDisplacing(item *queue.Item, within rules.Scope, refusal facts.Result) facts.Result {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	return ch.cheapest(item, func(w rules.Way) bool { return displaces(w) && within(w) }, refusal)
}

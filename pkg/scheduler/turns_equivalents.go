package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A backlog often has many equal gangs. If one of them cannot be scheduled, the others are not tried.

// equivalents is a set of gangs that were skipped because they are equal to a gang that could not be scheduled.
type equivalents struct {
	to    *gang.Info
	items []*queue.Item
}

// popEquivalent removes and returns the waiting gangs that would fail for the same reason as an item.
func (tu *turns) popEquivalent(item *queue.Item) []*queue.Item {
	return tu.queues.PopEquivalent(item, func(i *queue.Item) bool {
		// How long a gang waits for cheaper nodes depends on its runtime and its checkpoints.
		if u := tu.outcome(item.Gang).Result.Unavailable; u != nil && u.Shortage != nil {
			return true
		}
		// The limits treat the replicas of each service differently, because these are not held back and may be part of a rollout.
		isOtherService := (i.Gang.IsReplica() || item.Gang.IsReplica()) && i.Gang.Controller != item.Gang.Controller
		_, hasLoss := tu.snapshot.Losses[i.Gang.ReplacedBy()]
		hasOwnCredit := hasLoss && i.Gang.ReplacedBy() != item.Gang.ReplacedBy()
		return isOtherService || hasOwnCredit || tu.nodes.IsAvoided(i.Pods...) || tu.autoscalerTimeout(i) != nil || tu.accounts.replacesLostPods(i.Gang, nil)
	})
}

// separateEquivalents must be called before gangs that could not be scheduled get capacity after all. The gangs that were skipped because
// they are equal to one of them keep its earlier result.
func (tu *turns) separateEquivalents(started []facts.Result) {
	starts := func(g *gang.Info) bool {
		return slices.ContainsFunc(started, func(r facts.Result) bool { return r.Item.Gang == g })
	}
	for k := range tu.equivalents {
		e := &tu.equivalents[k]
		e.items = slices.DeleteFunc(slices.Clone(e.items), func(item *queue.Item) bool { return starts(item.Gang) })
		if len(e.items) > 0 && starts(e.to) {
			next, result := e.items[0], tu.outcomes[e.to].Result
			result.Item = next
			tu.outcome(next.Gang).Result = result
			if tu.outcomes[e.to].Purchase != nil {
				tu.purchaseOf(next.Gang) // The status asks the purchase why each node group cannot help.
			}
			e.to, e.items = next.Gang, e.items[1:]
		}
	}
}

// skippedFor returns the items that were not tried because they are equal to a gang that could not be scheduled.
func (tu *turns) skippedFor(g *gang.Info) (items []*queue.Item) {
	for _, e := range tu.equivalents {
		if e.to == g {
			items = append(items, e.items...)
		}
	}
	return items
}

// outcomesOfSkipped returns, for each gang that was not tried, the outcome of the gang that it is equal to.
func (tu *turns) outcomesOfSkipped() map[*gang.Info]*facts.Outcome {
	outcomes := map[*gang.Info]*facts.Outcome{}
	for _, e := range tu.equivalents {
		for _, item := range e.items {
			outcomes[item.Gang] = tu.outcomes[e.to]
		}
	}
	return outcomes
}

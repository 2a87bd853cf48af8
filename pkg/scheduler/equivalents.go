package scheduler

import (
	"slices"
	"unique"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A backlog often has many equal gangs. If one of them cannot be scheduled, the others are not tried.

// equivalents is a set of gangs that were skipped because they are equal to a gang that could not be scheduled.
type equivalents struct {
	to    *gang.Info
	items []*queue.Item
}

// podSet is the key under which a failed placement is cached. If some pods do not fit, pods with the same key do not fit either. The zero
// value means that the result must not be cached.
type podSet struct {
	pods       string
	singleZone bool
	// gang is set only while it matters which gang is asking, for example because nodes are reserved.
	gang snapshot.GangID
}

func (d *decision) podSetOf(item *queue.Item) (key podSet) {
	first := item.Pods[0]
	switch {
	case d.nodes.IsAvoided(item.Pods...):
		return podSet{}
	case item.Unit == nil && item.Gang.PodSet != (unique.Handle[gang.PodSet]{}):
		key = podSet{pods: item.Gang.PodSet.Value().Hash, singleZone: item.Gang.SingleZone}
	case item.Gang.RequiresDomain():
		return podSet{}
	case item.Unit != nil && len(item.Pods) == 1 && first.Class != "" && !first.NeedsPerNodeCheck:
		key = podSet{pods: first.Class + " " + first.Request.String()}
	default:
		return podSet{}
	}
	if d.nodes.DependsOnGang() {
		key.gang = item.Gang.ID
	}
	return key
}

// popEquivalent removes and returns the waiting gangs that would fail for the same reason as an item.
func (d *decision) popEquivalent(item *queue.Item) []*queue.Item {
	return d.queues.PopEquivalent(item, func(i *queue.Item) bool {
		return d.nodes.IsAvoided(i.Pods...) || d.autoscalerTimeout(i) != nil || d.replacesLostPods(i.Gang, nil)
	})
}

// separateEquivalents must be called before gangs that could not be scheduled get capacity after all. The gangs that were skipped because
// they are equal to one of them keep its earlier result.
func (d *decision) separateEquivalents(started []facts.Result) {
	starts := func(g *gang.Info) bool {
		return slices.ContainsFunc(started, func(r facts.Result) bool { return r.Item.Gang == g })
	}
	for k := range d.equivalents {
		e := &d.equivalents[k]
		e.items = slices.DeleteFunc(slices.Clone(e.items), func(item *queue.Item) bool { return starts(item.Gang) })
		if len(e.items) > 0 && starts(e.to) {
			next, result := e.items[0], d.outcomes[e.to].Result
			result.Item = next
			d.outcome(next.Gang).Result = result
			if d.outcomes[e.to].Purchase != nil {
				d.purchaseOf(next.Gang) // The status asks the purchase why each node group cannot help.
			}
			e.to, e.items = next.Gang, e.items[1:]
		}
	}
}

// skippedFor returns the items that were not tried because they are equal to a gang that could not be scheduled.
func (d *decision) skippedFor(g *gang.Info) (items []*queue.Item) {
	for _, e := range d.equivalents {
		if e.to == g {
			items = append(items, e.items...)
		}
	}
	return items
}

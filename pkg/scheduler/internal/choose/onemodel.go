package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/scheduler/quota"
)

// takeAnyModel is like take. If the models that the search prefers get the item nothing, it tries again with fewer.
func (ch *Chooser) takeAnyModel(item *queue.Item, within rules.Scope) facts.Result {
	if r, helps := ch.Quotas.OffOtherModels(item.Gang, ch.chosenModels(item)); helps {
		return ch.takeRestrained(item, within, r)
	}
	result := ch.takeUnmixed(item, within)
	if result.Holds || result.Err != nil {
		return result
	}
	for _, r := range ch.Quotas.RestraintsFor(item, result.Cause.IsHold()) {
		if found := ch.takeRestrained(item, within, r); found.Holds {
			return found
		}
	}
	return result
}

func (ch *Chooser) takeRestrained(item *queue.Item, within rules.Scope, r quota.Restraint) facts.Result {
	defer clear(ch.Finder.unschedulable) // Equal pods may fit without the restraint.
	defer ch.Quotas.Restrain(r)()
	return ch.takeUnmixed(item, within)
}

// chosenModels returns the models of the nodes that are promised to an item with a purchase or with victims, or nil if any of its pods has
// no such node.
func (ch *Chooser) chosenModels(item *queue.Item) (models []string) {
	hasBought := item.Unit == nil && ch.Buyers[item.Gang.ID]
	if !ch.Quotas.HasModels() || (!hasBought && item.Gang.VictimsEvictedAt.IsZero()) {
		return nil
	}
	for _, p := range item.Pods {
		n := ch.Promises.promisedTo(p)
		if n == nil {
			return nil
		}
		models = append(models, n.GPUModel)
	}
	return models
}

// The workers of a training all wait for the slowest GPU. A minimum therefore mixes models only if no single one can be had. That is a
// reason to buy nodes beside free ones, but only an owner of a model stops work for it. Most items either find no capacity or get one model anyway, so the
// constraint is added only to those that need it.

// takeUnmixed is like take, but gives each subgroup of a minimum one GPU model if it can.
func (ch *Chooser) takeUnmixed(item *queue.Item, within rules.Scope) facts.Result {
	checkpoint := ch.Journal.Checkpoint()
	mixed := ch.take(item, within)
	if !mixed.Holds || ch.Preemption.IsTrial() || !ch.mixes(item, ch.Nodes.NodeOf) || ch.mixes(item, ch.Promises.promisedTo) {
		return mixed // Nodes may have been bought or vacated for a mix that was promised.
	}
	stopsWork, takesQuota := stoppedGPUs(mixed) > 0, ch.Preemption.TakesQuota(item.Gang, mixed.AllVictims())
	ch.Journal.Rollback(checkpoint)
	if ch.Queues.OwnsModel != nil && ch.Queues.OwnsModel(item) && ch.Quotas.Guarantees(item, nil) {
		stopsWork, takesQuota = true, true
	}
	isSuitable := func(w rules.Way) bool { return !w.Partial && (stopsWork || !w.StopsWork()) }
	found := ch.takeOneModel(item, func(w rules.Way) bool { return within(w) && isSuitable(w) })
	if found.Holds && (takesQuota || found.Relocated || !ch.Preemption.TakesQuota(item.Gang, found.AllVictims())) {
		return found
	}
	ch.Journal.Rollback(checkpoint)
	if !within(rules.Way{UpTo: placement.Purchased}) && !stopsWork {
		getsOneInTurn := ch.takeOneModel(item, func(w rules.Way) bool { return rules.Simple(w) && isSuitable(w) }).Holds
		if ch.Journal.Rollback(checkpoint); getsOneInTurn {
			return facts.Result{}
		}
	}
	return ch.take(item, within)
}

func (ch *Chooser) takeOneModel(item *queue.Item, within rules.Scope) facts.Result {
	defer func(before *snapshot.Gang) {
		ch.Nodes.Unmixed = before
		clear(ch.Finder.unschedulable) // Equal pods may still fit on several models.
	}(ch.Nodes.Unmixed)
	ch.Nodes.Unmixed = item.Gang.Gang
	return ch.take(item, within)
}

// mixes reports whether the pods of a subgroup that wants one model have nodes of several. nodeOf may return nil.
func (ch *Chooser) mixes(item *queue.Item, nodeOf func(*snapshot.Pod) *placement.Node) bool {
	if len(ch.Nodes.GPUModels) < 2 || len(item.Pods) < 2 || item.IsElastic() {
		return false
	}
	models, arePeers := map[string]string{}, ch.Nodes.ArePeers(item.Gang.Gang, item.Pods)
	return slices.ContainsFunc(item.Pods, func(p *snapshot.Pod) bool {
		n := nodeOf(p)
		if n == nil || n.GPUModel == "" || p.Request.MilliGPU == 0 {
			return false
		}
		group := p.Group
		if arePeers {
			group = ""
		}
		before := models[group]
		models[group] = n.GPUModel
		return before != "" && before != n.GPUModel && (arePeers || item.Gang.WantsOneModel(item.Gang.Group(group)))
	})
}

func (pr *Promises) promisedTo(p *snapshot.Pod) *placement.Node { return pr.promised[p] }

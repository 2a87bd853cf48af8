package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The workers of a training all wait for the slowest GPU. A minimum therefore mixes models only if no single one can be had. That is a
// reason to buy nodes beside free ones, but not to stop work. Most items either find no capacity or get one model anyway, so the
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
	models := map[string]string{}
	return slices.ContainsFunc(item.Pods, func(p *snapshot.Pod) bool {
		n := nodeOf(p)
		if n == nil || n.GPUModel == "" || p.Request.MilliGPU == 0 {
			return false
		}
		before := models[p.Group]
		models[p.Group] = n.GPUModel
		return before != "" && before != n.GPUModel && item.Gang.WantsOneModel(item.Gang.Group(p.Group))
	})
}

func (pr *Promises) promisedTo(p *snapshot.Pod) *placement.Node { return pr.promised[p] }

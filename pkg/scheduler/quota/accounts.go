// Package quota applies the quotas and limits of queues to pods. The total request of a pod is known from the beginning, but its GPU
// model depends on its node. A pod therefore counts for a model as soon as it has a place. Until then, it needs room in one of the
// models that it accepts.
package quota

import (
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Accounts connects the queue tree, and the tree of each GPU model, with the places of the pods. It is valid for one decision.
type Accounts struct {
	journal *journal.Journal
	queues  *queue.Tree
	nodes   *placement.Model
	gangs   map[snapshot.GangID]*gang.Info
	losses  map[string]snapshot.Loss

	restraint Restraint
}

// New returns the accounts for a decision, and lets them follow its placements and evictions.
func New(
	j *journal.Journal, queues *queue.Tree, nodes *placement.Model, gangs map[snapshot.GangID]*gang.Info, losses map[string]snapshot.Loss,
) *Accounts {
	a := &Accounts{journal: j, queues: queues, nodes: nodes, gangs: gangs, losses: losses}
	nodes.ModelQuotas, queues.OwnsModel = nil, nil
	if a.HasModels() {
		nodes.ModelQuotas, queues.OwnsModel = a, a.ownsModel
	}
	return a
}

// HasModels reports whether any queue names a GPU model.
func (a *Accounts) HasModels() bool { return len(a.queues.Models) > 0 }

// treesOf yields the trees in which the GPUs of a node's model count.
func (a *Accounts) treesOf(model string) iter.Seq[*queue.Tree] {
	return func(yield func(*queue.Tree) bool) {
		for _, t := range a.queues.Models {
			if snapshot.IsModel(model, t.Model) && !yield(t) {
				return
			}
		}
	}
}

func gpus(milliGPU int64) snapshot.Resources { return snapshot.Resources{MilliGPU: milliGPU} }

// Charge counts thousandths of GPUs of a model for the queues of a gang. A negative amount takes that back.
func (a *Accounts) Charge(g *gang.Info, model string, milliGPU int64) {
	for t := range a.treesOf(model) {
		t.Charge(g, gpus(milliGPU))
	}
}

// CountPlacement implements placement.ModelQuotas. Spare capacity has no gang, and counts for nobody.
func (a *Accounts) CountPlacement(p *snapshot.Pod, n *snapshot.Node, sign int64) {
	if g := a.gangs[gang.OriginalID(p.Gang)]; g != nil && p.Request.MilliGPU > 0 {
		a.Charge(g, n.GPUModel, sign*p.RequestOn(n).MilliGPU)
	}
}

// CountEviction implements placement.ModelQuotas.
func (a *Accounts) CountEviction(p *snapshot.Pod, sign int64) {
	for t := range a.treesOf(p.GPUModel) {
		if g := a.gangs[p.Gang]; g != nil {
			t.Evict(g, gpus(p.Request.MilliGPU), sign)
		}
	}
}

// CountLost counts lost pods for the models that they had. A sign of -1 takes that back.
func (a *Accounts) CountLost(g *gang.Info, lost snapshot.Loss, sign int64) {
	for _, t := range a.queues.Models {
		t.Charge(g, gpus(sign*lost.GPUsOfModel(t.Model)))
	}
}

// demand is the GPUs of some pods that accept the same models.
type demand struct {
	models   []string
	milliGPU int64
	// smallest is the thousandths of GPUs of the smallest pod.
	smallest int64
	// isPlaced is true if the pods have nodes of the only model, for which they count already.
	isPlaced bool
}

func (d demand) accepts(named string) bool {
	return slices.ContainsFunc(d.models, func(model string) bool { return snapshot.IsModel(model, named) })
}

// demandsOf groups the GPUs of some pods by the models that they have or accept.
func (a *Accounts) demandsOf(g *gang.Info, pods []*snapshot.Pod) (demands []demand) {
	add := func(d demand) {
		k := slices.IndexFunc(demands, func(o demand) bool { return o.isPlaced == d.isPlaced && slices.Equal(o.models, d.models) })
		if k < 0 {
			demands = append(demands, d)
		} else {
			demands[k].milliGPU, demands[k].smallest = demands[k].milliGPU+d.milliGPU, min(demands[k].smallest, d.smallest)
		}
	}
	nodeOf := map[*snapshot.Pod]*snapshot.Node{}
	for _, c := range a.nodes.PlacedSince(0, g.ID) {
		nodeOf[c.Pod] = c.Node
	}
	for run := range placement.RunsOf(pods) {
		if run[0].Request.MilliGPU == 0 {
			continue
		}
		var unplaced int64
		for _, p := range run {
			if n := nodeOf[p]; n != nil {
				size := p.RequestOn(n).MilliGPU
				add(demand{models: []string{n.GPUModel}, milliGPU: size, smallest: size, isPlaced: true})
			} else {
				unplaced += p.Request.MilliGPU
			}
		}
		if unplaced > 0 {
			add(demand{models: a.nodes.ModelsFor(g.Gang, run[0]), milliGPU: unplaced, smallest: run[0].Request.MilliGPU})
		}
	}
	return slices.DeleteFunc(demands, func(d demand) bool { return len(d.models) == 0 }) // Such pods lack nodes, and not room.
}

// ModelOf returns the model that some pods have been placed on, or the only one that they accept. If there are several such models, it
// returns the first, and if there is none, it returns "".
func (a *Accounts) ModelOf(g *gang.Info, pods []*snapshot.Pod) string {
	for _, d := range a.demandsOf(g, pods) {
		if len(d.models) == 1 {
			return d.models[0]
		}
	}
	return ""
}

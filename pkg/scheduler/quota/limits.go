package quota

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Exceeded returns a limit of a queue that an item would exceed, whichever nodes it gets. It returns nil if there is none.
func (a *Accounts) Exceeded(item *queue.Item, usage queue.Usage) *queue.Exceeded {
	if total := a.queues.Exceeded(item.Gang, item.Request, usage); total != nil || item.Request.MilliGPU == 0 {
		return total
	}
	return cmp.Or(a.ExceededModels(item.Gang, item.Pods, usage)...)
}

// ExceededModels returns the limits for models that together leave too little room for some pods, the nearest first. More room in any of
// them would help. It returns nil if the pods may fit.
func (a *Accounts) ExceededModels(g *gang.Info, pods []*snapshot.Pod, usage queue.Usage) []*queue.Exceeded {
	if !a.HasModels() {
		return nil
	}
	defer a.journal.Rollback(a.journal.Checkpoint())
	demands := a.demandsOf(g, pods)
	for _, d := range demands {
		if d.isPlaced {
			a.Charge(g, d.models[0], -d.milliGPU)
		}
	}
	for _, d := range demands {
		if limits := a.lackingRoom(g, withConfined(d, demands), usage); limits != nil {
			return limits
		}
	}
	return nil
}

// withConfined returns a demand together with all others that cannot get GPUs outside of its models.
func withConfined(d demand, demands []demand) demand {
	d.milliGPU = 0
	for _, other := range demands {
		if !slices.ContainsFunc(other.models, func(model string) bool { return !slices.Contains(d.models, model) }) {
			d.milliGPU, d.smallest = d.milliGPU+other.milliGPU, min(d.smallest, other.smallest)
		}
	}
	return d
}

// lackingRoom returns the limits of the models of a demand if they have too little room together, and nil otherwise.
func (a *Accounts) lackingRoom(g *gang.Info, d demand, usage queue.Usage) (limits []*queue.Exceeded) {
	milliGPU, room := d.milliGPU, int64(0)
	mayBeRestored := func(named string) bool { return a.formerGPUs(g, named) > 0 } // ExceededOnNode checks the amount.
	for _, model := range d.models {
		limit := a.exceededOn(g, model, milliGPU, usage, mayBeRestored)
		if limit == nil {
			return nil
		}
		if slices.ContainsFunc(limits, func(o *queue.Exceeded) bool { return o.Model == limit.Model }) {
			continue
		}
		limits = append(limits, limit)
		if left := limit.Allowed - limit.Used; left >= d.smallest { // A pod has only one model.
			room += left
		}
	}
	if room >= milliGPU {
		return nil
	}
	slices.SortStableFunc(limits, func(x, y *queue.Exceeded) int {
		return cmp.Or(cmp.Compare(min(y.Allowed, milliGPU), min(x.Allowed, milliGPU)), cmp.Compare(y.Allowed-y.Used, x.Allowed-x.Used))
	})
	return limits
}

// exceededOn returns the limit that thousandths of GPUs of a node's model would exceed, or nil if there is none. A gang that gets its
// lost pods back despite its queue may exceed the limit for a model if it only gets what it had there.
func (a *Accounts) exceededOn(g *gang.Info, model string, milliGPU int64, usage queue.Usage, isRestored func(named string) bool) *queue.Exceeded {
	for t := range a.treesOf(model) {
		if g.Place.DespiteQueue && isRestored(t.Model) {
			continue
		}
		if limit := a.exceededIn(t, g, milliGPU, usage); limit != nil {
			return limit
		}
	}
	return nil
}

// formerGPUs returns the thousandths of GPUs of a model that a gang has lost, or would give up for a restart.
func (a *Accounts) formerGPUs(g *gang.Info, named string) int64 {
	former := a.losses[g.ReplacedBy()].Untaken().GPUsOfModel(named)
	if original := a.gangs[gang.OriginalID(g.ID)]; original != nil && original.ID != g.ID {
		former += snapshot.GPUsOfModel(original.Running, named)
	}
	return former
}

// placedGPUs returns the thousandths of GPUs of a model that this decision has given to a gang.
func (a *Accounts) placedGPUs(g *gang.Info, named string) (milliGPU int64) {
	for _, c := range a.nodes.PlacedSince(0, g.ID) {
		if snapshot.IsModel(c.Node.GPUModel, named) {
			milliGPU += c.Pod.RequestOn(c.Node).MilliGPU
		}
	}
	return milliGPU
}

func (a *Accounts) exceededIn(t *queue.Tree, g *gang.Info, milliGPU int64, usage queue.Usage) *queue.Exceeded {
	limit := t.ExceededAfterUpgrade(g, gpus(milliGPU), gpus(a.inheritedBy(g, t.Model)), usage)
	if limit = cmp.Or(limit, a.restrained(t, g, milliGPU)); limit != nil {
		limit.Queue, limit.Model = a.queues.ByName[limit.Queue.Name], t.Model
	}
	return limit
}

// inheritedBy returns the thousandths of GPUs of a model whose quota passes to a gang at the end of its upgrade.
func (a *Accounts) inheritedBy(g *gang.Info, model string) int64 {
	if !g.Ray.BecomesNonPreemptible {
		return 0
	}
	for _, old := range a.gangs {
		if old.Ray.ServesTraffic && old.RootOwner.UID == g.RootOwner.UID && old.Queue == g.Queue && old.NonPreemptible {
			return snapshot.GPUsOfModel(old.Running, model)
		}
	}
	return 0
}

// ExceededByAmounts returns the limit that a gang would exceed with the thousandths of GPUs that a function gives for each named model, or
// nil if there is none.
func (a *Accounts) ExceededByAmounts(g *gang.Info, amountOf func(named string) int64, usage queue.Usage) *queue.Exceeded {
	for _, t := range a.queues.Models {
		if limit := a.exceededIn(t, g, amountOf(t.Model), usage); limit != nil {
			return limit
		}
	}
	return nil
}

// CrowdsOutOfModel is like queue.Tree.CrowdsOut for the models on which an item has been placed. The GPUs that its own workload has lost
// give it room only in their model.
func (a *Accounts) CrowdsOutOfModel(item *queue.Item, loss snapshot.Loss, earlier []snapshot.Loss) bool {
	g := item.Gang
	return slices.ContainsFunc(a.queues.Models, func(t *queue.Tree) bool {
		gained := -a.losses[g.ReplacedBy()].Untaken().GPUsOfModel(t.Model)
		for _, d := range a.demandsOf(g, item.Pods) {
			if d.isPlaced && d.accepts(t.Model) {
				gained += d.milliGPU
			}
		}
		return gained > 0 && t.CrowdsOut(g, gpus(gained), loss, earlier)
	})
}

// ExceededOnNode returns the limit for the model of a node that one more pod would exceed there, or nil if there is none.
func (a *Accounts) ExceededOnNode(g *gang.Info, p *snapshot.Pod, n *snapshot.Node) *queue.Exceeded {
	milliGPU := p.RequestOn(n).MilliGPU
	isRestored := func(named string) bool { return a.placedGPUs(g, named)+milliGPU <= a.formerGPUs(g, named) }
	return a.exceededOn(g, n.GPUModel, milliGPU, queue.Allocated, isRestored)
}

// MayUseUp implements placement.ModelQuotas.
func (a *Accounts) MayUseUp(g *gang.Info, pods []*snapshot.Pod) bool {
	var most int64
	for _, p := range pods {
		most += p.RequestOn(&snapshot.Node{}).MilliGPU // Without a known size, a request for GPU memory counts as whole GPUs.
	}
	return most > 0 && slices.ContainsFunc(a.queues.Models, func(t *queue.Tree) bool {
		hasRoomFor := func(milliGPU int64) bool { return a.exceededIn(t, g, milliGPU, queue.Allocated) == nil }
		return !hasRoomFor(most) && (hasRoomFor(1) || g.Place.DespiteQueue)
	})
}

// Refusal implements placement.ModelQuotas. Workloads of other teams may share the text, so it names no queue.
func (a *Accounts) Refusal(g *snapshot.Gang, p *snapshot.Pod, n *snapshot.Node) string {
	switch limit := a.ExceededOnNode(&gang.Info{Gang: g}, p, n); {
	case limit == nil:
		return ""
	case limit.Quota:
		return "non-preemptible work must stay within its queue's quota for " + limit.Model
	default:
		return "it would exceed its queue's limit for " + limit.Model
	}
}

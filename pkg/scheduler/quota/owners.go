package quota

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Wish is what some pods would take of one divided model.
type Wish struct {
	// Tree is the tree of the model, and Queue is the queue of the pods in it.
	Tree  *queue.Tree
	Queue *queue.Queue
	// unplaced is the thousandths of GPUs that may still get the model. The others count for it already.
	unplaced int64
}

// WishesOf returns a wish for each divided model that some pods accept. It assumes that all of them get that model which have no node yet.
func (a *Accounts) WishesOf(g *gang.Info, pods []*snapshot.Pod) (wishes []Wish) {
	if !a.HasModels() {
		return nil
	}
	demands := a.demandsOf(g, pods)
	for _, t := range a.queues.Models {
		wish, isWanted := Wish{Tree: t, Queue: t.Of(g.Queue)}, false
		for _, d := range demands {
			accepts := d.accepts(t.Model)
			if isWanted = isWanted || accepts; accepts && !d.isPlaced {
				wish.unplaced += d.milliGPU
			}
		}
		if a.borrowsNoModel(g) { // The rest goes elsewhere once the quota is used up.
			wish.unplaced = min(wish.unplaced, max(1, wish.Queue.Quota.Of(snapshot.GPU)-wish.Queue.Allocated().MilliGPU))
		}
		if isWanted && t.IsDivided {
			wishes = append(wishes, wish)
		}
	}
	return wishes
}

// IsGuaranteed reports whether the model's quotas cover a wish, from its queue up to but not including an ancestor, which may be nil.
func (w Wish) IsGuaranteed(ancestor *queue.Queue) bool {
	if ancestor != nil {
		ancestor = w.Tree.ByName[ancestor.Name]
	}
	return !w.Queue.BorrowsGPUs(ancestor) && w.Queue.Guarantees(gpus(w.unplaced), ancestor)
}

// Guarantees is like queue.Queue.Guarantees for the queue of an item. In addition, each pod must accept a model that it would not borrow.
func (a *Accounts) Guarantees(item *queue.Item, ancestor *queue.Queue) bool {
	if !a.queues.Of(item.Gang.Queue).Guarantees(item.Request, ancestor) {
		return false
	}
	if !a.HasModels() {
		return true
	}
	borrowed := slices.DeleteFunc(a.WishesOf(item.Gang, item.Pods), func(w Wish) bool { return w.IsGuaranteed(ancestor) })
	isOwn := func(model string) bool {
		return !slices.ContainsFunc(borrowed, func(w Wish) bool { return snapshot.IsModel(model, w.Tree.Model) })
	}
	return !slices.ContainsFunc(a.demandsOf(item.Gang, item.Pods), func(d demand) bool { return !slices.ContainsFunc(d.models, isOwn) })
}

// BorrowsGPUs reports whether the queues of an item that has been charged exceed their GPU quota, in total or for a model that it has got.
func (a *Accounts) BorrowsGPUs(item *queue.Item) bool {
	isBorrowed := func(w Wish) bool { return !w.IsGuaranteed(nil) }
	return a.queues.Of(item.Gang.Queue).BorrowsGPUs(nil) || slices.ContainsFunc(a.WishesOf(item.Gang, item.Pods), isBorrowed)
}

// BeginsToBorrow is like queue.Queue.BeginsToBorrow, for the total or for any model.
func (a *Accounts) BeginsToBorrow(q *queue.Queue) bool {
	return q.BeginsToBorrow() || slices.ContainsFunc(a.queues.Models, func(t *queue.Tree) bool { return t.Of(q.Name).BeginsToBorrow() })
}

// ownsModel implements queue.Tree.OwnsModel.
func (a *Accounts) ownsModel(item *queue.Item) bool {
	hasQuota := func(t *queue.Tree) bool { return t.IsDivided && t.Of(item.Gang.Queue).Quota.MilliGPU != 0 }
	isOwn := func(w Wish) bool { return w.IsGuaranteed(w.Queue.Parent) }
	return slices.ContainsFunc(a.queues.Models, hasQuota) && slices.ContainsFunc(a.WishesOf(item.Gang, item.Pods), isOwn)
}

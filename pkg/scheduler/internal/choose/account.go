package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Whatever belongs to a workload counts for its queue, even if no pod uses it yet: the capacity that an earlier decision has promised, the
// room of lost pods, and what this decision has given to the workload.

// Charge counts some pods of a gang that do not run. They take the place of the pods that its workload has lost.
func (pr *Promises) Charge(g *gang.Info, pods []*snapshot.Pod) {
	pr.Queues.Charge(g, gang.Sum(pods))
	if l := pr.lostBy[g.ReplacedBy()]; l != nil && len(pods) > 0 {
		pr.edit(l, func() { l.successors = slices.Concat(l.successors, pods) })
	}
	before := pr.charged[g]
	pr.charged[g] = append(before, pods...)
	pr.Journal.Record(func() { pr.charged[g] = before })
}

// Release reverts Charge for those of the pods that count.
func (pr *Promises) Release(g *gang.Info, pods []*snapshot.Pod) {
	before := pr.charged[g]
	if len(before) == 0 || len(pods) == 0 {
		return
	}
	isReleased := make(map[*snapshot.Pod]bool, len(pods))
	for _, p := range pods {
		isReleased[p] = true
	}
	without := func(all []*snapshot.Pod) []*snapshot.Pod {
		return slices.DeleteFunc(slices.Clone(all), func(p *snapshot.Pod) bool { return isReleased[p] })
	}
	pr.charged[g] = without(before)
	pr.Journal.Record(func() { pr.charged[g] = before })
	pr.Queues.Release(g, gang.Sum(before).Sub(gang.Sum(pr.charged[g])))
	if l := pr.lostBy[g.ReplacedBy()]; l != nil {
		pr.edit(l, func() { l.successors = without(l.successors) })
	}
}

// Exceeded returns the limit of a Queue that an item would exceed beside the running pods and the promises of others, or nil.
func (pr *Promises) Exceeded(item *queue.Item) *queue.Exceeded {
	defer pr.Journal.Rollback(pr.Journal.Checkpoint())
	pr.Swap(item)
	return pr.Quotas.Exceeded(item, queue.Allocated)
}

// MayStop is like preempt.Cluster.MayStop, for an item whose own promises still count for its queue.
func (pr *Promises) MayStop(item *queue.Item, stake preempt.Stake) bool {
	defer pr.Journal.Rollback(pr.Journal.Checkpoint())
	pr.Lift(item)
	pr.liftLost(func(l *lostPods) bool { return l.Workload == item.Gang.ReplacedBy() })
	return pr.Preemption.MayStop(item, stake)
}

// IsPermitted reports whether an item could start if it had capacity.
func (pr *Promises) IsPermitted(item *queue.Item) bool {
	return pr.rules.Blocked(item) == nil && pr.Exceeded(item) == nil
}

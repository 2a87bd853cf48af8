package scheduler

import (
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// keepOrTerminateNodes decides about the nodes that no gang uses. It keeps and buys those that CapacityBuffers and warm
// minimums ask for, and terminates those that have been idle for too long or are in the way of a gang.
func (d *decision) keepOrTerminateNodes() {
	if d.market == nil {
		return
	}
	d.placeForRetry()
	room := d.makeRoom()
	spare := d.keepSpareCapacity()
	d.plan.Buffers = spare.buffers
	terminations, next := scaling.IdleNodesToTerminate(d.snapshot, func(name string) bool {
		return spare.kept[name] || room.Needed[name]
	})
	d.requeueAt(next)
	early := scaling.NodesToTerminateEarly(d.snapshot, room, d.reachedLimits(), terminations)
	d.plan.Steps = append(d.plan.Steps, slices.Concat(spare.purchases, terminations, early)...)
}

// spareNodes is what a decision does for CapacityBuffers and warm minimums.
type spareNodes struct {
	kept      map[string]bool // kept has the nodes that they or gangs use, by name and by instance.
	purchases []plan.Step
	buffers   []plan.BufferStatus
}

// keepSpareCapacity fills the CapacityBuffers, and then the warm minimums. Their nodes are not reserved: the next gang
// may use them, and others are bought then.
func (d *decision) keepSpareCapacity() (spare spareNodes) {
	for _, b := range d.snapshot.Buffers {
		status, purchase := d.fillBuffer(b)
		if spare.purchases = append(spare.purchases, purchase...); status.Pods > 0 || !b.IsDefault() {
			spare.buffers = append(spare.buffers, status)
		}
	}
	spare.kept = d.usedNodes()
	warm := scaling.Warm{Market: d.market, Used: func(name string) bool { return spare.kept[name] }}
	kept, purchases, next := warm.Keep(d.snapshot.Queues, d.queues.Path)
	d.requeueAt(next)
	maps.Copy(spare.kept, kept)
	spare.purchases = append(spare.purchases, purchases...)
	return spare
}

// usedNodes returns the nodes that the decision has placed pods on or reserved so far, by name and by instance.
func (d *decision) usedNodes() map[string]bool {
	used := map[string]bool{}
	for _, c := range d.nodes.Changes {
		if c.Node != nil {
			used[c.Node.Name], used[c.Node.InstanceID] = true, true
		}
	}
	for _, r := range d.plan.Reservations {
		for _, name := range r.Nodes {
			used[name] = true
			if n := d.snapshot.Node(name); n != nil {
				used[n.InstanceID] = true
			}
		}
	}
	delete(used, "") // Some nodes have no instance.
	return used
}

// reachedLimits returns the scaling limits for which pods wait.
func (d *decision) reachedLimits() (limits []*scaling.ExceededLimit) {
	add := func(r *facts.Result) {
		if r.Unavailable != nil && r.Unavailable.Limit != nil && r.MaxGPUs == 0 {
			limits = append(limits, r.Unavailable.Limit)
		}
	}
	for _, o := range d.outcomes {
		add(&o.Result)
		for _, r := range o.Waits {
			add(r)
		}
	}
	return limits
}

// retryWindow is how soon nodes must be available again for idle ones to be kept until then.
const retryWindow = 10 * time.Minute

// placeForRetry places pods of gangs that wait for nodes which cannot be bought for a short time. Idle nodes that they
// would also use are not terminated: they would have to be bought again.
func (d *decision) placeForRetry() {
	for _, g := range d.ordered {
		o := d.outcomes[g]
		if o == nil || o.Result.Unavailable == nil {
			continue
		}
		if wait := o.Result.Unavailable.Until().Sub(d.now); wait > 0 && wait <= retryWindow {
			_, _ = d.nodes.PlaceSome(o.Missing, cluster.Search{Gang: o.Info}) // as many as fit
		}
	}
}

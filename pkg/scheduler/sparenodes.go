package scheduler

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// keepOrTerminateNodes buys nodes that are kept warm, and terminates idle ones that are not needed: those on which no
// pod was placed, and that are not reserved.
func (d *decision) keepOrTerminateNodes() {
	if d.market == nil {
		return
	}
	d.placeForRetry()
	d.fillBuffers()
	used := map[string]bool{} // by name and instance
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
	delete(used, "") // nodes without an instance
	warm := scaling.Warm{Market: d.market, Used: func(name string) bool { return used[name] }}
	kept, purchases, next := warm.Keep(d.snapshot.Queues, d.queues.Path)
	d.plan.Steps = append(d.plan.Steps, purchases...)
	d.requeueAt(next)
	terminations, next := scaling.IdleNodesToTerminate(d.snapshot, func(name string) bool {
		return used[name] || kept[name]
	})
	d.plan.Steps = append(d.plan.Steps, terminations...)
	d.plan.Steps = append(d.plan.Steps, scaling.DrainedNodesToTerminate(d.snapshot, d.reachedLimits(), terminations)...)
	d.requeueAt(next)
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

package scheduler

import (
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// keepOrTerminateNodes decides what happens to the nodes that no gang uses. It keeps and buys the nodes that CapacityBuffers and warm
// minimums ask for. It terminates the nodes that have been idle for too long, or that keep a gang from buying its nodes.
func (d *decision) keepOrTerminateNodes() {
	if d.market == nil {
		return
	}
	d.placeForRetry()
	room := d.makeRoom()
	spare := d.keepSpareCapacity()
	d.plan.Buffers, d.plan.KeptFor = spare.buffers, spare.keptFor
	terminations, next := scaling.IdleNodesToTerminate(d.snapshot, d.nodes.Notable, func(name string) bool {
		return spare.kept[name] || room.Needed[name]
	})
	terminations = d.exceptWarmNodes(terminations)
	d.requeueAt(next)
	d.requeueAt(d.market.Limits.RetryAt)
	early := d.market.NodesToTerminateEarly(room, d.reachedLimits(), terminations)
	purchases := slices.DeleteFunc(spare.purchases, func(step plan.Step) bool {
		return d.upsetsSpread(step, slices.Collect(maps.Values(d.outcomes)))
	})
	d.plan.Steps = append(d.plan.Steps, slices.Concat(purchases, terminations, early)...)
}

// upsetsSpread reports whether a purchase has to wait until some other gangs have started on their own new nodes. An empty node in
// another domain raises the skew of a topology spread, so such a gang would no longer fit, and would have bought its nodes in vain.
func (d *decision) upsetsSpread(step plan.Step, others []*facts.Outcome) bool {
	request, _ := step.(plan.CreateCapacityRequest)
	return slices.ContainsFunc(others, func(o *facts.Outcome) bool {
		return o.Result.Reason == plan.WaitingForNodes && o.Ref() != request.Gang &&
			slices.ContainsFunc(request.Purchases, func(part plan.RequestedNodes) bool {
				return placement.AddsDomain(d.snapshot.NodeGroup(part.Group).In(part.Zone).Template, o.Result.Placed)
			})
	})
}

// spareNodes describes what a decision does for CapacityBuffers and warm minimums.
type spareNodes struct {
	// kept has the nodes that buffers, warm minimums or gangs use, both by name and by instance ID.
	kept      map[string]bool
	keptFor   map[string]string // See plan.Plan.
	purchases []plan.Step
	buffers   []plan.BufferStatus
	// lacking has the demands for which the existing nodes are not enough. See fillSpare for their numbers.
	lacking []int
}

// keepSpareCapacity fills the CapacityBuffers, and then the warm minimums. Their nodes are not reserved. The next gang may use them, and
// replacements are then bought.
//
// One demand may take the only nodes that suit a later demand. Nothing is bought in that case if everything fits when the later demand goes
// first. Otherwise, the new nodes could change the choice of the first demand, become idle, and be bought again in an endless loop.
func (d *decision) keepSpareCapacity() spareNodes {
	order := make([]int, len(d.snapshot.Buffers)+1)
	for k := range order {
		order[k] = k
	}
	checkpoint := d.journal.Checkpoint()
	spare := d.fillSpare(order)
	if slices.Equal(spare.lacking, order[:len(spare.lacking)]) {
		return spare
	}
	d.journal.Rollback(checkpoint)
	others := slices.DeleteFunc(slices.Clone(order), func(k int) bool { return slices.Contains(spare.lacking, k) })
	if spare = d.fillSpare(append(spare.lacking, others...)); len(spare.lacking) == 0 {
		return spare
	}
	d.journal.Rollback(checkpoint)
	return d.fillSpare(order)
}

// fillSpare serves the demands for spare capacity in the given order. A demand is identified by the index of its CapacityBuffer, and the
// number after the last index stands for the warm minimums.
func (d *decision) fillSpare(order []int) spareNodes {
	spare := spareNodes{buffers: make([]plan.BufferStatus, len(d.snapshot.Buffers)), keptFor: map[string]string{}}
	for at, k := range order {
		var purchases []plan.Step
		var lacks bool
		if k < len(spare.buffers) {
			buffer, changes := d.snapshot.Buffers[k], len(d.nodes.Changes)
			spare.buffers[k], purchases = d.fillBuffer(buffer)
			if !buffer.IsDefault() { // The default spare GPUs serve the whole cluster, and no queue has asked for them.
				for _, c := range d.nodes.PlacedSince(changes, buffer.ID) {
					spare.keptFor[c.Node.Name] = buffer.Queue
				}
			}
			lacks = len(purchases) > 0 || spare.buffers[k].Free < spare.buffers[k].Pods
		} else {
			purchases, lacks = d.keepWarm(&spare, at < len(order)-1)
		}
		if spare.purchases = append(spare.purchases, purchases...); lacks {
			spare.lacking = append(spare.lacking, k)
		}
	}
	maps.Copy(spare.kept, d.usedNodes())
	spare.buffers = slices.DeleteFunc(spare.buffers, func(s plan.BufferStatus) bool { return s.Default && s.Pods == 0 })
	return spare
}

// keepWarm records the nodes that the warm minimums keep. It returns the purchases that they need, and whether the existing nodes are too
// few. If isExclusive is true, nothing else can be placed on the kept nodes afterwards.
func (d *decision) keepWarm(spare *spareNodes, isExclusive bool) (purchases []plan.Step, lacks bool) {
	used := d.usedNodes()
	warm := scaling.Warm{Market: d.market, Used: func(name string) bool { return used[name] }}
	spare.kept, purchases = warm.Keep(d.snapshot.Queues, d.queues.Path)
	maps.Copy(spare.keptFor, warm.KeptFor)
	for name := range spare.kept {
		if n := d.nodes.ByName[name]; n != nil && isExclusive {
			d.nodes.Fill(n)
		}
	}
	return purchases, warm.Lacks
}

// usedNodes returns the nodes that the decision has placed pods on or reserved so far, both by name and by instance ID.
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

// reachedLimits returns the scaling limits that keep pods waiting.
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

const (
	// retryWindow is the longest back-off for which idle nodes are kept. See placeForRetry.
	retryWindow = 10 * time.Minute
	// maxIdleForRetry is how long a node may stay idle for that reason. A short back-off can be renewed forever.
	maxIdleForRetry = 30 * time.Minute
)

// placeForRetry handles pods whose nodes cannot be bought for a short time. It places as many of them as fit, which keeps the idle nodes
// that they will also need from being terminated and then bought again.
func (d *decision) placeForRetry() {
	endsSoon := func(u *scaling.Unavailable) bool {
		return u.Until().After(d.now) && u.Until().Sub(d.now) <= retryWindow
	}
	mayStay := func(n *placement.Node) bool {
		until := d.keptUntil(n.Node)
		return until.IsZero() || d.now.Before(until)
	}
	for _, r := range d.unavailable(endsSoon) {
		changes := len(d.nodes.Changes)
		for _, item := range append([]*queue.Item{r.Item}, d.skippedFor(r.Item.Gang)...) {
			// Pods that join running ones keep the idle nodes of any domain, because a domain is chosen only for all pods together.
			search := placement.Search{Gang: item.Gang, AnyDomain: len(item.Gang.Running) > 0, Accept: mayStay}
			if placed, _ := d.nodes.PlaceSome(item.Pods, search); placed == 0 {
				break
			}
		}
		d.noteKeptNodes(r.Unavailable, d.nodes.Changes[changes:])
	}
}

// keptUntil returns when a node is no longer kept for a retry. It is zero if capmgr would not terminate the node anyway.
func (d *decision) keptUntil(n *snapshot.Node) time.Time {
	g := d.snapshot.NodeGroup(n.Group)
	if g == nil || n.IdleSince.IsZero() || !scaling.MayShrink(g) || len(g.Instances) <= g.Min || g.IsReserved(n.InstanceID) {
		return time.Time{}
	}
	return n.IdleSince.Add(max(maxIdleForRetry, g.ScaleDownAfterIdle))
}

// noteKeptNodes records for the status which empty nodes some placements keep.
func (d *decision) noteKeptNodes(u *scaling.Unavailable, placed []snapshot.PlannedChange) {
	kept := map[*snapshot.Node]bool{}
	for _, c := range placed {
		until := d.keptUntil(c.Node)
		if until.IsZero() {
			continue
		}
		kept[c.Node] = true
		d.requeueAt(until)
		if until.After(u.KeptUntil) {
			u.KeptUntil = until
		}
	}
	u.KeptNodes = len(kept)
}

package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

const (
	// minConsolidationAge is how long pods have run on a node at least before they are moved to save money.
	minConsolidationAge = 10 * time.Minute
	// maxConsolidationCandidates is how many nodes one decision tries to empty.
	maxConsolidationCandidates = 8
	// maxConsolidatedPods is how many pods are moved at once.
	maxConsolidatedPods = 16
)

// consolidate evicts all pods of one expensive node that fit on others, so that it becomes idle and is terminated. Only
// elastic replicas and single pods are moved, and only while nothing is pending or on its way: what is free now may be
// needed in a moment.
func (d *decision) consolidate() {
	if d.snapshot.Limits.MinConsolidationPrice <= 0 || !d.calm() {
		return
	}
	for _, n := range d.consolidationCandidates() {
		victims := d.preemption.VictimsOn(n)
		if len(victims) == 0 || !d.oldEnough(n, victims) {
			continue
		}
		checkpoint := d.journal.Checkpoint()
		if !d.fitElsewhere(n, victims) || !d.staysWarmWithout(n) || !d.preemption.Move(victims) {
			d.journal.Rollback(checkpoint)
			continue
		}
		for _, v := range victims {
			reason := explain.ToConsolidate(v.Gang, n, d.snapshot.NodeGroup(n.Group).Price)
			d.evictions = append(d.evictions, facts.Eviction{Victim: v, Relocates: true, Reason: reason})
		}
		return
	}
}

// calm reports whether no gang could use free capacity, and nothing is on its way.
func (d *decision) calm() bool {
	if len(d.evictions) > 0 || len(d.snapshot.CapacityRequests) > 0 ||
		len(d.snapshot.Relocations) > 0 || len(d.plan.Reservations) > 0 {
		return false
	}
	for _, o := range d.outcomes {
		if len(o.Bind) > 0 || o.PlannedPods > 0 || o.Next != nil || !cannotUseFreeNodes(o.Result.Reason) {
			return false
		}
	}
	return !slices.ContainsFunc(d.snapshot.Nodes, func(n *snapshot.Node) bool {
		return slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return p.Terminating })
	})
}

// cannotUseFreeNodes reports whether more free nodes would not help a gang.
func cannotUseFreeNodes(r plan.Reason) bool {
	switch r {
	case plan.Running, plan.ExceedsLimit, plan.WaitingForQuota,
		plan.NonPreemptibleOverQuota, plan.QueueNotFound, plan.NotLeafQueue,
		plan.Misconfigured, plan.NotPermitted, plan.Suspended, plan.Finished:
		return true
	}
	return false
}

// consolidationCandidates returns nodes that are worth emptying, the most expensive first, and of those the emptiest.
func (d *decision) consolidationCandidates() (nodes []*snapshot.Node) {
	for _, g := range d.snapshot.NodeGroups {
		if g.Price < d.snapshot.Limits.MinConsolidationPrice || g.RemovesNodes ||
			g.ObservationError != "" || len(g.Instances) <= g.Min {
			continue
		}
		for _, i := range g.Instances {
			if i.Reserved {
				continue
			}
			n := d.snapshot.Node(i.Node)
			if n != nil && n.Usable && !n.Draining && n.RemovalBlocked == "" && n.IdleSince.IsZero() {
				nodes = append(nodes, n)
			}
		}
	}
	slices.SortFunc(nodes, func(a, b *snapshot.Node) int {
		return cmp.Or(cmp.Compare(d.snapshot.NodeGroup(b.Group).Price, d.snapshot.NodeGroup(a.Group).Price),
			cmp.Compare(len(a.Pods), len(b.Pods)), cmp.Compare(a.Name, b.Name))
	})
	return nodes[:min(len(nodes), maxConsolidationCandidates)]
}

// oldEnough reports whether all victims have run on a node for long enough to be restarted elsewhere.
func (d *decision) oldEnough(n *snapshot.Node, victims []*preempt.Victim) bool {
	pods := 0
	for _, v := range victims {
		pods += len(v.Pods)
		least := max(minConsolidationAge, d.snapshot.NodeGroup(n.Group).ScaleDownAfterIdle,
			d.queues.Of(v.Gang.Queue).MinRuntime)
		if v.Started.IsZero() || d.now.Sub(v.Started) < least {
			d.requeueAt(v.Started.Add(least))
			return false
		}
	}
	return pods <= maxConsolidatedPods
}

// fitElsewhere places all victims on other nodes of the same zone.
func (d *decision) fitElsewhere(n *snapshot.Node, victims []*preempt.Victim) bool {
	for _, v := range victims {
		ok, _ := d.preemption.PlaceAgain(v, cluster.Search{ // An error only keeps the node.
			Accept: func(o *cluster.Node) bool { return o.Name != n.Name && o.Zone == n.Zone },
		})
		if !ok {
			return false
		}
	}
	return true
}

// staysWarmWithout reports whether the other nodes have enough left for CapacityBuffers and for minGPUs of queues.
// Otherwise, the node would stay, or another one be bought.
func (d *decision) staysWarmWithout(n *snapshot.Node) bool {
	defer d.journal.Rollback(d.journal.Checkpoint())
	d.nodes.Fill(d.nodes.ByName[n.Name])
	for _, b := range d.snapshot.Buffers {
		if b.Invalid != "" {
			continue
		}
		if ok, _ := d.nodes.Place(d.podsOfBuffer(b), cluster.Search{}); !ok {
			return false
		}
	}
	warm := scaling.Warm{Market: d.market, Used: func(string) bool { return false }}
	warm.Keep(d.snapshot.Queues, d.queues.Path)
	return !warm.Lacks
}

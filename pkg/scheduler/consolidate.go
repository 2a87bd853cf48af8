package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

const (
	// minConsolidationAge is how long pods must have run on a node before they may be moved to save money.
	minConsolidationAge = 10 * time.Minute
	// maxConsolidationCandidates limits how many nodes one decision tries to empty.
	maxConsolidationCandidates = 8
	// maxConsolidatedPods limits how many pods are moved at once.
	maxConsolidatedPods = 16
)

// consolidate evicts all pods from one node if they fit on other nodes, so that the node becomes idle and is terminated. It does so only
// while nothing is pending or in progress, because capacity that is free now may otherwise be needed in a moment.
//
// Gangs that save their work when they are evicted are moved whenever that saves money. If consolidation is configured, elastic replicas
// and single pods are also moved off expensive nodes, regardless of the work that they lose.
func (fl *fleet) consolidate() {
	limits := fl.snapshot.Limits
	isWanted := limits.MinConsolidationPrice > 0 || (limits.MovesCheckpointedWork && fl.checkpointing > 0)
	if !isWanted || fl.market == nil || !fl.calm() {
		return
	}
	for _, n := range fl.consolidationCandidates() {
		victims := fl.preemption.VictimsOn(n, fl.isCheapToMove)
		if len(victims) == 0 || !fl.oldEnough(n, victims) {
			continue
		}
		checkpoint, changes := fl.journal.Checkpoint(), len(fl.nodes.Changes)
		fits := fl.fitElsewhere(n, victims)
		isWorthIt := fits && (fl.isExpensive(n) || fl.savesMoney(n, victims, fl.market.HourlyCostSince(changes)))
		if !isWorthIt || !fl.staysWarmWithout(n) || !fl.preemption.Move(victims) {
			fl.journal.Rollback(checkpoint)
			continue
		}
		for _, v := range victims {
			reason := explain.ToConsolidate(v.Gang, n, fl.snapshot.NodeGroup(n.Group).Price)
			fl.evictions = append(fl.evictions, facts.Eviction{Victim: v, Relocates: true, Reason: reason})
		}
		return
	}
}

// isExpensive reports whether the configured consolidation applies to a node.
func (fl *fleet) isExpensive(n *snapshot.Node) bool {
	least := fl.snapshot.Limits.MinConsolidationPrice
	return least > 0 && fl.snapshot.NodeGroup(n.Group).Price >= least
}

// isCheapToMove reports whether a pod saves its work when it is evicted, and may be moved for that reason. A checkpoint does not
// keep a service answering.
func (fl *fleet) isCheapToMove(p *snapshot.Pod) bool {
	g := fl.gangs[p.Gang]
	return fl.snapshot.Limits.MovesCheckpointedWork && g != nil && !g.StaysUp && preempt.SavesWhenEvicted(g, p)
}

// savesMoney reports whether emptying a node saves more money than its victims lose. others is the hourly price of the nodes that the
// victims would move to and that could otherwise be terminated.
func (fl *fleet) savesMoney(n *snapshot.Node, victims []*preempt.Victim, others snapshot.Dollars) bool {
	group := fl.snapshot.NodeGroup(n.Group)
	onNode := rates{node: n.Allocatable, hourly: inDollars(group.Price)}
	var remaining time.Duration
	var lost float64
	for _, v := range victims {
		remaining = max(remaining, gang.Remaining(v.Gang.Gang, v.Pods[0], fl.now))
		lost += onNode.ofLoss(v.AtStake, fl.preemption.TimeLost(v))
	}
	return group.Price > others && inDollars(group.Price-others)*(remaining-group.ScaleDownAfterIdle).Hours() > lost
}

// calm reports whether no gang could use free capacity, and no eviction, purchase, relocation or reservation is in progress.
func (fl *fleet) calm() bool {
	if len(fl.evictions) > 0 || len(fl.snapshot.CapacityRequests) > 0 ||
		len(fl.snapshot.Relocations) > 0 || len(fl.plan.Reservations) > 0 {
		return false
	}
	for _, o := range fl.outcomes {
		grows := len(o.Bind) > 0 || o.PlannedPods > 0 || o.Next != nil
		waitsForNodes := !cannotUseFreeNodes(o.Result.Reason) && o.Result.OverBudget == nil
		if grows || waitsForNodes {
			return false
		}
	}
	return !slices.ContainsFunc(fl.snapshot.Nodes, func(n *snapshot.Node) bool {
		return slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return p.Terminating })
	})
}

// cannotUseFreeNodes reports whether a gang with this reason would gain nothing from more free nodes.
func cannotUseFreeNodes(r plan.Reason) bool {
	switch r {
	case plan.Running, plan.ExceedsLimit, plan.WaitingForQuota,
		plan.NonPreemptibleOverQuota, plan.QueueNotFound, plan.NotLeafQueue,
		plan.Misconfigured, plan.NotPermitted, plan.Suspended, plan.Finished:
		return true
	}
	return false
}

// consolidationCandidates returns the nodes that are worth emptying. The most expensive nodes come first, and at the same price the nodes
// with the fewest pods.
func (fl *fleet) consolidationCandidates() (nodes []*snapshot.Node) {
	hasToStay := func(p *snapshot.Pod) bool { return !p.BelongsToNode && !fl.isCheapToMove(p) }
	for _, g := range fl.snapshot.NodeGroups {
		if !scaling.MayShrink(g) || len(g.Instances) <= g.Min {
			continue
		}
		for _, i := range g.Instances {
			if i.Reserved {
				continue
			}
			n := fl.snapshot.Node(i.Node)
			isRemovable := n != nil && n.Usable && !n.Draining && n.RemovalBlocked == ""
			if isRemovable && n.IdleSince.IsZero() && (fl.isExpensive(n) || !slices.ContainsFunc(n.Pods, hasToStay)) {
				nodes = append(nodes, n)
			}
		}
	}
	slices.SortFunc(nodes, func(a, b *snapshot.Node) int {
		return cmp.Or(cmp.Compare(fl.snapshot.NodeGroup(b.Group).Price, fl.snapshot.NodeGroup(a.Group).Price),
			cmp.Compare(len(a.Pods), len(b.Pods)), cmp.Compare(a.Name, b.Name))
	})
	return nodes[:min(len(nodes), maxConsolidationCandidates)]
}

// oldEnough reports whether all victims have run on a node for long enough to be restarted elsewhere. It also returns false if they have
// more than maxConsolidatedPods pods.
func (fl *fleet) oldEnough(n *snapshot.Node, victims []*preempt.Victim) bool {
	pods := 0
	for _, v := range victims {
		pods += len(v.Pods)
		least := max(minConsolidationAge, fl.snapshot.NodeGroup(n.Group).ScaleDownAfterIdle,
			fl.queues.Of(v.Gang.Queue).MinRuntime)
		if v.Started.IsZero() || fl.now.Sub(v.Started) < least {
			fl.requeueAt(v.Started.Add(least))
			return false
		}
	}
	return pods <= maxConsolidatedPods
}

// fitElsewhere places all victims on other nodes of the same zone. A victim with pods on several nodes may use the room that its own
// eviction frees there, which brings a scattered gang together.
func (fl *fleet) fitElsewhere(n *snapshot.Node, victims []*preempt.Victim) bool {
	for _, v := range victims {
		for _, p := range v.Pods {
			fl.nodes.Evict(p, 1)
		}
	}
	for _, v := range victims {
		isOther := func(o *placement.Node) bool {
			getsWork := !isOutdated(o.Node) || fl.snapshot.Limits.KeepsOutdatedNodes
			isAwaited := o.IsVacant() && fl.snapshot.IsSuccessor(o.InstanceID)
			return getsWork && o.Name != n.Name && !isAwaited && (o.Zone == n.Zone || v.RunsOn(o.Name))
		}
		isInUse := func(o *placement.Node) bool { return isOther(o) && o.RunsAnyway() }
		// After an error, the node simply stays.
		ok, _ := fl.preemption.PlaceAgain(v, placement.Search{UpTo: placement.Terminating, Accept: isInUse})
		if !ok {
			ok, _ = fl.preemption.PlaceAgain(v, placement.Search{UpTo: placement.Terminating, Accept: isOther})
		}
		if !ok {
			return false
		}
	}
	return true
}

// staysWarmWithout reports whether the other nodes have enough capacity left for the CapacityBuffers and the queues' minGPUs. If they do
// not, emptying the node is pointless, because it would be kept or another one would be bought.
func (fl *fleet) staysWarmWithout(n *snapshot.Node) bool {
	defer fl.journal.Rollback(fl.journal.Checkpoint())
	fl.nodes.Fill(fl.nodes.ByName[n.Name])
	for _, b := range fl.snapshot.Buffers {
		if b.Invalid != "" {
			continue
		}
		if ok, _ := fl.nodes.Place(fl.podsOfBuffer(b), placement.Search{}); !ok {
			return false
		}
	}
	warm := scaling.Warm{Market: fl.market, Used: func(string) bool { return false }}
	warm.Keep(fl.snapshot.Queues, fl.queues.Path)
	return !warm.Lacks
}

package rules

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Work that cannot be preempted can still wait for a boot. It takes at once whatever loses little, and otherwise the price decides, with a
// higher weight for its wait. This file says when that applies, and when the wait is over.

const (
	// UrgentWeight is how many times more the wait of non-preemptible work costs. To save a boot of four minutes, such work then destroys at
	// most a quarter of an hour on each GPU that it needs.
	UrgentWeight = 5
	// BootTolerance is how much longer than expected a node may boot before it is late. The expected time is only an average.
	BootTolerance = 2 * time.Minute
	// UsualBoot is assumed for nodes whose boot time is unknown. It equals the default for node groups.
	UsualBoot = 4 * time.Minute
	// longBoot is the longest wait for nodes whose boot time is unknown, or that are not the gang's own.
	longBoot = UsualBoot + BootTolerance
)

// IsUrgent reports whether a gang is non-preemptible, and no setting says when it evicts.
func (ru *Rules) IsUrgent(g *gang.Info) bool {
	return g.NonPreemptible && !g.HasPreemptionDelay && !ru.Snapshot.Scheduling.NonPreemptibleEvictsFirst
}

// CannotWait reports whether an urgent item evicts whatever it may, regardless of the price.
func (ru *Rules) CannotWait(item *queue.Item) bool {
	if !ru.IsUrgent(item.Gang) {
		return false
	}
	isRefused := item.Gang.AutoscalerRefusal != "" && ru.ExpectsNodes(item.Gang, item.Unit)
	return isRefused || ru.HasLostLastReplica(item) || ru.NodesHaveFailed(item) || ru.nodesAreLate(item)
}

// HasLostLastReplica reports whether an item replaces a pod without which its service does not answer. A service that is new, or that
// scales up from zero, has lost nothing.
func (ru *Rules) HasLostLastReplica(item *queue.Item) bool {
	service := item.Gang.ReplacedBy()
	lost, isKnown := ru.Snapshot.ReplicaLosses[service]
	if !isKnown || ru.waitsSince(item).After(lost.Add(snapshot.PodCreationTimeout)) {
		return false
	}
	return !slices.ContainsFunc(ru.Ordered, func(g *gang.Info) bool { return g.ReplacedBy() == service && ru.hasReplicaLike(g, item) })
}

// hasReplicaLike reports whether a gang has pods that can do the work of an item, or is about to start some.
func (ru *Rules) hasReplicaLike(g *gang.Info, item *queue.Item) bool {
	if g != item.Gang {
		return g.HasMinimum || ru.Scheduled[g.ID]
	}
	hasPeer := func(p *snapshot.Pod) bool {
		return p.Group == item.Pods[0].Group || min(p.Request.MilliGPU, item.Request.MilliGPU) > 0
	}
	workersServeAlone := g.Ray.Cluster.UID != ""
	return workersServeAlone && (ru.Scheduled[g.ID] || slices.ContainsFunc(g.Running, hasPeer))
}

// NodesHaveFailed reports whether nodes were launched for an item, and have not let it start.
func (ru *Rules) NodesHaveFailed(item *queue.Item) bool {
	since := ru.waitsSince(item)
	if !item.Pods[0].Exists() { // Its pods may have been removed because of the failure.
		since = ru.Now.Add(-sameAttempt)
	}
	return ru.Failed[item.Gang.ID] || ru.hasFailedPurchaseWithin(item.Gang, since, ru.Now)
}

// nodesAreLate reports whether the nodes that an item waits for should have been usable by now. A refused launch takes only seconds, so
// the item may try other node groups for as long as one boot would take.
func (ru *Rules) nodesAreLate(item *queue.Item) bool {
	g := item.Gang
	if progress := ru.Purchases[g.ID]; progress != nil {
		return ru.HasPassed(progress.ETA.Add(BootTolerance))
	}
	if ru.ExpectsNodes(g, item.Unit) {
		return ru.HasPassed(ru.AutoscalerWaits.Of(g, item.Unit).Since.Add(longBoot))
	}
	since := ru.waitsSince(item)
	isLate := func(n *placement.Node) bool {
		return n.Availability == placement.Booting && ru.HasPassed(n.ReadyAt.Add(BootTolerance))
	}
	hasRefused := func(group *snapshot.NodeGroup) bool { return g.PurchaseAttempts > 0 && hasRefusedSince(group, since) }
	isRefused := slices.ContainsFunc(ru.Snapshot.NodeGroups, hasRefused) && !ru.waitsByChoice(item)
	hasTrouble := isRefused || slices.ContainsFunc(ru.Nodes.Upcoming, isLate)
	return hasTrouble && ru.HasPassed(since.Add(longBoot))
}

func hasRefusedSince(g *snapshot.NodeGroup, since time.Time) bool {
	failures := slices.Clone(g.LaunchFailures)
	for _, z := range g.Zones {
		failures = append(failures, z.LaunchFailures...)
	}
	return slices.ContainsFunc(failures, func(f snapshot.LaunchFailure) bool { return !f.Last.Before(since) })
}

// waitsSince returns when an item began to wait. A gang that runs may be much older than its waiting pods.
func (ru *Rules) waitsSince(item *queue.Item) time.Time {
	switch {
	case len(item.Gang.Running) == 0:
		return item.Gang.WaitingSince()
	case item.Pods[0].Exists():
		return item.Pods[0].Created
	}
	return ru.Now
}

package scheduler

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// This file applies the idle policies of the queues. Gang.Idleness judges whether a gang is idle.

// findReclaimable finds the idle gangs whose notice period has passed, so that other gangs may take their GPUs.
func (d *decision) findReclaimable() {
	for _, id := range slices.Sorted(maps.Keys(d.idle)) {
		g := d.idle[id]
		if at := d.idlePolicyOf(g).ReclaimAt(g.Idleness()); !at.IsZero() && d.hasPassed(at) {
			d.reclaimable = append(d.reclaimable, g)
			suspendable := d.idlePolicyOf(g).SuspendableAt(g.Idleness())
			d.preemption.ReleaseIdle(g, !suspendable.IsZero() && d.hasPassed(suspendable))
		}
	}
}

func (d *decision) idlePolicyOf(g *gang.Info) snapshot.IdlePolicy {
	return d.queues.Of(g.Queue).IdlePolicy
}

// withoutIdleWorkers lowers a worker group's grant to its minimum if the queue's policy reclaims idle GPUs even when nobody is waiting for
// them. The grant may be nil. Groups that Ray's autoscaler manages are left alone, because it removes idle workers by itself.
func (d *decision) withoutIdleWorkers(g *gang.Info, grp *snapshot.Subgroup, grant *scaling.Grant) *scaling.Grant {
	policy := d.idlePolicyOf(g)
	if policy.Action != snapshot.ReclaimAlways || g.Ray.ReplicasOwner != snapshot.ReplicasOwnerCapmgr ||
		!slices.Contains(d.reclaimable, g) {
		return grant
	}
	if grant == nil {
		grant = &scaling.Grant{Gang: g.ID, Group: grp.Name}
	}
	grant.Replicas, grant.Reason = scaling.IdleReplicas(g.Gang, grp), explain.IdleTooLong(g.Gang, policy)
	return grant
}

// suspendClusters suspends the Ray workloads that have been idle or have run for too long.
func (d *decision) suspendClusters() {
	gangs := slices.SortedFunc(maps.Values(d.expiring), func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	steps, next := scaling.ClustersToSuspend(d.snapshot, gangs)
	d.requeueAt(next)
	for _, step := range steps {
		s, _ := step.(plan.Suspend)
		isSuspended := func(e facts.Eviction) bool { return e.Whole && e.Gang.Ref() == s.Gang }
		if !slices.ContainsFunc(d.evictions, isSuspended) {
			d.plan.Steps = append(d.plan.Steps, step)
		}
	}
}

// warnOwners makes sure that a gang gets a new status when a warning about its idleness or runtime becomes due. Such a gang has not
// changed, so the decision would not consider it otherwise.
func (d *decision) warnOwners() {
	for _, g := range d.idle {
		for _, at := range []time.Time{d.idlePolicyOf(g).ReportAt(g.Idleness()), g.SuspensionPreventedAt()} {
			if !at.IsZero() && d.hasPassed(at) && (g.Status == nil || g.Status.WarningReason != explain.IdleGPUs) {
				d.outcome(g)
			}
		}
	}
	for _, q := range d.queues.All {
		if q.IdlePolicy.MaxRuntime == 0 {
			continue
		}
		for g := range q.Gangs {
			if until := q.IdlePolicy.RunsUntil(g.Gang); !until.IsZero() && d.hasPassed(until.Add(-snapshot.ReclaimNotice)) {
				d.outcome(g)
			}
		}
	}
}

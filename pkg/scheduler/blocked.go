package scheduler

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// podCreationGrace is how long the pods of a new gang may take to be created before its status reports them as missing.
const podCreationGrace = 20 * time.Second

// A namespace starts at most maxShortLivedPods short-lived pods within shortLivedWindow. Creating and deleting pods in
// a loop would otherwise keep the API server and the kubelets busy, and delay other namespaces.
const (
	maxShortLivedPods = 100
	shortLivedWindow  = 10 * time.Second
)

// blocked returns why an item is not scheduled whatever the capacity, nil if it may be.
func (d *decision) blocked(item *queue.Item) *Result {
	g := item.Gang
	d.current = g.Gang // Every attempt to schedule a gang begins here.
	if d.victims.OfGang[g.ID] > 0 && g.End == nil {
		return &Result{Reason: plan.Preempted, Cause: explain.BeingEvicted, Gang: g, Provisional: true}
	}
	if r := d.notAdmitted(g); r != nil {
		return r
	}
	if item.Unit == nil {
		switch limit := d.queues.Exceeded(g, g.Minimum, queue.Nothing); {
		case limit != nil && limit.Quota:
			return &Result{Reason: plan.NonPreemptibleOverQuota, Limit: limit}
		case limit != nil:
			return &Result{Reason: plan.ExceedsLimit, Limit: limit}
		case len(g.NotCreated) > 0 && g.Ray.UnmanagedPods > 0:
			return &Result{Reason: plan.UnmanagedPods, Cause: explain.OtherScheduler, Gang: g}
		case len(g.NotCreated) > 0:
			isNew := g.LastStatus == "" && !d.hasPassed(g.Created.Add(podCreationGrace))
			return &Result{Reason: plan.GangIncomplete, Cause: explain.MissingPods, Gang: g, Provisional: isNew}
		}
	}
	if len(d.snapshot.DeviceClasses) > 0 && slices.ContainsFunc(item.Pods, d.hasOverdueClaim) {
		return &Result{Reason: plan.GangIncomplete, Cause: explain.MissingClaim, Gang: g}
	}
	if d.now.Before(g.StartBackoffUntil) {
		d.requeueAt(g.StartBackoffUntil)
		if g.StartFailure.Action == snapshot.BindPod {
			return &Result{Reason: plan.BindRejected, Cause: explain.StartFailed, Gang: g}
		}
		return &Result{Reason: plan.BackingOff, Cause: explain.StartFailed, Gang: g}
	}
	if deleted := d.snapshot.ShortLivedPods[g.Namespace]; item.Unit == nil && len(deleted) >= maxShortLivedPods {
		if until := deleted[len(deleted)-maxShortLivedPods].Add(shortLivedWindow); !d.hasPassed(until) {
			return &Result{
				Reason:      plan.BackingOff,
				Cause:       explain.ShortLivedPods,
				Gang:        g,
				ETA:         until,
				Provisional: true,
			}
		}
	}
	return nil
}

// notAdmitted returns why no pod of a gang may run, nil if they may.
func (s *Scheduler) notAdmitted(g *gang.Info) *Result {
	q, stopped := s.queues.ByName[g.Queue], g.Suspended && len(g.Running) == 0 && !g.AwaitsResume
	switch {
	case g.End != nil:
		return &Result{Reason: plan.Finished, Cause: explain.HasFinished, Gang: g}
	case g.Deleted:
		return &Result{Reason: plan.Suspended, Cause: explain.BeingDeleted, Gang: g, Provisional: g.StuckPod() == nil}
	case stopped && g.Ray.SuspendedByCapmgr:
		return &Result{Reason: plan.Suspended, Cause: explain.OldPodsTerminating, Gang: g}
	case g.Ray.SuspendedWhenIdle && len(g.Running) == 0:
		return &Result{Reason: plan.Suspended, Cause: explain.SuspendedWhenIdle, Gang: g}
	case stopped:
		return &Result{Reason: plan.Suspended, Cause: explain.OwnerSuspended, Gang: g}
	case g.Invalid != "":
		return &Result{Reason: plan.Misconfigured, Cause: explain.InvalidSpec, Gang: g}
	case g.Queue == "":
		return &Result{Reason: plan.QueueNotFound, Cause: explain.NoQueue, Gang: g}
	case q == nil:
		return &Result{Reason: plan.QueueNotFound, Cause: explain.MissingQueue, Gang: g}
	case q.Misconfigured() != nil:
		return &Result{Reason: plan.Misconfigured, Cause: explain.InvalidQueue, Gang: g, Queue: q.Misconfigured()}
	case len(q.Children) > 0:
		return &Result{Reason: plan.NotLeafQueue, Cause: explain.ParentQueue, Gang: g, Queue: q}
	}
	for ; q != nil; q = q.Parent {
		if q.Namespaces != nil && !slices.Contains(q.Namespaces, g.Namespace) {
			return &Result{Reason: plan.NotPermitted, Cause: explain.OtherNamespace, Gang: g, Queue: q}
		}
	}
	return nil
}

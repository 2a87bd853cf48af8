package write

import (
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
)

// deadlineSlack is the part of its deadline for which a resumed RayJob waits before it is suspended again. The pods of a job may need more
// than its templates say, and the job must not be resumed and suspended in a tight loop then.
const deadlineSlack = 0.1

// stopDeadlines suspends the RayJobs whose deadline runs while they wait for capacity. KubeRay starts the clock again when they are resumed.
func (wr *Writer) stopDeadlines() {
	for _, id := range slices.Sorted(maps.Keys(wr.WithDeadlines)) {
		g := wr.WithDeadlines[id]
		if g.Suspended || !g.Ray.ResumedAt.IsZero() || wr.Victims.OfGang[id] > 0 || !wr.canWaitSuspended(g) {
			continue
		}
		deadline := g.Ray.Deadline
		isNew := deadline.Since.Sub(g.Created) < snapshot.PodCreationTimeout
		slack := time.Duration(deadlineSlack * float64(deadline.At.Sub(deadline.Since)))
		if isNew || wr.HasPassed(deadline.Since.Add(slack)) {
			wr.Plan.Steps = append(wr.Plan.Steps, wr.suspensionForDeadline(g))
		}
	}
}

// suspensionForDeadline returns the step that suspends a job. Its drain ends before KubeRay would fail the job.
func (wr *Writer) suspensionForDeadline(g *gang.Info) plan.Suspend {
	step := plan.Suspend{
		Gang: g.Ref(), Object: g.Ray.Suspendable, Mode: snapshot.SuspendedUntilAdmitted, Reason: explain.ToStopDeadline(g.Ray.Deadline),
	}
	step.Drained, step.Cluster, step.Deadline = plan.DrainOf(wr.Snapshot, g.Gang, g.Running, false)
	if last := g.Ray.Deadline.LastChance().Add(snapshot.DefaultDrainTime); step.Deadline.After(last) {
		step.Deadline = last
	}
	return step
}

// canWaitSuspended reports whether a RayJob waits for capacity, and does not need its pods to get it.
func (wr *Writer) canWaitSuspended(g *gang.Info) bool {
	o := wr.Outcomes[g]
	switch {
	case len(g.Running) > 0:
		return (o == nil || o.Grown.IsZero()) && !wr.ExpectsWorkers(g) && wr.isHeldUp(g)
	case o == nil:
		return false
	case o.Result.Holds:
		return o.Result.Progress != nil && o.Result.Autoscaler == nil
	}
	return o.Result.Reason != "" && !o.Result.Provisional && len(o.NotCreated) == 0
}

// isHeldUp reports whether a running job has waited for workers for long enough to be suspended. A job that still does some work may
// finish in time, so it goes on until just before it would fail.
func (wr *Writer) isHeldUp(g *gang.Info) bool {
	since := g.Ray.Deadline.HeldUpSince
	if since.IsZero() || !wr.HasPassed(since.Add(workers.SurplusIdleTimeout)) {
		return false
	}
	if wr.HasPassed(g.Ray.Deadline.LastChance()) {
		return true
	}
	if g.HasBusyWorkers() {
		return false
	}
	for _, p := range g.RunningWorkers() {
		if p.RayNode.IdleSince.After(since) {
			since = p.RayNode.IdleSince
		}
	}
	return wr.HasWaitedEnough(g, since)
}

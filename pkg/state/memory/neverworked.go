package memory

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// Only a workload that has never worked is stopped for its errors, so that needs proof. Whatever is forgotten counts as having worked.

// proofMargin is how long before the cluster ceases to be that proof a record takes over, so that the record is saved in time.
const proofMargin = 3 * time.Minute

func (m *Memory) setNeverWorked(c *Checkup, h *Health) {
	g := c.Gang
	isKnown := h.NeverWorked || m.FailedStarts[workloadKey(g)] != nil || c.Before != nil && c.Before.NeverWorked
	if !isKnown && c.Before != nil {
		return
	}
	hasStayedReady := func(g *snapshot.Gang) bool {
		return g != nil && g.Health == snapshot.Running && !c.IsBefore(ReadySince(g).Add(containers.WorksAfter))
	}
	if c.HasWorked || g.Adopted || hasStayedReady(g) || hasStayedReady(c.Before) {
		h.NeverWorked = false
		m.forgetFailedStarts(g)
		return
	}
	until, isLasting := c.provesNoWorkUntil()
	g.NeverWorked = isKnown || isLasting || c.Now.Before(until)
	if g.NeverWorked && !isLasting && g.Health != snapshot.Running {
		h.NeverWorked = h.NeverWorked || g.Health == snapshot.Failing || !c.IsBefore(until.Add(-proofMargin))
	}
}

// RecordNoWork records that the workload of a failing gang has never worked, so that this is also known of the gangs that replace it.
func (m *Memory) RecordNoWork(g *snapshot.Gang, now time.Time) {
	outlastsItsPods := g.Ray.Cluster.UID != ""
	if key := workloadKey(g); m.FailedStarts[key] == nil && !outlastsItsPods {
		m.FailedStarts[key], m.isUrgent = &FailedStarts{RetryAt: now}, true
	}
}

// provesNoWorkUntil returns until when the objects of a gang show that it has not had the time to work. If it still waits for its first
// start, they show that for as long as it does.
func (c *Checkup) provesNoWorkUntil() (until time.Time, isLasting bool) {
	g, young := c.Gang, c.Created.Add(containers.WorksAfter)
	if len(g.Members) == 0 {
		return young, g.Ray.SuspendedFor == snapshot.SuspendedUntilAdmitted
	}
	var bound time.Time
	hasFirstPods := len(g.Members) >= g.MinMember()
	for _, p := range g.Members {
		if p.Object.Spec.NodeName != "" && p.Object.Annotations[v1alpha1.RightsWhenBoundAnnotation] == "" { // capmgr has not seen it start.
			return time.Time{}, false
		}
		if p.Node != "" {
			bound = times.Earliest(bound, cmp.Or(p.Started, c.Now))
		}
		hasFirstPods = hasFirstPods && p.Created.Before(young)
	}
	if !hasFirstPods {
		return young, false
	}
	if c.Before == nil && g.Kind != "Pod" && isKeptFromWorking(g, hasNeverStayedReady) { // An outage may have come before the first record.
		return c.Now.Add(proofMargin), false
	}
	return bound.Add(containers.WorksAfter), bound.IsZero()
}

// ReadySince returns the time since which the minimum of a gang has been ready, or zero if it is not. A gang without a minimum needs one
// ready pod.
func ReadySince(g *snapshot.Gang) (since time.Time) {
	var first time.Time
	starts := make([]time.Time, 0, 8)
	for k := range g.Groups {
		grp := &g.Groups[k]
		starts = starts[:0]
		for _, p := range g.Members {
			if p.Ready && p.Group == grp.Name && isOnNode(p) {
				starts = append(starts, readySince(p))
				first = times.Earliest(first, starts[len(starts)-1])
			}
		}
		needed := neededIn(g, grp)
		if len(starts) < needed {
			return time.Time{}
		}
		if slices.SortFunc(starts, time.Time.Compare); needed > 0 && starts[needed-1].After(since) {
			since = starts[needed-1]
		}
	}
	return cmp.Or(since, first)
}

func readySince(p *snapshot.Pod) time.Time {
	return cmp.Or(containers.ReadinessChangedAt(p.Object), p.Started, p.Created)
}

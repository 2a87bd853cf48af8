package memory

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// setGPUsUsedUntil makes an idle timeout count from the last measured use of a GPU. Ray may have called the cluster idle for days, so
// otherwise a pause of the program or a restart of the agent would suspend it at once.
func (r *Gang) setGPUsUsedUntil(g *snapshot.Gang, seen *Observations, now time.Time) {
	switch {
	case g.Ray.IdleTimeout == 0 || g.Suspended:
		r.UsesGPUs, r.GPUsUsedUntil = false, time.Time{}
	case g.UsesGPUs():
		r.UsesGPUs, r.GPUsUsedUntil = true, time.Time{}
	case r.UsesGPUs:
		r.UsesGPUs, r.GPUsUsedUntil = false, now
	}
	if g.Ray.IdleTimeout > 0 {
		g.Ray.GPUsUsedUntil, g.Ray.WatchedSince = r.GPUsUsedUntil, seen.WatchedSince
	}
}

// FirstReadingsDue returns the time by which a new leader should have its first measurements.
func (o *Observations) FirstReadingsDue() time.Time { return o.TakenOverAt.Add(2 * time.Minute) }

// ObserveGPUUse records what has been measured for a running pod, and returns since when its GPUs have been unused without a gap. It returns
// zero if they are in use or unmeasured. The source of the measurement is new if it knows nothing about the time before this leader.
func (m *Memory) ObserveGPUUse(p *snapshot.Pod, use snapshot.Use, isSourceNew bool, now time.Time) (unusedSince time.Time) {
	uid := types.UID(p.UID)
	if use == snapshot.UseUnknown && now.Before(m.FirstReadingsDue()) {
		return time.Time{} // This is no gap in the measurements, because they have not been read yet.
	}
	if use != snapshot.NotInUse || p.Request.MilliGPU == 0 {
		delete(m.UnusedGPUs, uid)
		return time.Time{}
	}
	if m.UnusedGPUs[uid].IsZero() {
		m.UnusedGPUs[uid] = now
		// The previous leader may have seen the pod work until the very end.
		if until := m.TakenOverAt.Add(snapshot.InUseFor); isSourceNew && m.precedesTakeover(p) && now.Before(until) {
			m.UnusedGPUs[uid] = until
		}
	}
	return m.UnusedGPUs[uid]
}

// setHeadBusySince completes the status of a Ray head that this process has never seen idle. Ray does not say since when a node has been
// busy, and the workers of a program that has only just started would otherwise count as idle for a long time.
func (m *Memory) setHeadBusySince(g *snapshot.Gang) {
	status := g.Ray.Status
	if status == nil || !status.Fresh {
		return
	}
	k := slices.IndexFunc(g.Members, func(p *snapshot.Pod) bool {
		return p.Group == ray.HeadGroup && p.RayNode != nil && p.RayNode.IdleSince.IsZero()
	})
	if k < 0 {
		delete(m.BusyHeads, g.ID)
		return
	}
	since, isKnown := m.BusyHeads[g.ID]
	if !isKnown && m.precedesTakeover(g.Members[k]) {
		since = m.TakenOverAt
	}
	status.HeadBusySince = cmp.Or(status.HeadBusySince, since)
	m.BusyHeads[g.ID] = status.HeadBusySince
}

func (m *Memory) precedesTakeover(p *snapshot.Pod) bool {
	return !p.Started.IsZero() && p.Started.Before(m.TakenOverAt)
}

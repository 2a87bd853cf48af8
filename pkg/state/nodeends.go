package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// drainTime is how long before the cloud takes an instance its pods are evicted.
const drainTime = 10 * time.Minute

// drainBefore returns when to drain a node that the cloud takes at some time; zero for zero.
func drainBefore(end time.Time) time.Time {
	if end.IsZero() {
		return end
	}
	return end.Add(-drainTime)
}

// reclaimAt returns when the cloud terminates an instance because its reservation ends; zero: it does not.
func reclaimAt(g cloud.NodeGroup, i cloud.Instance) time.Time {
	for _, r := range g.Reservations {
		if r.ID == i.Reservation {
			return r.ReclaimAt.UTC()
		}
	}
	return time.Time{}
}

// setNodeEnd sets when a node is drained for its maintenance or the end of its reservation, and interrupts it then.
func (b *nodeBuilder) setNodeEnd(n *snapshot.Node, m member) {
	end, kind, replace := m.reclaimAt, cloud.ReservationEnd, false
	at, err := time.Parse(time.RFC3339, n.Object.Annotations[v1alpha1.MaintenanceAnnotation])
	if err == nil && (end.IsZero() || at.Before(end)) {
		end, kind = at, cloud.ScheduledChange
		// An idle one would keep the place of a node that any gang can use.
		replace = m.group != "" && !slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return !p.BelongsToNode })
	}
	n.DrainAt = drainBefore(end)
	if replace || !n.DrainAt.IsZero() && !b.isBefore(b.snapshot.Now, n.DrainAt, nodeTimer(n.Name)) {
		n.Interruption = cmp.Or(n.Interruption, kind)
	}
}

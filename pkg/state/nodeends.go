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
func (b *builder) setNodeEnd(n *snapshot.Node, m member) {
	end, kind, replace := m.reclaimAt, cloud.ReservationEnd, false
	at, err := time.Parse(time.RFC3339, n.Object.Annotations[v1alpha1.MaintenanceAnnotation])
	if err == nil && (end.IsZero() || at.Before(end)) {
		end, kind = at, cloud.ScheduledChange
		// An idle one would keep the place of a node that any gang can use.
		replace = m.group != "" && !slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return !p.BelongsToNode })
	}
	n.DrainAt = drainBefore(end)
	if replace || !n.DrainAt.IsZero() && !b.cache.isBefore(b.snapshot.Now, n.DrainAt, nodeTimer(n.Name)) {
		n.Interruption = cmp.Or(n.Interruption, kind)
	}
}

// setReservations adds the reservations of a group that have not ended, and marks their instances.
func (b *builder) setReservations(g *snapshot.NodeGroup, observed cloud.NodeGroup) {
	for _, r := range observed.Reservations {
		if !r.End.IsZero() && !b.snapshot.Now.Before(r.End) {
			continue
		}
		drainAt := drainBefore(r.ReclaimAt)
		g.Reservations = append(g.Reservations,
			snapshot.CapacityReservation{
				ID:        r.ID,
				Zone:      r.Zone,
				Available: r.Available,
				Start:     r.Start,
				DrainAt:   drainAt,
			})
		if g.OnlyReserved() && drainAt.After(g.Template.DrainAt) {
			g.Template.DrainAt = drainAt
		}
		for _, i := range observed.Instances {
			if i.Reservation == r.ID {
				g.Instance(i.ID).Reserved = true
			}
		}
	}
}

// setCheckpoints sets what the annotations of its owner say about the checkpoints of a gang. Invalid values count as 0.
func setCheckpoints(g *snapshot.Gang, annotations map[string]string) {
	takes, _ := time.ParseDuration(annotations[v1alpha1.CheckpointTimeAnnotation])
	every, _ := time.ParseDuration(annotations[v1alpha1.CheckpointIntervalAnnotation])
	g.CheckpointTime, g.CheckpointInterval = max(0, takes), max(0, every)
}

package simulate

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// withInstances returns reservations with the instances that run in them added to Available, or subtracted (sign -1).
func (g *Group) withInstances(reservations []cloud.Reservation, sign int) []cloud.Reservation {
	reservations = slices.Clone(reservations)
	for k := range reservations {
		for _, i := range g.Instances {
			if i.Reservation == reservations[k].ID {
				reservations[k].Available += sign
			}
		}
	}
	return reservations
}

// reservationFor returns the ID of the reservation in which a new instance runs, "" if there is none.
func (g *Group) reservationFor(zone string, now time.Time) string {
	for _, r := range g.withInstances(g.Reservations, -1) {
		if r.Zone == zone && r.Available > 0 && !now.Before(r.Start) && (r.End.IsZero() || now.Before(r.End)) {
			return r.ID
		}
	}
	return ""
}

// shiftReservations moves the times of the reservations.
func (g *Group) shiftReservations(by time.Duration) {
	for k := range g.Reservations {
		r := &g.Reservations[k]
		for _, at := range []*time.Time{&r.Start, &r.End, &r.ReclaimAt} {
			if !at.IsZero() {
				*at = at.Add(by)
			}
		}
	}
}

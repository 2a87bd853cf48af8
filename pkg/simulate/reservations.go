package simulate

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// withInstances returns a copy of the reservations in which the instances that run in them are added to Available (sign 1) or subtracted
// from it (sign -1).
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

// ReservationFor returns the ID of the reservation in which a new instance would run, or "" if there is none.
func (g *Group) ReservationFor(zone string, now time.Time) string {
	for _, r := range g.withInstances(g.Reservations, -1) {
		if r.Zone == zone && r.Available > 0 && !now.Before(r.Start) && (r.End.IsZero() || now.Before(r.End)) {
			return r.ID
		}
	}
	return ""
}

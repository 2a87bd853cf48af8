package scaling

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// Reserved instances are already paid for. They are used first, and they count as free when offers are compared and limits are checked.

// addReservations adds a group's free reserved instances to an offer. If the group has nothing but reserved instances and none is free, it
// marks the offer as unavailable and says why.
func (o *Offer) addReservations(now time.Time) {
	g, free := o.Group, 0
	var coming *snapshot.CapacityReservation
	why := NoReservation
	for k, r := range g.Reservations {
		switch {
		case r.Zone != g.Zone:
		case !r.DrainAt.IsZero() && !now.Add(o.BootTime).Before(r.DrainAt):
			why = ReservationEnds
		case !now.Before(r.Start):
			free, why = free+r.Available, ReservationFull
		case coming == nil || r.Start.Before(coming.Start):
			coming = &g.Reservations[k]
		}
	}
	if free > 0 {
		o.reserved = withRoomFor(g, free)
	}
	switch {
	case !g.OnlyReserved():
	case free > 0:
		o.Group = o.reserved
	case coming != nil:
		o.Group = withRoomFor(g, cmp.Or(coming.Available, g.Max))
		o.Begins, o.Until = coming.Start, coming.Start.Add(o.BootTime)
		o.Unavailable = ReservationBegins
	default:
		o.Unavailable = why
	}
}

// withRoomFor is like limits.WithoutPrice, but also limits the group to the given number of additional instances.
func withRoomFor(g *snapshot.NodeGroup, more int) *snapshot.NodeGroup {
	paid := limits.WithoutPrice(g)
	paid.Max = min(g.Max, limits.LiveInstances(g)+more)
	paid.MaxIsReserved = paid.Max < g.Max
	return paid
}

func wastesGPUs(pod *snapshot.Pod, o Offer) bool {
	return pod.Request.MilliGPU == 0 && o.Template.Allocatable.MilliGPU > 0
}

// outlasts reports whether the gang would lose work when new nodes of an offer are drained.
func (p *Purchase) outlasts(o Offer) bool {
	return !p.gang.CanUse(times.Latest(p.Snapshot.Now, o.Begins).Add(o.BootTime), o.Template.DrainAt)
}

package scaling

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Reserved instances are paid for already. They are used first, and have no price for choices and limits.

// addReservations offers the free reserved instances of a group, or says why a group that has no others has none.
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

// withoutPrice returns a group as it counts against limits if its nodes are reserved.
func withoutPrice(g *snapshot.NodeGroup) *snapshot.NodeGroup {
	paid := *g
	paid.Price = g.NodeCost(true).Limited
	return &paid
}

// withRoomFor returns a group without a price that can grow by some instances.
func withRoomFor(g *snapshot.NodeGroup, more int) *snapshot.NodeGroup {
	paid := withoutPrice(g)
	paid.Max = min(g.Max, liveInstances(g)+more)
	paid.MaxIsReserved = paid.Max < g.Max
	return paid
}

// chargedAs returns a group with the price that one of its instances has for limits.
func chargedAs(g *snapshot.NodeGroup, instance string) *snapshot.NodeGroup {
	if g.IsReserved(instance) {
		return withoutPrice(g)
	}
	return g
}

// reservedOf returns how many of some requested nodes are known to be reserved.
func reservedOf(g *snapshot.NodeGroup, part snapshot.RequestedNodes) (n int) {
	for _, id := range part.Instances {
		if g.IsReserved(id) {
			n++
		}
	}
	return n
}

func wastesGPUs(pod *snapshot.Pod, o Offer) bool {
	return pod.Request.MilliGPU == 0 && o.Template.Allocatable.MilliGPU > 0
}

// outlasts reports whether the gang would lose work when new nodes of an offer are drained.
func (p *Purchase) outlasts(o Offer) bool {
	return !p.gang.CanUse(latest(p.Snapshot.Now, o.Begins).Add(o.BootTime), o.Template.DrainAt)
}

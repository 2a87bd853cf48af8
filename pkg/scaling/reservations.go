package scaling

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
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

// addReserved places as many pods as possible on new reserved nodes of one offer, and the others wherever they fit in
// the same zone. It returns false, having changed nothing, if that is not possible.
func (p *Purchase) addReserved(pods []*snapshot.Pod) (bool, error) {
	for _, o := range p.offers {
		if o.reserved == nil || p.zone != "" && p.zone != o.Group.Zone {
			continue
		}
		o.Group, o.Unavailable = o.reserved, Available
		checkpoint, zone := p.Journal.Checkpoint(), p.zone
		if ok, err := p.fill(o, pods); ok || err != nil {
			return ok, err
		}
		p.Journal.Rollback(checkpoint)
		p.zone = zone
	}
	return false, nil
}

func (p *Purchase) fill(o Offer, pods []*snapshot.Pod) (bool, error) {
	var rest []*snapshot.Pod
	before, search := p.count(), cluster.Search{UpTo: cluster.Purchased, Zone: o.Group.Zone, Gang: p.gang}
	for k, pod := range pods {
		if wastesGPUs(pod, o) {
			rest = append(rest, pod)
			continue
		}
		checkpoint := p.Journal.Checkpoint()
		ok, err := p.buy(pods[k:k+1], o, search, &Unavailable{})
		if err != nil {
			return false, err
		}
		if ok {
			p.zone = cmp.Or(p.zoneOf(pods[k:], o), p.zone)
		} else {
			p.Journal.Rollback(checkpoint)
			rest = append(rest, pod)
		}
	}
	if p.count() == before || len(rest) == 0 {
		return p.count() > before, nil
	}
	why, err := p.addInOneZone(rest)
	return why == nil && err == nil, err
}

func wastesGPUs(pod *snapshot.Pod, o Offer) bool {
	return pod.Request.MilliGPU == 0 && o.Template.Allocatable.MilliGPU > 0
}

// outlasts reports whether the gang would lose work when new nodes of an offer are drained.
func (p *Purchase) outlasts(o Offer) bool {
	return !p.gang.CanUse(latest(p.Snapshot.Now, o.Begins).Add(o.BootTime), o.Template.DrainAt)
}

package scaling

import (
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// Offer is what a node group could provide in one zone.
type Offer struct {
	Group *snapshot.NodeGroup
	// Template is a node of the group as it will be once it is usable. It is nil if that is unknown.
	Template *snapshot.Node
	// BootTime is how long a node takes from its launch until it is usable.
	BootTime time.Duration

	// Unavailable says why no nodes can be launched now.
	Unavailable Unavailability
	// Backoff is set if Unavailable is BackingOff.
	Backoff Backoff
	// HasLongPause is true if Until ends a pause of hours after the gang's own partial launches. A new gang would not have to await it.
	HasLongPause bool
	// Until is when the offer becomes available again by itself, or zero if that is unknown.
	Until time.Time
	// RetryAt is when a part of the offer becomes available before Until, or zero if none does.
	RetryAt time.Time

	// preference is the position of the node group in the list of a queue, or 0 if the queue has no list.
	preference int
	// weight is the weight of the NodePool, or 0 if the queue has a list.
	weight int
	// liftedInterruption is the InterruptedAt of a group whose pause does not apply to this offer.
	liftedInterruption time.Time

	// Begins is the start of the capacity reservation that the offer is waiting for, or zero if it is not waiting for one.
	Begins time.Time
	// reserved is a copy of Group that has no price and is limited to the free reserved instances. It is nil if there are none.
	reserved *snapshot.NodeGroup
	// delivered is a copy of Group that is limited to as many new instances as its last launch got before it failed. It can be bought
	// during the back-off. It is nil if there is no such launch.
	delivered *snapshot.NodeGroup
	// maxPurchase limits the nodes of a whole purchase that uses delivered. It is 0 if there is no such limit.
	maxPurchase int
	// detour is nil unless the purchase that has this offer avoids the zones in which nodes have failed.
	detour *detour
}

// Unavailability is the reason why no nodes of an offer can be launched.
type Unavailability int

// These are the states of an offer. The ones about reservations apply only to groups that have nothing but reserved instances.
const (
	Available   Unavailability = iota
	NotObserved                // See NodeGroup.ObservationError.
	UnknownType
	UnknownPrice // The price is unknown, and a limit on cost is configured.
	BackingOff
	NoReservation
	ReservationEnds
	ReservationFull
	ReservationBegins // See Offer.Begins.
	NotSold
)

// Offers returns one offer for each zone of each configured node group, sorted by the name of the group.
func Offers(s *snapshot.Snapshot) []Offer {
	offers := make([]Offer, 0, len(s.NodeGroups))
	limitsCost := s.LimitsCost()
	for _, g := range s.NodeGroups {
		if len(g.Zones) == 0 {
			offers = append(offers, offerOf(s.Now, g, limitsCost))
		}
		for _, zone := range g.Zones {
			o := offerOf(s.Now, g.In(zone.Name), limitsCost)
			if zone.NotSold {
				o = Offer{Group: o.Group, Template: o.Template, BootTime: o.BootTime, Unavailable: NotSold, weight: o.weight}
			}
			offers = append(offers, o)
		}
	}
	return offers
}

func offerOf(now time.Time, g *snapshot.NodeGroup, limitsCost bool) Offer {
	if g.OnlyReserved() {
		g = limits.WithoutPrice(g)
	}
	o := Offer{Group: g, Template: g.Template, BootTime: g.ExpectedBootTime, weight: g.Weight}
	switch {
	case g.ObservationError != "":
		o.Unavailable = NotObserved
	case o.Template == nil:
		o.Unavailable = UnknownType
	case g.PriceUnknown && limitsCost && !g.OnlyReserved():
		o.Unavailable = UnknownPrice
	default:
		o.addReservations(now)
		o.backOff(now)
	}
	return o
}

// Upcoming returns the nodes that are on their way, as they will be once they are usable. This covers booting instances, and requested
// instances that have not been launched yet. No gang counts on a canary.
func Upcoming(s *snapshot.Snapshot) []placement.Upcoming {
	var upcoming []placement.Upcoming
	isCanary := func(id string) bool {
		return slices.ContainsFunc(s.CapacityRequests, func(r *snapshot.CapacityRequest) bool { return r.IsCanary && HasInstance(r, id) })
	}
	for _, g := range s.NodeGroups {
		if g.Template == nil {
			continue
		}
		add := func(name, instance, zone string, ready time.Time) {
			upcoming = append(upcoming, placement.Upcoming{
				Node:    g.In(zone).Template.Named(name, instance),
				ReadyAt: ready,
			})
		}
		overdue := overdueBefore(s, g)
		for _, i := range g.Instances {
			if !isOverdue(i, overdue) && isBooting(s, i) && !isCanary(i.ID) {
				name := i.Node
				if name == "" {
					name = i.ID
				}
				add(name, i.ID, i.Zone, i.Launched.Add(g.ExpectedBootTime))
			}
		}
		for _, b := range s.CapacityRequests {
			for _, part := range b.Nodes {
				if part.Group != g.Name || b.IsCanary {
					continue
				}
				for k := range limits.Unlisted(s, g, b, part) {
					add(requestedNodeName(b.Request, g, part.Zone, k), "", part.Zone, b.BootingSince().Add(g.ExpectedBootTime))
				}
			}
		}
	}
	return upcoming
}

// requestedNodeName returns a name for a requested node that the cloud does not list yet. The name starts with the name of the request. It
// includes the zone if the group spans several zones.
func requestedNodeName(request string, g *snapshot.NodeGroup, zone string, index int) string {
	if len(g.Zones) > 0 {
		return fmt.Sprintf("%s/%s/%s/%d", request, g.Name, zone, index)
	}
	return fmt.Sprintf("%s/%s/%d", request, g.Name, index)
}

// isBooting reports whether an instance that is not overdue is expected to become usable by itself.
func isBooting(s *snapshot.Snapshot, i snapshot.Instance) bool {
	if i.IsGoing() {
		return false
	}
	if i.Node == "" {
		return true
	}
	n := s.Node(i.Node)
	if n == nil || n.Usable || n.Draining || n.Cordoned || DriverFailed(n, s.Now) {
		return false
	}
	// A node has failed, and is not new capacity, if it has work, has stopped being Ready or has faulty GPUs. While its request is open,
	// it may still be restarting as part of its set-up.
	hasWork := slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return p.Gang != "" })
	hasFailed := !n.NotReadySince.IsZero() || snapshot.EKSGPUFault(n.Object) != ""
	return !hasWork && (!hasFailed || isRequested(s, i.ID))
}

// overdueBefore returns the launch time before which the provision timeout of a group's instances has passed.
func overdueBefore(s *snapshot.Snapshot, g *snapshot.NodeGroup) time.Time {
	return s.Now.Add(-g.ProvisionTimeout)
}

// isOverdue reports whether an instance was launched before the time that overdueBefore has returned.
func isOverdue(i snapshot.Instance, overdue time.Time) bool {
	return !i.Launched.IsZero() && i.Launched.Before(overdue)
}

// isRequested reports whether an instance belongs to an open request.
func isRequested(s *snapshot.Snapshot, instance string) bool {
	return slices.ContainsFunc(s.CapacityRequests, func(b *snapshot.CapacityRequest) bool {
		return HasInstance(b, instance)
	})
}

// HasInstance reports whether an instance belongs to a request.
func HasInstance(b *snapshot.CapacityRequest, instance string) bool {
	return instance != "" && slices.ContainsFunc(b.Nodes, func(part snapshot.RequestedNodes) bool {
		return slices.Contains(part.Instances, instance)
	})
}

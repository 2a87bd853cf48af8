package scaling

import (
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Offer is what a node group could provide in one zone.
type Offer struct {
	Group    *snapshot.NodeGroup
	Template *snapshot.Node // a node of the group as it will be once it is usable; nil: unknown
	BootTime time.Duration  // from launch to usable

	Unavailable Unavailability // why nothing can be launched now
	Backoff     Backoff        // of BackingOff
	Until       time.Time      // when that ends by itself; zero: unknown

	Begins   time.Time           // of a capacity reservation that it waits for; zero: it waits for none
	reserved *snapshot.NodeGroup // Group without a price, and limited to its free reserved instances; nil: it has none
}

// Unavailability is why no nodes of an offer can be launched.
type Unavailability int

// Unavailabilities.
const (
	Available   Unavailability = iota
	NotObserved                // see NodeGroup.ObservationError
	UnknownType
	UnknownPrice // and a limit on cost is configured
	BackingOff
	NoReservation // this and the following ones are for groups that have only reserved instances
	ReservationEnds
	ReservationFull
	ReservationBegins // see Offer.Begins
)

// Offers returns one offer for each zone of each configured node group, by name.
func Offers(s *snapshot.Snapshot) []Offer {
	offers := make([]Offer, 0, len(s.NodeGroups))
	limitsCost := s.LimitsCost()
	for _, g := range s.NodeGroups {
		if len(g.Zones) == 0 {
			offers = append(offers, offerOf(s.Now, g, limitsCost))
		}
		for _, zone := range g.Zones {
			offers = append(offers, offerOf(s.Now, g.In(zone.Name), limitsCost))
		}
	}
	return offers
}

func offerOf(now time.Time, g *snapshot.NodeGroup, limitsCost bool) Offer {
	if g.OnlyReserved() {
		g = withoutPrice(g)
	}
	o := Offer{Group: g, Template: g.Template, BootTime: g.ExpectedBootTime}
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

// memberCount returns how many instances a group has: those that exist, and those that open requests are about to
// launch. The desired size counts where it is larger: another client scales the group up.
func memberCount(s *snapshot.Snapshot, g *snapshot.NodeGroup) int {
	n := liveInstances(g)
	for _, b := range s.CapacityRequests {
		for _, part := range b.Nodes {
			if part.Group == g.Name {
				n += unlisted(s, g, b, part)
			}
		}
	}
	return max(n, g.Desired)
}

// liveInstances returns how many instances of a group are not being terminated.
func liveInstances(g *snapshot.NodeGroup) (n int) {
	for _, i := range g.Instances {
		if i.State != snapshot.InstanceTerminating {
			n++
		}
	}
	return n
}

// unlisted returns how many nodes of a request the cloud does not list yet.
func unlisted(
	s *snapshot.Snapshot, g *snapshot.NodeGroup, b *snapshot.CapacityRequest, part snapshot.RequestedNodes,
) int {
	n := part.Count
	for _, id := range part.Instances {
		if g.Instance(id) != nil || !mayBeUnlisted(s, g, b) {
			n--
		}
	}
	return max(0, n)
}

// mayBeUnlisted reports whether an instance of a request may exist although the cloud does not list it.
func mayBeUnlisted(s *snapshot.Snapshot, g *snapshot.NodeGroup, b *snapshot.CapacityRequest) bool {
	return g.ObservationError != "" ||
		!g.HidesInstances && s.Now.Sub(b.BootingSince()) < s.ListingDelay()
}

// Upcoming returns the nodes that are on their way, as they will be: instances that boot, and requested ones that have
// not been launched yet.
func Upcoming(s *snapshot.Snapshot) []cluster.Upcoming {
	var upcoming []cluster.Upcoming
	for _, g := range s.NodeGroups {
		if g.Template == nil {
			continue
		}
		add := func(name, instance, zone string, ready time.Time) {
			upcoming = append(upcoming, cluster.Upcoming{
				Node:    g.In(zone).Template.Named(name, instance),
				ReadyAt: ready,
			})
		}
		for _, i := range g.Instances {
			if isBooting(s, g, i) {
				name := i.Node
				if name == "" {
					name = i.ID
				}
				add(name, i.ID, i.Zone, i.Launched.Add(g.ExpectedBootTime))
			}
		}
		for _, b := range s.CapacityRequests {
			for _, part := range b.Nodes {
				if part.Group != g.Name {
					continue
				}
				for k := range unlisted(s, g, b, part) {
					add(requestedNodeName(b.Request, g, part.Zone, k), "", part.Zone, b.BootingSince().Add(g.ExpectedBootTime))
				}
			}
		}
	}
	return upcoming
}

// requestedNodeName names a node of a request that the cloud does not list yet. The name starts with the request, and
// includes the zone if the request may have nodes of the group in several.
func requestedNodeName(request string, g *snapshot.NodeGroup, zone string, index int) string {
	if len(g.Zones) > 0 {
		return fmt.Sprintf("%s/%s/%s/%d", request, g.Name, zone, index)
	}
	return fmt.Sprintf("%s/%s/%d", request, g.Name, index)
}

// isBooting reports whether an instance is expected to become usable by itself.
func isBooting(s *snapshot.Snapshot, g *snapshot.NodeGroup, i snapshot.Instance) bool {
	if i.IsGoing() || isOverdue(s, g, i) {
		return false
	}
	if i.Node == "" {
		return true
	}
	n := s.Node(i.Node)
	hasWork := func(p *snapshot.Pod) bool { return p.Gang != "" } // Such a node has failed, and will not come back empty.
	return n != nil && !n.Usable && !n.Draining && !n.Cordoned && !DriverFailed(n, s.Now) && !slices.ContainsFunc(n.Pods, hasWork)
}

// isOverdue reports whether the provision timeout of an instance has passed.
func isOverdue(s *snapshot.Snapshot, g *snapshot.NodeGroup, i snapshot.Instance) bool {
	return !i.Launched.IsZero() && s.Now.Sub(i.Launched) > g.ProvisionTimeout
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

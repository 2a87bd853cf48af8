package limits

import "github.com/capmgr/capmgr/pkg/model/snapshot"

// memberCount returns how many instances a group has, including the instances that open requests are about to launch. If the group's
// desired size is larger, another client is scaling the group up, and the desired size counts instead.
func memberCount(s *snapshot.Snapshot, g *snapshot.NodeGroup) int {
	n := LiveInstances(g)
	for _, b := range s.CapacityRequests {
		for _, part := range b.Nodes {
			if part.Group == g.Name {
				n += Unlisted(s, g, b, part)
			}
		}
	}
	return max(n, g.Desired)
}

// LiveInstances returns how many instances of a group are not being terminated.
func LiveInstances(g *snapshot.NodeGroup) (n int) {
	for _, i := range g.Instances {
		if i.State != snapshot.InstanceTerminating {
			n++
		}
	}
	return n
}

// Unlisted returns how many nodes of a request the cloud does not list yet.
func Unlisted(
	s *snapshot.Snapshot, g *snapshot.NodeGroup, b *snapshot.CapacityRequest, part snapshot.RequestedNodes,
) int {
	n := part.Count
	for _, id := range part.Instances {
		if g.Instance(id) != nil || !MayBeUnlisted(s, g, b) {
			n--
		}
	}
	return max(0, n)
}

// MayBeUnlisted reports whether an instance of a request may exist although the cloud does not list it.
func MayBeUnlisted(s *snapshot.Snapshot, g *snapshot.NodeGroup, b *snapshot.CapacityRequest) bool {
	return g.ObservationError != "" ||
		(!g.HidesInstances && s.Now.Sub(b.BootingSince()) < s.ListingDelay())
}

// WithoutPrice returns a copy of a group with the price that a reserved node counts against the limits.
func WithoutPrice(g *snapshot.NodeGroup) *snapshot.NodeGroup {
	paid := *g
	paid.Price = g.NodeCost(true).Limited
	return &paid
}

// ChargedAs returns the group with the price that one of its instances counts against the limits.
func ChargedAs(g *snapshot.NodeGroup, instance string) *snapshot.NodeGroup {
	if g.IsReserved(instance) {
		return WithoutPrice(g)
	}
	if len(g.Zones) == 0 {
		return g
	}
	if i := g.Instance(instance); i != nil {
		return g.In(i.Zone)
	}
	return g
}

// reservedOf returns how many of some requested nodes are known to be reserved instances.
func reservedOf(g *snapshot.NodeGroup, part snapshot.RequestedNodes) (n int) {
	for _, id := range part.Instances {
		if g.IsReserved(id) {
			n++
		}
	}
	return n
}

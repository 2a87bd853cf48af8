package karpenter

import (
	"cmp"
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// A node class lists its capacity reservations, but not how many instances they have left. The NodeClaims of a reserved node group
// therefore allow nothing else, so that a full reservation costs only a refusal. The NodeClaims of an on-demand group allow
// reservations too, and count at the full price until Karpenter has launched them.

// reservation is a capacity reservation in the status of a node class.
type reservation struct {
	ID            string `json:"id"`
	InstanceType  string `json:"instanceType"`
	Zone          string `json:"availabilityZone"`
	Type          string `json:"reservationType"`
	Interruptible bool   `json:"interruptible"`
}

// ordinaryReservation is the type of the reservations whose instances keep running after their end.
const ordinaryReservation = "default"

func (r reservation) market() cloud.Market {
	return cloud.Market{InstanceType: r.InstanceType, CapacityType: cloud.Reserved}
}

// reservationLabel returns the key of a label that only reserved instances have.
func (p *nodePool) reservationLabel(name string) string {
	return p.Spec.Template.Spec.NodeClassRef.Group + "/capacity-reservation-" + name
}

// whyUnusable says why capmgr launches no instances in a reservation, or returns "" if it does.
func (b *blueprint) whyUnusable(r reservation) string {
	switch {
	case cmp.Or(r.Type, ordinaryReservation) != ordinaryReservation:
		return "it is a Capacity Block, whose end would stop running workloads"
	case r.Interruptible:
		return "it is interruptible, so its owner can take the instances back at any time"
	case !b.allows(r.market()), len(b.zones(cloud.GroupConfig{Zone: r.Zone})) == 0,
		!b.requirements().allow(map[string]string{b.reservationLabel("id"): r.ID}):
		return "the requirements or the subnets of the NodePool rule it out"
	}
	return ""
}

// reservationsOf returns the reservations in which the instances of a group may run, sorted by ID.
func (b *blueprint) reservationsOf(g cloud.GroupConfig) (usable []cloud.Reservation) {
	if g.Pool.CapacityType == v1alpha1.CapacityTypeSpot {
		return nil
	}
	for _, r := range b.class.Status.CapacityReservations {
		if r.InstanceType == g.Pool.InstanceType && cmp.Or(g.Zone, r.Zone) == r.Zone && b.whyUnusable(r) == "" {
			usable = append(usable, cloud.Reservation{ID: r.ID, Zone: r.Zone, Uncounted: true})
		}
	}
	slices.SortFunc(usable, func(x, y cloud.Reservation) int { return cmp.Compare(x.ID, y.ID) })
	return usable
}

// AllowsOnlyReserved reports whether a NodePool rules out both on-demand and Spot instances.
func (p *Provider) AllowsOnlyReserved(ctx context.Context, name string) (bool, error) {
	b, err := p.readBlueprint(ctx, name)
	if err != nil {
		return false, err
	}
	allows := func(capacityType string) bool {
		return b.requirements().allow(map[string]string{capacityTypeLabel: capacityType})
	}
	return !allows(v1alpha1.CapacityTypeOnDemand) && !allows(v1alpha1.CapacityTypeSpot), nil
}

// reservedMarkets returns the markets of the usable reservations for instance types with GPUs.
func (b *blueprint) reservedMarkets() (markets []cloud.Market) {
	for _, r := range b.class.Status.CapacityReservations {
		_, hasGPUs := catalog.Lookup(r.InstanceType)
		if hasGPUs && b.whyUnusable(r) == "" && !slices.Contains(markets, r.market()) {
			markets = append(markets, r.market())
		}
	}
	return markets
}

// withCapacityTypes adds the capacity types of a launch to the requirements of its NodeClaims. The one of the node group comes first.
func (b *blueprint) withCapacityTypes(all requirements, r cloud.LaunchRequest) requirements {
	types := []string{r.Group.Pool.CapacityType}
	// Pods that have selected on-demand nodes might not accept the label of a reserved one.
	acceptsAny := !slices.Contains(r.Needs.Labels, capacityTypeLabel)
	if types[0] == v1alpha1.CapacityTypeOnDemand && acceptsAny && len(b.reservationsOf(r.Group)) > 0 {
		types = append(types, cloud.Reserved)
	}
	all = all.with(capacityTypeLabel, types...)
	excluded := corev1.NodeSelectorRequirement{Key: b.reservationLabel("id"), Operator: corev1.NodeSelectorOpNotIn}
	for _, other := range b.class.Status.CapacityReservations {
		if b.whyUnusable(other) != "" {
			excluded.Values = append(excluded.Values, other.ID)
		}
	}
	if slices.Contains(types, cloud.Reserved) && len(excluded.Values) > 0 {
		all = append(all, excluded)
	}
	return all
}

// UnusedReservation is a capacity reservation in which capmgr launches no instances.
type UnusedReservation struct {
	ID, InstanceType string
	// Reason can follow the word "because".
	Reason string
}

// UnusedReservations returns the reservations for GPU instances that the node class of a NodePool selects, and that none of the node
// groups can use. NodePools often share a node class, so the groups may belong to any NodePool.
func (p *Provider) UnusedReservations(ctx context.Context, pool string, groups []cloud.NodeGroup) (unused []UnusedReservation, _ error) {
	b, err := p.readBlueprint(ctx, pool)
	if err != nil {
		return nil, err
	}
	used := map[string]bool{}
	for _, g := range groups {
		for _, r := range g.Reservations {
			used[r.ID] = true
		}
	}
	for _, r := range b.class.Status.CapacityReservations {
		if _, hasGPUs := catalog.Lookup(r.InstanceType); hasGPUs && !used[r.ID] {
			unused = append(unused, UnusedReservation{r.ID, r.InstanceType, cmp.Or(b.whyUnusable(r), "no node group includes it")})
		}
	}
	return unused, nil
}

package simulate

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// This file has the traits of Karpenter's provider for AWS. test/fakes/fakekarpenter names the source of each.

// refusalMemory is how long Karpenter repeats a refusal of EC2 without asking again.
const refusalMemory = 3*time.Minute + 10*time.Second

// setProvider gives a group the traits of its configured provider.
func (g *Group) setProvider(c v1alpha1.NodeGroup) {
	g.setExternal(c)
	g.isKarpenter = c.Provider == v1alpha1.ProviderKarpenter
	if listed, _ := catalog.Lookup(g.InstanceType); g.isKarpenter && listed.EFAs > 0 {
		resources := map[string]string{catalog.EFAResource: fmt.Sprint(listed.EFAs)}
		maps.Copy(resources, g.Shape.Resources)
		g.Shape.Resources = resources
	}
}

// launchFor launches instances through the provider of the group.
func (g *Group) launchFor(r cloud.LaunchRequest, now time.Time) ([]string, error) {
	if now.Before(g.unavailableUntil[r.Zone]) {
		return nil, &cloud.PartialLaunchError{
			Group: g.Name, Asked: r.Count, Err: cloud.ErrInsufficientCapacity,
			Detail: "all requested instance types were unavailable during launch",
		}
	}
	ids, err := g.launchIn(r.Zone, now, r.Count, r.Token, r.CapacityRequest)
	if !g.isKarpenter {
		return ids, err
	}
	if errors.Is(err, cloud.ErrGroupFull) { // Karpenter reports a full reservation like any other lack of capacity.
		err = &cloud.PartialLaunchError{Group: g.Name, Asked: r.Count, Got: len(ids), Err: cloud.ErrInsufficientCapacity}
	}
	if errors.Is(err, cloud.ErrInsufficientCapacity) || errors.Is(err, cloud.ErrQuota) {
		if g.unavailableUntil == nil {
			g.unavailableUntil = map[string]time.Time{}
		}
		g.unavailableUntil[r.Zone] = now.Add(refusalMemory)
	}
	for _, i := range g.Instances {
		if slices.Contains(ids, i.ID) {
			i.hasEFA = slices.Contains(r.Needs.Resources, catalog.EFAResource)
		}
	}
	return ids, err
}

// listReservations returns the reservations as the provider lists them. Karpenter does not say how many instances they have left.
func (g *Group) listReservations() []cloud.Reservation {
	listed := g.withInstances(g.Reservations, -1)
	if g.isKarpenter {
		for k := range listed {
			listed[k].Available, listed[k].Uncounted = 0, true
		}
	}
	return listed
}

// SetNodeClaim sets what the NodeClaim of a node says.
func (w *World) SetNodeClaim(node string, claim cloud.NodeClaim) {
	claims := map[string]cloud.NodeClaim{}
	maps.Copy(claims, w.manager.nodeClaims)
	claims[node], w.manager.nodeClaims = claim, claims
	w.manager.cache.SetNodeClaims(claims)
}

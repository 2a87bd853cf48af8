package simulate

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// Group is a node group of the cloud provider. Its first fields mean the same as in cloud.NodeGroup.
type Group struct {
	Name           string
	InstanceType   string
	Zone           string
	Zones          []string
	CapacityType   string
	Quota          string
	Min, Max       int
	PricePerHour   float64
	LaunchVersion  string
	PlacementGroup string
	Limits         []cloud.Limit
	Disruption     *cloud.DisruptionPolicy
	Weight         int

	// Shape describes the nodes of the group.
	Shape cloud.NodeTemplate
	// DRA is true if a DRA driver announces the GPUs instead of a device plugin.
	DRA bool
	// Daemons is what a DaemonSet requests on each node. If it is nil, no DaemonSet runs.
	Daemons corev1.ResourceList

	// Reservations include the Instances that run in them in their Available count. In what the cloud lists, those instances are
	// subtracted.
	Reservations []cloud.Reservation
	Instances    []*Instance
	// Serial is the number in the newest instance ID.
	Serial int

	// LaunchError makes launches fail after Available more instances have been launched. It is one of the errors of pkg/cloud.
	LaunchError       error
	LaunchErrorDetail string
	Available         int
	// Stock replaces Available if it is not 0. It is how many instances the cloud has for the group in total. As with an EC2 pool or quota, a
	// terminated instance can be launched again.
	Stock int
	// OutOfCapacity reports whether a zone can launch only reserved instances at the given time. It may be nil.
	OutOfCapacity func(zone string, at time.Time) bool
	// QuotaRoom returns how many more instances the account's quota allows. It is nil if there is no quota.
	QuotaRoom func() int
	// CutOffZones has the zones whose instances never join the cluster.
	CutOffZones []string
	// ListError makes listing the group fail.
	ListError error
	// Unlisted is how many of the newest instances the cloud does not list yet.
	Unlisted int

	expected *corev1.Node        // If it is set, new nodes are copies of it instead of following Shape.
	external *cloud.GroupConfig  // It is set if another autoscaler adds the nodes.
	tokens   map[string][]string // It has the instance IDs of earlier launches, by client token.
	bought   int

	isKarpenter      bool
	unavailableUntil map[string]time.Time // It says for each zone until when Karpenter refuses from memory.
}

// Instance is a machine of a node group.
type Instance struct {
	ID              string
	ProviderID      string
	CapacityRequest string
	Launched        time.Time
	Terminating     bool
	Draining        bool // See cloud.Instance.
	OutdatedAt      time.Time

	// Node is empty until the node of the instance has registered.
	Node string
	// Zone may be empty if the group has only one.
	Zone string
	// Reservation is the ID of the reservation in which the instance runs, or empty.
	Reservation string

	hasEFA bool
}

// Launch adds instances. It returns the instances of an earlier call with the same token, if there was one.
func (g *Group) Launch(now time.Time, count int, token, request string) ([]string, error) {
	return g.launchIn(g.Zone, now, count, token, request)
}

func (g *Group) launchIn(zone string, now time.Time, count int, token, request string) ([]string, error) {
	if ids, done := g.tokens[token]; done && token != "" {
		return ids, nil
	}
	if g.external != nil { // The other autoscaler adds the nodes later.
		if g.LaunchError == nil {
			return nil, nil
		}
		return nil, &cloud.PartialLaunchError{
			Group:  g.Name,
			Asked:  count,
			Detail: g.LaunchErrorDetail,
			Err:    g.LaunchError,
		}
	}
	if g.Stock > 0 {
		g.Available = max(0, g.Stock-len(g.Instances))
	}
	got, err := count, error(nil)
	if g.LaunchError != nil && count > g.Available {
		got = g.Available
		err = &cloud.PartialLaunchError{
			Group:  g.Name,
			Asked:  count,
			Got:    got,
			Detail: g.LaunchErrorDetail,
			Err:    g.LaunchError,
		}
	}
	if g.LaunchError != nil {
		g.Available -= got
	}
	var ids []string
	for range got {
		i := &Instance{ID: g.NewID(), Launched: now, CapacityRequest: request}
		i.ProviderID, i.Zone, i.Reservation = "aws:///"+zone+"/"+i.ID, zone, g.ReservationFor(zone, now)
		if i.Reservation == "" && g.CapacityType == cloud.Reserved {
			err = &cloud.PartialLaunchError{Group: g.Name, Asked: count, Got: len(ids), Err: cloud.ErrGroupFull}
			break
		}
		if i.Reservation == "" && g.Refuses(zone, now) {
			err = &cloud.PartialLaunchError{
				Group: g.Name,
				Asked: count,
				Got:   len(ids),
				Err:   cloud.ErrInsufficientCapacity,
			}
			break
		}
		if i.Reservation == "" && g.QuotaRoom != nil && g.QuotaRoom() <= 0 {
			err = &cloud.PartialLaunchError{Group: g.Name, Asked: count, Got: len(ids), Err: cloud.ErrQuota}
			break
		}
		g.Instances = append(g.Instances, i)
		ids = append(ids, i.ID)
	}
	if token != "" {
		g.bought += len(ids)
	}
	if g.tokens == nil {
		g.tokens = map[string][]string{}
	}
	g.tokens[token] = ids
	return ids, err
}

// isBooting reports whether an instance is going to register its node.
func (g *Group) isBooting(i *Instance) bool {
	return i.Node == "" && !i.Terminating && g.external == nil && !slices.Contains(g.CutOffZones, cmp.Or(i.Zone, g.Zone))
}

// NewID returns an ID that no instance has. It skips the IDs of instances from a snapshot, which may be numbered too.
func (g *Group) NewID() string {
	for {
		g.Serial++
		if id := fmt.Sprintf("i-%s-%02d", g.Name, g.Serial); g.Instance(id) == nil {
			return id
		}
	}
}

// Bought returns how many instances were launched for the manager.
func (g *Group) Bought() int { return g.bought }

// Instance returns an instance by ID, or nil.
func (g *Group) Instance(id string) *Instance {
	for _, i := range g.Instances {
		if i.ID == id {
			return i
		}
	}
	return nil
}

// RemoveInstance terminates the instance with a provider ID, if the group has it.
func (g *Group) RemoveInstance(providerID string) {
	g.Instances = slices.DeleteFunc(g.Instances, func(i *Instance) bool { return i.ProviderID == providerID })
}

// list returns the group as the cloud provider lists it.
func (g *Group) list() cloud.NodeGroup {
	if g.ListError != nil {
		return cloud.NodeGroup{Name: g.Name, Err: g.ListError}
	}
	if g.external != nil {
		return cloud.GroupsFromConfig([]cloud.GroupConfig{*g.external})[0]
	}
	out := cloud.NodeGroup{
		Name:           g.Name,
		InstanceType:   g.InstanceType,
		Zone:           g.Zone,
		CapacityType:   g.CapacityType,
		Quota:          g.Quota,
		Min:            g.Min,
		Max:            g.Max,
		Desired:        g.desired(),
		Template:       g.Shape,
		PricePerHour:   g.PricePerHour,
		LaunchVersion:  g.LaunchVersion,
		Zones:          g.Zones,
		Reservations:   g.listReservations(),
		PlacementGroup: g.PlacementGroup,
		Limits:         g.Limits,
		Disruption:     g.Disruption,
		Weight:         g.Weight,
	}
	out.Instances = slices.Grow(out.Instances, len(g.Instances))
	for _, i := range g.Instances[:max(0, len(g.Instances)-g.Unlisted)] {
		out.Instances = append(out.Instances, cloud.Instance{
			ID:              i.ID,
			ProviderID:      i.ProviderID,
			Zone:            cmp.Or(i.Zone, g.Zone),
			Reservation:     i.Reservation,
			InService:       i.Node != "",
			Terminating:     i.Terminating,
			Draining:        i.Draining,
			OutdatedAt:      i.OutdatedAt,
			Launched:        i.Launched,
			CapacityRequest: i.CapacityRequest,
		})
	}
	return out
}

// desired returns the desired size, which a provider lowers as soon as it begins to remove an instance.
func (g *Group) desired() (n int) {
	for _, i := range g.Instances {
		if !i.Terminating {
			n++
		}
	}
	return n
}

// Refuses reports whether a zone has no capacity for the group, other than reserved instances.
func (g *Group) Refuses(zone string, now time.Time) bool {
	return g.OutOfCapacity != nil && g.OutOfCapacity(zone, now)
}

package snapshot

import (
	"time"

	corev1 "k8s.io/api/core/v1"
)

// GroupZone holds the fields of a NodeGroup that differ between its zones.
type GroupZone struct {
	Name           string
	Template       *Node
	LaunchFailures []LaunchFailure
	InterruptedAt  time.Time

	InterruptedEarly bool

	// Price is 0 if the zone costs as much as the most expensive one in the group.
	Price Dollars
	// NotSold is true if the cloud does not sell the group's instances here. A group lists such a zone even if it has no other.
	NotSold bool
}

// VCPUQuota is the quota of the cloud account that the instances of a node group count towards.
type VCPUQuota struct {
	Name    string
	PerNode int // PerNode is the number of vCPUs that one instance has.
}

// LaunchFailure is a series of launches that the cloud refused.
type LaunchFailure struct {
	Cause               string // Cause is one of the constants below, or another failure reason of a CapacityRequest.
	InstanceType        string // InstanceType is the type that was refused most recently.
	First, Last         time.Time
	Count               int
	Requested, Launched int // Requested and Launched count the instances of the most recent launch.

	// OfOtherQuota is true if the Cause is QuotaExceeded, but not because of the VCPUQuota.
	OfOtherQuota bool
	// Kept is how many of the Launched instances have not been returned.
	Kept int
	// RememberedUntil is when the provider stops repeating the refusal. It is zero without ProviderTraits.RefusalMemory.
	RememberedUntil time.Time

	Said Quotation // This is the error of the last launch.
}

// LaunchRound is the time in which a gang can try all node groups, and then combine what each of them has.
const LaunchRound = 15 * time.Minute

// Quotation is a message that was read from a CapacityRequest. It may name anything in the namespace of that request.
type Quotation struct{ Namespace, Text string }

// These are the known causes of a LaunchFailure.
const (
	InsufficientCapacity = "InsufficientCapacity"
	NodeGroupFull        = "NodeGroupFull"
	QuotaExceeded        = "QuotaExceeded"
	Throttled            = "Throttled"
	SubnetFull           = "SubnetFull"
	NoSpotRole           = "NoSpotRole"
)

// IsProbed reports whether the last launch has failed, so that the next one only finds out whether the cloud still refuses. External
// autoscalers are not probed, because they take minutes to answer.
func (g *NodeGroup) IsProbed() bool { return len(g.LaunchFailures) > 0 && !g.HidesInstances }

// In returns a view of the group in one of its Zones. For any other zone, it returns the group itself.
func (g *NodeGroup) In(zone string) *NodeGroup {
	for _, z := range g.Zones {
		if z.Name == zone {
			in := *g
			in.Zone, in.Price = z.Name, g.PriceIn(zone)
			in.Template = z.Template
			in.LaunchFailures = z.LaunchFailures
			in.InterruptedAt, in.InterruptedEarly = z.InterruptedAt, z.InterruptedEarly
			if o := g.ZoneOutage; g.Outage == nil && o != nil && o.Zones[0] == zone {
				in.Outage = o
			}
			return &in
		}
	}
	return g
}

// PriceIn returns the hourly price of one node in a zone.
func (g *NodeGroup) PriceIn(zone string) Dollars {
	for k := range g.Zones {
		if z := &g.Zones[k]; z.Price > 0 && z.Name == zone {
			return z.Price
		}
	}
	return g.Price
}

// OnlyReserved reports whether the group launches instances only in its Reservations.
func (g *NodeGroup) OnlyReserved() bool { return g.CapacityType == "reserved" }

// IsReserved reports whether an instance of the group runs in a capacity reservation, and so is already paid for.
func (g *NodeGroup) IsReserved(instance string) bool {
	if len(g.Reservations) == 0 {
		return false
	}
	i := g.Instance(instance)
	return i != nil && i.Reserved
}

// CapacityReservation is a number of instances that are billed whether they run or not.
type CapacityReservation struct {
	ID        string
	Zone      string
	Available int // Available is how many instances can be launched once the reservation has started.
	Start     time.Time
	DrainAt   time.Time // DrainAt is when the reservation's nodes are drained. It is zero if they outlive the reservation.
	Uncounted bool      // Uncounted is true if only a refused launch shows that the reservation is full. Available is a guess then.
}

// CanUse reports whether the gang may start pods, at the given time, on a node that will be drained at drainAt. It may if it is known to
// end before the drain. It may also if it saves checkpoints, and can work for longer than a checkpoint takes before it has to begin the
// last one.
func (g *Gang) CanUse(start, drainAt time.Time) bool {
	return drainAt.IsZero() || g.endsBy(start, drainAt) ||
		(g.CheckpointTime > 0 && start.Add(g.CheckpointTime).Before(drainAt.Add(-g.CheckpointTime)))
}

// CheckpointAt returns when the gang has to start saving its work because the node will be drained. It returns zero if no checkpoint is
// due.
func (g *Gang) CheckpointAt(now time.Time, n *Node) time.Time {
	if n.DrainAt.IsZero() || g.CheckpointTime == 0 || g.endsBy(now, n.DrainAt) {
		return time.Time{}
	}
	return n.DrainAt.Add(-g.CheckpointTime)
}

// endsBy reports whether a gang that is running at the first time is known to end by the second. Nothing is known about a gang that has
// already overrun its expected end.
func (g *Gang) endsBy(runs, by time.Time) bool {
	if !g.ExpectedEnd.IsZero() {
		return g.ExpectedEnd.After(runs) && !g.ExpectedEnd.After(by)
	}
	return g.ExpectedRuntime > 0 && !runs.Add(g.ExpectedRuntime).After(by)
}

// TerminationGracePeriod returns how long the pod may keep running after its eviction.
func (p *Pod) TerminationGracePeriod() time.Duration {
	if p.Object == nil || p.Object.Spec.TerminationGracePeriodSeconds == nil {
		return corev1.DefaultTerminationGracePeriodSeconds * time.Second
	}
	return time.Duration(*p.Object.Spec.TerminationGracePeriodSeconds) * time.Second
}

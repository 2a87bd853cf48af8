package snapshot

import (
	"time"

	corev1 "k8s.io/api/core/v1"
)

// GroupZone has the fields of a NodeGroup that differ between its zones.
type GroupZone struct {
	Name           string
	Template       *Node
	LaunchFailures []LaunchFailure
	InterruptedAt  time.Time
}

// LaunchFailure is a series of launches that the cloud refused.
type LaunchFailure struct {
	Cause               string // one of the constants below, or another reason of CapacityRequests
	InstanceType        string // that was refused last; a quota applies to several
	First, Last         time.Time
	Count               int
	Requested, Launched int // instances, in the last launch

	Said Quotation // This is the error of the last launch.
}

// Quotation is a message that was read from a CapacityRequest. It may name anything in the namespace of that request.
type Quotation struct{ Namespace, Text string }

// Causes of a LaunchFailure.
const (
	InsufficientCapacity = "InsufficientCapacity"
	NodeGroupFull        = "NodeGroupFull"
	QuotaExceeded        = "QuotaExceeded"
	Throttled            = "Throttled"
)

// In returns the group as it is in one of its Zones, and the group itself for any other name.
func (g *NodeGroup) In(zone string) *NodeGroup {
	for _, z := range g.Zones {
		if z.Name == zone {
			in := *g
			in.Zone = z.Name
			in.Template = z.Template
			in.LaunchFailures = z.LaunchFailures
			in.InterruptedAt = z.InterruptedAt
			return &in
		}
	}
	return g
}

// OnlyReserved reports whether the group launches instances only in its Reservations.
func (g *NodeGroup) OnlyReserved() bool { return g.CapacityType == "reserved" }

// IsReserved reports whether an instance of the group is paid for already.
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
	Available int // instances that can be launched, from Start on
	Start     time.Time
	DrainAt   time.Time // of its nodes; zero: they outlive it
}

// CanUse reports whether a gang may start pods at some time on a node that is drained at another: it ends before, or it
// saves its work and runs at least as long as that takes.
func (g *Gang) CanUse(start, drainAt time.Time) bool {
	return drainAt.IsZero() || g.endsBy(start, drainAt) ||
		g.CheckpointTime > 0 && start.Add(g.CheckpointTime).Before(drainAt.Add(-g.CheckpointTime))
}

// CheckpointAt returns when a gang has to begin to save its work on a node; zero: it does not.
func (g *Gang) CheckpointAt(now time.Time, n *Node) time.Time {
	if n.DrainAt.IsZero() || g.CheckpointTime == 0 || g.endsBy(now, n.DrainAt) {
		return time.Time{}
	}
	return n.DrainAt.Add(-g.CheckpointTime)
}

// endsBy reports whether a gang that runs at some time is known to end by another. One that is overdue is not.
func (g *Gang) endsBy(runs, by time.Time) bool {
	if !g.ExpectedEnd.IsZero() {
		return g.ExpectedEnd.After(runs) && !g.ExpectedEnd.After(by)
	}
	return g.ExpectedRuntime > 0 && !runs.Add(g.ExpectedRuntime).After(by)
}

// TerminationGracePeriod returns how long the pod may run on after its eviction.
func (p *Pod) TerminationGracePeriod() time.Duration {
	if p.Object == nil || p.Object.Spec.TerminationGracePeriodSeconds == nil {
		return corev1.DefaultTerminationGracePeriodSeconds * time.Second
	}
	return time.Duration(*p.Object.Spec.TerminationGracePeriodSeconds) * time.Second
}

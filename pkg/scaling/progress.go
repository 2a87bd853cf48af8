package scaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// Progress describes the state of an open CapacityRequest.
type Progress struct {
	// Since is when the nodes were requested.
	Since     time.Time
	Requested int
	Usable    int
	// Lost has the IDs of the instances that are gone, are being terminated, or will be interrupted soon.
	Lost []string
	// TimedOut names a node group whose provision timeout has passed. It is empty if there is none.
	TimedOut string
	// ETA is when the last node is expected to be usable.
	ETA time.Time
	// Deadline is when the last provision timeout ends.
	Deadline time.Time

	// Unusable is the first node that has registered but is not usable yet, or nil if there is none.
	Unusable *snapshot.Node
	// DriverFailed is a node that will not become usable because its GPU driver has failed, or nil if there is none.
	DriverFailed *snapshot.Node

	// NotAccepted is true if the provider has still not accepted the request after some minutes.
	NotAccepted bool
}

// Complete reports whether every node is usable.
func (p Progress) Complete() bool { return p.Usable == p.Requested }

// With returns the combined progress of two open requests of the same gang. o may be nil.
func (p Progress) With(o *Progress) *Progress {
	if o != nil {
		p.Since, p.ETA, p.Deadline = times.Latest(p.Since, o.Since), times.Latest(p.ETA, o.ETA), times.Latest(p.Deadline, o.Deadline)
		p.Requested, p.Usable = p.Requested+o.Requested, p.Usable+o.Usable
		p.Unusable, p.NotAccepted = cmp.Or(o.Unusable, p.Unusable), p.NotAccepted || o.NotAccepted
	}
	return &p
}

// AwaitedUntil returns the time until which the gang waits for the node in Unusable.
func (p Progress) AwaitedUntil() time.Time {
	until := times.Earliest(p.Deadline, p.Unusable.AwaitedUntil)
	if p.Unusable.DriverError != "" {
		return times.Earliest(until, p.Unusable.DriverErrorSince.Add(DriverGrace))
	}
	return until
}

// ProgressOf computes the progress of a request from its instances and nodes in a snapshot.
func ProgressOf(s *snapshot.Snapshot, b *snapshot.CapacityRequest) Progress {
	p := Progress{Since: b.Created, Requested: b.NodeCount(), NotAccepted: b.NotAccepted}
	for _, part := range b.Nodes {
		g := s.NodeGroup(part.Group)
		if g == nil { // The node group was removed from the configuration.
			p.Lost = append(p.Lost, part.Instances...)
			continue
		}
		eta, before := b.BootingSince().Add(g.ExpectedBootTime), p.Usable
		for _, id := range part.Instances {
			i := g.Instance(id)
			switch {
			case i == nil && limits.MayBeUnlisted(s, g, b):
			case i == nil || i.IsGoing() || willBeInterrupted(s, i):
				p.Lost = append(p.Lost, id)
			case isUsable(s, i):
				p.Usable++
			case DriverFailed(s.Node(i.Node), s.Now):
				p.DriverFailed = s.Node(i.Node)
			default:
				p.Unusable = cmp.Or(p.Unusable, s.Node(i.Node))
				eta = times.Latest(eta, i.Launched.Add(g.ExpectedBootTime))
			}
		}
		p.ETA = times.Latest(p.ETA, eta)
		p.Deadline = times.Latest(p.Deadline, b.BootingSince().Add(g.ProvisionTimeout))
		if p.Usable-before < part.Count && p.TimedOut == "" && g.ObservationError == "" &&
			s.Now.Sub(b.BootingSince()) > g.ProvisionTimeout {
			p.TimedOut = g.Name
		}
	}
	slices.Sort(p.Lost)
	return p
}

// DriverGrace is how long NVIDIA's driver may fail on a node before the node counts as broken. Some clusters install the driver only after
// the node has joined, and the driver is occasionally replaced.
const DriverGrace = 2 * time.Minute

// DriverFailed reports whether the GPU driver on a node has been failing for at least DriverGrace. The node may be nil.
func DriverFailed(n *snapshot.Node, now time.Time) bool {
	return n != nil && n.DriverError != "" && now.Sub(n.DriverErrorSince) >= DriverGrace
}

func willBeInterrupted(s *snapshot.Snapshot, i *snapshot.Instance) bool {
	n := s.Node(i.Node)
	return n != nil && n.Interruption != ""
}

func isUsable(s *snapshot.Snapshot, i *snapshot.Instance) bool {
	n := s.Node(i.Node)
	return n != nil && n.Usable
}

// Boots returns how long the nodes of a request took to become usable, for each node group whose nodes were all
// observed since their launch.
func Boots(s *snapshot.Snapshot, b *snapshot.CapacityRequest) []plan.Boot {
	var boots []plan.Boot
	for _, g := range s.NodeGroups {
		var instances []string
		for _, part := range b.Nodes {
			if part.Group == g.Name {
				instances = append(instances, part.Instances...)
			}
		}
		slowest, observed := time.Duration(0), len(instances) > 0
		for _, id := range instances {
			took, ok := bootTime(s, g.Instance(id))
			slowest, observed = max(slowest, took), observed && ok
		}
		if observed {
			boots = append(boots, plan.Boot{Group: g.Name, Duration: slowest})
		}
	}
	return boots
}

func bootTime(s *snapshot.Snapshot, i *snapshot.Instance) (took time.Duration, observed bool) {
	if i == nil || i.Launched.IsZero() {
		return 0, false
	}
	n := s.Node(i.Node)
	if n == nil || !n.UsableSince.After(i.Launched) {
		return 0, false
	}
	return n.UsableSince.Sub(i.Launched), true
}

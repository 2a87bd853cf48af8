package scaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Progress is how far a request has come.
type Progress struct {
	Since     time.Time // when the nodes were requested
	Requested int
	Usable    int
	Lost      []string  // IDs of instances that are gone, being terminated, or will soon be
	TimedOut  string    // a node group whose provision timeout has passed; "" if none has
	ETA       time.Time // when the last node is expected to be usable
	Deadline  time.Time // when the last provision timeout ends

	Unusable     *snapshot.Node // the first node that has registered and is not usable yet; nil if there is none
	DriverFailed *snapshot.Node // a node that will not become usable; nil if all may

	NotAccepted bool // the provider has not accepted the request for some minutes
}

// Complete reports whether every node is usable.
func (p Progress) Complete() bool { return p.Usable == p.Requested }

// With returns the progress of two open requests of one gang together. The other one may be nil.
func (p Progress) With(o *Progress) *Progress {
	if o != nil {
		p.Since, p.ETA, p.Deadline = latest(p.Since, o.Since), latest(p.ETA, o.ETA), latest(p.Deadline, o.Deadline)
		p.Requested, p.Usable = p.Requested+o.Requested, p.Usable+o.Usable
		p.Unusable, p.NotAccepted = cmp.Or(o.Unusable, p.Unusable), p.NotAccepted || o.NotAccepted
	}
	return &p
}

// AwaitedUntil returns until when the gang waits for the node Unusable.
func (p Progress) AwaitedUntil() time.Time {
	until := earliest(p.Deadline, p.Unusable.AwaitedUntil)
	if p.Unusable.DriverError != "" {
		return earliest(until, p.Unusable.DriverErrorSince.Add(DriverGrace))
	}
	return until
}

// ProgressOf returns how far a request has come.
func ProgressOf(s *snapshot.Snapshot, b *snapshot.CapacityRequest) Progress {
	p := Progress{Since: b.Created, Requested: b.NodeCount(), NotAccepted: b.NotAccepted}
	for _, part := range b.Nodes {
		g := s.NodeGroup(part.Group)
		if g == nil { // no longer configured
			p.Lost = append(p.Lost, part.Instances...)
			continue
		}
		eta, before := b.BootingSince().Add(g.ExpectedBootTime), p.Usable
		for _, id := range part.Instances {
			i := g.Instance(id)
			switch {
			case i == nil && mayBeUnlisted(s, g, b):
			case i == nil || i.IsGoing() || willBeInterrupted(s, i):
				p.Lost = append(p.Lost, id)
			case isUsable(s, i):
				p.Usable++
			case DriverFailed(s.Node(i.Node), s.Now):
				p.DriverFailed = s.Node(i.Node)
			default:
				p.Unusable = cmp.Or(p.Unusable, s.Node(i.Node))
				eta = latest(eta, i.Launched.Add(g.ExpectedBootTime))
			}
		}
		p.ETA = latest(p.ETA, eta)
		p.Deadline = latest(p.Deadline, b.BootingSince().Add(g.ProvisionTimeout))
		if p.Usable-before < part.Count && p.TimedOut == "" && g.ObservationError == "" &&
			s.Now.Sub(b.BootingSince()) > g.ProvisionTimeout {
			p.TimedOut = g.Name
		}
	}
	slices.Sort(p.Lost)
	return p
}

// DriverGrace is how long NVIDIA's driver may fail on a node. It is installed after the node has joined in some
// clusters, and replaced at times.
const DriverGrace = 2 * time.Minute

// DriverFailed reports whether the GPUs of a node cannot be used, and will not soon.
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

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// earliest returns the earlier of two times, where zero is never.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

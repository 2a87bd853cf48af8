package limits

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// A Ceiling takes the pods on the nodes as given. Evictions and moves change what a queue pays for each node, but one thing stays true: a
// pod on a billed node counts at least with the GPUs that it holds. The victims of other queues therefore cannot bring a queue within its
// maxGPUs.

// ExceedsMaxGPUs reports whether some pods would take their queue beyond a limit on GPUs, whichever nodes they get and whoever is evicted or
// moved for them. evictable is the most that they could evict in their own queue, in thousandths of GPUs.
func (s *Starts) ExceedsMaxGPUs(g *gang.Info, pods []*snapshot.Pod, evictable func() int64) bool {
	if s == nil || gangOf(s.snapshot, pods[0]) == nil {
		return false
	}
	var needed int64
	for _, p := range pods {
		if p.Sharing.Memory == 0 { // The size of such a request depends on the node.
			needed += p.Request.MilliGPU
		}
	}
	most, isLimited := s.mostGPUs(g.Queue)
	if needed == 0 || !isLimited {
		return false
	}
	excess := s.used(g.Queue).heldMilliGPU + needed - most - MaxGPUsOfQueue.roundingError()*int64(len(pods))
	mayGoBeyond := func(p *snapshot.Pod) bool {
		return p.Request.MilliGPU > 0 && s.MayGoBeyond(placement.Arrival{Pod: p, Gang: g, Together: pods})
	}
	return excess > 0 && excess > s.uncheckedGPUs()+evictable() && !slices.ContainsFunc(pods, mayGoBeyond)
}

// mostGPUs returns the most that a queue can use of its own or an ancestor's maxGPUs after a start or a purchase. That is more than the
// limit if the queue has begun the decision above it, because a pod may have what its victims paid. See evictionCredit.
func (s *Starts) mostGPUs(queue string) (most int64, isLimited bool) {
	settings := s.SettingsAlong(s.pathOf(queue))
	for k := range settings {
		// Under a limit of zero, a credit is measured in dollars.
		if allowed, _ := MaxGPUsOfQueue.OfQueue(&settings[k].PurchaseLimits, ""); allowed > 0 && settings[k].Invalid == "" {
			u := s.used(settings[k].Queue)
			if allowed = max(allowed, u.staying.milliGPU-u.growth.milliGPU); !isLimited || allowed < most {
				most, isLimited = allowed, true
			}
		}
	}
	return most, isLimited
}

// uncheckedGPUs returns the GPUs of all nodes on which a pod may not count with its whole request. The limits do not apply on nodes that are
// paid for anyway, and a small MIG device counts as less than the one GPU with which it is requested.
func (s *Starts) uncheckedGPUs() int64 {
	if s.unchecked != nil {
		return *s.unchecked
	}
	s.unchecked = new(int64)
	for _, g := range s.snapshot.NodeGroups {
		hasMIG := g.Template != nil && g.Template.HasMIG
		if hasMIG || g.Min > 0 || g.OnlyReserved() || len(g.Reservations) > 0 { // This covers the nodes that do not exist yet.
			*s.unchecked += amountOfNodes(g, g.Max).milliGPU
		}
	}
	for _, n := range s.snapshot.Nodes {
		if n.HasMIG || s.tariff.IsPaidAnyway(n, s.Nodes(n.Group)) {
			*s.unchecked += n.Allocatable.MilliGPU
		}
	}
	return *s.unchecked
}

// held returns the GPUs that a gang holds on a node, given what it pays for the node.
func (a amount) held() int64 { return min(a.milliGPU, a.requestedMilliGPU) }

package scaling

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// WouldTerminate reports whether a node goes if it has no work and is not kept as spare capacity.
func (m *Market) WouldTerminate(n *placement.Node) bool {
	awaitsIt := func(r *snapshot.CapacityRequest) bool { return !r.IsCanary && HasInstance(r, n.InstanceID) }
	return n.Availability == placement.Free && !m.Limits.IsPaidAnyway(n) && !slices.ContainsFunc(m.Snapshot.CapacityRequests, awaitsIt)
}

// Undercuts reports whether the pods that some placements put on an empty node would cost less on new nodes, including the time by which
// the boot would delay all placed pods. headStart is the part of the boot that costs them no time. Equal pods that are waiting share the
// price of the empty node.
func (p *Purchase) Undercuts(n *placement.Node, placed []snapshot.PlannedChange, headStart time.Duration) bool {
	var all, pods []*snapshot.Pod
	for _, c := range placed {
		if all = append(all, c.Pod); c.Node == n.Node {
			pods = append(pods, c.Pod)
		}
	}
	group, request, hours := p.Snapshot.NodeGroup(n.Group).In(n.Zone), gang.Sum(pods), p.gang.RuntimeOrGuess().Hours()
	largest := slices.MaxFunc(pods, func(a, b *snapshot.Pod) int { return a.Request.Compare(b.Request) })
	waiting := max(1, float64(gang.Sum(all).MilliGPU)/float64(max(1000, request.MilliGPU)))
	costsLess := func(o Offer) bool {
		isComparable := o.Unavailable == Available && !o.Group.PriceUnknown && o.Group.IsSpot() == group.IsSpot()
		if !isComparable || o.Group.Price >= group.Price || !p.Nodes.Suits(largest, o.Template) {
			return false
		}
		hourly := float64(max(1, leastNodes(request, o))) * float64(o.Group.Price)
		delay := max(0, o.BootTime-headStart)
		return hourly*(hours+(1+WaitWeight)*waiting*delay.Hours()) < float64(group.Price)*hours
	}
	if !slices.ContainsFunc(p.offers, costsLess) {
		return false
	}
	for _, follower := range p.Followers(p.gang, all, largest) {
		if more := request.Add(follower.Request); more.FitsIn(n.Allocatable) {
			request = more
		}
	}
	return slices.ContainsFunc(p.offers, costsLess)
}

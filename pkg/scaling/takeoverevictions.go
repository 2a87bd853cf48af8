package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// AllowsEviction reports whether some pods of a gang may evict a victim. An eviction can amount to a takeover although the node is never
// vacant: the victim may buy another node instead, or may be the last work of others on a node that already has some of the pods.
func (t *Takeovers) AllowsEviction(g *gang.Info, pods, victim []*snapshot.Pod) bool {
	if t == nil {
		return true
	}
	isRefused := func(p *snapshot.Pod) bool {
		n := t.Nodes.ByName[p.Node]
		if n == nil || t.Snapshot.NodeGroup(n.Group) == nil || !t.Limits.isLimited(g.Queue, n.Group) {
			return false
		}
		other := t.Snapshot.Gang(p.Gang)
		if other == nil || other.Queue == g.Queue {
			return false
		}
		isTakeover := t.wouldBuyInstead(other, p, victim, n) || t.leavesTo(pods, victim, n)
		return isTakeover && !t.Allows(placement.Arrival{Pod: pods[0], Node: n, Gang: g, Together: pods})
	}
	return !slices.ContainsFunc(victim, isRefused)
}

// wouldBuyInstead reports whether a gang could buy a node for a pod that it loses, with what the whole victim frees of its limits.
func (t *Takeovers) wouldBuyInstead(g *snapshot.Gang, p *snapshot.Pod, victim []*snapshot.Pod, n *placement.Node) bool {
	share := shareOf(p.Request, n.Allocatable) * int64(len(victim))
	freed := amountOfPods(occupant{milliGPU: gang.Sum(victim).MilliGPU, share: share}, t.Snapshot.NodeGroup(n.Group), share >= 1000)
	queues := t.Limits.pathOf(g.Queue)
	offers, _ := t.OffersOf(queues)
	return g.End == nil && slices.ContainsFunc(offers, func(o Offer) bool {
		if o.Unavailable != Available || !placement.HasCapacity(o.Template, p) {
			return false
		}
		e := t.Limits.exceeded(queues, o.Group, 1)
		return e == nil || (e.Queue != "" && e.Kind.isMeasured() && e.Used-e.Kind.measure(freed)+e.Needed() <= e.Allowed)
	})
}

// leavesTo reports whether some of the pods are on a node already, and no running work would stay there without the victim.
func (t *Takeovers) leavesTo(pods, victim []*snapshot.Pod, n *placement.Node) bool {
	stays := func(p *snapshot.Pod) bool {
		return !p.BelongsToNode && !p.GoesSoon() && !t.standing.IsEvicted(p) && !slices.Contains(victim, p)
	}
	isHere := func(p *snapshot.Pod) bool { return t.Nodes.NodeOf(p) == n }
	return !slices.ContainsFunc(n.Pods, stays) && slices.ContainsFunc(pods, isHere)
}

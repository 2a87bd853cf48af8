package scaling

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// LimitStarts applies the scaling limits to all further placements.
func (m *Market) LimitStarts(decision limits.Decision) *limits.Starts {
	m.starts = limits.NewStarts(m.Limits, decision, m.cachedOnSale())
	m.Nodes.Restrict(m.starts)
	return m.starts
}

func (m *Market) onSale(queue string, p *snapshot.Pod) (groups []*snapshot.NodeGroup) {
	offers, _ := m.OffersOf(m.pathOf(queue))
	for _, o := range offers {
		if o.Unavailable == Available && placement.HasCapacity(o.Template, p) {
			groups = append(groups, o.Group)
		}
	}
	return groups
}

// cachedOnSale returns onSale with a cache for one decision, in which every waiting gang may ask about the same victims.
func (m *Market) cachedOnSale() func(string, *snapshot.Pod) []*snapshot.NodeGroup {
	known := map[*snapshot.Pod][]*snapshot.NodeGroup{}
	return func(queue string, p *snapshot.Pod) []*snapshot.NodeGroup {
		groups, isKnown := known[p]
		if !isKnown {
			groups = m.onSale(queue, p)
			known[p] = groups
		}
		return groups
	}
}

// startsOfWork returns the policy for the starts of the gang's pods. It is nil if there is none, or if the pods only stand for spare capacity.
func (p *Purchase) startsOfWork() *limits.Starts {
	if p.starts == nil || (p.replaces == nil && p.Snapshot.Gang(p.gang.ID) == nil) {
		return nil
	}
	return p.starts
}

// isExempt reports whether a pod may get a new node beyond the limits of its queue.
func (b *buyer) isExempt(pod *snapshot.Pod, g *snapshot.NodeGroup) bool {
	starts := b.startsOfWork()
	return starts.MayHaveCredit(b.gang, pod) && starts.BuysOnCredit(b.gang, pod, g)
}

// takeFor counts a new node for a pod against the limits, or returns the limit that forbids it.
func (b *buyer) takeFor(pod *snapshot.Pod, g *snapshot.NodeGroup) *limits.Exceeded {
	limit := b.Limits.Take(b.queues, g, 1)
	if limit == nil || limit.Kind == limits.MaxMonthlyCost || !b.isExempt(pod, g) {
		return limit
	}
	return b.starts.TakeOnCredit(b.gang, b.queues, g)
}

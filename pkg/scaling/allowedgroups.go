package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// OffersOf returns the offers that a queue and all of its ancestors allow. See OffersFor for their order.
func (m *Market) OffersOf(path []string) (offers []Offer, ranked bool) {
	offers, _ = m.OffersFor(nil)
	settings := m.Limits.SettingsAlong(path)
	for k := range settings {
		switch limits := &settings[k]; {
		case len(limits.NodeGroups) == 0:
		case ranked: // The nearest list has set the order.
			offers = slices.DeleteFunc(offers, func(o Offer) bool { return limits.Excludes(o.Group.Name) })
		default:
			offers, ranked = m.OffersFor(&limits.PurchaseLimits)
		}
	}
	return offers, ranked
}

// cheaperGroup returns a cheaper node group without GPUs that a pod without GPUs should use instead of the given GPU offer. It returns ""
// if there is none. The pod normally waits for that group even if it is full, because it will have room again. A gang that also needs GPUs
// does not wait for a full group. A group outside the topology domain that the search has chosen does not count.
func (p *Purchase) cheaperGroup(pod *snapshot.Pod, than Offer, s *placement.Search) string {
	if pod.Request.MilliGPU > 0 || than.Template == nil || than.Template.Allocatable.MilliGPU == 0 {
		return ""
	}
	for _, o := range p.offers {
		switch {
		case o.Unavailable != Available || o.Template.Allocatable.MilliGPU > 0 || o.Group.Price >= p.priceOf(than):
		case p.gang.Minimum.MilliGPU > 0 && p.Limits.Refusal(p.queues, o.Group, 1) != nil:
		case p.Nodes.IsShunned(pod, &placement.Node{Node: o.Template, Availability: placement.Purchased}):
		case p.isTooSmall(o), s.HasTopology() && p.Nodes.Excludes(pod, &placement.Node{Node: p.expectedNode(o)}, s):
		default:
			if ok, _ := p.mayServe([]*snapshot.Pod{pod}, o, s, &Unavailable{}); ok { // An error is reported when this offer has its turn.
				return o.Group.Name
			}
		}
	}
	return ""
}

// isTooSmall reports whether the gang's pods without GPUs need more nodes from an offer than the queue may ever have.
func (p *Purchase) isTooSmall(o Offer) bool {
	most := o.Group.Max
	for settings := range limits.SettingsOf(p.Snapshot, p.queues) {
		if n, limited := settings.MaxNodes[o.Group.Name]; limited {
			most = min(most, n)
		}
	}
	needed := 0
	for _, grp := range p.gang.Groups {
		if grp.Request.MilliGPU == 0 && grp.Min > 0 {
			each := 1
			for each < grp.Min && grp.Request.Times(int64(each+1)).FitsIn(o.Template.Free()) {
				each++
			}
			needed += (grp.Min + each - 1) / each
		}
	}
	return max(1, needed) > most
}

package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// OffersOf returns the offers that a queue and all of its ancestors allow; see OffersFor.
func (m *Market) OffersOf(path []string) (offers []Offer, ranked bool) {
	offers, ranked = m.OffersFor(LimitsOf(m.Snapshot, path))
	for _, q := range path {
		if allowed := m.Snapshot.PurchaseLimits[q].NodeGroups; len(allowed) > 0 {
			offers = slices.DeleteFunc(slices.Clone(offers), func(o Offer) bool {
				return !slices.Contains(allowed, o.Group.Name)
			})
		}
	}
	return offers, ranked
}

// cheaperGroup returns the node group for which a pod without GPUs waits instead of getting a GPU node, "" if there is
// none. A full group will have room again, but a gang with GPUs does not wait for that.
func (p *Purchase) cheaperGroup(pod *snapshot.Pod, than Offer) string {
	if pod.Request.MilliGPU > 0 || than.Template == nil || than.Template.Allocatable.MilliGPU == 0 {
		return ""
	}
	for _, o := range p.offers {
		switch {
		case o.Unavailable != Available || o.Template.Allocatable.MilliGPU > 0 || o.Group.Price >= p.priceOf(than):
		case p.gang.Minimum.MilliGPU > 0 && p.Limits.exceeded(p.queues, o.Group, 1) != nil:
		case p.isTooSmall(o):
		default:
			if ok, _ := p.mayServe([]*snapshot.Pod{pod}, o, &Unavailable{}); ok { // its own turn reports an error
				return o.Group.Name
			}
		}
	}
	return ""
}

// isTooSmall reports whether all nodes that a queue may have of a group are too few for the pods without GPUs.
func (p *Purchase) isTooSmall(o Offer) bool {
	most := o.Group.Max
	for limits := range AllLimitsOf(p.Snapshot, p.queues) {
		if n, limited := limits.MaxNodes[o.Group.Name]; limited {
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

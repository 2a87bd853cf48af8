package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// MayBuyBack reports whether the limits of a queue let it buy nodes for work that is evicted. queues has the queue and its ancestors. A
// limit that is merely used up does not prevent that, because the eviction frees as much of it as the work needs.
func (m *Market) MayBuyBack(queues []string) bool {
	offers, _ := m.OffersOf(queues)
	return slices.ContainsFunc(offers, func(o Offer) bool {
		e := m.Limits.Refusal(queues, o.Group, 1)
		switch {
		case e == nil:
			return true
		case e.Kind == limits.NotConfigured, e.Kind == limits.MaxMonthlyCost:
			return false
		}
		return e.Queue == "" || (e.Used > 0 && e.Used <= e.Allowed)
	})
}

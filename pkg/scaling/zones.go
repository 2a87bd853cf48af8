package scaling

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// hasEqualZones reports whether every zone offers the pods the same nodes on the same terms.
func (b *buyer) hasEqualZones() bool {
	type terms struct {
		instanceType, capacityType string
		free                       snapshot.Resources
		price                      snapshot.Dollars
		preference, weight, class  int
		limitedGroup               string // Equal groups may have different room left.
	}
	classes := slices.CompactFunc(slices.Clone(b.pods), func(x, y *snapshot.Pod) bool { return x.Class == y.Class })
	byZone := map[string]map[terms]bool{}
	for k := range b.choices {
		c, g := &b.choices[k], b.choices[k].Group
		hasHistory := g.Outage != nil || len(failuresOf(&c.Offer, b.gang.PodSetHash)) > 0
		if hasHistory || c.tier != regularTier || c.Unavailable != Available {
			return false
		}
		t := terms{
			instanceType: c.instanceType(), capacityType: g.CapacityType, free: c.Template.Free(), price: g.Price,
			preference: c.preference, weight: c.weight,
		}
		if b.Limits.Refusal(b.queues, g, len(b.pods)) != nil {
			t.limitedGroup = g.Name
		}
		if byZone[g.Zone] == nil {
			byZone[g.Zone] = map[terms]bool{}
		}
		for class, pod := range classes {
			if t.class = class; b.suits(pod, &c.Offer) && g.RejectionOf(pod.Class) == nil {
				byZone[g.Zone][t] = true
			}
		}
	}
	return len(slices.CompactFunc(slices.Collect(maps.Values(byZone)), maps.Equal)) == 1
}

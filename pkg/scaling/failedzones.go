package scaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Once new nodes have failed in a zone, all purchases prefer the other zones. The zone is not closed, because one failure may be bad luck,
// and some pods can run nowhere else.

// detour says that a purchase avoids the failed zones.
type detour struct {
	// hasPausedOffer is the result of that method for the pods of the gang.
	hasPausedOffer bool
}

// zoneFailedAt is zero unless the last purchase in the zone of the offer has failed.
func (o *Offer) zoneFailedAt() time.Time { return o.Group.FailedZones[o.Group.Zone] }

func (o *Offer) isInFailedZone() bool { return !o.zoneFailedAt().IsZero() }

func (p *Purchase) avoidFailedZones() {
	if d := p.findDetour(); d != nil {
		p.offers = slices.Clone(p.offers)
		for k := range p.offers {
			p.offers[k].detour = d
		}
	}
}

// findDetour returns nil if no zone has failed, or if the other zones cost so much more that a failed one is worth another try. It is not
// worth one right after the gang's own nodes have failed there.
func (p *Purchase) findDetour() *detour {
	if !slices.ContainsFunc(p.offers, func(o Offer) bool { return o.isInFailedZone() }) {
		return nil
	}
	pods := p.largestPods()
	var failed, working []Offer
	hasJustFailed := false
	for _, o := range p.offers {
		switch {
		case len(pods) == 0 || !p.suits(pods[0], &o):
		case o.isInFailedZone():
			failed, hasJustFailed = append(failed, o), hasJustFailed || p.pauseOf(o.Group) != nil
		case o.Unavailable == Available && p.pauseOf(o.Group) == nil && p.Limits.Refusal(p.queues, o.Group, 1) == nil:
			working = append(working, o)
		}
	}
	if len(failed) == 0 || len(working) == 0 {
		return nil
	}
	price := func(o Offer) snapshot.Dollars { return o.Group.Price * snapshot.Dollars(nodesFor(pods, &o)) }
	cheapest := slices.MinFunc(failed, func(a, b Offer) int { return cmp.Compare(price(a), price(b)) })
	if hasJustFailed || slices.ContainsFunc(working, func(o Offer) bool { return o.standsInFor(cheapest, price) }) {
		return &detour{hasPausedOffer: p.hasPausedOffer(pods)}
	}
	return nil
}

// largestPods returns the equal pods that decide which nodes the gang gets. Running pods matter if they are to be moved.
func (p *Purchase) largestPods() []*snapshot.Pod {
	pods := slices.Clone(p.gang.Missing)
	for _, unit := range p.gang.FirstUnits {
		pods = append(pods, unit.Pods...)
	}
	if len(pods) == 0 {
		pods = slices.Clone(p.gang.Running)
	}
	if len(pods) == 0 {
		return nil
	}
	largest := slices.MaxFunc(pods, func(a, b *snapshot.Pod) int {
		return cmp.Or(cmp.Compare(a.Request.MilliGPU, b.Request.MilliGPU), cmp.Compare(a.Request.MilliCPU, b.Request.MilliCPU))
	})
	return slices.DeleteFunc(pods, func(pod *snapshot.Pod) bool { return roleOf(pod) != roleOf(largest) })
}

// standsInFor reports whether an offer has the same instances as another, or others that do not cost much more.
func (o Offer) standsInFor(other Offer, price func(Offer) snapshot.Dollars) bool {
	return o.hasInstancesOf(other) || !isMuchMore(price(o), price(other))
}

func (o Offer) hasInstancesOf(other Offer) bool {
	return o.Group.InstanceType == other.Group.InstanceType && o.Group.CapacityType == other.Group.CapacityType
}

// workingZonesFirst moves each offer of a failed zone to the end, if an offer in another zone stands in for it.
func workingZonesFirst(offers []Offer) []Offer {
	price := func(o Offer) snapshot.Dollars { return o.Group.Price }
	var first, last []Offer
	for _, o := range offers {
		standsIn := func(other Offer) bool {
			return !other.isInFailedZone() && other.Unavailable == Available && other.standsInFor(o, price)
		}
		if o.isInFailedZone() && slices.ContainsFunc(offers, standsIn) {
			last = append(last, o)
		} else {
			first = append(first, o)
		}
	}
	return append(first, last...)
}

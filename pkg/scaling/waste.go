package scaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// One rule covers all instances that were bought for some pods and could not serve them: their node group pauses for such pods, twice as
// long each time. Other groups get their turn meanwhile, and other workloads are not held up. In an outage, the pause applies to all pods,
// and only a canary is bought at its end.

// longestShortPause limits the pause if an attempt costs little, or if waiting costs much.
const longestShortPause = time.Hour

// PodSetBackoff is a period during which a node group's nodes are not bought for certain pods.
type PodSetBackoff struct {
	snapshot.FailedPodSet

	Until time.Time
	// AwaitsCanary is true in an outage. Until is then the time of the next canary.
	AwaitsCanary bool
}

// PodSetBackoffs returns the back-offs for pod sets that apply to a node group now.
func PodSetBackoffs(g *snapshot.NodeGroup, now time.Time) (backoffs []PodSetBackoff) {
	for _, f := range g.FailedPodSets {
		pause := f.Pause()
		// If an external autoscaler has added no node, that may be a plain shortage.
		mayWorkNow := f.TimedOut && (g.HidesInstances || hasRecovered(g, f.Last))
		if mayWorkNow || f.PodSetHash == snapshot.WarmPodSet {
			pause = min(pause, longestShortPause)
		}
		if until := f.Last.Add(pause); now.Before(until) && f.Covers(g) {
			backoffs = append(backoffs, PodSetBackoff{FailedPodSet: f, Until: until})
		}
	}
	return backoffs
}

// failedBefore returns a node group's current back-off for a pod set, or nil if there is none.
func (m *Market) failedBefore(g *snapshot.NodeGroup, podSet string) *PodSetBackoff {
	if o := g.Outage; o != nil && podSet != snapshot.CanaryPodSet {
		f := snapshot.FailedPodSet{Group: o.Group, TimedOut: true, Said: o.Said}
		if len(o.Zones) == 1 {
			f.Zone = o.Zones[0]
		}
		return &PodSetBackoff{FailedPodSet: f, Until: nextCanary(o), AwaitsCanary: true}
	}
	for _, b := range PodSetBackoffs(g, m.Snapshot.Now) {
		if b.PodSetHash == podSet {
			return new(b)
		}
	}
	return nil
}

// pauseOf is like failedBefore for the purchase's gang. Equal gangs share a pause, but one that is newer than the last failure gets an
// attempt of its own. A gang that runs pays for its other nodes while it waits, and a service is missed.
func (p *Purchase) pauseOf(g *snapshot.NodeGroup) *PodSetBackoff {
	b := p.failedBefore(g, p.gang.PodSetHash)
	switch {
	case b == nil || b.AwaitsCanary:
	case p.gang.Created.After(b.Last):
		return nil
	case len(p.gang.Running) > 0 || p.gang.StaysUp:
		if b.Until = times.Earliest(b.Until, b.Last.Add(longestShortPause)); !p.Snapshot.Now.Before(b.Until) {
			return nil
		}
	}
	return b
}

// WastedOffer returns an offer that pauses for the gang's largest pods because its instances have not served them, and those pods. The
// offer is nil if there is none.
func (p *Purchase) WastedOffer() (*Offer, []*snapshot.Pod) {
	for k := range p.offers {
		o := &p.offers[k]
		if b := p.pauseOf(o.Group); b == nil || b.AwaitsCanary {
			continue
		}
		if pods := p.largestPods(); len(pods) > 0 && p.suits(pods[0], o) {
			return o, pods
		}
	}
	return nil, nil
}

// pausePartialOffers applies the pauses after partial launches, which still allow a purchase as small as what the cloud has delivered.
// Each pause begins with a round in which the gang may try every zone once, and combine what several groups have. No such round
// helps against a quota. The offers that remain then decide whether the purchase can avoid the failed zones.
func (p *Purchase) pausePartialOffers() {
	paused, round := map[int]*PodSetBackoff{}, time.Time{}
	for k := range p.offers {
		o := &p.offers[k]
		if b := p.pauseOf(o.Group); b != nil && b.Partial != nil && (o.Unavailable == Available || o.Unavailable == BackingOff) {
			paused[k], round = b, times.Latest(round, b.Last)
		}
	}
	if len(paused) > 0 {
		p.offers = slices.Clone(p.offers)
	}
	for k, b := range paused {
		o := &p.offers[k]
		turn := slices.IndexFunc(o.Group.LaunchFailures, func(f snapshot.LaunchFailure) bool {
			return f.Launched > 0 && round.Sub(f.Last) < capacityPause
		})
		var delivered *snapshot.NodeGroup
		switch {
		case p.Snapshot.Now.Sub(round) >= snapshot.LaunchRound || b.Partial.Cause == snapshot.QuotaExceeded:
			delivered, o.maxPurchase = o.Group, b.Partial.Launched
		case turn >= 0:
			delivered = limitedTo(o.Group, o.Group.LaunchFailures[turn].Launched-o.Group.LaunchFailures[turn].Kept)
		default:
			continue
		}
		if o.Unavailable == Available {
			o.Unavailable, o.delivered = BackingOff, delivered
		}
		if b.Until.After(o.Until) {
			o.Backoff, o.Until = Backoff{*b.Partial, b.Until}, b.Until
			o.HasLongPause = b.Until.Sub(b.Last) > longestShortPause
		}
	}
	p.avoidFailedZones()
}

// repeatsWaste reports whether a paused offer would become part of a purchase that is larger than what the cloud has delivered. A smaller
// one is worth trying, for example because existing nodes have become free for the rest of the gang.
func (p *Purchase) repeatsWaste(pods []*snapshot.Pod, o Offer) bool {
	return o.maxPurchase > 0 && o.Group == o.delivered && p.count()+leastNodes(gang.Sum(pods), o) > o.maxPurchase
}

func nextCanary(o *snapshot.Outage) time.Time {
	return o.Last.Add(min(snapshot.FailedPodSet{Count: o.Count}.Pause(), longestShortPause))
}

// BuyCanary returns the step that buys one node for a pod that waits for the end of an outage, if that is due. Each suitable node group
// gets one turn at once. After that, the cheap groups with the same image take turns, and each other instance type is tried once a
// day. Each test goes to the zone whose last failure is the oldest.
func (p *Purchase) BuyCanary(pod *snapshot.Pod) []plan.Step {
	offers := slices.DeleteFunc(slices.Clone(p.offers), func(o Offer) bool {
		isAwaited := func(other Offer) bool { return other.Group.Outage == o.Group.Outage && p.suits(pod, &other) }
		isOnSale := o.Unavailable == Available || o.Unavailable == BackingOff // A short shortage does not make the other groups cheap.
		return o.Group.Outage == nil || !isOnSale || !slices.ContainsFunc(p.offers, isAwaited)
	})
	if len(offers) == 0 || p.awaitsCanary() {
		return nil
	}
	slices.SortStableFunc(offers, func(a, b Offer) int { return cmp.Compare(a.Group.Price, b.Group.Price) })
	// A group at its limit may never get another node, so it does not make the others expensive.
	cheapest := max(0, slices.IndexFunc(offers, func(o Offer) bool { return p.Limits.Refusal(p.queues, o.Group, 1) == nil }))
	least, now, w := offers[cheapest].Group.Price, p.Snapshot.Now, &Warm{Market: p.Market, podSet: snapshot.CanaryPodSet}
	failedAt := func(o Offer) time.Time { return o.Group.Outage.ByGroup[o.Group.Name] }
	slices.SortStableFunc(offers, func(a, b Offer) int {
		return cmp.Or(failedAt(a).Compare(failedAt(b)), a.zoneFailedAt().Compare(b.zoneFailedAt()))
	})
	for _, o := range offers {
		isCheap := !isMuchMore(o.Group.Price, least)
		if o.Unavailable != Available || (!isCheap && !p.suits(pod, &o)) {
			continue
		}
		hasTurn := isCheap || !slices.ContainsFunc(offers, func(other Offer) bool {
			return other.hasInstancesOf(o) && now.Sub(failedAt(other)) < snapshot.LongestWastePause
		})
		isDue := failedAt(o).IsZero() || (hasTurn && !now.Before(nextCanary(o.Group.Outage)))
		if isDue && w.take(p.queues, o, 1) == 1 {
			w.purchase(refOfGroup(o.Group), "", o, 1)
			break
		}
	}
	return w.steps
}

// BuyCanaryOf returns the step that buys one node of an offer, to find out whether the cloud still refuses it.
func (p *Purchase) BuyCanaryOf(o Offer) []plan.Step {
	w := &Warm{Market: p.Market, podSet: snapshot.CanaryPodSet}
	if !p.awaitsCanary() && !o.Group.NeedsPods {
		w.purchase(refOfGroup(o.Group), "", o, w.take(p.queues, o, 1))
	}
	return w.steps
}

func (m *Market) awaitsCanary() bool {
	return slices.ContainsFunc(m.Snapshot.CapacityRequests, func(r *snapshot.CapacityRequest) bool { return r.IsCanary })
}

// suits reports whether a pod fits on an empty node of an offer.
func (m *Market) suits(pod *snapshot.Pod, o *Offer) bool {
	return o.Template != nil && placement.HasCapacity(o.Template, pod) && m.Nodes.Suits(pod, o.Template)
}

package scaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// Most shortages last for minutes, whereas a node that costs several times as much may be kept for days.

// LongestShortage is how long after its first refusal a node group is worth waiting for.
const LongestShortage = time.Hour

// Shortage says that the nodes on sale cost much more than sold-out ones of the same capacity type.
type Shortage struct {
	Pod             *snapshot.Pod
	SoldOut, OnSale *Offer
	// Usual and Price are the hourly prices of the pods on each of the two.
	Usual, Price snapshot.Dollars
	// Until is when the wait will have cost as much as the surcharge is expected to.
	Until time.Time
}

// Shortage returns the shortage for which the nodes that were added last are overpriced, or nil if there is none.
func (p *Purchase) Shortage(pods []*snapshot.Pod) *Shortage {
	if len(p.lots) == 0 || len(p.lots[len(p.lots)-1]) == 0 {
		return nil
	}
	lot := p.lots[len(p.lots)-1]
	dearest := slices.MaxFunc(lot, func(a, b boughtNode) int { return cmp.Compare(a.Group.Price, b.Group.Price) })
	pods = slices.DeleteFunc(slices.Clone(pods), func(pod *snapshot.Pod) bool {
		n := p.Nodes.NodeOf(pod)
		return n == nil || n.Availability != placement.Purchased
	})
	var nodes []*Offer
	for _, n := range lot {
		nodes = append(nodes, &n.Offer)
	}
	return p.shortageOn(pods, &dearest.Offer, nodes)
}

// HasOverpricedOffer reports whether some pods could get nodes at once, if they accepted a surcharge.
func (p *Purchase) HasOverpricedOffer(pods []*snapshot.Pod) bool {
	return slices.ContainsFunc(p.offers, func(o Offer) bool {
		isOnSale := o.Unavailable == Available && p.pauseOf(o.Group) == nil && p.soldOutSince(&o).IsZero()
		return isOnSale && p.shortageOf(pods, &o) != nil && p.Limits.Refusal(p.queues, o.Group, nodesFor(pods, &o)) == nil
	})
}

// IsRanked reports whether an administrator has given the node groups of the queue an order.
func (p *Purchase) IsRanked() bool {
	return slices.ContainsFunc(p.offers, func(o Offer) bool { return o.preference != p.offers[0].preference })
}

func (p *Purchase) isOverpriced(pods []*snapshot.Pod, o *Offer) bool {
	s := p.shortageOf(pods, o)
	return s != nil && (p.replaces != nil || p.Snapshot.Now.Before(s.Until))
}

// shortageOf is like Shortage for pods that would get all of their nodes from one offer.
func (p *Purchase) shortageOf(pods []*snapshot.Pod, o *Offer) *Shortage {
	if !p.suits(pods[0], o) {
		return nil
	}
	return p.shortageOn(pods, o, slices.Repeat([]*Offer{o}, nodesFor(pods, o)))
}

// shortageOn compares some new nodes with the sold-out offers. The largest pod comes first. Its followers count as far as they fill the
// nodes.
func (p *Purchase) shortageOn(pods []*snapshot.Pod, dearest *Offer, nodes []*Offer) (found *Shortage) {
	if len(pods) == 0 || !p.HasShortage() {
		return nil
	}
	price, room := snapshot.Dollars(0), 0
	for _, o := range nodes {
		price, room = price+o.Group.Price, room+placement.Slots(pods[0], o.Template)
	}
	if p.Followers != nil && room > len(pods) {
		followers := p.Followers(p.gang, pods, pods[0])
		pods = slices.Concat(pods, followers[:min(len(followers), room-len(pods))])
	}
	offers, _ := p.OffersOf(p.queues) // A replacement has dropped the sold-out ones from its own.
	for k := range offers {
		o := &offers[k]
		differsOnlyInPrice := isSpot(*o) == isSpot(*dearest) && o.weight == dearest.weight
		if p.soldOutSince(o).IsZero() || !differsOnlyInPrice || !p.suits(pods[0], o) {
			continue
		}
		count := nodesFor(pods, o)
		usual, hasRoom := o.Group.Price*snapshot.Dollars(count), p.Limits.Nodes(o.Group.Name)+count <= o.Group.Max
		if !hasRoom || !isMuchMore(price, usual) {
			continue
		}
		s := &Shortage{Pod: pods[0], SoldOut: o, OnSale: dearest, Usual: usual, Price: price}
		s.Until = p.endOfWait(s)
		isOver := func(s *Shortage) bool { return !p.Snapshot.Now.Before(s.Until) }
		if found == nil || isOver(found) || (!isOver(s) && usual < found.Usual) {
			found = s
		}
	}
	return found
}

func (p *Purchase) endOfWait(s *Shortage) time.Time {
	refused := p.soldOutSince(s.SoldOut)
	hours := p.gang.RuntimeOrGuess().Hours() * float64(s.Price-s.Usual) / (WaitWeight * float64(s.Usual))
	if p.gang.StaysUp || hours > LongestShortage.Hours() {
		return refused.Add(LongestShortage)
	}
	wait := time.Duration(hours * float64(time.Hour)).Round(time.Second)
	return times.Earliest(times.Latest(refused, p.gang.WaitingSince()).Add(wait), refused.Add(LongestShortage))
}

// HasShortage reports whether any offer is sold out.
func (m *Market) HasShortage() bool {
	return slices.ContainsFunc(m.Offers, func(o Offer) bool { return !m.soldOutSince(&o).IsZero() })
}

// soldOutSince returns the first refusal of an offer that has recently lacked capacity, and zero for other offers.
func (m *Market) soldOutSince(o *Offer) time.Time {
	for _, f := range o.Group.LaunchFailures {
		if f.Cause == snapshot.InsufficientCapacity && m.Snapshot.Now.Before(f.Last.Add(probePause)) {
			return f.First
		}
	}
	return time.Time{}
}

// nodesFor estimates how many nodes of an offer some pods need. The largest pod comes first.
func nodesFor(pods []*snapshot.Pod, o *Offer) int {
	alike := slices.DeleteFunc(slices.Clone(pods), func(p *snapshot.Pod) bool { return p.Request != pods[0].Request })
	total := gang.Sum(pods)
	return max(size{pods: max(1, placement.Slots(pods[0], o.Template))}.nodesFor(len(alike)), leastNodes(total.Dominant().Only(total), *o))
}

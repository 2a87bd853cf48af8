package scaling

import (
	"math"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/util/backoff"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// This file buys the successors of nodes. Their requests belong to the old node, and count against the limits of the cluster but not
// against a queue's limits.

const (
	// maxPriceShare is the most that other nodes may cost, as a share of the present price, to be worth a move. Spot prices change by a few
	// percent every day.
	maxPriceShare = 0.9
	// probePause is how long an offer that has failed is not tried merely to save money. Each refusal also holds up the gangs that wait.
	probePause = interruptionPause
)

// renewalPause limits what is spent on successors that turn out to be of no use, such as nodes with a broken image.
var renewalPause = backoff.Doubling{First: probePause, Max: 6 * time.Hour}

// NextRenewal returns the earliest time at which more successors may be bought for a node.
func NextRenewal(r snapshot.Renewal) time.Time {
	return r.LastRound.Add(renewalPause.After(max(1, r.Rounds)))
}

// isReplaced reports whether a node goes as soon as it is empty, because new work should get other nodes.
func isReplaced(s *snapshot.Snapshot, n *snapshot.Node) bool {
	return !s.Scheduling.KeepsOutdatedNodes && (n.IsOutdated() || len(s.Renewals[n.Name].Successors) > 0) && !s.IsBeingLeft(n.Name)
}

func (m *Market) refOfNode(n *snapshot.Node) snapshot.ObjectRef {
	ref := snapshot.ObjectRef{APIVersion: "v1", Kind: "Node", Namespace: m.Snapshot.SystemNamespace, Name: n.Name}
	if n.Object != nil {
		ref.UID = string(n.Object.UID)
	}
	return ref
}

func (p *Purchase) owner() snapshot.ObjectRef {
	if p.replaces != nil {
		return p.refOfNode(p.replaces)
	}
	return p.gang.Ref()
}

// Replace makes the purchase one of successors for a node. earlier counts the requests that this decision already has for that node.
func (p *Purchase) Replace(n *snapshot.Node, earlier int, canWait bool) {
	p.replaces, p.attempts = n, p.Snapshot.WarmPurchaseAttempts[p.refOfNode(n).UID]+int32(earlier) //nolint:gosec // limited by the pods of a node
	p.offers = slices.DeleteFunc(slices.Clone(p.offers), func(o Offer) bool {
		return o.Group.NeedsPods || (canWait && p.Snapshot.Now.Before(p.trustedFrom(&o)))
	})
}

// AddSuccessors is like Add, for pods that replace evicted ones and count instead of them.
func (p *Purchase) AddSuccessors(pods []*snapshot.Pod, accept func(*placement.Node) bool) *Unavailable {
	defer p.Limits.LookAhead()()
	b := p.newBuyer(pods)
	ok, _ := b.add(func(s placement.Search) (bool, error) { // After an error, the old node simply stays.
		s.Accept = accept
		return b.place(s)
	})
	switch {
	case ok:
		return nil
	case b.stuck != nil:
		return &b.stuck.Unavailable
	}
	return &Unavailable{Pod: pods[0]}
}

// trustedFrom returns when an offer may be tried to save money.
func (p *Purchase) trustedFrom(o *Offer) time.Time {
	from := o.Until
	for _, f := range failuresOf(o, p.gang.PodSetHash) {
		from = times.Latest(from, f.at.Add(probePause))
	}
	return from
}

// PriceOfNode returns what a node is likely to be billed at per hour. Reserved instances and nodes outside the node groups cost nothing more.
func (p *Purchase) PriceOfNode(n *snapshot.Node) snapshot.Dollars {
	g := p.Snapshot.NodeGroup(n.Group)
	if g == nil || g.OnlyReserved() || g.IsReserved(n.InstanceID) {
		return 0
	}
	return snapshot.Dollars(p.likelyPrice(&Offer{Group: g.In(n.Zone)}))
}

// IsClearlyLess reports whether one price is far enough below another to be worth a move.
func IsClearlyLess(price, than snapshot.Dollars) bool {
	return float64(price) < maxPriceShare*float64(than)
}

// MayStandIn reports whether work may be moved from one node group to another to save money. A program that works on one GPU model may be
// slower on another, or run out of memory.
func (p *Purchase) MayStandIn(g, old *snapshot.NodeGroup, request snapshot.Resources) bool {
	return !g.PriceUnknown && !p.isLighter(g, old) && (request.MilliGPU == 0 || g.GPUModel == old.GPUModel)
}

// MayUndercut reports whether any offer could cost less than the nodes of a group.
func (m *Market) MayUndercut(g *snapshot.NodeGroup) bool {
	return g.Price > 0 && slices.ContainsFunc(m.Offers, func(o Offer) bool {
		return o.Group.Price > 0 && (IsClearlyLess(o.Group.Price, g.Price) || (isSpot(o) && !g.IsSpot()))
	})
}

// SavingOn estimates how much less the pods of a node would cost per hour on new nodes, given the largest pod and the total request. retry
// is when an offer that has failed may raise that amount, or zero.
func (p *Purchase) SavingOn(
	n *snapshot.Node, largest *snapshot.Pod, request snapshot.Resources, suitsSpot bool,
) (saving snapshot.Dollars, retry time.Time) {
	old, present, preference := p.Snapshot.NodeGroup(n.Group), p.PriceOfNode(n), math.MaxInt
	if k := slices.IndexFunc(p.offers, func(o Offer) bool { return o.Group.Name == n.Group }); k >= 0 {
		preference = p.offers[k].preference
	}
	choosesSpot := p.policy == snapshot.SpotCheapest || (p.policy == snapshot.SpotAuto && suitsSpot)
	for k := range p.offers {
		o := &p.offers[k]
		isOnSale := o.Group.Price > 0 && !o.Group.NeedsPods && (o.Unavailable == Available || o.Unavailable == BackingOff)
		wouldBeChosen := o.preference < preference || (o.preference == preference && (choosesSpot || isOnDemand(*o)))
		if !isOnSale || !wouldBeChosen || !p.MayStandIn(o.Group, old, request) {
			continue
		}
		price := snapshot.Dollars(p.likelyPrice(o)) * snapshot.Dollars(max(1, leastNodes(request, *o)))
		if !IsClearlyLess(price, present) || !p.suits(largest, o) {
			continue
		}
		if from := p.trustedFrom(o); p.Snapshot.Now.Before(from) {
			retry = times.Earliest(retry, from)
		} else {
			saving = max(saving, present-price)
		}
	}
	return saving, retry
}

// BuyWarmSuccessor returns the step that buys another node like an empty one. If the node is kept for a queue, an equal node of that queue's
// other groups will also do. isLimited is true if a limit has prevented the purchase.
func (m *Market) BuyWarmSuccessor(n *snapshot.Node, queue string) (steps []plan.Step, isLimited bool) {
	w := &Warm{Market: m}
	offers := slices.DeleteFunc(slices.Clone(m.Offers), func(o Offer) bool { return o.Group.Name != n.Group })
	if k := slices.IndexFunc(offers, func(o Offer) bool { return o.Group.Zone == n.Zone }); k > 0 {
		offers[0], offers[k] = offers[k], offers[0]
	}
	if old := m.Snapshot.NodeGroup(n.Group); queue != "" && old.Min == 0 {
		others, _ := m.OffersOf(m.pathOf(queue))
		offers = append(offers, slices.DeleteFunc(slices.Clone(others), func(o Offer) bool {
			return o.Group.NeedsPods || o.Group.Price > old.Price || o.Group.InstanceType != old.InstanceType || isSpot(o) != old.IsSpot()
		})...)
	}
	for _, o := range offers {
		if w.take(nil, o, 1) == 1 {
			w.purchase(m.refOfNode(n), m.payerOfSuccessor(n, queue), o, 1)
			return w.steps, false
		}
		e := m.Limits.Refusal(nil, o.Group, 1)
		isLimited = isLimited || (e != nil && e.Kind.CountsExistingNodes() && o.Unavailable == Available)
	}
	return nil, isLimited
}

// payerOfSuccessor returns the queue for which an empty node is kept, unless the node was not bought for that queue. A successor is not
// checked against the queue's limits, so it must not count against them where its predecessor did not.
func (m *Market) payerOfSuccessor(n *snapshot.Node, queue string) string {
	if i := m.Snapshot.NodeGroup(n.Group).Instance(n.InstanceID); i != nil && slices.Contains(m.pathOf(i.Queue), queue) {
		return queue
	}
	return ""
}

// CountSuccessors counts the nodes of some requests against the limits of the cluster. Their trial has been rolled back.
func (m *Market) CountSuccessors(steps []plan.Step) {
	for _, step := range steps {
		request, _ := step.(plan.CreateCapacityRequest)
		for _, part := range request.Purchases {
			m.Limits.CountSuccessors(request.Queue, m.Snapshot.NodeGroup(part.Group).In(part.Zone), part.Count)
		}
	}
}

package scaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Unavailable is why no nodes can be bought for some pods.
type Unavailable struct {
	Pod      *snapshot.Pod  // the first that fits no node that can be bought
	Limit    *ExceededLimit // a node group would fit, and a limit forbids to buy from it
	Offer    *Offer         // a node group would fit, and the cloud does not launch its nodes now
	Rejected *Offer         // kubelets of a node group that would fit refuse such pods
	Zone     *Offer         // a node group would fit, and is in another zone than the gang
	Failed   *PodSetBackoff // such pods did not fit on nodes that were recently bought for them

	// Domain is why a node group that would fit does not provide a required topology domain.
	Domain *DomainRefusal

	// Ambiguous are two node groups on which the pods fit, so that the autoscalers of both could add nodes for them.
	Ambiguous [2]string

	Outlasts bool // a node group would fit, and its nodes are drained before the gang ends

}

// Until returns when nodes may be available again by time alone; zero: unknown.
func (u *Unavailable) Until() time.Time {
	switch {
	case u.Limit != nil:
		return u.Limit.Until
	case u.Offer != nil:
		return u.Offer.Until
	case u.Rejected != nil:
		return u.Rejected.Group.RejectionOf(u.Pod.Class).Until
	case u.Failed != nil:
		return u.Failed.Until
	}
	return time.Time{}
}

// DomainRefusal is why the nodes of a group, which fit some pods, are not bought for their required level.
type DomainRefusal struct {
	Offer      *Offer
	Constraint *snapshot.TopologyConstraint

	MissingLabel   string // This is the label of a level that its nodes do not get, or empty if they get all.
	ChosenAtLaunch bool   // The cloud chooses their domain.
	Home           string // This is the domain that the pods have to join, or empty if any will do.
}

// setback is what has kept the pods of one role from new nodes, in any attempt of a placement.
type setback struct {
	Unavailable
	missing  snapshot.Resources // This is the least that the role requested beyond the nodes that are there.
	limited  *choice            // Limit was met while nodes of this offer were being added.
	progress int                // This is the most changes in the model with which the role got stuck.
}

// noteLimit keeps one of the limits that were met, whatever their order was. One that ends by itself says most.
func (why *setback) noteLimit(limit *ExceededLimit, c *choice) {
	ends := !limit.Until.IsZero()
	if why.limited == nil || ends && why.Limit.Until.IsZero() || ends != why.Limit.Until.IsZero() && c.rank >= why.limited.rank {
		why.Limit, why.limited = limit, c
	}
}

// setbackOf returns the record for the role of a pod that fits no node.
func (b *buyer) setbackOf(p *snapshot.Pod) *setback {
	why := b.setbacks[roleOf(p)]
	if why == nil {
		why = &setback{Unavailable: Unavailable{Pod: p}, missing: b.missing(roleOf(p))}
		b.setbacks[roleOf(p)] = why
	} else if len(b.bought) == 0 {
		why.missing = why.missing.Min(b.missing(roleOf(p)))
	}
	return why
}

// unavailable returns why a placement has failed: the setbacks of the role that stopped the most successful attempt.
func (b *buyer) unavailable(pods []*snapshot.Pod) *Unavailable {
	why := cmp.Or(b.stuck, &setback{Unavailable: Unavailable{Pod: pods[0]}})
	why.Limit = b.limitFor(why)
	pod := why.Pod
	if !b.gang.RequiresDomain() {
		return &why.Unavailable
	}
	for k := range b.offers { // An offer that nothing else stands in the way of is in the wrong place.
		o := &b.offers[k]
		if o.Template == nil || why.limited != nil && o.pool() == why.limited.pool() {
			continue
		}
		if ok, _ := b.mayServe([]*snapshot.Pod{pod}, *o, &Unavailable{}); !ok {
			continue
		}
		if zones := b.Nodes.Zones(b.gang.Gang); b.gang.SingleZone && snapshot.OneZone.Covers(pod) && !slices.Contains(zones, o.Group.Zone) {
			why.Zone = cmp.Or(why.Zone, o)
		}
		if why.Domain == nil && pod.Requirement() != nil {
			why.Domain = b.domainRefusal(o, pod.Requirement())
		}
	}
	return &why.Unavailable
}

// limitFor returns the limit of a setback as it stands without the nodes that were only tried, for all nodes that are needed.
func (b *buyer) limitFor(why *setback) *ExceededLimit {
	if why.Limit == nil {
		return nil
	}
	g, nodes := why.Limit.Group, 1
	if g.Template != nil {
		nodes = max(1, leastNodes(why.missing, Offer{Template: g.Template}))
	}
	limit := b.Limits.exceeded(b.queues, g, nodes)
	// The sum of the requests underestimates the nodes if the pods pack badly, or if other roles need nodes too.
	for ; limit == nil && why.limited != nil && nodes <= g.Max; nodes++ {
		limit = b.Limits.exceeded(b.queues, g, nodes+1)
	}
	return limit
}

// domainRefusal returns why new nodes of an offer may not be in the domain that a constraint requires.
func (p *Purchase) domainRefusal(o *Offer, c *snapshot.TopologyConstraint) *DomainRefusal {
	r := &DomainRefusal{Offer: o, Constraint: c, Home: p.Nodes.HomeDomain(p.gang.Gang, c)}
	for _, label := range slices.Backward(c.Levels[:c.Required]) {
		if !p.Nodes.GetsLabel(o.Group, label) {
			r.MissingLabel = label
		}
	}
	r.ChosenAtLaunch = p.Nodes.IsChosenAtLaunch(o.Template, c)
	return r
}

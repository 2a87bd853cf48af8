package scaling

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// Unavailable says why no nodes can be bought for some pods. Several of its fields may be set, for different node groups.
type Unavailable struct {
	// Pod is the first pod that fits on no node that can be bought.
	Pod *snapshot.Pod
	// Limit is set if a node group would suit the pods, but a limit forbids buying from it.
	Limit *limits.Exceeded
	// Offer is set if a node group would suit the pods, but the cloud does not launch its nodes at the moment.
	Offer *Offer
	// Shortage is set if the pods wait for Offer although more expensive nodes are on sale.
	Shortage *Shortage
	// Retry is the earliest time at which any such node group is tried again.
	Retry time.Time
	// Rejected is set if a node group would suit the pods, but its kubelets reject such pods.
	Rejected *Offer
	// Zone is set if a node group would suit the pods, but is not in the gang's zone.
	Zone *Offer
	// Failed is set if a recent purchase for such pods has failed.
	Failed *PodSetBackoff
	// Failing is set if the limits allow a node group that would suit the pods, but it provides no working nodes, whatever the cause. The
	// pods then do not merely wait for their turn, even if Limit is set for another group.
	Failing *Offer

	// Domain is set if a node group would suit the pods, but does not provide the required topology domain.
	Domain *DomainRefusal

	// Ambiguous names two node groups that both suit the pods, so that the autoscalers of both might add nodes for them.
	Ambiguous [2]string

	// Outlasts is true if a node group would suit the pods, but its nodes would be drained before the gang ends.
	Outlasts bool

	// KeptNodes counts the empty nodes that are kept for the next attempt. KeptUntil is when the last of them is given up.
	KeptNodes int
	KeptUntil time.Time
}

// Until returns when nodes may become available again by themselves, or zero if that is unknown.
func (u *Unavailable) Until() time.Time {
	switch {
	case u.Limit != nil:
		return u.Limit.Until
	case u.Offer != nil && u.Offer.Begins.IsZero():
		return times.Earliest(u.Offer.Until, u.Retry)
	case u.Offer != nil:
		return u.Offer.Until
	case u.Rejected != nil:
		return u.Rejected.Group.RejectionOf(u.Pod.Class).Until
	case u.Failed != nil && !u.Failed.AwaitsCanary:
		return u.Failed.Until
	}
	return time.Time{}
}

// noteFailing records that an offer provides no nodes for some equal pods at the moment. For a group that has only reserved instances, that
// is normal.
func (p *Purchase) noteFailing(pods []*snapshot.Pod, o Offer, why *Unavailable) {
	why.forgetNotSold()
	if why.Failing == nil && !o.Group.OnlyReserved() && p.suits(pods[0], &o) && p.limitOn(pods, o) == nil {
		why.Failing = new(o)
	}
}

// DomainRefusal says why a group's nodes are not bought for some pods that would fit on them but require a topology level.
type DomainRefusal struct {
	Offer      *Offer
	Constraint *snapshot.TopologyConstraint

	// MissingLabel is the label of a level that the nodes do not get. It is empty if they get the labels of all levels.
	MissingLabel string
	// ChosenAtLaunch is true if the cloud chooses the domain of the nodes.
	ChosenAtLaunch bool
	// Home is the domain that the pods have to join. It is empty if any domain will do.
	Home string
}

// setback records what has kept the pods of one role from getting new nodes, across all attempts of a placement.
type setback struct {
	Unavailable
	// missing is the smallest request that the role had left after using the existing nodes.
	missing snapshot.Resources
	// limited is the offer whose nodes were being added when Limit was reached.
	limited *choice
	// before has the nodes that the attempt had bought until then.
	before []boughtNode
	// progress measures how far the best attempt got before the role was stuck, as the number of changes in the model.
	progress int
	// asked has, by rank, the offers that noteRefusals has dealt with in the version askedIn of the model.
	asked   []bool
	askedIn uint64
}

// noteLimit records a limit that was reached. If several limits are reached, the result does not depend on their order. A limit that ends
// by itself is preferred, because it tells the user the most. After that, the offer wins that would be bought first.
func (why *setback) noteLimit(limit *limits.Exceeded, c *choice, before []boughtNode) {
	if c == why.limited && why.Limit.Queue != "" && why.WaitsForRoom() && limit.Queue == "" {
		return // This attempt has only left existing nodes unused, which would count against the queue's limit too.
	}
	ends := !limit.Until.IsZero()
	if why.limited == nil || (ends && why.Limit.Until.IsZero()) || (ends != why.Limit.Until.IsZero() && c.rank <= why.limited.rank) {
		why.Limit, why.limited, why.before = limit, c, slices.Clone(before)
	}
}

// setbackOf returns the setback for the role of a pod that fits on no node, and creates it on first use.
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

// unavailable returns why a placement has failed. It reports the setback of the role that stopped the attempt which got furthest.
func (b *buyer) unavailable() *Unavailable {
	why := cmp.Or(b.stuck, &setback{Unavailable: Unavailable{Pod: b.pods[0]}})
	if !why.mayChange() {
		why = cmp.Or(b.hiddenSetback(), why)
	}
	why.Limit = b.limitFor(why)
	pod := why.Pod
	if !b.gang.RequiresDomain() {
		return &why.Unavailable
	}
	for k := range b.offers { // If nothing else rules an offer out, it must be in the wrong zone or domain.
		o := &b.offers[k]
		if o.Template == nil || (why.limited != nil && o.pool() == why.limited.pool()) {
			continue
		}
		if ok, _ := b.mayServe([]*snapshot.Pod{pod}, *o, &placement.Search{}, &Unavailable{}); !ok {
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

// mayChange reports whether a setback is due to a limit or to the cloud, rather than to what the pods ask for.
func (why *setback) mayChange() bool { return why.Limit != nil || why.Offer != nil }

// hiddenSetback returns a limit or an unavailable offer without which all pods could be placed, or nil if there is none.
//
// The attempt that gets furthest may be a hopeless one. For example, it may place all workers in a zone that has no node for the head,
// while the only zone that suits both is sold out. The placement is therefore repeated as if every node could be bought.
func (b *buyer) hiddenSetback() *setback {
	if !slices.ContainsFunc(slices.Collect(maps.Values(b.setbacks)), (*setback).mayChange) {
		return nil
	}
	defer b.Journal.Rollback(b.Journal.Checkpoint())
	trial := b.newBuyer(b.pods)
	trial.overrides = true
	if ok, _ := trial.add(trial.place); !ok { // An error only means that the status keeps the first reason.
		return nil
	}
	var found *setback
	for _, n := range trial.bought {
		if why := n.overridden; why != nil && (found == nil || (found.Limit == nil && why.Limit != nil)) {
			found = why
		}
	}
	return found
}

// limitFor computes a setback's limit again for the status. The result leaves out the nodes that were only tried, and covers all nodes that
// the role needs.
func (b *buyer) limitFor(why *setback) *limits.Exceeded {
	if why.Limit == nil {
		return nil
	}
	g, nodes := why.Limit.Group, 1
	if g.Template != nil {
		nodes = max(1, leastNodes(why.missing, Offer{Template: g.Template}))
	}
	limit := b.Limits.Refusal(b.queues, g, nodes)
	if limit != nil && b.Limits.RestrictsStarts(limit) && b.isExempt(why.Pod, g) {
		switch {
		case !b.Limits.RestrictsStarts(why.Limit):
			return why.Limit
		case why.limited == nil && !limit.AllowsNothing(): // Only the cloud has refused.
			return nil
		}
	}
	isFound := func() bool { return limit != nil && (limit.Queue != "" || !b.Limits.RestrictsStarts(why.Limit)) }
	if isFound() || why.limited == nil {
		return limit
	}
	// The sum of the requests underestimates the nodes if the pods pack badly, or if other roles need nodes too. The limit of a queue also
	// counts the existing nodes that the pods would take.
	var others []*snapshot.NodeGroup
	for _, n := range why.before {
		if n.Group.Name != g.Name && n.role != roleOf(why.Pod) {
			others = append(others, n.Group)
		}
	}
	for ; !isFound() && nodes <= g.Max+1; nodes++ {
		limit = b.Limits.RefusalBeside(others, b.queues, g, nodes)
	}
	if limit != nil && !isFound() {
		return why.Limit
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

// NodesFail reports whether the cloud would launch nodes within the limits, but such nodes have not worked for the pods. u may be nil.
func (u *Unavailable) NodesFail() bool {
	return u != nil && u.Failing != nil && u.Failing.Unavailable == Available
}

// Refused returns an offer whose nodes the cloud has refused, preferably one within the limits, or nil if there is none. u may be nil.
func (u *Unavailable) Refused() *Offer {
	if u == nil {
		return nil
	}
	for _, o := range []*Offer{u.Failing, u.Offer} {
		if o != nil && o.Unavailable == BackingOff {
			return o
		}
	}
	return nil
}

// IsForbidden reports whether the cloud refuses the nodes for a reason that does not pass like a shortage, such as a quota or a missing
// permission. u may be nil.
func (u *Unavailable) IsForbidden() bool {
	refused := u.Refused()
	passing := []string{SpotInterrupted, snapshot.InsufficientCapacity, snapshot.Throttled, snapshot.NodeGroupFull}
	return refused != nil && !slices.Contains(passing, refused.Backoff.Cause)
}

package scaling

import (
	"cmp"
	"math"
	"slices"
	"time"

	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// This file has what the price of a node needs to know about Spot instances.

const (
	// assumedLifetime is the mean time until a Spot instance is interrupted, as long as the cluster has no experience of its own.
	assumedLifetime = 72 * time.Hour
	// assumptionWeight is the number of observed interruptions that weigh as much as an assumed rate.
	assumptionWeight = 3
	// assumedSpotShare is the price of a Spot instance as a share of its on-demand price, if only one of the two is known.
	assumedSpotShare = 0.5
	// maxDelay limits the expected delay as a fraction of the runtime. It also stands for losses that cannot be estimated.
	maxDelay = 1.0
)

func isSpot(o Offer) bool     { return o.Group.IsSpot() }
func isOnDemand(o Offer) bool { return !o.Group.IsSpot() }

// spotPolicyFor returns the policy by which a queue chooses among some offers. If they are all of one kind, only their list prices count.
func (m *Market) spotPolicyFor(queues []string, offers []Offer) snapshot.SpotPolicy {
	if slices.ContainsFunc(offers, isSpot) && slices.ContainsFunc(offers, isOnDemand) {
		return m.Snapshot.SpotPolicyOf(queues)
	}
	return snapshot.SpotCheapest
}

// withoutRoutinePauses lifts the pause after the interruption of an instance that has run for a while, if the price chooses between that
// offer and on-demand nodes. Every pool has such interruptions, and the price accounts for them. With the pause, each one would move a pod
// to an on-demand node for the rest of its runtime.
func (m *Market) withoutRoutinePauses(offers []Offer) []Offer {
	if !slices.ContainsFunc(offers, func(o Offer) bool { return !o.Group.InterruptedAt.IsZero() }) {
		return offers
	}
	offers = slices.Clone(offers)
	for k, o := range offers {
		isRival := func(other Offer) bool { return isOnDemand(other) && other.preference == o.preference }
		if !o.Group.InterruptedAt.IsZero() && !o.Group.InterruptedEarly && slices.ContainsFunc(offers, isRival) {
			offers[k] = m.withoutInterruptionPause(o)
		}
	}
	return offers
}

func (m *Market) withoutInterruptionPause(o Offer) Offer {
	g := *o.Group
	g.InterruptedAt = time.Time{}
	lifted := offerOf(m.Snapshot.Now, &g, m.Snapshot.LimitsCost())
	lifted.preference, lifted.weight, lifted.liftedInterruption = o.preference, o.weight, o.Group.InterruptedAt
	return lifted
}

// warmOffers returns the offers for a queue's warm minimum in the order in which to try them. On-demand nodes come first, because any work
// can use them.
func (m *Market) warmOffers(queues []string, offers []Offer) []Offer {
	offers = heaviestFirst(offers)
	if m.spotPolicyFor(queues, offers) != snapshot.SpotCheapest {
		offers = slices.Concat(slices.DeleteFunc(slices.Clone(offers), isSpot), slices.DeleteFunc(slices.Clone(offers), isOnDemand))
		slices.SortStableFunc(offers, func(a, b Offer) int { return cmp.Compare(a.preference, b.preference) })
	}
	return m.inTurn(offers, snapshot.WarmPodSet)
}

// onDemandPrice returns the price of a Spot offer's instance type on demand, or 0 if that is unknown.
func (m *Market) onDemandPrice(o *Offer) snapshot.Dollars {
	for _, g := range m.Snapshot.NodeGroups {
		if !g.IsSpot() && g.InstanceType != "" && g.InstanceType == o.Group.InstanceType {
			return g.Price
		}
	}
	return o.Group.OnDemandPrice
}

// likelyPrice returns what a node of an offer will probably be billed at. Providers fall back to the on-demand price if they do not know
// the price of a Spot instance. That is safe for limits, but would never let Spot win.
func (p *Purchase) likelyPrice(o *Offer) float64 {
	isPublished := o.Group.OnDemandPrice > 0
	if p.policy == snapshot.SpotAuto && isSpot(*o) && !isPublished && o.Group.Price == p.onDemandPrice(o) {
		return assumedSpotShare * float64(o.Group.Price)
	}
	return float64(o.Group.Price)
}

// isLastChoice reports whether a subgroup gets nodes of an offer only if it can get no others.
func (p *Purchase) isLastChoice(o *Offer, group string, isElastic bool) bool {
	if !isSpot(*o) || p.policy == snapshot.SpotCheapest {
		return false
	}
	return p.policy == snapshot.SpotOnDemandFirst || !p.gang.ResilienceOf(group, isElastic).SuitsSpot()
}

// delayByInterruptions returns the time that a subgroup is expected to lose on the nodes of an offer, as a fraction of its runtime.
func (p *Purchase) delayByInterruptions(o *Offer, group string, isElastic bool) float64 {
	switch {
	case !isSpot(*o) || p.policy == snapshot.SpotCheapest || o.Template == nil:
		return 0
	case p.isLastChoice(o, group, isElastic):
		return maxDelay
	case p.gang.ResilienceOf(group, isElastic) == gang.Replaceable:
		return min(maxDelay, p.interruptionRate()*o.BootTime.Hours())
	}
	// The minimum stops if any of its nodes is interrupted, whereas an elastic pod depends only on its own.
	rate, atRisk := p.interruptionRate(), p.gang.Minimum
	if p.gang.NeedsEveryWorker() {
		isElastic, atRisk = false, atRisk.Max(p.gang.Allocated.Add(p.gang.Requested))
	}
	if !isElastic {
		rate *= float64(max(1, leastNodes(atRisk.Dominant().Only(atRisk), *o)))
		rate = max(rate, revised(rate, float64(p.gang.Interruptions), max(0, p.Snapshot.Now.Sub(p.gang.Created).Hours())))
	}
	// A stretch of work is repeated until it passes without an interruption, and each repetition begins with a boot. With exponentially
	// distributed interruptions, it takes this many times as long.
	perStretch := rate * p.gang.WorkAtRisk().Hours()
	factor := math.Exp(rate*o.BootTime.Hours()) * math.Expm1(perStretch) / perStretch
	return min(maxDelay, factor-1)
}

// interruptionRate returns how often one Spot instance is expected to be interrupted per hour.
func (m *Market) interruptionRate() float64 {
	return revised(1/assumedLifetime.Hours(), m.Snapshot.Spot.Interruptions, m.Snapshot.Spot.InstanceHours)
}

// revised returns an assumed hourly rate after some events have been observed in some hours.
func revised(rate, events, hours float64) float64 {
	return (assumptionWeight + events) / (assumptionWeight/rate + hours)
}

// SpotChoice describes how the pods of a role choose between Spot and on-demand nodes.
type SpotChoice struct {
	// HasBoth is true if the queue may buy nodes of both kinds that suit the pods. Otherwise, the other fields are false.
	HasBoth bool
	// IsListed is true if the queue's list of node groups puts one kind first, and ListsSpotFirst says which.
	IsListed, ListsSpotFirst bool
	// RisksTooMuch is true if interruptions are expected to cost more than any Spot offer saves.
	RisksTooMuch bool
}

// SpotChoiceFor returns how one of the gang's pods chooses between the two kinds of nodes.
func (p *Purchase) SpotChoiceFor(pod *snapshot.Pod, isElastic bool) SpotChoice {
	var spot, onDemand *Offer
	saves := false
	for k, fit := range p.fitsOf(pod) {
		switch o := &p.offers[k]; {
		case !fit.suits:
		case o.Group.IsSpot():
			spot, saves = cmp.Or(spot, o), saves || p.savesDespiteRisk(o, pod.Group, isElastic)
		default:
			onDemand = cmp.Or(onDemand, o)
		}
	}
	if spot == nil || onDemand == nil {
		return SpotChoice{}
	}
	return SpotChoice{
		HasBoth:        true,
		IsListed:       spot.preference != onDemand.preference,
		ListsSpotFirst: spot.preference < onDemand.preference,
		RisksTooMuch:   !saves,
	}
}

// savesDespiteRisk reports whether a Spot offer costs a subgroup no more than on-demand nodes, including the expected interruptions.
func (p *Purchase) savesDespiteRisk(o *Offer, group string, isElastic bool) bool {
	price := p.likelyPrice(o)
	alternative := cmp.Or(float64(p.onDemandPrice(o)), price/assumedSpotShare)
	return withDelay(price, p.delayByInterruptions(o, group, isElastic)) <= alternative
}

// SelectsKind reports whether the queue may buy nodes of both kinds that are large enough for a pod, but the pod's node selector and
// affinity accept only the Spot nodes or, if spot is false, only the on-demand nodes.
func (p *Purchase) SelectsKind(pod *snapshot.Pod, spot bool) bool {
	if pod.Object == nil || (pod.Object.Spec.NodeSelector == nil && pod.Object.Spec.Affinity == nil) {
		return false
	}
	affinity := nodeaffinity.GetRequiredNodeAffinity(pod.Object)
	offered, selected := map[bool]bool{}, map[bool]bool{}
	for _, o := range p.offers {
		if o.Template == nil || o.Template.Object == nil || !pod.RequestOn(o.Template).FitsIn(o.Template.Allocatable) {
			continue
		}
		offered[isSpot(o)] = true
		if matches, _ := affinity.Match(o.Template.Object); matches { // An invalid term matches no node.
			selected[isSpot(o)] = true
		}
	}
	return selected[spot] && offered[!spot] && !selected[!spot]
}

// CanBuyOnDemand reports whether the cloud and the limits allow at least one on-demand node that suits a pod.
func (p *Purchase) CanBuyOnDemand(pod *snapshot.Pod) bool {
	return slices.ContainsFunc(p.offers, func(o Offer) bool {
		return isOnDemand(o) && o.Unavailable == Available && p.Nodes.Suits(pod, o.Template) && p.Limits.Refusal(p.queues, o.Group, 1) == nil
	})
}

// IsSound reports whether a purchase is a good enough reason to pass over other nodes. It is not if it relies on an offer that has just
// failed the gang, or if it buys on-demand GPUs against the order of the queue's list.
func (p *Purchase) IsSound() bool {
	return !slices.ContainsFunc(slices.Concat(p.lots...), func(n boughtNode) bool {
		comesFirst := func(o Offer) bool {
			return isSpot(o) && o.Unavailable == Available && o.preference < n.preference && p.Nodes.Suits(p.pods[0], o.Template)
		}
		defiesList := isOnDemand(n.Offer) && n.Template.Allocatable.MilliGPU > 0 && slices.ContainsFunc(p.offers, comesFirst)
		return n.turn > 0 || n.tier > regularTier || defiesList
	})
}

// hostingMix returns an on-demand node followed by Spot nodes for some equal pods, if another pod of the placement shuns Spot nodes. A head
// can then share the node of one worker, instead of getting a GPU node of its own. It returns nil in all other cases.
func (b *buyer) hostingMix(pods []*snapshot.Pod, s *placement.Search) []*choice {
	if b.policy != snapshot.SpotAuto || len(b.bought) > 0 || len(pods) < 2 || len(pods) == len(b.pods) {
		return nil
	}
	choices := b.contenders(pods, s)
	host := slices.IndexFunc(choices, func(c *choice) bool { return isOnDemand(c.Offer) })
	if host <= 0 {
		return nil
	}
	spot := &placement.Node{Node: choices[0].Template, Availability: placement.Purchased}
	if !slices.ContainsFunc(b.pods, func(p *snapshot.Pod) bool { return b.Nodes.IsShunned(p, spot) }) {
		return nil
	}
	return []*choice{choices[host], choices[0]}
}

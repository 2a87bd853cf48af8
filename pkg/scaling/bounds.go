package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// A search finds out that nothing can be bought by trying every offer in every zone. A limits.Ceiling gives the same answer by counting,
// whatever the obstacle is. An offer that is sold out or paused adds nothing to it, and the limits cap what the others add.

// MayHold reports whether some pods may fit on the nodes that exist, are on their way or can be bought. If it returns false, no search
// finds a place for all of them without victims. It does not judge the pods whose nodes come from the autoscaler.
func (p *Purchase) MayHold(pods []*snapshot.Pod) bool {
	for run := range placement.RunsOf(pods) {
		if IsForAutoscaler(p.Snapshot, p.Nodes, run[0]) {
			continue
		}
		ceiling, arrival := p.ceilingFor(run[0]), placement.Arrival{Pod: run[0], Gang: p.gang, Together: pods}
		ceiling.AllowForStarts()
		vacancies := p.Nodes.VacanciesFor(run[0], placement.Purchased)
		if !p.addOffers(ceiling, run[0], len(run)) && !ceiling.AddExisting(p.startsOfWork(), arrival, vacancies, len(run)) {
			return false
		}
	}
	return true
}

func (p *Purchase) ceilingFor(pod *snapshot.Pod) *limits.Ceiling {
	return p.Limits.NewCeiling(p.queues, p.startsOfWork().MayHaveCredit(p.gang, pod))
}

// addOffers adds the nodes that are on sale for a pod to a ceiling, until that has reached the wanted number of pods. It reports whether
// it has.
func (p *Purchase) addOffers(ceiling *limits.Ceiling, pod *snapshot.Pod, wanted int) bool {
	choices, fits := p.choices(), p.fitsOf(pod)
	for k := range choices {
		c := &choices[k]
		mayServe := fits[c.rank].pods > 0 && ceiling.MayBuy(&c.newNode) && p.isOnSale(pod, &c.Offer)
		if mayServe && ceiling.AddNew(&c.newNode, fits[c.rank].pods) && ceiling.Reaches(wanted) {
			return true
		}
	}
	return false
}

// isOnSale reports whether the cloud launches the nodes of an offer, and no failure has paused them for a pod. mayServe refuses all others.
func (p *Purchase) isOnSale(pod *snapshot.Pod, o *Offer) bool {
	if o.Unavailable != Available || o.Group.RejectionOf(pod.Class) != nil {
		return false
	}
	pause := p.pauseOf(o.Group)
	return pause == nil || pause.Partial != nil
}

// cannotServe reports whether every option for the first of some pods would end in a failure.
func (b *buyer) cannotServe(pods []*snapshot.Pod, s *placement.Search) bool {
	count := 1
	if b.hasOneSetback {
		count = b.needingNewNodes(pods, s)
	}
	return !b.overrides && !b.addOffers(b.ceilingFor(pods[0]), pods[0], count)
}

// hasOneSetback reports whether all attempts that fail for some independent pods would give the same reason. Otherwise, the status blames
// the role that has stopped the furthest attempt, so an attempt must not be cut short while it can still buy a node.
func (p *Purchase) hasOneSetback(pods []*snapshot.Pod) bool {
	if len(pods) == 0 || p.gang.RequiresDomain() {
		return false
	}
	others, hasGPUs := pods[placement.CountAlike(pods):], func(pod *snapshot.Pod) bool { return pod.Request.MilliGPU > 0 }
	return len(others) == 0 || (hasGPUs(pods[0]) && !slices.ContainsFunc(others, hasGPUs))
}

// needingNewNodes returns how many of some pods need new nodes at least, given that the first one fits on no node.
//
// The equal pods behind it fit on none either. That does not hold if victims may make room for them, if a thorough search has only passed
// over a node, or if their nodes depend on the pods before them, through a filter, the limit for a GPU model or a credit.
func (b *buyer) needingNewNodes(pods []*snapshot.Pod, s *placement.Search) int {
	if len(pods) == 1 || len(s.Suppliers) > 1 || s.IsThorough() || s.Pinned != nil || b.dependsOnOthers {
		return 1
	}
	if starts := b.startsOfWork(); starts != nil && starts.MayGoBeyond(placement.Arrival{Pod: pods[0], Gang: b.gang, Together: b.pods}) {
		return 1
	}
	return placement.CountAlike(pods)
}

// noteRefusals records the setback that trying all options for some pods would end with, given that none of them can succeed.
func (b *buyer) noteRefusals(pods []*snapshot.Pod, s *placement.Search, why *setback) {
	if next, _ := b.nextFor(roleOf(pods[0])); next != nil && next.tier != reservedTier { // Filling up from other offers says nothing new.
		b.noteRefusal(pods, next, s, why)
		return
	}
	fits, mayLift := b.fitsOf(pods[0]), b.Limits.MayLift(b.queues)
	for k := range b.choices {
		// An offer that is on sale can only add a limit. noteLimit prefers a limit that ends by itself, and then the lowest rank.
		c := &b.choices[k]
		isOutranked := why.limited != nil && c.rank > why.limited.rank && (!mayLift || !why.Limit.Until.IsZero())
		if fits[c.rank].pods > 0 && !isOutranked && b.isOnSale(pods[0], &c.Offer) {
			b.noteRefusal(pods, c, s, why)
		}
	}
	if !b.catalog().hasTrouble {
		return
	}
	// The search asks once for each zone, and then for all of them. An offer says nothing new unless the model has changed in between.
	if version := b.Nodes.Version(); why.asked == nil || why.askedIn != version {
		why.asked, why.askedIn = make([]bool, len(b.offers)), version
	}
	for _, c := range b.inOrder(pods[0]) { // Among the other offers, the first one is named.
		if c.tier != regularTier || why.asked[c.rank] || b.isOnSale(pods[0], &c.Offer) || b.isExcluded(pods[0], c, s) {
			continue
		}
		if why.asked[c.rank] = true; !b.repeatsRefusal(pods, &c.Offer, why) {
			b.noteRefusal(pods, c, s, why)
		}
	}
}

// repeatsRefusal reports whether mayServe could add nothing to a setback for an offer that the cloud refuses, so that it need not be found
// out whether the offer suits the pods. In a shortage, that is true of nearly all offers.
func (b *buyer) repeatsRefusal(pods []*snapshot.Pod, o *Offer, why *setback) bool {
	namesOffer := why.Offer != nil && !why.IsNotSold() && why.Failing != nil
	if !namesOffer || o.Unavailable != BackingOff || why.Retry.IsZero() || o.Until.Before(why.Retry) {
		return false
	}
	hasOtherObstacle := o.Group.RejectionOf(pods[0].Class) != nil || b.pauseOf(o.Group) != nil
	return !hasOtherObstacle && (why.Limit != nil || b.limitOn(pods, *o) == nil)
}

// noteRefusal records what keeps some pods from getting all of their nodes from one choice. It changes nothing in the model.
func (b *buyer) noteRefusal(pods []*snapshot.Pod, c *choice, s *placement.Search, why *setback) {
	if c.tier != regularTier || b.isExcluded(pods[0], c, s) {
		return
	}
	if ok, _ := b.mayServe(pods, c.Offer, s, &why.Unavailable); !ok { // The search on free capacity has reported any error.
		return
	}
	defer b.Journal.Rollback(b.Journal.Checkpoint())
	for range pods {
		if limit := b.takeFor(pods[0], c.Group); limit != nil {
			why.noteLimit(limit, c, b.bought)
			return
		}
		if b.Nodes.IsShunned(pods[0], &placement.Node{Node: c.Template, Availability: placement.Purchased}) {
			return // The pod would not have taken the node.
		}
	}
}

// CanBuyAny reports whether the cloud and the limits allow at least one more node of any kind.
func (p *Purchase) CanBuyAny() bool {
	ceiling, choices := p.Limits.NewCeiling(p.queues, false), p.choices()
	for k := range choices {
		if c := &choices[k]; c.Unavailable == Available && ceiling.AddNew(&c.newNode, 1) && p.Limits.Refusal(p.queues, c.Group, 1) == nil {
			return true
		}
	}
	return false
}

// costsMoreThan reports whether every placement in which some pods begin with the nodes of a choice would cost more than a given cost. No
// part of the cost falls when further nodes are added, apart from the one for reserved instances.
func (b *buyer) costsMoreThan(best []int64, pods []*snapshot.Pod, c *choice, s *placement.Search) bool {
	each := b.fitsOf(pods[0])[c.rank].pods
	if each == 0 || b.isExcluded(pods[0], c, s) { // It is refused at once.
		return false
	}
	node := boughtNode{role: roleOf(pods[0]), choice: c, price: b.nodePrice(&c.Offer, pods[0].Group)}
	exceedsWith := func(nodes int) bool {
		bought := append(make([]boughtNode, 0, 8), b.bought...)
		for range nodes {
			bought = append(bought, node)
		}
		least := b.costOf(bought)
		if b.catalog().hasReserved {
			least[usesReserved] = -1
		}
		return slices.Compare(least[:], best) > 0
	}
	if exceedsWith(1) {
		return true
	}
	// The role goes on with equal nodes, unless a limit, the cloud or a topology makes it fill up from offers that may be cheaper.
	nodes := size{pods: each}.nodesFor(b.needingNewNodes(pods, s))
	keepsChoice := nodes > 1 && c.tier == regularTier && !s.HasTopology()
	return keepsChoice && exceedsWith(nodes) && b.Limits.Refusal(b.queues, c.Group, nodes) == nil
}

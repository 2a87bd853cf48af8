package scaling

import (
	"cmp"
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// Add places some of the gang's pods, and adds the new nodes that they need to the purchase. If that is not possible, it changes nothing
// and returns the reason.
func (p *Purchase) Add(pods []*snapshot.Pod) (*Unavailable, error) {
	b := p.newBuyer(pods)
	b.isHopeless = !p.MayHold(pods)
	if ok, err := b.add(b.place); ok || err != nil {
		return nil, err
	}
	return b.unavailable(), nil
}

// AddWith is like Add, but leaves the placement to a function, which may add suppliers of its own to the search.
func (p *Purchase) AddWith(pods []*snapshot.Pod, place func(placement.Search) (bool, error)) error {
	_, err := p.newBuyer(pods).add(place)
	return err
}

func (p *Purchase) newBuyer(pods []*snapshot.Pod) *buyer {
	b := &buyer{
		Purchase: p, pods: pods, began: len(p.Nodes.Changes), choices: p.choices(),
		setbacks: map[role]*setback{}, shared: map[role][]string{}, orders: map[lack][]*choice{},
	}
	b.dependsOnOthers = p.Nodes.DependsOnOthers(pods...) || p.Nodes.MayUseUpModel(p.gang, pods)
	b.hasOneSetback = !b.dependsOnOthers && p.hasOneSetback(pods)
	b.isElastic = len(pods) > 0 && !slices.Contains(p.gang.Missing, pods[0])
	if p.takesTurns(pods) {
		b.choices = slices.Clone(b.choices)
		for k := range b.choices {
			c := &b.choices[k]
			c.turn = p.turnOf(&c.Offer, p.gang.PodSetHash, p.gang.Created)
			if p.IsPatient && p.isOverpriced(pods, &c.Offer) { // It would get every turn, because it is never tried.
				c.turn += lastTurn
			}
		}
	}
	return b
}

// add runs a placement that the buyer supplies with nodes. If it succeeds, the pods become part of the purchase.
func (b *buyer) add(place func(placement.Search) (bool, error)) (bool, error) {
	p := b.Purchase
	search := placement.Search{UpTo: placement.Purchased, Gang: p.gang, Suppliers: []placement.Supplier{b}, AnyCost: p.AnyCost}
	search.IsHopeless = b.isHopeless && b.hasOneSetback
	if !b.isHopeless { // It matters only for finding a cheaper placement.
		search.HasEqualZones = b.hasEqualZones
	}
	if ok, err := place(search); !ok || err != nil {
		return false, err
	}
	pods, lots := p.pods, p.lots
	p.pods, p.lots = append(p.pods, b.pods...), append(p.lots, b.bought)
	p.Journal.Record(func() { p.pods, p.lots = pods, lots })
	return true, nil
}

func (b *buyer) place(s placement.Search) (bool, error) { return b.Nodes.Place(b.pods, s) }

// buyer supplies one placement with new nodes. The placement decides where a node is needed, and the buyer decides
// which node groups may provide it and what that costs.
type buyer struct {
	*Purchase
	pods []*snapshot.Pod
	// isElastic is true if the pods are beyond the minimum of their gang.
	isElastic bool
	// dependsOnOthers is true if the pods that are placed first may keep later ones off a node, through a filter or the limit for a GPU
	// model. Counting then does not show what a search would run into.
	dependsOnOthers bool
	// isHopeless is true if the placement is known to fail, and only has to find out why. See also the method hasOneSetback.
	isHopeless, hasOneSetback bool
	// began is the number of changes in the model when the placement began.
	began     int
	choices   []choice
	prospects []placement.Prospect
	bought    []boughtNode
	// shared has the result of sharedTypes for each role that has needed a node.
	shared map[role][]string
	// orders caches inOrder, because each attempt of a placement asks for the same ones again.
	orders map[lack][]*choice
	// heaviest has the highest weight from which a role can get each kind of node. It is nil if no offer has a weight.
	heaviest map[contest]int

	// setbacks and stuck record what went wrong. They are not rolled back with the attempts of the placement, so that the status can say
	// why no attempt succeeded.
	setbacks  map[role]*setback
	stuck     *setback
	discarded setback
	// overrides is true if the buyer gets nodes regardless of limits and back-offs. See hiddenSetback.
	overrides bool
}

// choice is an offer with its place in the order of preference.
type choice struct {
	Offer
	tier tier
	turn int64 // See turnOf.
	// rank is the position among the purchase's offers.
	rank    int
	newNode limits.NewNode
}

// compareStanding compares two choices for a role by everything that comes before their price.
func (b *buyer) compareStanding(r role, x, y *choice) int {
	return cmp.Or(cmp.Compare(x.tier, y.tier), cmp.Compare(x.turn, y.turn), cmp.Compare(x.preference, y.preference),
		cmp.Compare(b.weightForgone(r, x), b.weightForgone(r, y)))
}

// tier ranks the kinds of offers. A lower tier is preferred regardless of price.
type tier int

const (
	reservedTier   tier = iota // The instances are already paid for.
	regularTier                // The instances are billed from the time of their launch.
	partialTier                // The cloud has just delivered some instances, but fewer than it was asked for.
	lastResortTier             // The Spot pool is backing off after an interruption.
)

// role identifies a set of equal pods, which should all get nodes from the same node group.
type role struct {
	group   string
	request snapshot.Resources
}

// lack is the total request of a role's pods that have no node yet.
type lack struct {
	role    role
	missing snapshot.Resources
}

func roleOf(p *snapshot.Pod) role { return role{p.Group, p.Request} }

type boughtNode struct {
	role role
	*choice
	price snapshot.Dollars // See nodePrice.
	// rest has the nodes that follow this one in its mix. It is empty if the role goes on with equal nodes.
	rest []*choice
	// overridden is what would have kept a real buyer from getting the node. It is nil if nothing would have.
	overridden *setback
}

// Room implements placement.Supplier. A purchase frees nothing on existing nodes.
func (*buyer) Room(*placement.Node) snapshot.Resources { return snapshot.Resources{} }

// HasRegrets implements placement.Supplier. Other node groups are tried anyway, because they may cost less.
func (*buyer) HasRegrets() bool { return false }

// Prospects implements placement.Supplier. It includes offers that are unavailable, so that the status can name them.
func (b *buyer) Prospects() []placement.Prospect {
	if b.prospects == nil {
		next := func(k int) *snapshot.Node { return b.expectedNode(b.offers[k]) }
		b.prospects = make([]placement.Prospect, 0, len(b.offers))
		for k := range b.offers {
			if o := &b.offers[k]; o.Template != nil {
				b.prospects = append(b.prospects, placement.Prospect{Template: o.Template, Index: k, Next: next})
			}
		}
	}
	return b.prospects
}

// Options implements placement.Supplier. A role keeps to the node group or the mix that it has begun, for as long as that works.
func (b *buyer) Options(pods []*snapshot.Pod, s *placement.Search) iter.Seq[placement.Option] {
	return func(yield func(placement.Option) bool) {
		r, why := roleOf(pods[0]), b.setbackOf(pods[0])
		if !b.isHopeless || b.catalog().hasTrouble { // A status needs the order of the choices only to name one that is not on sale.
			b.prepare(pods, s)
		}
		if b.cannotServe(pods, s) {
			b.noteRefusals(pods, s, why)
			b.noteStuck(why)
			return
		}
		next, rest := b.nextFor(r)
		option := func(c *choice, rest []*choice, mayCostMore bool) placement.Option {
			noted, fillsUp := why, next != nil && next.tier != reservedTier && c != next
			if fillsUp || c.tier != regularTier {
				noted = &b.discarded // A failed attempt to fill up from another offer says nothing new.
			}
			node := boughtNode{role: r, choice: c, rest: rest}
			return placement.Option{MayCostMore: mayCostMore, Apply: func() (bool, error) { return b.buy(pods, node, s, noted) }}
		}
		if next != nil && !yield(option(next, rest, false)) {
			return
		}
		for _, c := range b.inOrder(pods[0]) {
			if c == next {
				continue
			}
			o := option(c, nil, true)
			o.CostsMoreThan = func(best []int64) bool { return b.costsMoreThan(best, pods, c, s) }
			if !yield(o) {
				return
			}
		}
		if nodes := b.mixFor(pods, s); nodes != nil && !yield(option(nodes[0], nodes[1:], true)) {
			return
		}
		if nodes := b.hostingMix(pods, s); nodes != nil && !yield(option(nodes[0], nodes[1:], true)) {
			return
		}
		b.noteStuck(why)
	}
}

// prepare finds out what the choices for a role are compared by, when the role first needs a node.
func (b *buyer) prepare(pods []*snapshot.Pod, s *placement.Search) {
	r := roleOf(pods[0])
	if _, known := b.shared[r]; !known {
		b.findHeaviest(pods, s)
		b.shared[r] = b.sharedTypes(pods)
	}
}

// noteStuck records that a role has run out of options.
func (b *buyer) noteStuck(why *setback) {
	why.progress = max(why.progress, len(b.Nodes.Changes))
	if b.stuck == nil || why.progress > b.stuck.progress {
		b.stuck = why
	}
}

// nextFor returns the node with which a role goes on, and the rest of its mix. It returns nil if the role has no new node yet.
func (b *buyer) nextFor(r role) (next *choice, rest []*choice) {
	for _, n := range slices.Backward(b.bought) {
		switch {
		case n.role != r:
		case len(n.rest) > 0:
			return n.rest[0], n.rest[1:]
		default:
			return n.choice, nil
		}
	}
	return nil, nil
}

// missing returns the total request of a role's pods that have not been placed yet.
func (b *buyer) missing(r role) snapshot.Resources {
	n := int64(0)
	for _, p := range b.pods {
		if roleOf(p) == r {
			n++
		}
	}
	for _, c := range b.Nodes.PlacedSince(b.began, b.gang.ID) {
		if roleOf(c.Pod) == r {
			n--
		}
	}
	return r.request.Times(n)
}

// inOrder returns the choices for a pod's role, sorted by their standing, and then by the lowest price at which they could cover the
// role's remaining pods.
func (b *buyer) inOrder(pod *snapshot.Pod) []*choice {
	type estimate struct {
		*choice
		price snapshot.Dollars
		nodes int
	}
	request := b.missing(roleOf(pod))
	if known := b.orders[lack{roleOf(pod), request}]; known != nil {
		return known
	}
	estimates := make([]estimate, 0, len(b.choices))
	for k := range b.choices {
		switch c := &b.choices[k]; {
		case c.Template == nil:
			estimates = append(estimates, estimate{choice: c})
		case c.tier != reservedTier || !wastesGPUs(pod, c.Offer):
			nodes := leastNodes(request, c.Offer)
			estimates = append(estimates, estimate{c, b.nodePrice(&c.Offer, pod.Group) * snapshot.Dollars(nodes), nodes})
		}
	}
	slices.SortStableFunc(estimates, func(x, y estimate) int {
		return cmp.Or(b.compareStanding(roleOf(pod), x.choice, y.choice), cmp.Compare(x.price, y.price), cmp.Compare(x.nodes, y.nodes))
	})
	choices := make([]*choice, len(estimates))
	for k, e := range estimates {
		choices[k] = e.choice
	}
	b.orders[lack{roleOf(pod), request}] = choices
	return choices
}

// isExcluded reports whether a search keeps a pod off the next node of a choice.
func (b *buyer) isExcluded(pod *snapshot.Pod, c *choice, s *placement.Search) bool {
	next := c.Template
	if next != nil && s.HasTopology() { // Only a Topology can tell the nodes of one offer apart.
		next = b.expectedNode(c.Offer)
	}
	return next != nil && b.Nodes.Excludes(pod, &placement.Node{Node: next}, s)
}

// buy adds a node for the first of some equal pods. If that is not possible, it records the reason in why.
func (b *buyer) buy(pods []*snapshot.Pod, node boughtNode, s *placement.Search, why *setback) (bool, error) {
	c, offer := node.choice, node.Offer
	if b.isExcluded(pods[0], c, s) {
		return false, nil
	}
	if b.overrides && c.tier == regularTier {
		why = &setback{Unavailable: Unavailable{Pod: pods[0]}, missing: why.missing}
		if offer.Unavailable != Available && offer.Template != nil {
			why.Offer, node.overridden, offer.Unavailable = &c.Offer, why, Available
		}
	}
	if ok, err := b.mayServe(pods, offer, s, &why.Unavailable); !ok {
		return false, err
	}
	if limit := b.takeFor(pods[0], c.Group); limit != nil {
		if why.noteLimit(limit, c, b.bought); !b.overrides || c.tier != regularTier {
			return false, nil
		}
		node.overridden = why
	}
	b.Nodes.AddPurchased(b.expectedNode(c.Offer))
	b.tally(c, 1)
	node.price = b.nodePrice(&c.Offer, node.role.group)
	if room := b.gang.RoomForSubmitter(pods[0]); !room.IsZero() && !room.Add(pods[0].Request).FitsIn(c.Template.Free()) {
		node.price = 2*node.price + 1 // The submitter would need a second node, and one node of twice the size starts the job sooner.
	}
	b.bought = append(b.bought, node)
	b.Journal.Record(func() {
		b.tally(c, -1)
		b.bought = b.bought[:len(b.bought)-1]
	})
	return true, nil
}

// tally adds nodes of a choice to the purchase, or takes them out again.
func (b *buyer) tally(c *choice, nodes int) {
	if b.nodes == nil { // Most purchases stay empty.
		b.nodes, b.reserved = map[pool]int{}, map[pool]int{}
	}
	b.nodes[c.pool()] += nodes
	if c.tier == reservedTier {
		b.reserved[c.pool()] += nodes
	}
}

// leastNodes returns a lower bound for the number of an offer's nodes that a request needs. It compares only totals, and ignores how well
// the pods pack.
func leastNodes(request snapshot.Resources, o Offer) int {
	n, each := int64(0), o.Template.Free()
	for d := range snapshot.NumDimensions {
		if d.Of(request) > 0 && d.Of(each) > 0 {
			n = max(n, (d.Of(request)+d.Of(each)-1)/d.Of(each))
		}
	}
	return int(n)
}

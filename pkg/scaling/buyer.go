package scaling

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// Add places some of the gang's pods, and adds the new nodes that they need to the purchase. If that is not possible, it changes nothing
// and returns the reason.
func (p *Purchase) Add(pods []*snapshot.Pod) (*Unavailable, error) {
	b := p.newBuyer(pods)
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
	return &buyer{Purchase: p, pods: pods, began: len(p.Nodes.Changes), choices: p.choices(), setbacks: map[role]*setback{}}
}

// add runs a placement that the buyer supplies with nodes. If it succeeds, the pods become part of the purchase.
func (b *buyer) add(place func(placement.Search) (bool, error)) (bool, error) {
	p := b.Purchase
	search := placement.Search{UpTo: placement.Purchased, Gang: p.gang, Suppliers: []placement.Supplier{b}}
	if p.OwnNodes {
		search.Accept = func(n *placement.Node) bool { return n.Node.Free().MilliGPU == n.Allocatable.MilliGPU }
	}
	if ok, err := place(search); !ok || err != nil {
		return false, err
	}
	p.pods = append(p.pods, b.pods...)
	p.Journal.Record(func() { p.pods = p.pods[:len(p.pods)-len(b.pods)] })
	return true, nil
}

func (b *buyer) place(s placement.Search) (bool, error) { return b.Nodes.Place(b.pods, s) }

// buyer supplies one placement with new nodes. The placement decides where a node is needed, and the buyer decides
// which node groups may provide it and what that costs.
type buyer struct {
	*Purchase
	pods []*snapshot.Pod
	// began is the number of changes in the model when the placement began.
	began     int
	choices   []choice
	prospects []placement.Prospect
	bought    []boughtNode

	// setbacks and stuck record what went wrong. They are not rolled back with the attempts of the placement, so that the status can say
	// why no attempt succeeded.
	setbacks map[role]*setback
	stuck    *setback
	// overrides is true if the buyer gets nodes regardless of limits and back-offs. See hiddenSetback.
	overrides bool
}

// choice is an offer with its rank in the order of preference.
type choice struct {
	Offer
	tier tier
	rank int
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

func roleOf(p *snapshot.Pod) role { return role{p.Group, p.Request} }

type boughtNode struct {
	role role
	*choice
	// overridden is what would have kept a real buyer from getting the node. It is nil if nothing would have.
	overridden *setback
}

// choices returns the purchase's offers in all tiers. The last resort is offered only to a running gang that is below its minimum, and
// would be stopped without replacement nodes.
func (p *Purchase) choices() (choices []choice) {
	choices = make([]choice, 0, len(p.offers))
	for rank, o := range p.offers {
		choices = append(choices, choice{o, regularTier, rank})
		if reserved := o; o.reserved != nil {
			reserved.Group, reserved.Unavailable = o.reserved, Available
			choices = append(choices, choice{reserved, reservedTier, rank})
		}
		if delivered := o; o.delivered != nil {
			delivered.Group, delivered.Unavailable = o.delivered, Available
			choices = append(choices, choice{delivered, partialTier, rank})
		}
		if o.Backoff.Cause == SpotInterrupted && len(p.gang.Running) > 0 && !p.gang.HasMinimum {
			g := *o.Group
			g.InterruptedAt = time.Time{}
			choices = append(choices, choice{offerOf(p.Snapshot.Now, &g, p.Snapshot.LimitsCost()), lastResortTier, rank})
		}
	}
	return choices
}

// Room implements placement.Supplier. A purchase frees nothing on existing nodes.
func (*buyer) Room(*placement.Node) snapshot.Resources { return snapshot.Resources{} }

// HasRegrets implements placement.Supplier. Other node groups are tried anyway, because they may cost less.
func (*buyer) HasRegrets() bool { return false }

// Prospects implements placement.Supplier. It includes offers that are unavailable, so that the status can name them.
func (b *buyer) Prospects() []placement.Prospect {
	if b.prospects == nil {
		for k := range b.offers {
			if o := &b.offers[k]; o.Template != nil {
				b.prospects = append(b.prospects, placement.Prospect{Template: o.Template, Next: func() *snapshot.Node { return b.expectedNode(*o) }})
			}
		}
	}
	return b.prospects
}

// Options implements placement.Supplier. A role keeps using the node group that it used last, for as long as that works.
func (b *buyer) Options(pods []*snapshot.Pod, s *placement.Search) iter.Seq[placement.Option] {
	return func(yield func(placement.Option) bool) {
		var last *choice
		for _, n := range slices.Backward(b.bought) {
			if last = n.choice; n.role == roleOf(pods[0]) {
				break
			}
			last = nil
		}
		why := b.setbackOf(pods[0])
		option := func(c *choice, mayCostMore bool) placement.Option {
			noted := why
			if last != nil && last.tier != reservedTier && c != last || c.tier != regularTier {
				noted = &setback{} // Discard the reason. A failed attempt to fill up from another offer says nothing new.
			}
			return placement.Option{MayCostMore: mayCostMore, Apply: func() (bool, error) { return b.buy(pods, c, s, noted) }}
		}
		if last != nil && !yield(option(last, false)) {
			return
		}
		for _, c := range b.inOrder(pods[0]) {
			if c != last && !yield(option(c, true)) {
				return
			}
		}
		if why.progress = max(why.progress, len(b.Nodes.Changes)); b.stuck == nil || why.progress > b.stuck.progress {
			b.stuck = why
		}
	}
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

// inOrder returns the choices for a pod's role, sorted by tier. Within a tier, they follow the queue's ranking if it has one. Otherwise,
// they are sorted by the lowest price at which they could cover the role's remaining pods.
func (b *buyer) inOrder(pod *snapshot.Pod) (choices []*choice) {
	request := b.missing(roleOf(pod))
	for k := range b.choices {
		if c := &b.choices[k]; c.tier != reservedTier || !wastesGPUs(pod, c.Offer) {
			choices = append(choices, c)
		}
	}
	least := func(c *choice) (price snapshot.Dollars, nodes int) {
		if c.Template != nil && !b.ranked {
			nodes = leastNodes(request, c.Offer)
		}
		return c.Group.Price * snapshot.Dollars(nodes), nodes
	}
	slices.SortStableFunc(choices, func(x, y *choice) int {
		xPrice, xNodes := least(x)
		yPrice, yNodes := least(y)
		return cmp.Or(cmp.Compare(x.tier, y.tier), cmp.Compare(xPrice, yPrice), cmp.Compare(xNodes, yNodes))
	})
	return choices
}

// buy adds a node for the first of some equal pods. If that is not possible, it records the reason in why.
func (b *buyer) buy(pods []*snapshot.Pod, c *choice, s *placement.Search, why *setback) (bool, error) {
	next := c.Template
	if next != nil && s.HasTopology() { // Only a Topology can tell the nodes of one offer apart.
		next = b.expectedNode(c.Offer)
	}
	if next != nil && b.Nodes.Excludes(pods[0], &placement.Node{Node: next}, s) {
		return false, nil
	}
	node, offer := boughtNode{role: roleOf(pods[0]), choice: c}, c.Offer
	if b.overrides && c.tier == regularTier {
		why = &setback{Unavailable: Unavailable{Pod: pods[0]}, missing: why.missing}
		if offer.Unavailable != Available && offer.Template != nil {
			why.Offer, node.overridden, offer.Unavailable = &c.Offer, why, Available
		}
	}
	if ok, err := b.mayServe(pods, offer, s, &why.Unavailable); !ok {
		return false, err
	}
	if limit := b.Limits.Take(b.queues, c.Group, 1); limit != nil {
		if why.noteLimit(limit, c, b.bought); !b.overrides || c.tier != regularTier {
			return false, nil
		}
		node.overridden = why
	}
	b.Nodes.AddPurchased(b.expectedNode(c.Offer))
	b.tally(c, 1)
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

// Cost implements placement.Supplier. A purchase has these goals, from the most to the least important: avoid pools that are backing
// off, keep the GPU pods in one zone, use reserved instances, give equal pods equal nodes, follow the queue's ranking, cost little, and use
// few nodes.
func (b *buyer) Cost() []int64 {
	var reserved, mixed, preference, price int64
	first, worst := map[role]*choice{}, regularTier
	for _, n := range b.bought {
		price += int64(n.Group.Price)
		switch {
		case n.tier == reservedTier:
			reserved = 1
		case first[n.role] == nil:
			first[n.role] = n.choice
			if b.ranked {
				preference += int64(n.rank)
			}
		case first[n.role] != n.choice:
			mixed++
		}
		worst = max(worst, n.tier)
	}
	zones := int64(len(b.Nodes.Zones(b.gang.Gang)))
	return []int64{int64(worst), min(max(zones, 1), 2), -reserved, min(mixed, 1), preference, price, int64(len(b.bought))}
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

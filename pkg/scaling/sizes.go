package scaling

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// A placement adds one node at a time, so it does not see which combination of sizes is the cheapest for many equal pods. This file
// computes that combination. It is only a proposal, which the placement tries with all of its constraints.

const (
	// mixedPercent is the percentage of the price of equal nodes below which a role gets nodes of different sizes.
	mixedPercent = 80
	// sharedPercent is the percentage of the price of separate purchases below which waiting pods share larger nodes. For less than that,
	// it is not worth giving up nodes that can be terminated one by one.
	sharedPercent = 90
	// maxMixSteps limits the search for the cheapest mix. The most promising mixes come first.
	maxMixSteps = 200
)

// size is a choice with the number of equal pods that fit on one of its nodes.
type size struct {
	*choice
	pods  int
	price snapshot.Dollars
}

func (s size) nodesFor(pods int) int { return (pods + s.pods - 1) / s.pods }

// mix is a set of nodes for some equal pods.
type mix struct {
	nodes []size
	price snapshot.Dollars
	// unserved counts the pods for which the limits allow no node.
	unserved int
}

func (m mix) with(s size, count int) mix {
	return mix{
		nodes:    slices.Concat(m.nodes, slices.Repeat([]size{s}, count)),
		price:    m.price + s.price*snapshot.Dollars(count),
		unserved: max(0, m.unserved-count*s.pods),
	}
}

func (m mix) isBetterThan(other mix) bool {
	return cmp.Or(cmp.Compare(m.unserved, other.unserved), cmp.Compare(m.price, other.price)) < 0
}

// instanceType returns a name that is the same for offers of equal nodes.
func (o *Offer) instanceType() string { return cmp.Or(o.Group.InstanceType, o.Group.Name) }

// modelFor returns a name that is the same for the offers on which a role's pods run equally fast.
func (o *Offer) modelFor(r role) string {
	if r.request.MilliGPU == 0 {
		return ""
	}
	family, _, _ := strings.Cut(o.instanceType(), ".")
	return cmp.Or(o.Group.GPUModel, family)
}

// contenders returns the choices among which only the price decides for some equal pods, with one choice for each node group. It returns
// nil if there is nothing to choose.
func (b *buyer) contenders(pods []*snapshot.Pod, s *placement.Search) (found []*choice) {
	if len(b.Snapshot.NodeGroups) < 2 {
		return nil
	}
	ceiling, fits := b.Limits.NewCeiling(b.queues, false), b.fitsOf(pods[0])
	for _, c := range b.inOrder(pods[0]) {
		if len(found) > 0 && b.compareStanding(roleOf(pods[0]), c, found[0]) > 0 {
			break
		}
		if c.tier != regularTier || c.Unavailable != Available || fits[c.rank].pods == 0 || !ceiling.MayBuy(&c.newNode) {
			continue
		}
		isKnown := slices.ContainsFunc(found, func(other *choice) bool { return other.Group.Name == c.Group.Name })
		if isKnown || b.isExcluded(pods[0], c, s) || b.Limits.Refusal(b.queues, c.Group, 1) != nil {
			continue
		}
		if ok, _ := b.mayServe(pods, c.Offer, s, &Unavailable{}); ok { // An error is reported when the choice has its turn.
			found = append(found, c)
		}
	}
	if len(found) < 2 {
		return nil
	}
	return found
}

// sizesOf returns the sizes of some choices for some equal pods, sorted by their price per pod.
func (b *buyer) sizesOf(choices []*choice, pods []*snapshot.Pod) (sizes []size) {
	for _, c := range choices {
		if n := b.Nodes.CountOnNew(pods, b.expectedNode(c.Offer)); n > 0 {
			sizes = append(sizes, size{c, n, b.nodePrice(&c.Offer, pods[0].Group)})
		}
	}
	slices.SortStableFunc(sizes, func(x, y size) int { return cmp.Compare(int64(x.price)*int64(y.pods), int64(y.price)*int64(x.pods)) })
	return sizes
}

// cheapestMix returns the cheapest nodes that the limits allow for as many of a role's pods as possible. It combines only sizes that the
// gang accepts together.
func (b *buyer) cheapestMix(r role, sizes []size, pods int) mix {
	best := mix{unserved: pods}
	for k, first := range sizes {
		matches := func(s size) bool {
			if b.gang.EqualNodes {
				return s.instanceType() == first.instanceType()
			}
			return s.modelFor(r) == first.modelFor(r)
		}
		if !slices.ContainsFunc(sizes[:k], matches) {
			search := mixSearch{buyer: b, best: best}
			search.extend(mix{unserved: pods}, slices.DeleteFunc(slices.Clone(sizes), func(s size) bool { return !matches(s) }))
			best = search.best
		}
	}
	return best
}

// mixSearch finds the cheapest mix by branch and bound.
type mixSearch struct {
	*buyer
	best  mix
	steps int
}

// extend tries to complete a mix with some sizes, which are sorted by their price per pod.
func (x *mixSearch) extend(m mix, sizes []size) {
	if m.isBetterThan(x.best) {
		x.best = m
	}
	if m.unserved == 0 || len(sizes) == 0 {
		return
	}
	s := sizes[0]
	bound := mix{price: m.price + s.price*snapshot.Dollars(m.unserved)/snapshot.Dollars(s.pods)}
	if !bound.isBetterThan(x.best) {
		return
	}
	for count := x.mostNodes(s, m.unserved); count >= 0 && x.steps < maxMixSteps; count-- {
		x.steps++
		checkpoint := x.Journal.Checkpoint()
		x.take(s, count)
		x.extend(m.with(s, count), sizes[1:])
		x.Journal.Rollback(checkpoint)
		if len(sizes) == 1 { // No other size could make up for fewer nodes.
			return
		}
	}
}

// mixFor returns the nodes of the cheapest mix for some equal pods, the largest first. It returns nil if equal nodes are the cheapest.
func (b *buyer) mixFor(pods []*snapshot.Pod, s *placement.Search) (nodes []*choice) {
	if len(pods) < 2 {
		return nil
	}
	m := b.cheapestMix(roleOf(pods[0]), b.sizesOf(b.contenders(pods, s), pods), len(pods))
	if m.unserved > 0 || m.nodes[0] == m.nodes[len(m.nodes)-1] {
		return nil
	}
	slices.SortStableFunc(m.nodes, func(x, y size) int { return y.pods - x.pods })
	for _, n := range m.nodes {
		nodes = append(nodes, n.choice)
	}
	return nodes
}

// sharedTypes returns the instance types that are the cheapest for some equal pods together with their followers. It returns nil if they
// gain little by sharing nodes. The purchase still has only the nodes that its own pods need, and the followers find room on them.
func (b *buyer) sharedTypes(pods []*snapshot.Pod) (types []string) {
	if b.AnyCost { // Only Cost reads the result.
		return nil
	}
	choices := b.contenders(pods, &placement.Search{})
	if choices == nil || b.Followers == nil {
		return nil
	}
	followers := slices.DeleteFunc(b.Followers(b.gang, b.pods, pods[0]), func(p *snapshot.Pod) bool {
		return p.Class != pods[0].Class && slices.ContainsFunc(choices, func(c *choice) bool { return !b.Nodes.Suits(p, c.Template) })
	})
	if len(followers) == 0 {
		return nil
	}
	all := slices.Concat(pods, followers)
	sizes := b.sizesOf(choices, all)
	together, apart := b.cheapestMix(roleOf(pods[0]), sizes, len(all)), b.separately(sizes, len(pods), len(all))
	perPod := func(m mix) snapshot.Dollars { return m.price / snapshot.Dollars(max(1, len(all)-m.unserved)) }
	isCheaper := together.unserved == apart.unserved && 100*perPod(together) < sharedPercent*perPod(apart)
	if servesMore := together.unserved < apart.unserved; !servesMore && !isCheaper {
		return nil
	}
	for _, n := range together.nodes {
		types = append(types, n.instanceType())
	}
	return slices.Compact(types)
}

// separately returns the nodes that a number of pods would get if each purchase considered only some of them.
func (b *buyer) separately(sizes []size, each, pods int) mix {
	defer b.Journal.Rollback(b.Journal.Checkpoint())
	price := func(s size) snapshot.Dollars { return s.price * snapshot.Dollars(s.nodesFor(each)) }
	m := mix{unserved: pods}
	for _, s := range slices.SortedStableFunc(slices.Values(sizes), func(x, y size) int { return cmp.Compare(price(x), price(y)) }) {
		count := b.mostNodes(s, m.unserved)
		b.take(s, count)
		m = m.with(s, count)
	}
	return m
}

// mostNodes returns how many nodes of a size some pods can use within the limits.
func (b *buyer) mostNodes(s size, pods int) int {
	return sort.Search(s.nodesFor(pods), func(n int) bool { return b.Limits.Refusal(b.queues, s.Group, n+1) != nil })
}

// take counts nodes against the limits, which must allow them.
func (b *buyer) take(s size, count int) {
	if count > 0 {
		b.Limits.Take(b.queues, s.Group, count)
	}
}

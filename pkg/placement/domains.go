package placement

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file chooses the domains of a Topology that may have room for some pods. It only counts capacity. Whether the pods really fit is
// found out when they are placed.

// amount measures either what a demand needs or the capacity that is available for it.
type amount struct {
	slots     int // One slot is one pod like the largest pod of the demand.
	resources snapshot.Resources
}

func (a amount) plus(o amount) amount { return amount{a.slots + o.slots, a.resources.Add(o.resources)} }

func (a amount) holds(need amount) bool {
	return a.slots >= need.slots && need.resources.FitsIn(a.resources)
}

// need returns the least capacity that can hold the pods.
func (d *demand) need() (need amount) {
	for _, p := range d.pods {
		if isLike(p, d.pods[0]) {
			need.slots++
		}
		if p.Sharing.Memory == 0 { // Otherwise, its request depends on the node.
			need.resources = need.resources.Add(p.Request)
		}
	}
	return need
}

// room is what some nodes offer to a demand.
type room struct {
	free, most amount // most also includes what suppliers could free.
	paid       int    // This counts the free slots on nodes that are paid for anyway.
	whenEmpty  int    // This counts the slots if nothing ran there.
	forGrowth  int    // This counts the slots for the pods that the gang may get later. See growth.
	canGrow    bool   // A supplier can add nodes.
	isHome     bool   // Other pods of the constraint run there, or are placed there.

	modelPrice snapshot.Dollars // This is for the cheapest GPU model with free slots.
}

func (r room) plus(o room) room {
	return room{
		r.free.plus(o.free), r.most.plus(o.most), r.paid + o.paid, r.whenEmpty + o.whenEmpty, r.forGrowth + o.forGrowth,
		r.canGrow || o.canGrow, r.isHome || o.isHome, cheaperModel(r.modelPrice, o.modelPrice),
	}
}

// domain is a set of nodes whose topology labels are equal down to one level.
type domain struct {
	room
	key      string
	children []*domain
}

// name returns the value of the domain's label.
func (d *domain) name() string { return d.key[strings.LastIndex(d.key, "/")+1:] }

// below returns the domains that lie the given number of levels below d, in the order of its children.
func (d *domain) below(levels int) (domains []*domain) {
	if levels == 0 {
		return []*domain{d}
	}
	for _, child := range d.children {
		domains = append(domains, child.below(levels-1)...)
	}
	return domains
}

// topologyRegions returns the regions that have enough capacity for a demand. They are ordered from the preferred level up to the
// required one. Within a level, the fullest domain comes first, so that large domains stay free.
//
// If other pods of the subgroup already have nodes, only their domains are considered. The preferred level is ignored when there are
// suppliers, because a preference is no reason to evict or buy anything.
func (p *placer) topologyRegions(d demand) (regions []region) {
	c, narrowest := d.constraint, d.constraint.Required
	if len(p.search.Suppliers) == 0 && !p.search.isThorough {
		narrowest = max(narrowest, c.Preferred)
	}
	if narrowest == 0 {
		return anywhere
	}
	later, need := growthOf(p.gang, d), d.need()
	all := p.domainTree(d, narrowest, later)
	all.sort(need.slots, later)
	joins := slices.ContainsFunc(all.below(max(1, c.Required)), func(o *domain) bool { return o.isHome })
	for depth := narrowest; depth >= c.Required; depth-- {
		for _, o := range all.below(depth) {
			if (!o.most.holds(need) && !o.canGrow) || (joins && !o.isHome) {
				continue
			}
			if depth < narrowest {
				if keys := fewest(o.below(narrowest-depth), need); keys != nil {
					regions = append(regions, region{constraint: c, depth: narrowest, keys: keys})
				}
			}
			regions = append(regions, region{constraint: c, depth: depth, keys: []string{o.key}})
		}
	}
	return regions
}

// sort orders all domains below d. A domain that also has room for the gang's later pods comes before a fuller one, because a required
// level leaves those pods nowhere else to go. So does a domain whose nodes are paid for anyway.
func (d *domain) sort(need int, later growth) {
	rank := func(o *domain) (now, then int) {
		if later.isAlike {
			return min(o.free.slots, need+later.count), min(o.forGrowth, need+later.count)
		}
		return min(o.free.slots, need), min(o.forGrowth, later.count)
	}
	slices.SortFunc(d.children, func(a, b *domain) int {
		aNow, aThen := rank(a)
		bNow, bThen := rank(b)
		return cmp.Or(cmp.Compare(bNow, aNow), cmp.Compare(bThen, aThen), cmp.Compare(min(b.paid, need), min(a.paid, need)),
			cmp.Compare(a.free.slots, b.free.slots), compareModelPrices(a.modelPrice, b.modelPrice),
			a.free.resources.Compare(b.free.resources), cmp.Compare(a.key, b.key))
	})
	for _, child := range d.children {
		child.sort(need, later)
	}
}

// fewest returns the keys of as few domains as are needed to hold a demand, or nil if all of them together are not enough. It starts
// with the domains that the subgroup already uses, and then adds the domains with the most room.
func fewest(domains []*domain, need amount) []string {
	keys, sum := map[string]bool{}, amount{}
	for _, d := range domains {
		if d.isHome {
			keys[d.key], sum = true, sum.plus(d.free)
		}
	}
	domains = slices.DeleteFunc(domains, func(d *domain) bool { return d.isHome })
	slices.SortStableFunc(domains, func(a, b *domain) int { return cmp.Compare(b.free.slots, a.free.slots) })
	for k := 0; k < len(domains) && !sum.holds(need); k++ {
		next := domains[k]
		for _, d := range domains[k+1:] { // To finish, choose the fullest domain that is still enough.
			if d.free.slots < next.free.slots && sum.plus(d.free).holds(need) {
				next = d
			}
		}
		keys[next.key], sum = true, sum.plus(next.free)
	}
	if !sum.holds(need) {
		return nil
	}
	return slices.Sorted(maps.Keys(keys))
}

// domainTree builds the tree of domains down to the given depth, and returns its root, which contains all nodes.
func (p *placer) domainTree(d demand, depth int, later growth) *domain {
	all, byKey, levels := &domain{}, map[string]*domain{}, d.constraint.Levels
	visit := func(keys []string, r room) {
		parent := all
		all.room = all.plus(r)
		for _, key := range keys[:min(len(keys), depth)] {
			o := byKey[key]
			if o == nil {
				o = &domain{key: key}
				byKey[key], parent.children = o, append(parent.children, o)
			}
			o.room, parent = o.plus(r), o
		}
	}
	for _, b := range p.sorted {
		p.Evaluated += int64(b.nodes.Len())
		for n := range b.nodes.From(0) {
			if n.Availability <= p.search.UpTo && (p.search.Accept == nil || p.search.Accept(n)) && p.isWithinOuter(n) {
				visit(p.domainsOf(n, levels), p.roomOn(n, d, later))
			}
		}
	}
	for _, s := range p.search.Suppliers {
		for _, prospect := range s.Prospects() {
			if n := prospect.Next(prospect.Index); p.isWithinOuter(&Node{Node: n}) {
				visit(p.keysOf(n, levels), room{canGrow: true})
			}
		}
	}
	for _, g := range p.poolsFor(later) {
		visit(p.keysOf(g.Template, levels), room{forGrowth: moreNodes(g) * slots(later.pod, &Node{Node: g.Template}, g.Template.Free())})
	}
	for n := range p.nodesOf(p.gang, d.constraint, d.pods) {
		visit(p.keysOf(n, levels), room{isHome: true})
	}
	return all
}

// isWithinOuter reports whether a node is in the regions of the subgroups that enclose the current one.
func (p *placer) isWithinOuter(n *Node) bool { return !p.Excludes(&snapshot.Pod{}, n, &p.search) }

// roomOn returns the capacity of a node for a demand.
func (p *placer) roomOn(n *Node, d demand, later growth) (r room) {
	if r.free.resources = n.free; p.search.UpTo > Free {
		r.free.resources = n.FreeSoon()
	}
	r.most.resources = r.free.resources
	for _, s := range p.search.Suppliers {
		r.most.resources = r.most.resources.Add(s.Room(n))
	}
	r.free.resources, r.most.resources = r.free.resources.Max(snapshot.Resources{}), r.most.resources.Max(snapshot.Resources{})
	if pod := d.pods[0]; !p.search.excludesBucket(pod, n) && (p.explains || slots(pod, n, r.most.resources) > 0) && p.Suits(pod, n.Node) {
		r.free.slots, r.most.slots = slots(pod, n, r.free.resources), slots(pod, n, r.most.resources)
		r.whenEmpty = slots(pod, n, n.Allocatable)
		if n.expense() == paidAnyway {
			r.paid = r.free.slots
		}
		if r.free.slots > 0 && pod.Request.MilliGPU > 0 {
			r.modelPrice = n.GPUModelPrice
		}
	}
	if later.count > 0 && slots(later.pod, n, r.free.resources) > 0 && p.Suits(later.pod, n.Node) {
		r.forGrowth = slots(later.pod, n, r.free.resources)
	}
	return r
}

// slots returns how many pods like p fit into the given resources of a node.
func slots(p *snapshot.Pod, n *Node, free snapshot.Resources) int {
	request, slots := p.RequestOn(n.Node), int64(n.MaxPods)
	for d := range snapshot.NumDimensions {
		if d.Of(request) > 0 {
			slots = min(slots, d.Of(free)/d.Of(request))
		}
	}
	return int(slots)
}

package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file chooses the topology domains that may hold some pods. It only counts capacity: placing the pods tells
// whether they fit.

// Region is the nodes of some domains of one level. The zero value is all nodes.
type Region struct {
	depth int // the number of levels down to theirs
	keys  map[string]bool
}

// Demand is pods that a constraint covers, and the capacity that they may use.
type Demand struct {
	Constraint *snapshot.TopologyConstraint
	Pods       []*snapshot.Pod // the largest first
	Search     Search

	// Room returns the most that the pods can get of a node; nil: what Search.UpTo allows.
	Room func(*Node) snapshot.Resources
}

// amount is a demand, or the capacity for it.
type amount struct {
	slots     int // pods like the largest one
	resources snapshot.Resources
}

func (a amount) plus(o amount) amount { return amount{a.slots + o.slots, a.resources.Add(o.resources)} }

func (a amount) holds(need amount) bool {
	return a.slots >= need.slots && need.resources.FitsIn(a.resources)
}

// domain is the nodes whose labels are equal down to one level, with their capacity for a demand.
type domain struct {
	amount
	key      string
	home     bool // pods of the subgroup run there, or are placed there
	children []*domain
}

// name returns the value of the domain's label.
func (d *domain) name() string { return d.key[strings.LastIndex(d.key, "/")+1:] }

// below returns the domains that are some levels narrower, in the order of the children.
func (d *domain) below(levels int) (domains []*domain) {
	if levels == 0 {
		return []*domain{d}
	}
	for _, child := range d.children {
		domains = append(domains, child.below(levels-1)...)
	}
	return domains
}

// Regions returns the regions that have enough capacity for a demand, in the order in which to try them: from the
// preferred level up to the required one, and within a level the fullest domain first, so that large ones stay free.
// Pods join the others of their subgroup. Without prefer, only the required level counts.
func (m *Model) Regions(d Demand, prefer bool) (regions []Region) {
	c, narrowest := d.Constraint, d.Constraint.Required
	if prefer {
		narrowest = max(narrowest, c.Preferred)
	}
	if narrowest == 0 {
		return []Region{{}}
	}
	all, need := m.domainTree(d, narrowest), d.need()
	all.sort(need.slots + d.elasticSlots())
	joins := slices.ContainsFunc(all.below(max(1, c.Required)), func(o *domain) bool { return o.home })
	for depth := narrowest; depth >= c.Required; depth-- {
		for _, o := range all.below(depth) {
			if !o.holds(need) || joins && !o.home {
				continue
			}
			if depth < narrowest {
				if keys := fewest(o.below(narrowest-depth), need); keys != nil {
					regions = append(regions, Region{narrowest, keys})
				}
			}
			regions = append(regions, Region{depth, map[string]bool{o.key: true}})
		}
	}
	return regions
}

// sort orders the domains below one. Those that also hold the pods which follow come before fuller ones: with a
// required level, these pods cannot go elsewhere.
func (d *domain) sort(wanted int) {
	slices.SortFunc(d.children, func(a, b *domain) int {
		return cmp.Or(cmp.Compare(min(b.slots, wanted), min(a.slots, wanted)), cmp.Compare(a.slots, b.slots),
			a.resources.Compare(b.resources), cmp.Compare(a.key, b.key))
	})
	for _, child := range d.children {
		child.sort(wanted)
	}
}

// fewest returns the keys of as few domains as hold a demand, nil if all of them do not.
func fewest(domains []*domain, need amount) map[string]bool {
	keys, sum := map[string]bool{}, amount{}
	for _, d := range domains {
		if d.home {
			keys[d.key], sum = true, sum.plus(d.amount)
		}
	}
	domains = slices.DeleteFunc(domains, func(d *domain) bool { return d.home })
	slices.SortStableFunc(domains, func(a, b *domain) int { return cmp.Compare(b.slots, a.slots) })
	for k := 0; k < len(domains) && !sum.holds(need); k++ {
		next := domains[k]
		for _, d := range domains[k+1:] { // the last one is the fullest that is enough
			if d.slots < next.slots && sum.plus(d.amount).holds(need) {
				next = d
			}
		}
		keys[next.key], sum = true, sum.plus(next.amount)
	}
	if !sum.holds(need) {
		return nil
	}
	return keys
}

// domainTree returns the domain of all nodes, with the others below it down to a depth.
func (m *Model) domainTree(d Demand, depth int) *domain {
	all, byKey := &domain{}, map[string]*domain{}
	visit := func(keys []string, room amount, home bool) {
		parent := all
		all.amount, all.home = all.plus(room), all.home || home
		for _, key := range keys[:min(len(keys), depth)] {
			o := byKey[key]
			if o == nil {
				o = &domain{key: key}
				byKey[key], parent.children = o, append(parent.children, o)
			}
			o.amount, o.home, parent = o.plus(room), o.home || home, o
		}
	}
	for _, b := range m.sorted {
		for n := range b.nodes.From(0) {
			if room, open := m.roomOn(n, &d); open {
				visit(m.domainsOf(n, d.Constraint.Levels), room, false)
			}
		}
	}
	for _, n := range m.nodesOf(d.Pods[0].Gang, d.Constraint) {
		visit(m.keysOf(n, d.Constraint.Levels), amount{}, true)
	}
	return all
}

// roomOn returns the capacity of a node for a demand, and whether its pods may use the node at all.
func (m *Model) roomOn(n *Node, d *Demand) (room amount, open bool) {
	s, largest := &d.Search, d.Pods[0]
	if n.Availability > s.UpTo || s.Accept != nil && !s.Accept(n) || m.isOutside(largest, n) {
		return room, false
	}
	switch {
	case d.Room != nil:
		room.resources = d.Room(n)
	case s.UpTo == Free:
		room.resources = n.free
	default:
		room.resources = n.FreeSoon()
	}
	room.resources = room.resources.Max(snapshot.Resources{})
	request, slots := largest.RequestOn(n.Node), int64(n.MaxPods)
	for r := range snapshot.NumDimensions {
		if r.Of(request) > 0 {
			slots = min(slots, r.Of(room.resources)/r.Of(request))
		}
	}
	if slots > 0 && !m.Excludes(largest, n, s) && m.Suits(largest, n.Node) {
		room.slots = int(slots)
	}
	return room, true
}

// need returns the least that holds the pods.
func (d *Demand) need() (need amount) {
	for _, p := range d.Pods {
		if isLike(p, d.Pods[0]) {
			need.slots++
		}
		if p.Sharing.Memory == 0 { // otherwise its request depends on the node
			need.resources = need.resources.Add(p.Request)
		}
	}
	return need
}

// elasticSlots counts the elastic pods of the subgroup that are like the largest pod.
func (d *Demand) elasticSlots() (n int) {
	if d.Search.Gang == nil {
		return 0
	}
	for _, u := range d.Search.Gang.Elastic {
		if p := u.Pods[0]; !u.Opportunistic && p.Request == d.Pods[0].Request && d.Constraint.Covers(p) {
			n += len(u.Pods)
		}
	}
	return n
}

func isLike(a, b *snapshot.Pod) bool { return a.Class == b.Class && a.Request == b.Request }

// nodesOf returns the nodes on which the pods of a subgroup run or are placed.
func (m *Model) nodesOf(id snapshot.GangID, c *snapshot.TopologyConstraint) (nodes []*snapshot.Node) {
	changed := map[*snapshot.Pod]bool{}
	for _, change := range slices.Backward(m.Changes) {
		p := change.Pod
		if p.Gang != id || changed[p] {
			continue
		}
		changed[p] = true
		if change.Node != nil && c.Covers(p) {
			nodes = append(nodes, change.Node)
		}
	}
	g := m.snapshot.Gang(id)
	if g == nil {
		return nodes
	}
	for _, p := range g.Members {
		if n := m.snapshot.Node(p.Node); n != nil && !p.Terminating && !changed[p] && c.Covers(p) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

package placement

import (
	"cmp"
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// demand is a set of pods that have to be placed within a constraint. The largest pod comes first.
type demand struct {
	constraint *snapshot.TopologyConstraint
	pods       []*snapshot.Pod
}

// region is the set of nodes that the pods of a constraint are confined to. It consists of one or more domains of the same level.
type region struct {
	constraint *snapshot.TopologyConstraint
	depth      int      // This is the number of levels down to the domains. With 0, the region has all nodes.
	keys       []string // These are the sorted keys of the domains.

	// isFallback is true if nodes are bought in the region only if the earlier ones fail. Either it cannot cost less, or the gang could
	// grow further in an earlier one, for which a lower price does not make up.
	isFallback bool
}

// anywhere is the list of regions that confines nothing. It must not be changed.
var anywhere = []region{{}}

// regionsFor returns the regions that may hold a demand, in the order in which to try them.
func (p *placer) regionsFor(d demand) []region {
	if d.constraint.OnlyGPUPods {
		return p.gpuRegions(d)
	}
	return p.topologyRegions(d)
}

// Excludes reports whether a pod is kept off a node, which may not exist yet, by the regions that a search has chosen.
func (m *Model) Excludes(p *snapshot.Pod, n *Node, s *Search) bool {
	return m.excluding(p, n, s) != nil
}

// excluding returns the first region that keeps a pod off a node, or nil if there is none.
func (m *Model) excluding(p *snapshot.Pod, n *Node, s *Search) *region {
	for k := range s.regions {
		switch r := &s.regions[k]; {
		case r.depth == 0:
		case r.constraint.OnlyGPUPods:
			if r.excludesGPUPod(p, n.Node) {
				return r
			}
		default:
			keys := m.domainsOf(n, r.constraint.Levels)
			if len(keys) < r.depth {
				return r
			}
			if _, found := slices.BinarySearch(r.keys, keys[r.depth-1]); !found {
				return r
			}
		}
	}
	return nil
}

// HasTopology reports whether the search is confined to a region that may tell the nodes of one bucket apart.
func (s *Search) HasTopology() bool {
	return len(s.regions) > 0 && slices.ContainsFunc(s.regions, func(r region) bool { return r.depth > 0 && !r.constraint.OnlyGPUPods })
}

// excludesBucket reports whether a pod is kept off all nodes that have the zone, the instance type and the GPU model of a node.
func (s *Search) excludesBucket(p *snapshot.Pod, n *Node) bool {
	for k := range s.regions {
		if r := &s.regions[k]; r.depth > 0 && r.constraint.OnlyGPUPods && r.excludesGPUPod(p, n.Node) {
			return true
		}
	}
	return false
}

func (r *region) excludesGPUPod(p *snapshot.Pod, n *snapshot.Node) bool {
	key, isKnown := gpuDomainOf(n, r.constraint)
	return r.constraint.Covers(p) && isKnown && key != r.keys[0]
}

// gpuDomainOf returns the domain of a node for a constraint of GPU pods. A node whose zone or model is unknown may be in any.
func gpuDomainOf(n *snapshot.Node, c *snapshot.TopologyConstraint) (key string, isKnown bool) {
	switch {
	case c == snapshot.OneInstanceType:
		return n.InstanceType(), true
	case c.IsOneModel:
		return n.GPUModel, n.GPUModel != ""
	}
	return n.Zone, n.Zone != ""
}

// gpuDomain summarizes the nodes of one zone, instance type or GPU model. The nodes are counted bucket by bucket, because nearly every gang
// prefers a single zone, and choosing that zone must be fast.
type gpuDomain struct {
	key          string
	free, unpaid int64 // These are thousandths of GPUs. The unpaid ones are on nodes that could be terminated.
	forGrowth    int64 // These could be bought for the pods that the gang may get later.
	canGrow      bool
	modelPrice   snapshot.Dollars // This is for the cheapest model with free GPUs.
}

// gpuRegions returns the zones or instance types to try for the GPU pods of a demand. A gang that already has GPU pods gets their zone
// or instance type. If the constraint is only a preference, the last region allows all nodes.
func (p *placer) gpuRegions(d demand) (regions []region) {
	c := d.constraint
	// A preference is a reason to buy other nodes, but not to evict more. Victims that go before anything is bought lose no work.
	buyer := slices.IndexFunc(p.search.Suppliers, func(s Supplier) bool { return len(s.Prospects()) > 0 })
	isBuying, evictsLast := buyer >= 0, buyer < len(p.search.Suppliers)-1
	if c.Required == 0 && evictsLast {
		return anywhere
	}
	if home := p.gpuHome(p.gang, c, d.pods); home != nil {
		regions = append(regions, region{constraint: c, depth: 1, keys: home})
	} else {
		regions = p.newGPURegions(d, isBuying)
	}
	switch {
	case len(regions) == 0:
		return anywhere
	case c.Required == 0:
		return append(regions, region{isFallback: regions[len(regions)-1].isFallback})
	}
	return regions
}

// newGPURegions returns the regions for a gang that has no GPU pods yet. Domains in which the gang can grow come first, then domains
// whose nodes are paid for anyway, then those that have its image, and then the fullest, so that large domains stay free for large gangs.
func (p *placer) newGPURegions(d demand, isBuying bool) (regions []region) {
	c, need, later := d.constraint, int64(0), growth{}
	for _, pod := range d.pods {
		if c.Covers(pod) {
			need += leastGPUs(pod)
		}
	}
	if c.Required > 0 && !c.IsOneModel { // Elastic pods may mix.
		later = growthOf(p.gang, d)
	}
	domains := p.gpuDomains(c, later)
	if len(domains) == 1 && c.Required == 0 {
		return nil
	}
	warm := p.countWithImage(d.pods[0], c)
	room := func(o gpuDomain) int64 { return min(o.free+o.forGrowth, need+later.gpus()) }
	slices.SortStableFunc(domains, func(a, b gpuDomain) int {
		return cmp.Or(cmp.Compare(room(b), room(a)), cmp.Compare(min(b.free, need), min(a.free, need)),
			cmp.Compare(min(b.free-b.unpaid, need), min(a.free-a.unpaid, need)),
			cmp.Compare(min(warm[b.key], need), min(warm[a.key], need)), cmp.Compare(a.free, b.free),
			compareModelPrices(a.modelPrice, b.modelPrice))
	})
	areEqual := len(domains) > 1 && c != snapshot.OneInstanceType && !c.IsOneModel && p.onlyBuysInEqualZones()
	for k, o := range domains {
		if o.free >= need || o.canGrow || c.Required > 0 {
			isCramped := isBuying && later.count > 0 && room(o) < room(domains[0])
			addsNothing := areEqual && k > 0 && o.free == 0 && domains[0].canGrow
			regions = append(regions, region{c, 1, []string{o.key}, isCramped || addsNothing})
		}
	}
	return regions
}

// onlyBuysInEqualZones reports whether zones differ for the search only by their free GPUs.
func (p *placer) onlyBuysInEqualZones() bool {
	onlyBuys := len(p.search.Suppliers) == 1 && p.search.HasEqualZones != nil
	return onlyBuys && p.gang.Topology == nil && !p.DependsOnOthers(p.pods...) && p.search.HasEqualZones()
}

// gpuDomains returns the zones or instance types. The ones in which suppliers can add nodes come first, in the suppliers' order, and
// the others follow by name.
func (p *placer) gpuDomains(c *snapshot.TopologyConstraint, later growth) (domains []gpuDomain) {
	add := func(n *snapshot.Node) *gpuDomain {
		key, isKnown := gpuDomainOf(n, c)
		if (!isKnown && c.Required == 0) || n.Allocatable.MilliGPU == 0 {
			return &gpuDomain{}
		}
		k := slices.IndexFunc(domains, func(o gpuDomain) bool { return o.key == key })
		if k < 0 {
			k, domains = len(domains), append(domains, gpuDomain{key: key})
		}
		return &domains[k]
	}
	for _, s := range p.search.Suppliers {
		for _, prospect := range s.Prospects() {
			add(prospect.Template).canGrow = true
		}
	}
	growing := len(domains)
	for _, b := range p.sorted {
		if b.availability <= p.search.UpTo && b.nodes.Len() > 0 {
			o := add(b.nodes.At(0).Node)
			if o.free += b.freeGPUs; b.isBilled {
				o.unpaid += b.freeGPUs
			}
			if b.freeGPUs > 0 {
				o.modelPrice = cheaperModel(o.modelPrice, b.nodes.At(0).GPUModelPrice)
			}
		}
	}
	for _, g := range p.poolsFor(later) {
		add(g.Template).forGrowth += g.Template.Allocatable.MilliGPU * int64(moreNodes(g))
	}
	slices.SortFunc(domains[growing:], func(a, b gpuDomain) int { return cmp.Compare(a.key, b.key) })
	return domains
}

// gpuHome returns the zone or instance type of a gang's GPU pods, ignoring the pods that are being placed. It returns nil if there are
// no other GPU pods. If the pods are spread over several domains, the pod that was placed last decides.
func (m *Model) gpuHome(g *snapshot.Gang, c *snapshot.TopologyConstraint, placing []*snapshot.Pod) []string {
	for n := range m.nodesOf(g, c, placing) {
		if key, isKnown := gpuDomainOf(n, c); isKnown {
			return []string{key}
		}
	}
	return nil
}

// Zones returns the zones in which the GPU pods of a gang run or are placed.
func (m *Model) Zones(g *snapshot.Gang) (zones []string) {
	for n := range m.nodesOf(g, snapshot.OneZone, nil) {
		if n.Zone != "" && !slices.Contains(zones, n.Zone) {
			zones = append(zones, n.Zone)
		}
	}
	return zones
}

// nodesOf yields the nodes on which the pods of a constraint are placed or run, apart from some pods that are being
// placed. The gang may be nil.
func (m *Model) nodesOf(g *snapshot.Gang, c *snapshot.TopologyConstraint, placing []*snapshot.Pod) iter.Seq[*snapshot.Node] {
	return func(yield func(*snapshot.Node) bool) {
		if g == nil {
			return
		}
		hasLeft := map[*snapshot.Pod]bool{}
		for _, p := range placing {
			if p.Node != "" { // It is being moved.
				hasLeft[p] = true
			}
		}
		for _, k := range slices.Backward(m.placements[g.ID]) {
			change := &m.Changes[k]
			if change.Node != nil && !hasLeft[change.Pod] && c.Covers(change.Pod) && !yield(change.Node) {
				return
			}
			if change.Node == nil || change.Pod.Node != "" { // Only then can the pod have had another node before.
				hasLeft[change.Pod] = true
			}
		}
		for _, p := range g.Members {
			if p.Node == "" || p.Terminating || hasLeft[p] || !c.Covers(p) || m.isEvicted(p) {
				continue
			}
			if n := m.snapshot.Node(p.Node); n != nil && !yield(n) {
				return
			}
		}
	}
}

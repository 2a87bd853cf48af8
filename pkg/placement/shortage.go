package placement

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// DomainShortage explains why pods that fit the nodes do not fit into a single domain.
type DomainShortage struct {
	Constraint *snapshot.TopologyConstraint
	Pods       int // This is how many pods the constraint covers.
	Need       int // This is how many of them are like the largest one. The other numbers count such pods.

	Best    string // This is the domain with the most room. It is empty if no node has the labels.
	Joins   bool   // Pods of the subgroup are in Best, so there is no choice.
	Room    int    // This is the room in Best.
	Largest int    // This is the room of the largest domain that the pods may choose, if nothing ran there.
}

// Explain returns why Place did not place some pods. It changes nothing. If the pods do not fit even without their topology, it
// diagnoses the first pod that gets no node, in the zone and on the instance type where the most pods fit.
func (m *Model) Explain(pods []*snapshot.Pod, s Search) (why *Diagnosis, err error) {
	defer func() {
		if why != nil {
			why.Version = m.version
		}
	}()
	p := m.newPlacer(pods, s)
	p.explains = true
	required := slices.DeleteFunc(p.gpuConstraints(), func(c *snapshot.TopologyConstraint) bool { return c.Required == 0 })
	why = p.explainWithin(required)
	if why != nil || p.err != nil {
		return why, p.err
	}
	checkpoint := m.journal.Checkpoint()
	p.attempt()
	m.journal.Rollback(checkpoint)
	if p.unmet == nil { // They fit in one order, but not in the order of their subgroups.
		obstacle := Obstacle{Kind: Full, Resource: snapshot.NumDimensions, Rule: Rule{Kind: SubgroupsConflict}, Nodes: len(m.ByName)}
		return &Diagnosis{Pod: pods[0], Obstacles: []Obstacle{obstacle}}, p.err
	}
	return p.explainShortage(*p.unmet), p.err
}

// explainWithin tries the regions of the given constraints, and returns the diagnosis for the regions in which the most pods fit. It
// returns nil if all pods fit somewhere.
func (p *placer) explainWithin(constraints []*snapshot.TopologyConstraint) (nearest *Diagnosis) {
	if len(constraints) == 0 {
		defer p.journal.Rollback(p.journal.Checkpoint())
		placed := p.placeInOrder(p.pods)
		if placed == len(p.pods) || p.err != nil {
			return nil
		}
		why, err := p.Diagnose(p.pods[placed], p.search)
		if !p.fail(err) {
			why.Placed = placed
		}
		return why
	}
	outer := p.search.regions
	defer func() { p.search.regions = outer }()
	for _, r := range p.gpuRegions(demand{constraints[0], p.pods}) {
		p.search.regions = append(p.search.regions[:len(outer)], r)
		why := p.explainWithin(constraints[1:])
		if why == nil {
			return nil
		}
		if nearest == nil || why.Placed > nearest.Placed {
			nearest = why
		}
	}
	return nearest
}

// explainShortage describes the domain of the required level that comes nearest to holding a demand.
func (p *placer) explainShortage(d demand) *Diagnosis {
	c := d.constraint
	shortage := &DomainShortage{Constraint: c, Pods: len(d.pods), Need: d.need().slots}
	domains := p.domainTree(d, c.Required, growth{}).below(c.Required)
	if shortage.Joins = slices.ContainsFunc(domains, func(o *domain) bool { return o.isHome }); shortage.Joins {
		domains = slices.DeleteFunc(domains, func(o *domain) bool { return !o.isHome })
	}
	slices.SortFunc(domains, func(a, b *domain) int {
		return cmp.Or(cmp.Compare(b.free.slots, a.free.slots), cmp.Compare(a.key, b.key))
	})
	for _, o := range slices.Backward(domains) {
		shortage.Best, shortage.Room, shortage.Largest = o.name(), o.free.slots, max(shortage.Largest, o.whenEmpty)
	}
	obstacle := Obstacle{Kind: Full, Resource: snapshot.NumDimensions}
	if shortage.Largest < shortage.Need {
		obstacle.Kind = Mismatch
	}
	return &Diagnosis{Pod: d.pods[0], Obstacles: []Obstacle{obstacle}, Domain: shortage}
}

// HomeDomain returns the name of the required domain that a subgroup's pods are in, or "" if none of them has a node.
func (m *Model) HomeDomain(g *snapshot.Gang, c *snapshot.TopologyConstraint) string {
	for n := range m.nodesOf(g, c, nil) {
		if value := labelOf(n, c.RequiredLabel()); value != "" {
			return value
		}
	}
	return ""
}

// atHome confines a search to the zone, the instance type and the GPU model that the pod's gang is required to stay in.
func (m *Model) atHome(p *snapshot.Pod, s Search) Search {
	if g := m.gangOf(p, &s); g != nil {
		for _, c := range append(g.GPUConstraints(), m.modelConstraints(g, []*snapshot.Pod{p})...) {
			if keys := m.gpuHome(g, c, nil); c.Required > 0 && len(keys) > 0 {
				s.regions = append(s.regions, region{constraint: c, depth: 1, keys: keys})
			}
		}
	}
	return s
}

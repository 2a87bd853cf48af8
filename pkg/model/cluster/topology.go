package cluster

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file places pods that have topology constraints. PlaceAll does so by itself, so that no placement breaks one.

// Confine keeps the pods of a constraint in a region until Release, or until the journal is rolled back. While the
// root of their constraints is confined, PlaceAll chooses no regions for them.
func (m *Model) Confine(c *snapshot.TopologyConstraint, r Region) {
	if m.regions == nil {
		m.regions = map[*snapshot.TopologyConstraint]Region{}
	}
	m.regions[c] = r
	m.journal.Record(func() { delete(m.regions, c) })
}

// Release ends all confinements of some pods.
func (m *Model) Release(pods []*snapshot.Pod) {
	for _, p := range pods {
		for c := p.Topology; c != nil; c = c.Parent {
			delete(m.regions, c)
		}
	}
}

// Excludes reports whether a pod is kept off a node by its zone, its instance type or its topology domain.
func (m *Model) Excludes(p *snapshot.Pod, n *Node, s *Search) bool {
	return !s.inZone(p, n.Zone) || m.Confined.Gang != "" && m.Confined.excludes(p, n) || m.isOutside(p, n)
}

// isOutside reports whether a pod is confined to a region that a node is not in.
func (m *Model) isOutside(p *snapshot.Pod, n *Node) bool {
	for c := p.Topology; c != nil; c = c.Parent {
		r := m.regions[c]
		if r.depth == 0 {
			continue
		}
		if keys := m.domainsOf(n, c.Levels); len(keys) < r.depth || !r.keys[keys[r.depth-1]] {
			return true
		}
	}
	return false
}

func (m *Model) isConfined(p *snapshot.Pod) bool {
	_, confined := m.regions[p.Topology.Root()]
	return confined
}

// Split returns the demands of the subgroups directly below a constraint, the largest first, and the pods that are in
// none of them.
func (d Demand) Split() (subgroups []Demand, rest []*snapshot.Pod) {
	index := map[*snapshot.TopologyConstraint]int{}
	for _, p := range d.Pods {
		c := p.Topology
		if c == d.Constraint {
			rest = append(rest, p)
			continue
		}
		for c.Parent != d.Constraint {
			c = c.Parent
		}
		k, known := index[c]
		if !known {
			k = len(subgroups)
			index[c], subgroups = k, append(subgroups, Demand{Constraint: c, Search: d.Search, Room: d.Room})
		}
		subgroups[k].Pods = append(subgroups[k].Pods, p)
	}
	slices.SortStableFunc(subgroups, func(a, b Demand) int { return gang.Sum(b.Pods).Compare(gang.Sum(a.Pods)) })
	return subgroups, rest
}

// placeInDomains places all pods within their constraints, or none. It returns the demand for which there is no
// domain, nil if the pods are placed.
func (m *Model) placeInDomains(pods []*snapshot.Pod, s Search) (*Demand, error) {
	defer m.Release(pods)
	all := Demand{Constraint: pods[0].Topology.Root(), Pods: pods, Search: s}
	unmet, err := m.placeDemand(all, true)
	if unmet != nil && err == nil &&
		slices.ContainsFunc(pods, func(p *snapshot.Pod) bool { return p.Topology.Parent != nil }) {
		return m.placeDemand(all, false) // what one subgroup prefers may be what another one requires
	}
	return unmet, err
}

// placeDemand places pods in the first region in which they fit. It returns the innermost demand with a required level
// that failed, otherwise its own, and changes nothing then.
func (m *Model) placeDemand(d Demand, prefer bool) (unmet *Demand, err error) {
	for _, region := range m.Regions(d, prefer) {
		checkpoint := m.journal.Checkpoint()
		m.Confine(d.Constraint, region)
		failed, err := m.placeParts(d, prefer)
		if failed == nil {
			return nil, nil
		}
		m.journal.Rollback(checkpoint)
		if err != nil {
			return failed, err
		}
		if failed.Constraint.Required > 0 {
			unmet = cmp.Or(unmet, failed)
		}
	}
	return cmp.Or(unmet, &d), nil
}

// placeParts places the subgroups of a confined demand, and then its other pods.
func (m *Model) placeParts(d Demand, prefer bool) (*Demand, error) {
	subgroups, rest := d.Split()
	for _, sub := range subgroups {
		if unmet, err := m.placeDemand(sub, prefer); unmet != nil {
			return unmet, err
		}
	}
	if unplaced, err := m.PlaceAll(rest, d.Search); unplaced != nil {
		return &d, err
	}
	return nil, nil
}

// DomainShortage is why pods that fit the nodes do not fit one domain.
type DomainShortage struct {
	Constraint *snapshot.TopologyConstraint
	Pods       int // that it covers
	Need       int // of them are like the largest one; the other numbers count such pods

	Best    string // the domain with the most room; "": no node has the labels
	Joins   bool   // pods of the subgroup are there, so that there is no choice
	Room    int    // in Best
	Largest int    // the most room in any domain, or in Best if the pods join others, when nothing runs there
}

// DiagnoseDomains returns why pods that fit the nodes do not do so within their constraints. It changes nothing.
func (m *Model) DiagnoseDomains(pods []*snapshot.Pod, s Search) (*Diagnosis, error) {
	checkpoint := m.journal.Checkpoint()
	d, err := m.placeInDomains(pods, s)
	m.journal.Rollback(checkpoint)
	if err != nil {
		return nil, err
	}
	if d == nil || d.Constraint.Required == 0 { // they fit in one order, and not in that of their subgroups
		rule := Rule{Kind: SubgroupsConflict}
		obstacle := Obstacle{Kind: Full, Resource: snapshot.NumDimensions, Rule: rule, Nodes: len(m.ByName)}
		return &Diagnosis{Pod: pods[0], Obstacles: []Obstacle{obstacle}}, nil
	}
	shortage := &DomainShortage{Constraint: d.Constraint, Pods: len(d.Pods), Need: d.need().slots}
	if best := m.roomiest(*d); best != nil {
		shortage.Best, shortage.Joins, shortage.Room = best.name(), best.home, best.slots
		d.Room = func(n *Node) snapshot.Resources { return n.Allocatable }
		shortage.Largest = m.roomiest(*d).slots
	}
	obstacle := Obstacle{Kind: Full, Resource: snapshot.NumDimensions}
	if shortage.Largest < shortage.Need {
		obstacle.Kind = Mismatch
	}
	return &Diagnosis{Pod: d.Pods[0], Obstacles: []Obstacle{obstacle}, Domain: shortage}, nil
}

// roomiest returns the domain of the required level that comes nearest to holding a demand, nil if there is none.
func (m *Model) roomiest(d Demand) *domain {
	all := m.domainTree(d, d.Constraint.Required).below(d.Constraint.Required)
	if homes := slices.DeleteFunc(slices.Clone(all), func(o *domain) bool { return !o.home }); len(homes) > 0 {
		all = homes
	}
	if len(all) == 0 {
		return nil
	}
	return slices.MinFunc(all, func(a, b *domain) int {
		return cmp.Or(cmp.Compare(b.slots, a.slots), cmp.Compare(a.key, b.key))
	})
}

// HomeDomain returns the name of the required domain in which the pods of a subgroup are, "" if there are none.
func (m *Model) HomeDomain(id snapshot.GangID, c *snapshot.TopologyConstraint) string {
	for _, n := range m.nodesOf(id, c) {
		if value := labelOf(n, c.RequiredLabel()); value != "" {
			return value
		}
	}
	return ""
}

package snapshot

import "slices"

// TopologyConstraint keeps the pods of a gang, or of one of its subgroups, close to each other. The constraints of a
// gang form a tree, and a subgroup is placed within the domain of its parent. A domain is the nodes whose labels are
// equal from the widest level down to some level.
type TopologyConstraint struct {
	Subgroup string              // unique within the gang; "" for the whole gang
	Parent   *TopologyConstraint // nil for the whole gang

	// As the workload names them.
	Topology       string
	RequiredLevel  string
	PreferredLevel string

	Levels    []string // node labels of the Topology, the widest first
	Required  int      // how many of Levels must be equal for the nodes of all pods
	Preferred int      // how many of Levels should be
}

// Root returns the constraint of the whole gang.
func (c *TopologyConstraint) Root() *TopologyConstraint {
	for c.Parent != nil {
		c = c.Parent
	}
	return c
}

// Covers reports whether the constraint applies to a pod of its gang.
func (c *TopologyConstraint) Covers(p *Pod) bool {
	for o := p.Topology; o != nil; o = o.Parent {
		if o.Subgroup == c.Subgroup {
			return true
		}
	}
	return false
}

// RequiredLabel returns the node label of the required level, "" if there is none.
func (c *TopologyConstraint) RequiredLabel() string {
	if c.Required == 0 {
		return ""
	}
	return c.Levels[c.Required-1]
}

// Requirement returns the innermost constraint of a pod that has a required level, nil if none has.
func (p *Pod) Requirement() *TopologyConstraint {
	c := p.Topology
	for c != nil && c.Required == 0 {
		c = c.Parent
	}
	return c
}

// RequireDomain reports whether a level is required for any of some pods.
func RequireDomain(pods []*Pod) bool {
	return slices.ContainsFunc(pods, func(p *Pod) bool { return p.Requirement() != nil })
}

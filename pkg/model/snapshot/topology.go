package snapshot

import corev1 "k8s.io/api/core/v1"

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

	// OnlyGPUPods is true for a constraint outside of the tree, which covers all pods of the gang that request GPUs.
	OnlyGPUPods bool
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
	if c.OnlyGPUPods {
		return p.Request.MilliGPU > 0
	}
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

// DependsOnOthers reports whether other pods decide if a pod can run on a node that has enough CPU, memory and GPUs.
func (p *Pod) DependsOnOthers() bool { return p.NeedsPerNodeCheck || len(p.Claims) > 0 }

// The constraints for the GPU pods of a gang. They need no Topology, and they apply beside the tree of the gang.
var (
	OneZone           = &TopologyConstraint{Levels: []string{corev1.LabelTopologyZone}, Required: 1, OnlyGPUPods: true}
	PreferablyOneZone = &TopologyConstraint{Levels: []string{corev1.LabelTopologyZone}, Preferred: 1, OnlyGPUPods: true}
	OneInstanceType   = &TopologyConstraint{Levels: []string{corev1.LabelInstanceTypeStable}, Required: 1, OnlyGPUPods: true}
)

// GPUConstraints returns the constraints for the GPU pods of the gang. One zone is preferred by default, unless the
// gang has a topology of its own.
func (g *Gang) GPUConstraints() (constraints []*TopologyConstraint) {
	if g.EqualNodes {
		constraints = append(constraints, OneInstanceType)
	}
	switch {
	case g.SingleZone:
		return append(constraints, OneZone)
	case g.Topology == nil:
		return append(constraints, PreferablyOneZone)
	}
	return constraints
}

// RequiresDomain reports whether the place of some pods of the gang restricts where the others can run.
func (g *Gang) RequiresDomain() bool {
	return g.SingleZone || g.EqualNodes || g.Topology != nil
}

// AffinityLabels returns the node labels whose values a pod must share with some other pods.
func (p *Pod) AffinityLabels() (labels []string) {
	if p.Object == nil || p.Object.Spec.Affinity == nil || p.Object.Spec.Affinity.PodAffinity == nil {
		return nil
	}
	for _, term := range p.Object.Spec.Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution {
		labels = append(labels, term.TopologyKey)
	}
	return labels
}

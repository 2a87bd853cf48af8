package snapshot

import corev1 "k8s.io/api/core/v1"

// TopologyConstraint keeps the pods of a gang, or of one of its subgroups, close to each other. The constraints of a gang form a tree, and
// a subgroup is placed within the domain of its parent. A domain is a set of nodes that have the same labels from the widest level down to
// a given level.
type TopologyConstraint struct {
	Subgroup string              // Subgroup is unique within the gang. It is empty for the constraint of the whole gang.
	Parent   *TopologyConstraint // Parent is nil for the constraint of the whole gang.

	// Topology, RequiredLevel and PreferredLevel are the names that the workload uses.
	Topology       string
	RequiredLevel  string
	PreferredLevel string

	Levels    []string // Levels lists the node labels of the Topology, starting with the widest.
	Required  int      // Required is how many of the Levels must be equal on the nodes of all pods.
	Preferred int      // Preferred is how many of the Levels should be equal if possible.

	// OnlyGPUPods is true for a constraint outside of the tree, which covers the pods of the gang that request GPUs.
	OnlyGPUPods bool
	// IsOneModel is true if the constraint keeps the GPU pods of its Subgroup on one GPU model.
	IsOneModel bool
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
		return p.Request.MilliGPU > 0 && (!c.IsOneModel || c.Subgroup == "" || p.Group == c.Subgroup)
	}
	for o := p.Topology; o != nil; o = o.Parent {
		if o.Subgroup == c.Subgroup {
			return true
		}
	}
	return false
}

// RequiredLabel returns the node label of the required level, or "" if there is none.
func (c *TopologyConstraint) RequiredLabel() string {
	if c.Required == 0 {
		return ""
	}
	return c.Levels[c.Required-1]
}

// Requirement returns the pod's innermost constraint that has a required level, or nil if there is none.
func (p *Pod) Requirement() *TopologyConstraint {
	c := p.Topology
	for c != nil && c.Required == 0 {
		c = c.Parent
	}
	return c
}

// These constraints cover the GPU pods of a gang. They need no Topology object, and apply in addition to the gang's tree of constraints.
var (
	OneZone           = &TopologyConstraint{Levels: []string{corev1.LabelTopologyZone}, Required: 1, OnlyGPUPods: true}
	PreferablyOneZone = &TopologyConstraint{Levels: []string{corev1.LabelTopologyZone}, Preferred: 1, OnlyGPUPods: true}
	OneInstanceType   = &TopologyConstraint{Levels: []string{corev1.LabelInstanceTypeStable}, Required: 1, OnlyGPUPods: true}
)

// OneModelFor returns the constraint that keeps the pods of a subgroup on one GPU model. An empty name stands for the whole gang.
func OneModelFor(subgroup string) *TopologyConstraint {
	return &TopologyConstraint{Subgroup: subgroup, Levels: []string{"GPU model"}, Required: 1, OnlyGPUPods: true, IsOneModel: true}
}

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

// RequiresDomain reports whether the placement of some of the gang's pods restricts where the others can run.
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

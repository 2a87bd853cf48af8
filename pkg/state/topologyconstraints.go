package state

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// topologyOf returns the constraint in the annotations of an owner or a pod template, or nil if there is none. For an owner, subgroup is
// "".
func topologyOf(subgroup string, annotations map[string]string) *snapshot.TopologyConstraint {
	name := annotations[v1alpha1.TopologyAnnotation]
	required := annotations[v1alpha1.TopologyRequiredAnnotation]
	preferred := annotations[v1alpha1.TopologyPreferredAnnotation]
	if name == "" && required == "" && preferred == "" {
		return nil
	}
	return &snapshot.TopologyConstraint{
		Subgroup:       subgroup,
		Topology:       name,
		RequiredLevel:  required,
		PreferredLevel: preferred,
	}
}

// setTopology completes the constraints that have been set on a gang so far, and adds the constraints from its pod templates. Afterwards,
// either no pod has a constraint, or every pod has one and all lead up to the same root. The pods of a subgroup share one constraint.
func (b *gangBuilder) setTopology(g *snapshot.Gang) {
	constrained := g.Topology != nil
	for p := range podsAndTemplates(g) {
		if p.Topology == nil && p.Object != nil {
			p.Topology = topologyOf(p.Group, p.Object.Annotations)
		}
		constrained = constrained || p.Topology != nil
	}
	if !constrained {
		return
	}
	tree := constraintTree{topologies: b.topologies.byName, bySubgroup: map[string]*snapshot.TopologyConstraint{}}
	tree.setRoot(g)
	for p := range podsAndTemplates(g) {
		if p.Group == ray.SubmitterGroup {
			p.Topology = g.Topology
		} else {
			p.Topology = tree.add(p.Topology)
		}
	}
	g.Invalid = cmp.Or(g.Invalid, tree.invalid)
	if len(tree.levels) > 0 {
		slices.Sort(tree.levels)
		sum := sha256.Sum256(fmt.Appendf(nil, "%s:%q", g.PodSetHash, tree.levels))
		g.PodSetHash = formatPodSetHash(sum, g.SingleZone)
		return
	}
	g.Topology = nil
	for p := range podsAndTemplates(g) {
		p.Topology = nil
	}
}

func podsAndTemplates(g *snapshot.Gang) iter.Seq[*snapshot.Pod] {
	return func(yield func(*snapshot.Pod) bool) {
		for _, p := range g.Members {
			if !yield(p) {
				return
			}
		}
		for k := range g.Groups {
			if p := g.Groups[k].Template; p != nil && !yield(p) {
				return
			}
			for _, p := range g.Groups[k].Expected {
				if !yield(p) {
					return
				}
			}
		}
	}
}

// constraintTree has the constraints of one gang.
type constraintTree struct {
	topologies map[string]topology
	top        *snapshot.TopologyConstraint // top is the constraint of the gang's owner.
	bySubgroup map[string]*snapshot.TopologyConstraint

	levels  []string // levels describes, as text for the hash, the constraints that have a level.
	invalid string   // invalid says what is wrong with the first invalid constraint.
}

// setRoot sets the constraint of the whole gang. The submitter of a RayJob is exempt from the owner's constraint, because it takes no part
// in the work and does not tolerate the taints of GPU nodes.
func (t *constraintTree) setRoot(g *snapshot.Gang) {
	top := *cmp.Or(g.Topology, &snapshot.TopologyConstraint{})
	t.top, g.Topology = &top, &top
	if g.Group(ray.SubmitterGroup) != nil {
		g.Topology = &snapshot.TopologyConstraint{}
		top.Subgroup, top.Parent = "RayCluster", g.Topology
	}
	t.resolve(t.top)
}

// add returns the completed constraint of a subgroup. If written is nil, it returns the owner's constraint.
func (t *constraintTree) add(written *snapshot.TopologyConstraint) *snapshot.TopologyConstraint {
	if written == nil {
		return t.top
	}
	if known := t.bySubgroup[written.Subgroup]; known != nil {
		return known
	}
	c := *written
	c.Parent = t.add(written.Parent)
	c.Topology = cmp.Or(c.Topology, c.Parent.Topology)
	t.resolve(&c)
	t.bySubgroup[c.Subgroup] = &c
	return &c
}

// resolve looks up the levels of a constraint, unless they are already set. Levels without a Topology are ignored, as in KAI Scheduler.
func (t *constraintTree) resolve(c *snapshot.TopologyConstraint) {
	if c.Levels == nil && c.Topology != "" && (c.RequiredLevel != "" || c.PreferredLevel != "") {
		found, exists := t.topologies[c.Topology]
		if !exists {
			t.invalid = cmp.Or(t.invalid, fmt.Sprintf("the Topology %q does not exist", c.Topology))
			return
		}
		c.Levels = found.labels
		c.Required, c.Preferred = t.depth(c, found, c.RequiredLevel), t.depth(c, found, c.PreferredLevel)
	}
	if c.Required > 0 || c.Preferred > 0 {
		t.levels = append(t.levels, fmt.Sprint(c.Subgroup, c.Levels, c.Required, c.Preferred))
	}
}

// depth returns the position, counted from 1, of the level with the given label or alias. It returns 0 if no level is given, and also if
// the level does not exist, which makes the tree invalid.
func (t *constraintTree) depth(c *snapshot.TopologyConstraint, in topology, level string) int {
	if level == "" {
		return 0
	}
	depth := 1 + max(slices.Index(in.labels, level), slices.Index(in.aliases, level))
	if depth == 0 {
		t.invalid = cmp.Or(t.invalid, fmt.Sprintf("the Topology %q has no level %q, only %s",
			c.Topology, level, strings.Join(in.labels, ", ")))
	}
	return depth
}

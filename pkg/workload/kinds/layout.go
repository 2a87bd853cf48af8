package kinds

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Layout is the gang that an object describes.
type Layout struct {
	Parts []Part
	// MinParts is how many of the top-level parts must start together.
	MinParts int

	// HasLeaders is true if the first part is a leader pod that owns the pods of the second part. Each leader has its own gang.
	HasLeaders bool
	// Gangs is the number of gangs that the object has.
	Gangs int

	// Restarts is true if the operator starts the whole workload again after a failure.
	Restarts bool

	// Labels and Annotations carry the settings from the spec of a PodGroup, in the form that other workloads use for them.
	Labels, Annotations map[string]string

	// Invalid says why the object does not describe a valid gang. It is empty if the object does.
	Invalid string

	partLabels []string

	// These fields are set only if the layout has leaders.
	sizeAnnotation string
	leaderExcluded bool // The leader belongs to no segment.
}

// Part is a role of a workload, or a subgroup of a PodGroup.
type Part struct {
	Name   string
	Parent string // It is empty if the part is directly below the gang.

	HasParts bool // The part is the parent of other parts, and has no pods of its own.
	MinParts int  // This is how many of its child parts must start together.

	Pods int // Pods is the number that the object asks for, or 0 if it does not say.
	Min  int // Min is the number of pods that must start together.

	// Elastic is true if the workload also works without any of these pods.
	Elastic bool

	// Stage says when the pods are created.
	Stage Stage

	// DependsOn names the parts that must be ready first. If it is empty and the stage is AfterReady, all earlier parts must be.
	DependsOn []string

	// Template is set only if some pods of the gang are created later than others, and the object has a valid template.
	Template *corev1.PodTemplateSpec

	exclusive      exclusive
	podsPerReplica int // It is 0 unless the part is divided into replicas of several pods.
	minPerReplica  int
	indexLabel     string
	levels         levels // They apply to the whole part, or to each replica if podsPerReplica is set.
	segments       segments
}

// levels is a topology constraint as users write it.
type levels struct{ topology, required, preferred string }

// segments divide the pods of a role by their index.
type segments struct {
	levels

	size  int // It is 0 if the role has no segments.
	first int // This is the lowest index that counts towards the size of the first segment.
}

func (s segments) name(role string, index int) string {
	return fmt.Sprintf("%s-segment-%d", role, max(0, index-s.first)/s.size)
}

// HasElasticSegments reports whether pods beyond the minimum form segments that each have to stay in one domain.
func (p *Part) HasElasticSegments() bool {
	return p.segments.size > 0 && p.segments.required != "" && p.podsPerReplica == 0 && p.Min < p.Pods
}

// ElasticSegment returns the name of the segment of a pod beyond the minimum, and how many such pods the segment has.
// The name is empty for other pods.
func (p *Part) ElasticSegment(labels map[string]string) (name string, pods int) {
	s, index := p.segments, p.Index(labels)
	if !p.HasElasticSegments() || index < p.Min {
		return "", 0
	}
	first := index / s.size * s.size
	return s.name(p.Name, index), min(first+s.size, p.Pods) - max(first, p.Min)
}

// Part returns the part with the given name, or nil if there is none.
func (l *Layout) Part(name string) *Part {
	if k := slices.IndexFunc(l.Parts, func(p Part) bool { return p.Name == name }); k >= 0 {
		return &l.Parts[k]
	}
	return nil
}

// PartName returns the name of the part that the labels of a pod put it in. The layout may lack that part.
func (l *Layout) PartName(labels map[string]string, isLeader bool) string {
	switch {
	case l.HasLeaders && !isLeader:
		return l.Parts[1].Name
	case l.HasLeaders, len(l.partLabels) == 0 && len(l.Parts) > 0:
		return l.Parts[0].Name
	}
	for _, key := range l.partLabels {
		if name := labels[key]; name != "" {
			return strings.ToLower(name)
		}
	}
	return ""
}

// Index returns the number of the replica that a pod belongs to, or 0 if its labels do not say.
func (p *Part) Index(labels map[string]string) int {
	index, _ := strconv.ParseUint(labels[p.indexLabel], 10, 31)
	return int(index)
}

// HasIndexes reports whether the pods of the part are numbered.
func (p *Part) HasIndexes() bool { return p.indexLabel != "" }

// MinPerReplica returns how many pods of each replica belong to the minimum.
func (p *Part) MinPerReplica() int { return cmp.Or(p.minPerReplica, p.Min) }

// Topology builds the topology constraint for a pod of a part, linked to the constraints of the parts above it. It returns nil if none
// of these parts has a constraint.
func (l *Layout) Topology(p *Part, labels map[string]string) *snapshot.TopologyConstraint {
	var parent *snapshot.TopologyConstraint
	if p.Parent != "" {
		parent = l.Topology(l.Part(p.Parent), nil)
	}
	name, index := p.Name, p.Index(labels)
	if p.podsPerReplica > 0 {
		name = fmt.Sprintf("%s-replica-%d", p.Name, index)
	}
	if l.HasLeaders {
		parent = p.exclusive.below(parent, "replica")
	} else {
		parent = p.exclusive.below(parent, name)
	}
	domain := parent
	parent = p.levels.below(parent, name)
	if s := p.segments; s.size > 0 && (s.required != "" || s.preferred != "") {
		role := p.Name
		if l.HasLeaders {
			role, parent = l.Parts[1].Name, domain // The leader and the first workers have to name the same subgroup.
		}
		return s.below(parent, s.name(role, index))
	}
	return parent
}

// below returns the constraint of a subgroup, or the parent constraint if the subgroup has none of its own.
func (l levels) below(parent *snapshot.TopologyConstraint, subgroup string) *snapshot.TopologyConstraint {
	if l == (levels{}) {
		return parent
	}
	return &snapshot.TopologyConstraint{
		Subgroup:       subgroup,
		Parent:         parent,
		Topology:       l.topology,
		RequiredLevel:  l.required,
		PreferredLevel: l.preferred,
	}
}

// Required returns the names of the parts that make up the minimum. Where the layout leaves a choice, the parts with the lowest rank
// are taken. rank is called only for parts that have pods of their own.
func (l *Layout) Required(rank func(*Part) int64) map[string]bool {
	children := map[string][]*Part{}
	for k := range l.Parts {
		children[l.Parts[k].Parent] = append(children[l.Parts[k].Parent], &l.Parts[k])
	}
	type choice struct {
		names []string
		rank  int64 // This is the highest rank among the chosen parts.
	}
	var choose func(parent string, n int) choice
	choose = func(parent string, n int) (all choice) {
		var choices []choice
		for _, p := range children[parent] {
			if p.HasParts {
				choices = append(choices, choose(p.Name, p.MinParts))
			} else {
				choices = append(choices, choice{[]string{p.Name}, rank(p)})
			}
		}
		slices.SortStableFunc(choices, func(a, b choice) int { return cmp.Compare(a.rank, b.rank) })
		for _, c := range choices[:min(n, len(choices))] {
			all = choice{append(all.names, c.names...), c.rank}
		}
		return all
	}
	required := map[string]bool{}
	for _, name := range choose("", l.MinParts).names {
		required[name] = true
	}
	return required
}

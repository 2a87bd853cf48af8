package kinds

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Stage says when an operator creates the pods of a part.
type Stage int

const (
	// AtOnce means that the pods wait for nothing.
	AtOnce Stage = iota

	// AfterReady means that the pods are created when earlier parts are ready, and run beside them.
	AfterReady

	// AfterFinished means that the pods are created when an earlier part has finished, or at an unknown time.
	AfterFinished
)

// exclusive describes replicas that each have a topology domain to themselves. It is zero for other parts.
type exclusive struct {
	nodeLabel string // nodeLabel defines the domains.
	podLabel  string // podLabel has a different value for each replica.
}

// below returns the constraint that keeps a replica in one domain, or the parent if the replica is not exclusive.
func (e exclusive) below(parent *snapshot.TopologyConstraint, replica string) *snapshot.TopologyConstraint {
	if e.nodeLabel == "" {
		return parent
	}
	return &snapshot.TopologyConstraint{
		Subgroup: "exclusive-" + replica, Parent: parent, Levels: []string{e.nodeLabel}, Required: 1,
	}
}

// IsExclusive reports whether the other pods of a replica are created only when its first pod has a node.
func (p *Part) IsExclusive() bool { return p.exclusive.nodeLabel != "" }

// StartsLater reports whether all pods of a part wait for the pods of another part. The workers of an exclusive replica wait for their
// leader.
func (l *Layout) StartsLater(p *Part) bool {
	return p.Stage != AtOnce || l.HasLeaders && p.IsExclusive() && p != &l.Parts[0]
}

// FollowedLabel returns the node label by which the operator ties a new pod to the domain of the first pod of its replica, or "" if it
// does not. hasPeer says whether the replica already has a pod in this part.
func (l *Layout) FollowedLabel(p *Part, hasPeer bool) string {
	if l.HasLeaders && p == &l.Parts[0] || !l.HasLeaders && !hasPeer {
		return ""
	}
	return p.exclusive.nodeLabel
}

// FollowsFirstPod reports whether the operator has tied a pod to the domain of the first pod of its replica.
func (p *Part) FollowsFirstPod(pod *corev1.Pod) bool {
	key := p.exclusive.nodeLabel
	return key != "" && pod.Spec.NodeSelector[key] != "" && p.Template != nil && p.Template.Spec.NodeSelector[key] == ""
}

// readStage sets when the pods of a role are created. The first role cannot wait for another one.
func (p *Part) readStage(role role, isFirst bool) {
	switch {
	case isFirst:
	case slices.ContainsFunc(role.StartsLater, role.holds):
		p.Stage, p.DependsOn = AfterFinished, readyDependencies(role)
	case slices.ContainsFunc(role.StartsWhenReady, role.holds):
		p.Stage, p.DependsOn = AfterReady, readyDependencies(role)
	}
	if key := role.at(role.ExclusiveTopology...).text(); key != "" && !slices.ContainsFunc(role.NotExclusive, role.holds) {
		p.exclusive = exclusive{nodeLabel: key, podLabel: role.ExclusiveLabel}
	}
}

// plansPods reports whether a gang with these roles has pods that capmgr must plan before they exist.
func plansPods(roles []role) bool {
	for k, role := range roles {
		var p Part
		if p.readStage(role, k == 0); p.Stage == AfterReady || p.IsExclusive() {
			return true
		}
	}
	return false
}

// MinimumIndexes returns the index of each pod of the minimum of a part. An index is repeated if its replica has
// several pods.
func (l *Layout) MinimumIndexes(p *Part) []int {
	indexes := make([]int, p.Min)
	for k := range indexes {
		switch {
		case !p.HasIndexes():
		case l.HasLeaders: // The leader has the index 0.
			indexes[k] = k + 1
		default:
			indexes[k] = k / max(1, p.minPerReplica)
		}
	}
	return indexes
}

// PlannedLabels returns the labels that a pod of a part will have. Besides its role and index, it gets the labels that
// the operator has put on another pod of the gang, because affinities often select the name of the workload.
func (l *Layout) PlannedLabels(p *Part, index int, template, other map[string]string) map[string]string {
	planned := map[string]string{}
	if prefix, _, found := strings.Cut(p.indexLabel, "/"); found {
		for key, value := range other {
			if strings.HasPrefix(key, prefix+"/") {
				planned[key] = value
			}
		}
	}
	maps.Copy(planned, template)
	for _, key := range l.partLabels {
		planned[key] = p.Name
	}
	if p.HasIndexes() {
		planned[p.indexLabel] = strconv.Itoa(index)
	}
	return planned
}

// ClaimDomain makes a planned pod the first one of an exclusive replica, which avoids the domains of all other replicas.
// id must be unique among them.
func (p *Part) ClaimDomain(pod *corev1.Pod, id string) {
	e := p.exclusive
	if e.podLabel == "" {
		return
	}
	metav1.SetMetaDataLabel(&pod.ObjectMeta, e.podLabel, id)
	affinity := cmp.Or(pod.Spec.Affinity.DeepCopy(), &corev1.Affinity{})
	affinity.PodAntiAffinity = cmp.Or(affinity.PodAntiAffinity, &corev1.PodAntiAffinity{})
	terms := &affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	*terms = append(*terms, corev1.PodAffinityTerm{
		TopologyKey:       e.nodeLabel,
		NamespaceSelector: &metav1.LabelSelector{},
		LabelSelector: &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
			{Key: e.podLabel, Operator: metav1.LabelSelectorOpExists},
			{Key: e.podLabel, Operator: metav1.LabelSelectorOpNotIn, Values: []string{id}},
		}},
	})
	pod.Spec.Affinity = affinity
}

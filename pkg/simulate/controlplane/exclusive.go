package controlplane

import (
	"cmp"
	"fmt"
	"hash/fnv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/pkg/simulate/store"
)

const (
	jobSetJobLabel      = "jobset.sigs.k8s.io/job-key"
	jobSetPriorityLabel = "jobset.sigs.k8s.io/priority"
	lwsGroupLabel       = "leaderworkerset.sigs.k8s.io/group-key"
)

// exclusiveGroup is a set of pods that have a topology domain to themselves: a Job of a JobSet, or a replica of a LeaderWorkerSet. The
// first pod gets affinities that keep it away from other groups. The other pods can only be created once it has a node, and get a node
// selector for its domain.
type exclusiveGroup struct {
	topologyKey string
	slots       []*slot

	// All pods of the group have this label. Its value is different in each group.
	label, value string
}

func makeExclusive(slots []*slot, topologyKey, label string) {
	hash := fnv.New64a()
	fmt.Fprint(hash, slots[0].key())
	group := &exclusiveGroup{topologyKey, slots, label, fmt.Sprintf("%x", hash.Sum64())}
	for _, s := range slots {
		s.exclusive = group
	}
}

// domain returns the domain of the first pod. It returns false if that pod has no node, or the node has no such label.
func (e *exclusiveGroup) domain(objects *store.Store) (string, bool) {
	first := e.slots[0]
	if !first.isBound() {
		return "", false
	}
	n := store.Get[*corev1.Node](objects, "", first.pod.Spec.NodeName)
	if n == nil {
		return "", false
	}
	domain, has := n.Labels[e.topologyKey]
	return domain, has
}

// strays returns the pods that select a different domain from the one that the first pod is in. That happens when the first pod has been
// replaced.
func (e *exclusiveGroup) strays(objects *store.Store) (pods []*corev1.Pod) {
	domain, known := e.domain(objects)
	for _, s := range e.slots[1:] {
		if known && s.pod != nil && !Terminated(s.pod) && s.pod.Spec.NodeSelector[e.topologyKey] != domain {
			pods = append(pods, s.pod)
		}
	}
	return pods
}

// admit changes the new pod of a slot as the operator's webhook does. It returns false if the pod is refused for now.
func (e *exclusiveGroup) admit(s *slot, p *corev1.Pod, objects *store.Store) bool {
	metav1.SetMetaDataLabel(&p.ObjectMeta, e.label, e.value)
	if e.label == jobSetJobLabel {
		// JobSet writes the value of the priority. Only equality matters, so the name of the class can stand for it.
		p.Labels[jobSetPriorityLabel] = cmp.Or(p.Spec.PriorityClassName, "0")
	}
	if !s.follows() {
		e.addAffinities(p)
		return true
	}
	domain, known := e.domain(objects)
	p.Spec.NodeSelector = labels.Merge(p.Spec.NodeSelector, labels.Set{e.topologyKey: domain})
	return known
}

func (e *exclusiveGroup) addAffinities(p *corev1.Pod) {
	own := []string{e.value}
	same := []metav1.LabelSelectorRequirement{{Key: e.label, Operator: metav1.LabelSelectorOpIn, Values: own}}
	others := []metav1.LabelSelectorRequirement{
		{Key: e.label, Operator: metav1.LabelSelectorOpExists},
		{Key: e.label, Operator: metav1.LabelSelectorOpNotIn, Values: own},
	}
	var namespaces *metav1.LabelSelector
	if e.label == jobSetJobLabel { // A JobSet avoids Jobs in all namespaces, but only those with its own priority.
		namespaces = &metav1.LabelSelector{}
		others = append(others, metav1.LabelSelectorRequirement{
			Key: jobSetPriorityLabel, Operator: metav1.LabelSelectorOpIn, Values: []string{p.Labels[jobSetPriorityLabel]},
		})
	}
	add := func(terms *[]corev1.PodAffinityTerm, selector []metav1.LabelSelectorRequirement) {
		*terms = append(*terms, corev1.PodAffinityTerm{
			LabelSelector:     &metav1.LabelSelector{MatchExpressions: selector},
			NamespaceSelector: namespaces,
			TopologyKey:       e.topologyKey,
		})
	}
	a := cmp.Or(p.Spec.Affinity, &corev1.Affinity{})
	a.PodAffinity = cmp.Or(a.PodAffinity, &corev1.PodAffinity{})
	a.PodAntiAffinity = cmp.Or(a.PodAntiAffinity, &corev1.PodAntiAffinity{})
	add(&a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution, same)
	add(&a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, others)
	p.Spec.Affinity = a
}

package fit

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	fwk "k8s.io/kube-scheduler/framework"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// antiAffinityIndex holds the required anti-affinity terms of all pods. It finds the pods that another pod's term may exclude from a
// node. For these pods, checking the class of the node is not enough.
type antiAffinityIndex struct {
	current bool                          // It is true once nodes belongs to the current decision.
	nodes   []*snapshot.Node              // They are sorted by name.
	byName  map[string]*snapshot.Node     // This indexes nodes.
	byNode  map[string][]fwk.AffinityTerm // These are the terms of bound pods. Nodes without any are left out.
	bound   []fwk.AffinityTerm            // These are the distinct terms of all bound pods.

	applied     []snapshot.PlannedChange // The terms of these changes are in planned.
	planned     []fwk.AffinityTerm       // These are the terms of the pods that the decision has placed.
	lastVersion uint64                   // This is the highest version of a change that added no terms.

	selected map[*corev1.Pod]bool // This caches whether any term selects a pod.
}

func newAntiAffinityIndex() *antiAffinityIndex {
	return &antiAffinityIndex{
		byName:   map[string]*snapshot.Node{},
		byNode:   map[string][]fwk.AffinityTerm{},
		selected: map[*corev1.Pod]bool{},
	}
}

// beginDecision makes the next check update the nodes.
func (x *antiAffinityIndex) beginDecision() { x.current = false }

// mayExclude reports whether the anti-affinity of another pod may exclude the pod from the node. The other pod may be bound, may have
// been placed by the decision, or may belong to a node that does not exist yet.
//
// False positives are possible, and cost only time. A namespace selector is assumed to select all namespaces, and pods that the
// decision has removed still count.
func (x *antiAffinityIndex) mayExclude(
	nodes []*snapshot.Node, pod *corev1.Pod, node *snapshot.Node, changes []snapshot.PlannedChange,
) bool {
	return x.hasTerms(nodes, changes) && x.selects(pod) || !x.hasNode(node) && selectsPod(termsOn(node), pod)
}

// hasTerms brings the index up to date, and reports whether a bound pod or a pod that the decision has placed has any term.
func (x *antiAffinityIndex) hasTerms(nodes []*snapshot.Node, changes []snapshot.PlannedChange) bool {
	if !x.current {
		x.updateNodes(nodes)
	}
	x.update(changes)
	return len(x.bound)+len(x.planned) > 0
}

// selects reports whether any term selects the pod. It must be called after hasTerms.
func (x *antiAffinityIndex) selects(pod *corev1.Pod) bool {
	selected, known := x.selected[pod]
	if !known {
		selected = selectsPod(x.bound, pod) || selectsPod(x.planned, pod)
		x.selected[pod] = selected
	}
	return selected
}

// updateNodes rereads the terms on the nodes that have changed. It relies on the old and the new list being sorted by name.
func (x *antiAffinityIndex) updateNodes(nodes []*snapshot.Node) {
	changed := false
	remove := func(n *snapshot.Node) {
		delete(x.byName, n.Name)
		if _, hadTerms := x.byNode[n.Name]; hadTerms {
			delete(x.byNode, n.Name)
			changed = true
		}
	}
	k := 0
	for _, n := range nodes {
		for k < len(x.nodes) && x.nodes[k] != n && x.nodes[k].Name < n.Name {
			remove(x.nodes[k])
			k++
		}
		if k < len(x.nodes) && x.nodes[k] == n { // An unchanged node is not read, because it is rarely in the processor's cache.
			k++
			continue
		}
		if k < len(x.nodes) && x.nodes[k].Name == n.Name {
			k++
		}
		if old := x.byName[n.Name]; old == nil || !equalNodes(old, n) {
			remove(n)
			if terms := termsOn(n); len(terms) > 0 {
				x.byNode[n.Name], changed = terms, true
			}
		}
		x.byName[n.Name] = n
	}
	for ; k < len(x.nodes); k++ {
		remove(x.nodes[k])
	}
	x.nodes, x.current = nodes, true
	if changed {
		var all []fwk.AffinityTerm
		for _, name := range slices.Sorted(maps.Keys(x.byNode)) {
			all = append(all, x.byNode[name]...)
		}
		x.bound = distinctTerms(all)
	}
	x.revertChanges()
}

// update adds the terms of the changes that were made since the last check. Versions only grow, and a decision reverts changes only
// from the end. As long as no placed pod has terms, changes up to the last known version can therefore be skipped.
func (x *antiAffinityIndex) update(changes []snapshot.PlannedChange) {
	if len(x.planned) == 0 {
		first := len(changes)
		for first > 0 && (changes[first-1].Version == 0 || changes[first-1].Version > x.lastVersion) {
			first--
		}
		if !slices.ContainsFunc(changes[first:], x.addsTerms) {
			if n := len(changes); n > 0 {
				x.lastVersion = max(x.lastVersion, changes[n-1].Version)
			}
			return
		}
	}
	if !startsWith(changes, x.applied) {
		x.revertChanges()
	}
	for _, change := range changes[len(x.applied):] {
		x.applied = append(x.applied, change)
		if !x.addsTerms(change) {
			continue
		}
		terms := appendTerms(nil, change.Pod)
		if !x.hasNode(change.Node) {
			terms = append(terms, termsOn(change.Node)...)
		}
		x.planned = distinctTerms(append(x.planned, terms...))
		clear(x.selected)
	}
}

func (x *antiAffinityIndex) revertChanges() {
	x.applied, x.planned, x.lastVersion = nil, nil, 0
	x.selected = map[*corev1.Pod]bool{}
}

// addsTerms reports whether a change adds terms, either from the placed pod or from pods that belong to a new node.
func (x *antiAffinityIndex) addsTerms(change snapshot.PlannedChange) bool {
	return change.Node != nil &&
		(hasTerms(change.Pod) || !x.hasNode(change.Node) && slices.ContainsFunc(change.Node.Pods, hasTerms))
}

// hasNode reports whether the terms of the node's pods are already in bound.
func (x *antiAffinityIndex) hasNode(n *snapshot.Node) bool { return x.byName[n.Name] == n }

func hasTerms(p *snapshot.Pod) bool {
	return p.Object != nil && p.Object.Spec.Affinity != nil &&
		len(fwk.GetPodAntiAffinityTerms(p.Object.Spec.Affinity)) > 0
}

func termsOn(n *snapshot.Node) (terms []fwk.AffinityTerm) {
	for _, p := range n.Pods {
		terms = appendTerms(terms, p)
	}
	return terms
}

// appendTerms appends the terms of a pod. As in kube-scheduler, terms that cannot be parsed have no effect.
func appendTerms(terms []fwk.AffinityTerm, p *snapshot.Pod) []fwk.AffinityTerm {
	if p.Object == nil || p.Object.Spec.Affinity == nil {
		return terms
	}
	parsed, err := fwk.GetAffinityTerms(p.Object, fwk.GetPodAntiAffinityTerms(p.Object.Spec.Affinity))
	if err != nil {
		return terms
	}
	return append(terms, parsed...)
}

// selectsPod reports whether any of the terms selects the pod. It ignores the topology in which a term applies.
func selectsPod(terms []fwk.AffinityTerm, pod *corev1.Pod) bool {
	for i := range terms {
		t := &terms[i]
		if (t.Namespaces.Has(pod.Namespace) || hasNamespaceSelector(t)) && t.Selector.Matches(labels.Set(pod.Labels)) {
			return true
		}
	}
	return false
}

// labelsAgainst returns the topology keys of the terms that select a pod.
func labelsAgainst(terms []fwk.AffinityTerm, p *snapshot.Pod) (keys []string) {
	for k := range terms {
		if p.Object != nil && selectsPod(terms[k:k+1], p.Object) {
			keys = append(keys, terms[k].TopologyKey)
		}
	}
	return keys
}

// hasNamespaceSelector reports whether the term selects namespaces by label. Terms without a selector are parsed to one
// that matches nothing.
func hasNamespaceSelector(t *fwk.AffinityTerm) bool { return t.NamespaceSelector != labels.Nothing() }

// distinctTerms keeps only one of each set of terms that select the same pods, such as the terms of all replicas of a Deployment.
func distinctTerms(terms []fwk.AffinityTerm) []fwk.AffinityTerm {
	seen := map[string]bool{}
	var distinct []fwk.AffinityTerm
	for _, t := range terms {
		if key := termKey(t); !seen[key] {
			seen[key] = true
			distinct = append(distinct, t)
		}
	}
	return distinct
}

func termKey(t fwk.AffinityTerm) string {
	namespaces := strings.Join(slices.Sorted(slices.Values(t.Namespaces.UnsortedList())), ",")
	if hasNamespaceSelector(&t) {
		namespaces = "*"
	}
	return namespaces + "|" + t.Selector.String()
}

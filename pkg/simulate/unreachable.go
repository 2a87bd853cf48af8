package simulate

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// tolerationOfUnreachableNodes is how long a pod tolerates that its node is unreachable, by the admission plugin
// DefaultTolerationSeconds.
const tolerationOfUnreachableNodes = 5 * time.Minute

func isUnreachable(t corev1.Taint) bool { return t.Key == corev1.TaintNodeUnreachable }

// terminates reports whether a deleted pod will be gone at the end of its grace period.
func (w *World) terminates(p *corev1.Pod) bool {
	n := w.nodes[p.Spec.NodeName]
	return p.DeletionTimestamp != nil && !w.hanging[p.UID] &&
		(n == nil || !slices.ContainsFunc(n.Spec.Taints, isUnreachable))
}

// deleteFromLostNodes deletes pods as the taint eviction controller does.
func (w *World) deleteFromLostNodes() {
	var lost []string
	for name, n := range w.nodes {
		if slices.ContainsFunc(n.Spec.Taints, isUnreachable) {
			lost = append(lost, name)
		}
	}
	slices.Sort(lost)
	for _, name := range lost {
		n := w.nodes[name]
		k := slices.IndexFunc(n.Spec.Taints, isUnreachable)
		if n.Spec.Taints[k].TimeAdded == nil {
			continue
		}
		at := n.Spec.Taints[k].TimeAdded.Add(tolerationOfUnreachableNodes)
		if w.Now.Before(at) {
			continue
		}
		for _, p := range w.podsOn(name) {
			if !w.BelongsToNode(p) {
				w.deletePod(p, at)
			}
		}
	}
}

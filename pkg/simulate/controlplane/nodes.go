package controlplane

import (
	"iter"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// unreachableToleration is how long a pod tolerates an unreachable node. The admission plugin DefaultTolerationSeconds
// sets it.
const unreachableToleration = 5 * time.Minute

// nodeController deletes the pods of unreachable nodes, and whatever a deleted node leaves behind.
type nodeController struct {
	passive

	api           *APIServer
	belongsToNode func(*corev1.Pod) bool
}

func (c *nodeController) deleted(o store.Object) {
	n, is := o.(*corev1.Node)
	if !is {
		return
	}
	if report := store.Get[*v1alpha1.GPUNode](c.api.Objects, "", n.Name); report != nil {
		c.api.Delete(report)
	}
	for _, p := range c.api.PodsOn(n.Name) {
		c.api.Delete(p)
	}
}

func (c *nodeController) nextDue() (next time.Time) {
	for _, at := range c.strandedPods() {
		next = timeline.Earliest(next, at)
	}
	return next
}

func (c *nodeController) runDue() {
	for p, at := range c.strandedPods() {
		if !c.api.Now.Before(at) {
			c.api.deletePod(p, at)
		}
	}
}

// strandedPods yields the pods of unreachable nodes that are still to be deleted, each with the time of its deletion.
func (c *nodeController) strandedPods() iter.Seq2[*corev1.Pod, time.Time] {
	unreachable := func(n *corev1.Node) bool { return unreachableTaint(n) != nil && unreachableTaint(n).TimeAdded != nil }
	return func(yield func(*corev1.Pod, time.Time) bool) {
		for _, n := range store.Select(c.api.Objects, unreachable) {
			at := unreachableTaint(n).TimeAdded.Add(unreachableToleration)
			for _, p := range c.api.PodsOn(n.Name) {
				if p.DeletionTimestamp == nil && !c.belongsToNode(p) && !yield(p, at) {
					return
				}
			}
		}
	}
}

// unreachableTaint returns the taint that marks a node as unreachable, or nil.
func unreachableTaint(n *corev1.Node) *corev1.Taint {
	k := slices.IndexFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == corev1.TaintNodeUnreachable })
	if k < 0 {
		return nil
	}
	return &n.Spec.Taints[k]
}

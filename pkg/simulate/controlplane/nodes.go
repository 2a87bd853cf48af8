package controlplane

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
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

func (c *nodeController) runDue() {
	for _, n := range store.Select(c.api.Objects, func(n *corev1.Node) bool { return unreachableTaint(n) != nil }) {
		since := unreachableTaint(n).TimeAdded
		if since == nil || c.api.Now.Before(since.Add(unreachableToleration)) {
			continue
		}
		for _, p := range c.api.PodsOn(n.Name) {
			if !c.belongsToNode(p) {
				c.api.deletePod(p, since.Add(unreachableToleration))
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

package controlplane

import (
	"iter"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// unreachableToleration is how long a pod tolerates an unreachable node. The admission plugin DefaultTolerationSeconds
// sets it.
const unreachableToleration = 5 * time.Minute

// NodeMonitorGracePeriod is how long a node stays ready after its kubelet has fallen silent.
const NodeMonitorGracePeriod = 50 * time.Second

// CutPower stops everything on a node. Kubernetes notices that only after NodeMonitorGracePeriod.
func (c *Cluster) CutPower(node string) {
	if c.IsDead(node) {
		return
	}
	c.deadSince[node] = c.Now
	for _, p := range c.PodsOn(node) {
		c.heads.podLost(p)
	}
}

// IsDead reports whether a node has lost its power.
func (a *APIServer) IsDead(node string) bool { return !a.deadSince[node].IsZero() }

// MarkUnreachable changes a node as the node lifecycle controller does when its kubelet has fallen silent.
func MarkUnreachable(n *corev1.Node, at time.Time) {
	for k := range n.Status.Conditions {
		if c := &n.Status.Conditions[k]; c.Type == corev1.NodeReady {
			c.Status, c.LastTransitionTime = corev1.ConditionUnknown, metav1.NewTime(at)
		}
	}
	n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{Key: corev1.TaintNodeUnreachable, Effect: corev1.TaintEffectNoExecute, TimeAdded: new(metav1.NewTime(at))})
}

// nodeController marks dead nodes as unreachable. It deletes the pods of unreachable nodes, and whatever a deleted node leaves behind.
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
	delete(c.api.deadSince, n.Name)
	for _, p := range c.api.PodsOn(n.Name) {
		c.api.markDisrupted(p)
		c.api.Delete(p)
	}
}

// unnoticedNodes yields the dead nodes that are still ready, each with the time at which that changes.
func (c *nodeController) unnoticedNodes() iter.Seq2[*corev1.Node, time.Time] {
	return func(yield func(*corev1.Node, time.Time) bool) {
		for _, name := range slices.Sorted(maps.Keys(c.api.deadSince)) {
			n := store.Get[*corev1.Node](c.api.Objects, "", name)
			if n != nil && unreachableTaint(n) == nil && !yield(n, c.api.deadSince[name].Add(NodeMonitorGracePeriod)) {
				return
			}
		}
	}
}

func (c *nodeController) nextDue() (next time.Time) {
	for _, at := range c.unnoticedNodes() {
		next = timeline.Earliest(next, at)
	}
	for _, at := range c.strandedPods() {
		next = timeline.Earliest(next, at)
	}
	return next
}

func (c *nodeController) runDue() {
	for n, at := range c.unnoticedNodes() {
		if !c.api.Now.Before(at) {
			n = n.DeepCopy()
			MarkUnreachable(n, at)
			c.api.Put(n)
		}
	}
	for p, at := range c.strandedPods() {
		if !c.api.Now.Before(at) {
			c.api.markDisrupted(p)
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

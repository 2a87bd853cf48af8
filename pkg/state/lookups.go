package state

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
)

// The executor uses the lookups in this file to check, between snapshots, whether its steps are still valid. The answers combine what
// informers have delivered with what the executor has assumed.

// Pod returns the latest known version of a pod that waits to be bound, or nil if there is none.
func (a *assumptions) Pod(uid types.UID) *corev1.Pod {
	a.mu.Lock()
	defer a.mu.Unlock()
	if p := a.pods.byUID[uid]; p != nil && isSchedulable(p.object) && a.byPod[uid].node == "" {
		return p.object
	}
	return nil
}

// PodsForAutoscalers returns the pending pods for which external autoscalers add nodes, sorted by name. Their PodScheduled condition may
// have been set by another scheduler.
func (a *assumptions) PodsForAutoscalers() []*corev1.Pod {
	a.mu.Lock()
	defer a.mu.Unlock()
	var pods []*corev1.Pod
	for uid := range a.pods.forAutoscalers {
		if a.byPod[uid].node == "" {
			pods = append(pods, a.pods.byUID[uid].object)
		}
	}
	return sortPods(pods)
}

func sortPods(pods []*corev1.Pod) []*corev1.Pod {
	slices.SortFunc(pods, func(x, y *corev1.Pod) int {
		return cmp.Or(cmp.Compare(x.Namespace, y.Namespace), cmp.Compare(x.Name, y.Name))
	})
	return pods
}

// IsBound reports whether a pod is bound or capmgr is binding it. It returns false for a pod that has been deleted or evicted.
func (a *assumptions) IsBound(uid types.UID) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.pods.byUID[uid]
	return p != nil && p.object.DeletionTimestamp == nil && a.byPod[uid].removal != evicted &&
		(p.object.Spec.NodeName != "" || a.byPod[uid].node != "")
}

// IsBindingTo reports whether capmgr is binding a pod to a node.
func (a *assumptions) IsBindingTo(node string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, assumed := range a.byPod {
		if assumed.node == node {
			return true
		}
	}
	return false
}

// BindObstacle returns why a pod cannot be bound to a node, or "" if it can. Pod and node may have changed since the
// snapshot that the plan was made from.
func (a *assumptions) BindObstacle(uid types.UID, node string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if departure := a.departure(uid); departure != "" {
		return departure
	}
	switch p := a.pods.byUID[uid]; {
	case p.object.Spec.NodeName != "" || a.byPod[uid].node != "":
		return "the pod is already bound"
	case len(p.object.Spec.SchedulingGates) > 0:
		return "the pod has scheduling gates"
	}
	return a.nodeObstacle(node)
}

// Departure returns how a pod has left or is leaving, or "" if it stays.
func (a *assumptions) Departure(uid types.UID) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.departure(uid)
}

func (a *assumptions) departure(uid types.UID) string {
	switch p := a.pods.byUID[uid]; {
	case p == nil:
		return "the pod no longer exists"
	case p.object.DeletionTimestamp != nil:
		return "the pod is being deleted"
	case a.byPod[uid].removal != notRemoved:
		return "the pod is being removed"
	}
	return ""
}

// NodeObstacle returns why a node accepts no pods, or "" if it does.
func (a *assumptions) NodeObstacle(node string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.nodeObstacle(node)
}

func (a *assumptions) nodeObstacle(node string) string {
	switch n := a.nodes.byName[node]; {
	case n == nil:
		return "the node no longer exists"
	case n.DeletionTimestamp != nil || n.Spec.Unschedulable || hasTaint(n, v1alpha1.DrainingTaint) ||
		hasTaint(n, v1alpha1.InterruptionTaint) || a.isDraining(n):
		return "the node accepts no more pods"
	case slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
	}):
		return "the node is no longer Ready"
	}
	return ""
}

// IsOvercommitted reports whether the pods of a node, including the pods that are being bound to it, exceed its CPU, its memory or its
// maximum number of pods.
func (a *assumptions) IsOvercommitted(node string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	object := a.nodes.byName[node]
	if object == nil {
		return true
	}
	free, freePods := fit.Allocatable(object)
	for uid, p := range a.pods.byUID {
		phase := p.object.Status.Phase
		if cmp.Or(p.object.Spec.NodeName, a.byPod[uid].node) == node &&
			phase != corev1.PodSucceeded && phase != corev1.PodFailed {
			free = free.Sub(p.request)
			freePods--
		}
	}
	return free.MilliCPU < 0 || free.Memory < 0 || freePods < 0
}

// PendingPods returns the pods of an owner that wait to be bound, sorted by name. That includes indirectly owned pods, such as the pods of
// a JobSet's Jobs.
func (c *Cache) PendingPods(owner types.UID) []*corev1.Pod {
	c.mu.Lock()
	defer c.mu.Unlock()
	keys := []types.UID{owner}
	if o := c.ownerCache.byUID[owner]; o != nil && o.layout != nil {
		for _, key := range c.workloadIndex.byRoot[c.workloadTree.rootOf(owner)] {
			if key != owner && c.ownerCache.isBelow(key, owner) {
				keys = append(keys, key)
			}
		}
	}
	var pods []*corev1.Pod
	for _, key := range keys {
		w := c.workloadIndex.byKey[key]
		if w == nil {
			continue
		}
		for _, p := range w.pods {
			if p.ours && isSchedulable(p.object) && c.assumptions.byPod[p.object.UID].node == "" {
				pods = append(pods, p.object)
			}
		}
	}
	return sortPods(pods)
}

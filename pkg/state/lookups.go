package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// The executor asks these between snapshots. Objects that they return must not be changed.

// String returns the size of the cache, for logs.
func (c *Cache) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return fmt.Sprintf("%d pods, %d nodes, %d queues, %d RayClusters",
		len(c.pods.byUID), len(c.nodes.byName), len(c.queues.byName), len(c.ray.clusters))
}

// CloudSynced reports whether node groups have been listed once. Before that it is unknown which group a node is in,
// and nothing may be bought.
func (c *Cache) CloudSynced() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.groups.synced || len(c.config.NodeGroups) == 0
}

// Gang returns a gang as the last snapshot has it, nil if there is none.
func (c *Cache) Gang(id snapshot.GangID) *snapshot.Gang {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last.gang(string(id))
}

// Pod returns the latest known version of a pod that waits to be bound, nil if there is none.
func (c *Cache) Pod(uid types.UID) *corev1.Pod {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.pods.byUID[uid]; p != nil && isSchedulable(p.object) && c.pods.assumedNodes[uid] == "" {
		return p.object
	}
	return nil
}

// HasPod reports whether a pod exists that has not finished.
func (c *Cache) HasPod(uid types.UID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.pods.byUID[uid] != nil
}

// PendingPods returns the pods of an owner that wait to be bound, by name: also those of the Jobs of a JobSet.
func (c *Cache) PendingPods(owner types.UID) []*corev1.Pod {
	c.mu.Lock()
	defer c.mu.Unlock()
	keys := []types.UID{owner}
	if o := c.owners.apps[owner]; o != nil && o.layout != nil {
		for _, key := range c.last.byRoot[c.rootOf(owner)] {
			if key != owner && c.isBelow(key, owner) {
				keys = append(keys, key)
			}
		}
	}
	var pods []*corev1.Pod
	for _, key := range keys {
		w := c.last.workloads[key]
		if w == nil {
			continue
		}
		for _, p := range w.pods {
			if p.ours && isSchedulable(p.object) && c.pods.assumedNodes[p.object.UID] == "" {
				pods = append(pods, p.object)
			}
		}
	}
	return sortPods(pods)
}

// PodsForAutoscalers returns the pending pods for which external autoscalers add nodes, by name. Their PodScheduled
// condition may have been set by another scheduler.
func (c *Cache) PodsForAutoscalers() []*corev1.Pod {
	c.mu.Lock()
	defer c.mu.Unlock()
	var pods []*corev1.Pod
	for uid := range c.pods.forAutoscalers {
		if c.pods.assumedNodes[uid] == "" {
			pods = append(pods, c.pods.byUID[uid].object)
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

// Node returns the latest known version of a node, nil if there is none.
func (c *Cache) Node(name string) *corev1.Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes.byName[name]
}

// IsUsable reports whether pods could be bound to a node in the last snapshot.
func (c *Cache) IsUsable(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.last.node(node)
	return n != nil && n.Usable
}

// NodeOf returns the name of the node that an instance has registered as, "" if it has not.
func (c *Cache) NodeOf(instance string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes.byInstance[instance]
}

// DrainingNodes returns the names of the nodes with capmgr's draining taint, sorted.
func (c *Cache) DrainingNodes() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var names []string
	for name, n := range c.nodes.byName {
		if hasTaint(n, v1alpha1.DrainingTaint) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// NodesWithTerminatingPods returns the names of the nodes on which pods are terminating.
func (c *Cache) NodesWithTerminatingPods() map[string]bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	nodes := map[string]bool{}
	for _, p := range c.pods.byUID {
		if p.object.DeletionTimestamp != nil && p.object.Spec.NodeName != "" {
			nodes[p.object.Spec.NodeName] = true
		}
	}
	return nodes
}

// ProtectedNodes returns the nodes that capmgr protects from scale-down by other autoscalers: by name, the
// CapacityRequest in their CapacityRequestAnnotation.
func (c *Cache) ProtectedNodes() map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.nodes.capacityRequests)
}

// IsBound reports whether a pod that stays is bound, or capmgr is binding it.
func (c *Cache) IsBound(uid types.UID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.pods.byUID[uid]
	return p != nil && p.object.DeletionTimestamp == nil && c.pods.removals[uid] != evicted &&
		(p.object.Spec.NodeName != "" || c.pods.assumedNodes[uid] != "")
}

// IsBindingTo reports whether capmgr is binding a pod to a node.
func (c *Cache) IsBindingTo(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, target := range c.pods.assumedNodes {
		if target == node {
			return true
		}
	}
	return false
}

// BindObstacle returns why a pod cannot be bound to a node, "" if it can. Pod and node may have changed since the
// snapshot that the plan was made from.
func (c *Cache) BindObstacle(uid types.UID, node string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch p := c.pods.byUID[uid]; {
	case p == nil:
		return "the pod no longer exists"
	case p.object.DeletionTimestamp != nil:
		return "the pod is being deleted"
	case p.object.Spec.NodeName != "" || c.pods.assumedNodes[uid] != "":
		return "the pod is already bound"
	case len(p.object.Spec.SchedulingGates) > 0:
		return "the pod has scheduling gates"
	case c.pods.removals[uid] != notRemoved:
		return "the pod is being removed"
	}
	return c.nodeObstacle(node)
}

// NodeObstacle returns why a node accepts no pods, "" if it does.
func (c *Cache) NodeObstacle(node string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodeObstacle(node)
}

func (c *Cache) nodeObstacle(node string) string {
	switch n := c.nodes.byName[node]; {
	case n == nil:
		return "the node no longer exists"
	case n.DeletionTimestamp != nil || n.Spec.Unschedulable || hasTaint(n, v1alpha1.DrainingTaint) ||
		hasTaint(n, v1alpha1.InterruptionTaint) || c.nodes.isDraining(n):
		return "the node accepts no more pods"
	case slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
	}):
		return "the node is no longer Ready"
	}
	return ""
}

// IsOvercommitted reports whether the pods of a node, with those that are being bound to it, request more CPU or memory
// than it has, or are more than it accepts.
func (c *Cache) IsOvercommitted(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	object := c.nodes.byName[node]
	if object == nil {
		return true
	}
	free, freePods := fit.Allocatable(object)
	for uid, p := range c.pods.byUID {
		phase := p.object.Status.Phase
		if cmp.Or(p.object.Spec.NodeName, c.pods.assumedNodes[uid]) == node &&
			phase != corev1.PodSucceeded && phase != corev1.PodFailed {
			free = free.Sub(p.request)
			freePods--
		}
	}
	return free.MilliCPU < 0 || free.Memory < 0 || freePods < 0
}

// Queue returns the latest known version of a queue, nil if there is none.
func (c *Cache) Queue(name string) *queuev2.Queue {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.queues.byName[name]
}

// Request returns the latest known version of a CapacityRequest, nil if there is none.
func (c *Cache) Request(namespace, name string) *v1alpha1.CapacityRequest {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.purchases.requests[types.NamespacedName{Namespace: namespace, Name: name}]
}

// OpenRequests returns the CapacityRequests that the executor has to act on, oldest first: the outcome of their launch
// is not recorded, or they have failed and their instances are not terminated.
func (c *Cache) OpenRequests() []*v1alpha1.CapacityRequest {
	c.mu.Lock()
	defer c.mu.Unlock()
	var open []*v1alpha1.CapacityRequest
	for _, r := range c.purchases.requests {
		if !isTrue(r, v1alpha1.ConditionReleased) &&
			(isTrue(r, v1alpha1.ConditionFailed) || !isTrue(r, v1alpha1.ConditionProvisioned)) {
			open = append(open, r)
		}
	}
	slices.SortFunc(open, byCreation)
	return open
}

// NodeGroup returns the configuration of a node group, nil if there is none.
func (c *Cache) NodeGroup(name string) *v1alpha1.NodeGroup {
	for k := range c.config.NodeGroups {
		if c.config.NodeGroups[k].Name == name {
			return &c.config.NodeGroups[k]
		}
	}
	return nil
}

// Groups returns the node groups as the cloud listed them last, by name.
func (c *Cache) Groups() []cloud.NodeGroup {
	c.mu.Lock()
	defer c.mu.Unlock()
	groups := make([]cloud.NodeGroup, 0, len(c.groups.observed))
	for _, name := range slices.Sorted(maps.Keys(c.groups.observed)) {
		groups = append(groups, c.groups.observed[name])
	}
	return groups
}

// Market returns the instance type, zone and capacity type of a group's nodes; "" for what is unknown.
func (c *Cache) Market(group string) (instanceType, zone, capacityType string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups.observed[group]
	return g.InstanceType, c.zoneOf(group), g.CapacityType
}

// LimitsNewNodes reports whether the number of new nodes per hour is limited, for the cluster or any queue.
func (c *Cache) LimitsNewNodes() bool {
	limits := func(s *v1alpha1.Scaling) bool { return s != nil && s.MaxNewNodesPerHour != nil }
	if c.config.Limits.MaxNewNodesPerHour != nil || limits(c.config.Defaults.Scaling) {
		return true
	}
	for _, q := range c.config.Queues {
		if limits(q.Scaling) {
			return true
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.queues.published, func(q *snapshot.Queue) bool {
		return q.Scaling != nil && q.Scaling.MaxNewNodesPerHour != nil
	})
}

// BelongsToNode reports whether a pod is part of its node: a mirror pod, or a pod of an existing DaemonSet.
func (c *Cache) BelongsToNode(p *corev1.Pod) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.belongsToNode(p)
}

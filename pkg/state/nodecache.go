package state

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// nodeCache holds the nodes.
type nodeCache struct {
	*tracker

	byName           map[string]*corev1.Node
	byInstance       map[string]string // byInstance maps instance IDs to node names.
	capacityRequests map[string]string // capacityRequests maps node names to the value of their CapacityRequestAnnotation.

	nodeClaims map[string]cloud.NodeClaim // nodeClaims is indexed by the name of the node.
}

func newNodeCache(t *tracker) *nodeCache {
	return &nodeCache{
		tracker:          t,
		byName:           map[string]*corev1.Node{},
		byInstance:       map[string]string{},
		capacityRequests: map[string]string{},
	}
}

// InstanceID returns the last part of a provider ID.
func InstanceID(providerID string) string { return providerID[strings.LastIndex(providerID, "/")+1:] }

func (c *nodeCache) set(n *corev1.Node) {
	c.markNode(n.Name)
	if old := c.byName[n.Name]; old == nil {
		c.stale.joinedNodes = append(c.stale.joinedNodes, n)
	} else if old.Labels[gpuMemoryLabel] != n.Labels[gpuMemoryLabel] {
		c.stale.gpuMemory = true
	}
	c.byName[n.Name] = n
	if id := InstanceID(n.Spec.ProviderID); id != "" {
		c.byInstance[id] = n.Name
	}
	delete(c.capacityRequests, n.Name)
	if request := v1alpha1.Annotation(n.Annotations, v1alpha1.CapacityRequestAnnotation); request != "" {
		c.capacityRequests[n.Name] = request
	}
}

func (c *nodeCache) remove(n *corev1.Node) {
	c.markNode(n.Name)
	c.stale.gpuMemory = true
	if id := InstanceID(n.Spec.ProviderID); c.byInstance[id] == n.Name {
		delete(c.byInstance, id)
	}
	delete(c.byName, n.Name)
	delete(c.capacityRequests, n.Name)
}

func hasTaint(n *corev1.Node, key string) bool {
	return slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == key })
}

// ScaleDownDisabledBy returns the annotation that forbids terminating a node, or "" if there is none. Annotations that capmgr added itself
// do not count.
func ScaleDownDisabledBy(n *corev1.Node) string {
	added := strings.Split(v1alpha1.Annotation(n.Annotations, v1alpha1.AddedAnnotationsAnnotation), ",")
	if n.Labels[v1alpha1.LaunchedLabel] == "true" { // The node has inherited the annotation from the NodeClaim that capmgr created.
		added = append(added, v1alpha1.DoNotDisruptAnnotation)
	}
	for _, key := range []string{v1alpha1.DoNotDisruptAnnotation, v1alpha1.ScaleDownDisabledAnnotation} {
		if n.Annotations[key] == "true" && !slices.Contains(added, key) {
			return key
		}
	}
	return ""
}

// markInstance marks the node of an instance as changed, if it has registered.
func (c *nodeCache) markInstance(id string) {
	if node := c.byInstance[id]; node != "" {
		c.markNode(node)
	}
}

// Node returns the latest known version of a node, or nil if there is none.
func (c *nodeCache) Node(name string) *corev1.Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byName[name]
}

// NodeOf returns the name of the node that an instance has registered as, or "" if it has not.
func (c *nodeCache) NodeOf(instance string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byInstance[instance]
}

// DrainingNodes returns the sorted names of the nodes that have capmgr's draining taint.
func (c *nodeCache) DrainingNodes() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var names []string
	for name, n := range c.byName {
		if hasTaint(n, v1alpha1.DrainingTaint) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// ProtectedNodes returns the nodes that capmgr protects from scale-down by other autoscalers. It maps the name of each node to the
// CapacityRequest in its CapacityRequestAnnotation.
func (c *nodeCache) ProtectedNodes() map[string]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.capacityRequests)
}

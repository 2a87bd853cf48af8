package state

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// gpuNodeCache has what capmgr-agent reports about the GPUs of nodes. It is empty without the agent.
type gpuNodeCache struct {
	byName      map[string]*v1alpha1.GPUNode
	repairs     []string                // see snapshot.Remedies
	unusedSince map[types.UID]time.Time // when a running pod was first seen not to use its GPUs
}

func newGPUNodeCache() gpuNodeCache {
	return gpuNodeCache{byName: map[string]*v1alpha1.GPUNode{}, unusedSince: map[types.UID]time.Time{}}
}

// GPUNodes returns the event handler for GPUNodes.
func (c *Cache) GPUNodes() cache.ResourceEventHandler {
	return handler(func(n *v1alpha1.GPUNode) {
		c.change(func() {
			c.gpuNodes.byName[n.Name] = n
			c.nodes.gpuMemoryChanged = true
			c.markGPUNode(n.Name)
		})
	}, func(n *v1alpha1.GPUNode) {
		c.change(func() {
			delete(c.gpuNodes.byName, n.Name)
			c.markGPUNode(n.Name)
		})
	})
}

// markGPUNode marks a node, and its pods that begin or end to use GPUs.
func (c *Cache) markGPUNode(name string) {
	c.markNode(name)
	for _, published := range c.last.podsOnNode[name] {
		p := c.pods.byUID[types.UID(published.UID)]
		if p != nil && c.usesGPUs(p, name) != c.gpuNodes.unusedSince[p.object.UID].IsZero() {
			c.markPod(p)
		}
	}
}

// usesGPUs reports whether a pod has used its GPUs in the last minutes. It is true if that is unknown, or if the pod
// has none.
func (c *Cache) usesGPUs(p *pod, node string) bool {
	report := c.gpuNodes.byName[node]
	return report == nil || report.DriverError != "" || p.request.MilliGPU == 0 && p.sharedGPUs.GPUs == 0 ||
		slices.Contains(report.ActivePods, p.object.UID)
}

// unusedAfter is how long a pod may hold GPUs that it does not use. Many load data first.
const unusedAfter = 10 * time.Minute

// gpusUnusedSince returns since when a pod has not used its GPUs; zero if it does, or has not for a short time only. It
// starts again when the manager restarts.
func (b *builder) gpusUnusedSince(p *pod, node string) (since time.Time) {
	unused := b.cache.gpuNodes.unusedSince
	if b.cache.usesGPUs(p, node) {
		delete(unused, p.object.UID)
		b.cache.timers.Remove(podTimer(p.object.UID))
		return since
	}
	if unused[p.object.UID].IsZero() {
		unused[p.object.UID] = b.snapshot.Now
	}
	if !b.cache.isBefore(b.snapshot.Now, unused[p.object.UID].Add(unusedAfter), podTimer(p.object.UID)) {
		since = unused[p.object.UID]
	}
	return since
}

// brokenNodes returns the nodes in node groups with autoRepair that have a GPU which needs repair.
func (c *Cache) brokenNodes() (names []string) {
	for name, report := range c.gpuNodes.byName {
		node := c.nodes.byName[name]
		if node == nil || !slices.ContainsFunc(report.GPUs, needsRepair) {
			continue
		}
		if g := c.NodeGroup(c.groups.memberOf(node).group); g != nil && g.AutoRepair {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// needsRepair reports whether a GPU justifies the eviction of all pods of its node: not if its programs may end first,
// or may be the cause.
func needsRepair(g v1alpha1.GPU) bool {
	return g.Problem != "" && g.Recovery != v1alpha1.RecoveryDrain && g.Recovery != v1alpha1.RecoveryInvestigate
}

// setGPUHealth adds what capmgr-agent reports to a node.
func (b *builder) setGPUHealth(n *snapshot.Node) {
	report := b.cache.gpuNodes.byName[n.Name]
	if report == nil {
		return
	}
	n.DriverError = report.DriverError
	if n.DriverError != "" && report.DriverErrorSince != nil {
		n.DriverErrorSince = report.DriverErrorSince.Time
	}
	for _, g := range report.GPUs {
		if g.Problem != "" {
			n.UnhealthyGPUs = append(n.UnhealthyGPUs, snapshot.UnhealthyGPU{UUID: g.UUID, Problem: g.Problem})
		}
	}
}

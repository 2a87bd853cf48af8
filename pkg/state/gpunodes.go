package state

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// gpuCache knows the health, the use and the memory of GPUs. Most of that comes from the reports of capmgr-agent.
type gpuCache struct {
	*tracker
	*settings
	last   *lastSnapshot
	pods   *podCache
	nodes  *nodeCache
	groups *cloudCache

	reports     map[string]*v1alpha1.GPUNode // reports is indexed by node. It is empty if the agent is not installed.
	silent      map[string]bool              // silent holds the nodes whose agent is not running, so that their reports are out of date.
	leastMemory int64                        // leastMemory is the memory of the smallest GPU in bytes, or 0 if it is unknown.
}

func newGPUCache(t *tracker, s *settings, last *lastSnapshot, pods *podCache, nodes *nodeCache, groups *cloudCache) *gpuCache {
	return &gpuCache{
		tracker: t, settings: s, last: last, pods: pods, nodes: nodes, groups: groups,
		reports: map[string]*v1alpha1.GPUNode{}, silent: map[string]bool{},
	}
}

// GPUNodes returns the event handler for GPUNodes.
func (c *gpuCache) GPUNodes() cache.ResourceEventHandler {
	return handler(func(n *v1alpha1.GPUNode) {
		c.change(func() {
			c.markNewReport(n.Name, n)
			c.reports[n.Name], c.stale.gpuMemory = n, true
		})
	}, func(n *v1alpha1.GPUNode) {
		c.change(func() {
			c.markNewReport(n.Name, nil)
			delete(c.reports, n.Name)
			delete(c.silent, n.Name)
		})
	})
}

// markNewReport marks a node whose report is about to be replaced, and the pods that start or stop using their GPUs.
func (c *gpuCache) markNewReport(node string, report *v1alpha1.GPUNode) {
	c.markNode(node)
	for _, published := range c.last.podsOnNode[node] {
		p := c.pods.byUID[types.UID(published.UID)]
		if p != nil && usesGPUs(published, report) != usesGPUs(published, c.reports[node]) {
			c.markPod(p)
		}
	}
}

// observeAgent records whether the agent of a node is running, and ignores pods that are not agents. An agent writes its report only when
// something changes, so the report itself does not show that the agent has stopped.
func (c *gpuCache) observeAgent(p *corev1.Pod, runs bool) {
	node := p.Spec.NodeName
	if p.Labels["app.kubernetes.io/name"] != "capmgr-agent" || node == "" || c.silent[node] == !runs {
		return
	}
	if runs {
		delete(c.silent, node)
	} else if c.nodes.byName[node] != nil {
		c.silent[node] = true
	}
	for _, published := range c.last.podsOnNode[node] {
		if other := c.pods.byUID[types.UID(published.UID)]; other != nil {
			c.markPod(other)
		}
	}
}

// usesGPUs reports whether a pod has used its GPUs in the last minutes, according to the report for its node. It
// returns true if that is unknown, or if the pod has no GPUs.
func usesGPUs(p *snapshot.Pod, report *v1alpha1.GPUNode) bool {
	return report == nil || report.DriverError != "" || p.Request.MilliGPU == 0 || slices.Contains(report.ActivePods, types.UID(p.UID))
}

// brokenNodes returns the nodes in node groups with autoRepair that have a GPU which needs repair.
func (c *gpuCache) brokenNodes() (names []string) {
	for name, report := range c.reports {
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

// needsRepair reports whether the problem of a GPU justifies evicting all pods from its node. It does not if the running programs may
// finish first, or if they may have caused the problem themselves.
func needsRepair(g v1alpha1.GPU) bool {
	return g.Problem != "" && g.Recovery != v1alpha1.RecoveryDrain && g.Recovery != v1alpha1.RecoveryInvestigate
}

// setGPUHealth adds what capmgr-agent reports to a node.
func (c *gpuCache) setGPUHealth(n *snapshot.Node) {
	report := c.reports[n.Name]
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

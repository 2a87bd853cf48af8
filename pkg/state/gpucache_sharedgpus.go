package state

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// gpuMemoryLabel is the memory of one GPU of a node in MiB. GPU Feature Discovery sets it.
const gpuMemoryLabel = "nvidia.com/gpu.memory"

// readSharing reads from the pod object which GPUs the pod shares or holds.
func (p *pod) readSharing(systemNamespace string) {
	p.heldGPU = sharing.HeldGroup(p.object, systemNamespace)
	if p.heldGPU != "" {
		p.request.MilliGPU = 0 // The GPU is charged to the pods that share it.
		return
	}
	p.sharedGPUs, _ = sharing.RequestOf(p.object) // validateSharing reports the error.
}

// validateSharing makes a gang invalid if one of its pods has an invalid request for a part of a GPU. Such a pod would otherwise run
// without any GPU.
func validateSharing(g *snapshot.Gang) {
	validate := func(p *snapshot.Pod) {
		if g.Invalid != "" || p == nil || p.Object == nil {
			return
		}
		if _, err := sharing.RequestOf(p.Object); err != nil {
			g.Invalid = err.Error()
		}
	}
	for _, p := range g.Members {
		validate(p)
	}
	for k := range g.Groups {
		validate(g.Groups[k].Template)
	}
}

// setSharedGPUs adds a pod's request for shared GPUs. A request for memory is converted to a fraction of a GPU. For a pending pod, the
// fraction is computed for the smallest GPU, because that is the most that its queue may have to provide.
func (c *gpuCache) setSharedGPUs(p *snapshot.Pod, r sharing.Request) {
	if r.GPUs == 0 {
		return
	}
	part := r.MilliGPU
	if r.Memory > 0 {
		ofGPU := c.leastMemory
		if node := c.nodes.byName[p.Node]; node != nil {
			ofGPU = c.gpuMemoryOf(node, c.groups.groupOf(node))
		}
		part = snapshot.PartOfGPU(r.Memory, ofGPU)
	}
	p.Sharing.Count, p.Sharing.Memory, p.Sharing.SharesSMs = r.GPUs, r.Memory, r.SharesSMs
	p.Request.MilliGPU = int64(r.GPUs) * part
	if !p.Exists() {
		return
	}
	if _, admitted := p.Object.Annotations[v1alpha1.VisibleGPUsAnnotation]; !admitted {
		p.DeviceError = "the pod was created without capmgr's webhook and would run without a GPU: delete it"
	}
}

// gpuGroupsOf returns the groups of the shared GPUs that a pod has, or is getting.
func (a *assumptions) gpuGroupsOf(p *pod) []string {
	switch groups := p.object.Annotations[v1alpha1.GPUGroupsAnnotation]; {
	case p.sharedGPUs.GPUs == 0:
		return nil
	case p.object.Spec.NodeName == "":
		return a.byPod[p.object.UID].gpuGroups
	case groups != "":
		return strings.SplitN(groups, ",", p.sharedGPUs.GPUs)
	}
	return a.pods.reservedGroupsOf(p)
}

// checkHolders compares the holders of shared GPUs on a node with the pods that share those GPUs.
//
// A holder normally requests nothing, because its GPU is charged to the sharing pods. If those are all gone, the holder still blocks the
// whole GPU until it is deleted, so corrected contains it as a terminating pod with one GPU. unheld names the GPU groups whose holder
// is terminating or gone, and starting names the groups whose holder is still being created.
func checkHolders(pods []*snapshot.Pod) (corrected []*snapshot.Pod, unheld, starting []string) {
	if !slices.ContainsFunc(pods,
		func(p *snapshot.Pod) bool { return len(p.Sharing.Groups) > 0 || p.Sharing.HeldGroup != "" }) {
		return pods, nil, nil
	}
	used, held := map[string]bool{}, map[string]bool{}
	for _, p := range pods {
		for _, group := range p.Sharing.Groups {
			used[group] = true
		}
		held[p.Sharing.HeldGroup] = !p.Terminating
	}
	corrected = slices.Clone(pods)
	for k, p := range pods {
		if p.Sharing.HeldGroup != "" && !used[p.Sharing.HeldGroup] {
			unused := *p
			unused.Request.MilliGPU, unused.Terminating = 1000, true
			corrected[k] = &unused
		}
		for _, group := range p.Sharing.Groups {
			switch {
			case held[group] || slices.Contains(unheld, group) || slices.Contains(starting, group):
			case p.Object.Spec.NodeName == "":
				starting = append(starting, group)
			default:
				unheld = append(unheld, group)
			}
		}
	}
	return corrected, unheld, starting
}

// GPUPortion returns the part of each shared GPU that a pod gets on a node, such as "0.50".
func (c *gpuCache) GPUPortion(pod types.UID, node string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, n := c.pods.sharing[pod], c.nodes.byName[node]
	if p == nil || n == nil {
		return ""
	}
	part := p.sharedGPUs.MilliGPU
	if p.sharedGPUs.Memory > 0 {
		part = snapshot.PartOfGPU(p.sharedGPUs.Memory, c.gpuMemoryOf(n, c.groups.groupOf(n)))
	}
	return strconv.FormatFloat(float64(max(part, 10))/1000, 'f', 2, 64) // KAI Scheduler uses two digits too.
}

// HasGPUHolder reports whether a pod holds a shared GPU.
func (c *podCache) HasGPUHolder(group string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hasGPUHolder(group)
}

func (c *podCache) hasGPUHolder(group string) bool {
	for _, p := range c.sharing {
		if p.heldGPU == group {
			return true
		}
	}
	return false
}

// AssumeGPUHolder records that capmgr is creating the holder of a shared GPU on a node. It returns false, and records nothing, if no pod
// needs that GPU any more.
func (a *assumptions) AssumeGPUHolder(group, node string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.usedGPUGroups()[group] {
		return false
	}
	a.holders[group] = node
	return true
}

// ForgetGPUHolder ends AssumeGPUHolder, because the holder has arrived or was not created.
func (a *assumptions) ForgetGPUHolder(group string) {
	a.change(func() { delete(a.holders, group) })
}

// ExpectsUnusedGPUHolder reports whether a holder is on its way to a node although its pods are gone. No snapshot counts its GPU, so the
// kubelet would reject either the holder or the next pod.
func (a *assumptions) ExpectsUnusedGPUHolder(node string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for group, holderNode := range a.holders {
		if holderNode == node && !a.pods.hasGPUHolder(group) && !a.usedGPUGroups()[group] {
			return true
		}
	}
	return false
}

// usedGPUGroups returns the groups of the shared GPUs that any pod has, or is getting.
func (a *assumptions) usedGPUGroups() map[string]bool {
	used := map[string]bool{}
	for _, p := range a.pods.sharing {
		for _, group := range slices.Concat(a.gpuGroupsOf(p), a.pods.reservedGroupsOf(p)) {
			used[group] = true
		}
	}
	return used
}

// UnusedGPUHolders returns the pods that hold GPUs which no pod shares any more.
func (a *assumptions) UnusedGPUHolders() (holders []*corev1.Pod) {
	a.mu.Lock()
	defer a.mu.Unlock()
	used := a.usedGPUGroups()
	for _, p := range a.pods.sharing {
		if p.heldGPU != "" && !used[p.heldGPU] && p.object.DeletionTimestamp == nil &&
			a.byPod[p.object.UID].removal == notRemoved {
			holders = append(holders, p.object)
		}
	}
	return sortPods(holders)
}

// gpuMemoryOf returns the memory of one GPU of a node in bytes, or 0 if it is unknown. group is the node's node group.
func (c *gpuCache) gpuMemoryOf(node *corev1.Node, group string) int64 {
	report := c.reports[node.Name]
	if report != nil && len(report.GPUs) > 0 && report.GPUs[0].Memory.Value() > 0 {
		return report.GPUs[0].Memory.Value()
	}
	if mebibytes, err := strconv.ParseInt(node.Labels[gpuMemoryLabel], 10, 40); err == nil && mebibytes > 0 {
		return mebibytes << 20
	}
	return c.groups.observed[group].Template.GPUMemory
}

// updateLeastMemory finds the memory of the smallest GPU among all nodes and node groups. If that changes, all gangs are marked, because
// any of them may have pods that request GPU memory.
func (c *gpuCache) updateLeastMemory() {
	if !c.stale.gpuMemory && len(c.stale.joinedNodes) == 0 {
		return
	}
	least, nodes := c.leastMemory, slices.Values(c.stale.joinedNodes)
	if c.stale.gpuMemory {
		least, nodes = 0, maps.Values(c.nodes.byName)
	}
	add := func(memory int64) {
		if memory > 0 && (least == 0 || memory < least) {
			least = memory
		}
	}
	for node := range nodes {
		add(c.gpuMemoryOf(node, c.groups.groupOf(node)))
	}
	for _, g := range c.groups.observed {
		add(g.Template.GPUMemory)
	}
	if least != c.leastMemory {
		c.leastMemory, c.stale.all = least, true
	}
	for _, p := range c.pods.sharing {
		if p.sharedGPUs.Memory > 0 {
			c.markPod(p) // What is known about the GPUs of its node may have changed.
		}
	}
}

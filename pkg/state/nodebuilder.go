package state

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/dra"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// nodeBuilder converts the changed nodes, and decides whether they are usable.
type nodeBuilder struct {
	*tracker
	*settings
	snapshot  *snapshot.Snapshot
	requests  []*v1alpha1.CapacityRequest // See readRequests.
	last      *lastSnapshot
	pods      *podCache
	nodes     *nodeCache
	groups    *cloudCache
	purchases *purchaseCache
	gpus      *gpuCache
	devices   *deviceCache
	assumed   *assumptions
	memory    *memory.Memory
}

// addNodes converts the changed nodes, and returns them.
func (b *nodeBuilder) addNodes() []*snapshot.Node {
	if b.stale.allNodes {
		for name := range b.nodes.byName {
			b.markNode(name)
		}
		for _, n := range b.last.nodes {
			b.markNode(n.Name)
		}
	}
	for name := range b.last.copied {
		slices.SortFunc(b.last.podsOnNode[name], func(x, y *snapshot.Pod) int { return cmp.Compare(x.UID, y.UID) })
	}
	var removed, added []*snapshot.Node
	for name := range b.stale.nodes {
		b.timers.Remove(nodeTimer(name))
		before, after := "", "" // These are the node's old and new instance IDs.
		if n := b.last.node(name); n != nil {
			removed, before = append(removed, n), n.InstanceID
		}
		if object := b.nodes.byName[name]; object != nil {
			n := b.snapshotNode(object)
			added, after = append(added, n), n.InstanceID
		}
		if before != after {
			b.last.moveInstance(name, before, after)
		}
	}
	b.memory.SawAllNodes()
	b.last.nodes = update(b.last.nodes, removed, added, nodeName)
	b.snapshot.Nodes = b.last.nodes
	b.last.linkInstances(b.snapshot)
	return added
}

// snapshotNode converts a node.
func (b *nodeBuilder) snapshotNode(object *corev1.Node) *snapshot.Node {
	member, group := b.groups.memberOf(object), b.groups.groupOf(object)
	byPlugin := fit.WholeGPUs(object.Status.Allocatable)
	object, resourceSlices := b.devices.withDevices(b.snapshot, object)
	allocatable, maxPods := fit.Allocatable(object)
	whole := fit.WholeGPUs(object.Status.Allocatable)
	n := withGPUModel(&snapshot.Node{
		Slices:         resourceSlices,
		GPUsByClaim:    whole > 0 && byPlugin == 0,
		HasMIG:         allocatable.MilliGPU > whole,
		Name:           object.Name,
		Group:          group,
		InstanceID:     member.instance,
		Object:         object,
		Class:          fit.NodeClass(object, resourceSlices...),
		Zone:           object.Labels[corev1.LabelTopologyZone],
		Allocatable:    allocatable,
		MaxPods:        maxPods,
		Pods:           b.last.podsOnNode[object.Name],
		Interruption:   interruptionOf(object),
		Draining:       hasTaint(object, v1alpha1.DrainingTaint) || b.assumed.isDraining(object),
		RemovalBlocked: ScaleDownDisabledBy(object),
		GPUMemory:      b.gpus.gpuMemoryOf(object, group),
	})
	if group != member.group { // The provider lists no instances.
		n.InstanceID = object.Name
	}
	var starting []string
	n.Pods, n.UnheldGPUs, starting = checkHolders(n.Pods)
	n.MaxPods -= len(starting) // Each holder pod that is still to come needs one of the node's pod slots.
	b.gpus.setGPUHealth(n)
	if slices.Contains(b.snapshot.Remedies.Repairs, n.Name) && slices.Contains(b.snapshot.BrokenNodes, n.Name) {
		n.Interruption = snapshot.UnhealthyGPUs
	}
	b.setNodeEnd(n, member)
	n.Interruption = cmp.Or(n.Interruption, b.deletionNotice(n), b.replacementNotice(n, member))
	b.setSparedPods(n)
	b.setBlockedDrain(n)
	b.setDrainDeadline(n)
	b.setBlockedDrift(n)
	n.Cordoned = object.Spec.Unschedulable || n.Interruption != ""
	n.Price, n.PriceAssumed = b.groups.nodePrice(n)
	n.UnusableReason = b.unusableReason(object, n)
	if member.terminating {
		n.UnusableReason = "its instance is terminating"
	}
	b.awaitNewNode(n, member)
	b.awaitOtherSchedulers(n)
	n.Usable = n.UnusableReason == ""
	n.UsableSince = b.memory.UsableSince(b.snapshot.Now, n)
	n.NotReadySince = b.memory.NotReadySince(n)
	n.IdleSince = b.memory.ObserveIdle(b.snapshot.Now, n)
	n.RefusedBind = b.isBefore(b.snapshot.Now, b.memory.RefusedBinds[n.Name].Add(refusedBindRetention), nodeTimer(n.Name))
	return n
}

// unusableReason returns why no pods can be bound to a node, or "" if they can.
func (b *nodeBuilder) unusableReason(object *corev1.Node, n *snapshot.Node) string {
	switch removal := removalTaint(object); {
	case object.DeletionTimestamp != nil:
		return "it is being deleted"
	case !slices.ContainsFunc(object.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	}):
		return "it is not Ready"
	case n.Interruption == snapshot.UnhealthyGPUs:
		return "it is being replaced, because " + n.UnhealthyText()
	case n.Interruption == snapshot.Outdated:
		return "it is being replaced, because it is outdated"
	case n.Interruption != "":
		return "its instance will be interrupted (" + n.Interruption + ")"
	case n.Cordoned:
		return "it is cordoned"
	case removal != "":
		return "another autoscaler is removing it (taint " + removal + ")"
	case b.purchases.releasing[n.InstanceID]:
		return "its instance will be terminated"
	}
	if taint := b.startupTaint(object, n.Group); taint != "" {
		n.StartupTaint = taint
		return "it still has the start-up taint " + taint
	}
	return b.gpuProblem(object, n)
}

// gpuProblem returns why the GPUs of a node cannot be used, or "" if they can.
func (b *nodeBuilder) gpuProblem(object *corev1.Node, n *snapshot.Node) string {
	promised, unhealthy := b.groups.observed[n.Group].Template.GPUs, int64(len(n.UnhealthyGPUs))
	announced := fit.WholeGPUs(object.Status.Allocatable) / 1000
	if promised == 0 && hasGPULabel(object) {
		promised = 1
	}
	if report := b.gpus.reports[n.Name]; report != nil {
		promised = max(promised, int64(len(report.GPUs)))
	}
	if fault := snapshot.EKSGPUFault(object); fault != "" {
		return fault
	}
	switch {
	case n.DriverError != "":
		return "NVIDIA's driver does not work: " + n.DriverError
	case unhealthy > 0 && announced+unhealthy > promised: // A pod could get the unhealthy GPU.
		return n.UnhealthyGPUs[0].String() + ", and is still allocatable"
	case unhealthy > 0 && announced == 0:
		return n.UnhealthyGPUs[0].String()
	case announced+unhealthy < promised && !dra.HasDividedGPUs(n):
		return "its kubelet offers " + snapshot.GPU.FormatOf(announced*1000, promised*1000)
	}
	return ""
}

// startupTaint returns the first start-up taint of a node, or "" if it has none.
func (b *nodeBuilder) startupTaint(object *corev1.Node, group string) string {
	config := b.NodeGroup(group)
	for _, t := range object.Spec.Taints {
		if isStartupTaint(t.Key, config) || slices.Contains(b.groups.observed[group].Template.StartupTaints, t.Key) {
			return t.Key
		}
	}
	return ""
}

// startupTaints mark nodes that are still starting, whatever the configuration of their group says.
var startupTaints = []string{
	corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable, corev1.TaintNodeNetworkUnavailable,
	"node.cloudprovider.kubernetes.io/uninitialized", "karpenter.sh/unregistered",
}

// startupTaintPrefixes are the prefixes by which Cluster Autoscaler recognizes start-up taints.
var startupTaintPrefixes = []string{
	"startup-taint.cluster-autoscaler.kubernetes.io/", "ignore-taint.cluster-autoscaler.kubernetes.io/",
}

// isStartupTaint reports whether a taint is one that is removed once a node of the group is ready. The group may be nil.
func isStartupTaint(key string, g *v1alpha1.NodeGroup) bool {
	return slices.Contains(startupTaints, key) || g != nil && slices.Contains(g.StartupTaints, key) ||
		slices.ContainsFunc(startupTaintPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// hasGPULabel reports whether the labels of a node outside the configured groups say that it has a GPU.
func hasGPULabel(n *corev1.Node) bool {
	return n.Labels["k8s.amazonaws.com/accelerator"] != "" || n.Labels["nvidia.com/gpu.product"] != "" ||
		n.Labels["nvidia.com/gpu.present"] == "true"
}

// interruptionOf returns the value of InterruptionTaint, or "" if the node does not have it.
func interruptionOf(n *corev1.Node) string {
	for _, t := range n.Spec.Taints {
		if t.Key == v1alpha1.InterruptionTaint {
			return t.Value
		}
	}
	return ""
}

// refusedBindRetention is how long the cache remembers that a bind to a node was refused.
const refusedBindRetention = 10 * time.Minute

package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/dra"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// nodeCache has the nodes, and what is observed of them over time.
type nodeCache struct {
	byName           map[string]*corev1.Node
	byInstance       map[string]string // node names by instance ID
	capacityRequests map[string]string // by node: its CapacityRequestAnnotation

	// nodes that capmgr is about to terminate; their taint may not be observed yet
	draining map[string]bool

	terminating      map[string]time.Time // instances that capmgr terminates before their node is known, since when
	boots            map[string]boot
	idleSince        map[string]time.Time
	gpuMemoryChanged bool           // leastGPUMemory may have
	joined           []*corev1.Node // since it was computed
	leastGPUMemory   int64          // of a GPU of the cluster, in bytes; 0: unknown
	complete         bool           // a snapshot has been made: a node that is new now has just registered

	topologies map[string]topology // by name
}

func newNodeCache() nodeCache {
	return nodeCache{
		byName:           map[string]*corev1.Node{},
		byInstance:       map[string]string{},
		capacityRequests: map[string]string{},
		terminating:      map[string]time.Time{},
		topologies:       map[string]topology{},
		draining:         map[string]bool{},
		boots:            map[string]boot{},
		idleSince:        map[string]time.Time{},
	}
}

// InstanceID returns the last part of a provider ID.
func InstanceID(providerID string) string { return providerID[strings.LastIndex(providerID, "/")+1:] }

func (c *Cache) setNode(n *corev1.Node) {
	c.markNode(n.Name)
	if old := c.nodes.byName[n.Name]; old == nil {
		c.nodes.joined = append(c.nodes.joined, n)
	} else if old.Labels[gpuMemoryLabel] != n.Labels[gpuMemoryLabel] {
		c.nodes.gpuMemoryChanged = true
	}
	c.nodes.byName[n.Name] = n
	if id := InstanceID(n.Spec.ProviderID); id != "" {
		c.nodes.byInstance[id] = n.Name
	}
	delete(c.nodes.capacityRequests, n.Name)
	if request := v1alpha1.Annotation(n.Annotations, v1alpha1.CapacityRequestAnnotation); request != "" {
		c.nodes.capacityRequests[n.Name] = request
	}
}

func (c *Cache) removeNode(n *corev1.Node) {
	c.markNode(n.Name)
	c.nodes.gpuMemoryChanged = true
	if id := InstanceID(n.Spec.ProviderID); c.nodes.byInstance[id] == n.Name {
		delete(c.nodes.byInstance, id)
	}
	delete(c.nodes.byName, n.Name)
	delete(c.nodes.capacityRequests, n.Name)
	delete(c.nodes.draining, n.Name)
	delete(c.nodes.boots, n.Name)
	delete(c.nodes.idleSince, n.Name)
}

// AssumeDraining records whether capmgr is about to terminate a node. No pod is bound to it then, from before its taint
// is observed.
func (c *Cache) AssumeDraining(node string, is bool) {
	c.change(func() {
		c.markNode(node)
		if is && c.nodes.byName[node] != nil { // otherwise, a later node of the same name would be draining
			c.nodes.draining[node] = true
		} else {
			delete(c.nodes.draining, node)
		}
	})
}

// AssumeTerminating records that capmgr terminates an instance whose node is not known. If the node registers before
// the cloud has done that, no pod is bound to it.
func (c *Cache) AssumeTerminating(instance string, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.nodes.terminating, func(_ string, since time.Time) bool { return now.Sub(since) > time.Hour })
	c.nodes.terminating[instance] = now
}

// ForgetTerminating reverts AssumeTerminating, because the instance stays.
func (c *Cache) ForgetTerminating(instance string) {
	c.changeIf(func() bool {
		_, assumed := c.nodes.terminating[instance]
		delete(c.nodes.terminating, instance)
		c.stale.allNodes = c.stale.allNodes || assumed
		return assumed
	})
}

func (c *nodeCache) isDraining(n *corev1.Node) bool {
	return c.draining[n.Name] || !c.terminating[InstanceID(n.Spec.ProviderID)].IsZero()
}

// addNodes converts the changed nodes.
func (b *builder) addNodes() {
	last := &b.cache.last
	if last.stale.allNodes {
		for name := range b.cache.nodes.byName {
			last.markNode(name)
		}
		for _, n := range last.nodes {
			last.markNode(n.Name)
		}
	}
	for name := range last.copied {
		slices.SortFunc(last.podsOnNode[name], func(x, y *snapshot.Pod) int { return cmp.Compare(x.UID, y.UID) })
	}
	var removed, added []*snapshot.Node
	for name := range last.stale.nodes {
		b.cache.timers.Remove(nodeTimer(name))
		before, after := "", "" // The IDs of its instance.
		if n := last.node(name); n != nil {
			removed, before = append(removed, n), n.InstanceID
		}
		if object := b.cache.nodes.byName[name]; object != nil {
			n := b.snapshotNode(object)
			added, after = append(added, n), n.InstanceID
		}
		if before != after {
			last.moveInstance(name, before, after)
		}
	}
	b.cache.nodes.complete = true
	last.nodes = update(last.nodes, removed, added, nodeName)
	b.snapshot.Nodes = last.nodes
	b.linkInstances()
	b.markInterruptedGroups(added)
	if len(added) > 0 {
		b.observeNodeTemplates()
	}
}

// snapshotNode converts a node.
func (b *builder) snapshotNode(object *corev1.Node) *snapshot.Node {
	member := b.cache.groups.memberOf(object)
	byPlugin := fit.WholeGPUs(object.Status.Allocatable)
	object, resourceSlices := b.withDevices(object)
	allocatable, maxPods := fit.Allocatable(object)
	whole := fit.WholeGPUs(object.Status.Allocatable)
	n := &snapshot.Node{
		Slices:         resourceSlices,
		GPUsByClaim:    whole > 0 && byPlugin == 0,
		HasMIG:         allocatable.MilliGPU > whole,
		Name:           object.Name,
		Group:          member.group,
		InstanceID:     member.instance,
		Object:         object,
		Class:          fit.NodeClass(object, resourceSlices...),
		Zone:           object.Labels[corev1.LabelTopologyZone],
		Allocatable:    allocatable,
		MaxPods:        maxPods,
		Pods:           b.cache.last.podsOnNode[object.Name],
		Interruption:   interruptionOf(object),
		Draining:       hasTaint(object, v1alpha1.DrainingTaint) || b.cache.nodes.isDraining(object),
		RemovalBlocked: ScaleDownDisabledBy(object),
		GPUMemory:      b.cache.gpuMemoryOf(object, member.group),
	}
	var starting []string
	n.Pods, n.UnheldGPUs, starting = checkHolders(n.Pods)
	n.MaxPods -= len(starting) // for the holders
	b.setGPUHealth(n)
	if slices.Contains(b.snapshot.Remedies.Repairs, n.Name) && slices.Contains(b.snapshot.BrokenNodes, n.Name) {
		n.Interruption = snapshot.UnhealthyGPUs
	}
	b.setNodeEnd(n, member)
	n.Cordoned = object.Spec.Unschedulable || n.Interruption != ""
	if n.Group == "" {
		if group := b.cache.groupByLabels(object); group != "" {
			n.Group, n.InstanceID = group, object.Name
		}
	}
	n.UnusableReason = b.unusableReason(object, n)
	if member.terminating {
		n.UnusableReason = "its instance is terminating"
	}
	b.awaitNewNode(n, member)
	n.Usable = n.UnusableReason == ""
	n.UsableSince = b.usableSince(n)
	n.NotReadySince = b.notReadySince(n)
	n.IdleSince = b.idleSince(n)
	n.RefusedBind = b.cache.timers.Has(refusedBindTimer(n.Name))
	return n
}

// notReadySince returns when a node that was usable before stopped being Ready.
func (b *builder) notReadySince(n *snapshot.Node) (since time.Time) {
	if !b.wasUsable(n.Name) {
		return since
	}
	for _, c := range n.Object.Status.Conditions {
		if c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue {
			return c.LastTransitionTime.Time
		}
	}
	return since
}

// idleSince returns since when a node that was usable once has only pods that belong to it. It starts again when the
// manager restarts, because what ran before is not known.
func (b *builder) idleSince(n *snapshot.Node) (since time.Time) {
	if !b.wasUsable(n.Name) {
		return since
	}
	idle := b.cache.nodes.idleSince
	if slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return !p.BelongsToNode }) {
		delete(idle, n.Name)
		return since
	}
	if idle[n.Name].IsZero() || n.UsableSince.Equal(b.snapshot.Now) {
		idle[n.Name] = b.snapshot.Now
	}
	return idle[n.Name]
}

// startupTaints are on nodes that are still starting, whatever the configuration of their group says.
var startupTaints = []string{
	corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable, corev1.TaintNodeNetworkUnavailable,
	"node.cloudprovider.kubernetes.io/uninitialized", "karpenter.sh/unregistered",
}

// startupTaintPrefixes mark start-up taints for Cluster Autoscaler.
var startupTaintPrefixes = []string{
	"startup-taint.cluster-autoscaler.kubernetes.io/", "ignore-taint.cluster-autoscaler.kubernetes.io/",
}

// unusableReason returns why no pods can be bound to a node, "" if they can.
func (b *builder) unusableReason(object *corev1.Node, n *snapshot.Node) string {
	switch removal := removalTaint(object); {
	case object.DeletionTimestamp != nil:
		return "it is being deleted"
	case !slices.ContainsFunc(object.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	}):
		return "it is not Ready"
	case n.Interruption == snapshot.UnhealthyGPUs:
		return "it is being replaced, because " + n.UnhealthyText()
	case n.Interruption != "":
		return "its instance will be interrupted (" + n.Interruption + ")"
	case n.Cordoned:
		return "it is cordoned"
	case removal != "":
		return "another autoscaler is removing it (taint " + removal + ")"
	case b.cache.groups.releasing[n.InstanceID]:
		return "its instance will be terminated"
	}
	if taint := b.startupTaint(object, n.Group); taint != "" {
		return "it still has the start-up taint " + taint
	}
	return b.gpuProblem(object, n)
}

// eksGPUsReady is a condition that the monitoring agent of EKS sets. If node auto repair is enabled, EKS replaces nodes
// on which it is false.
const eksGPUsReady corev1.NodeConditionType = "AcceleratedHardwareReady"

// gpuProblem returns why the GPUs of a node cannot be used, "" if they can.
func (b *builder) gpuProblem(object *corev1.Node, n *snapshot.Node) string {
	promised, unhealthy := b.cache.groups.observed[n.Group].Template.GPUs, int64(len(n.UnhealthyGPUs))
	announced := fit.WholeGPUs(object.Status.Allocatable) / 1000
	if promised == 0 && hasGPULabel(object) {
		promised = 1
	}
	if report := b.cache.gpuNodes.byName[n.Name]; report != nil {
		promised = max(promised, int64(len(report.GPUs)))
	}
	for _, c := range object.Status.Conditions {
		if c.Type == eksGPUsReady && c.Status == corev1.ConditionFalse {
			return "EKS reports that its GPUs do not work: " + cmp.Or(c.Reason, "no reason given")
		}
	}
	switch {
	case n.DriverError != "":
		return "NVIDIA's driver does not work: " + n.DriverError
	case unhealthy > 0 && announced+unhealthy > promised: // a pod could get it
		return n.UnhealthyGPUs[0].String() + ", and is still allocatable"
	case unhealthy > 0 && announced == 0:
		return n.UnhealthyGPUs[0].String()
	case announced+unhealthy < promised && !dra.HasDividedGPUs(n):
		return "its kubelet offers " + snapshot.GPU.FormatOf(announced*1000, promised*1000)
	}
	return ""
}

// startupTaint returns the first start-up taint of a node, "" if it has none.
func (b *builder) startupTaint(object *corev1.Node, group string) string {
	config := b.cache.NodeGroup(group)
	for _, t := range object.Spec.Taints {
		if isStartupTaint(t.Key, config) {
			return t.Key
		}
	}
	return ""
}

// isStartupTaint reports whether a taint is removed from the nodes of a group, which may be nil, when they are ready.
func isStartupTaint(key string, g *v1alpha1.NodeGroup) bool {
	return slices.Contains(startupTaints, key) || g != nil && slices.Contains(g.StartupTaints, key) ||
		slices.ContainsFunc(startupTaintPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// hasGPULabel reports whether the labels of a node outside the configured groups say that it has a GPU.
func hasGPULabel(n *corev1.Node) bool {
	return n.Labels["k8s.amazonaws.com/accelerator"] != "" || n.Labels["nvidia.com/gpu.product"] != "" ||
		n.Labels["nvidia.com/gpu.present"] == "true"
}

// interruptionOf returns the value of InterruptionTaint, "" if the node does not have it.
func interruptionOf(n *corev1.Node) string {
	for _, t := range n.Spec.Taints {
		if t.Key == v1alpha1.InterruptionTaint {
			return t.Value
		}
	}
	return ""
}

func hasTaint(n *corev1.Node, key string) bool {
	return slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == key })
}

// ScaleDownDisabledBy returns the annotation that forbids to terminate a node, "" if there is none. Annotations that
// capmgr added itself do not count.
func ScaleDownDisabledBy(n *corev1.Node) string {
	added := strings.Split(v1alpha1.Annotation(n.Annotations, v1alpha1.AddedAnnotationsAnnotation), ",")
	for _, key := range []string{v1alpha1.DoNotDisruptAnnotation, v1alpha1.ScaleDownDisabledAnnotation} {
		if n.Annotations[key] == "true" && !slices.Contains(added, key) {
			return "annotation " + key
		}
	}
	return ""
}

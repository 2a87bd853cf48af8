package state

import (
	"cmp"
	"strconv"
	"time"
	"unique"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// podCache has the pods that have not finished, and what capmgr did to them that informers have not delivered yet.
type podCache struct {
	byUID          map[types.UID]*pod
	byNamespace    map[string]map[types.UID]*pod
	assumedNodes   map[types.UID]string   // by pod: the node that capmgr bound it to
	assumedGPUs    map[types.UID][]string // by pod: the groups of the shared GPUs that it gets there
	sharing        map[types.UID]*pod     // those that share GPUs, and the holders of these GPUs
	reservations   map[string]*pod        // by group: the holders that KAI Scheduler has left
	terminating    map[types.UID]*pod     // those on nodes that the API server is deleting
	removals       map[types.UID]removal  // pods that capmgr evicted, or asked to leave
	forAutoscalers map[types.UID]bool     // pending pods that external autoscalers add nodes for
	drainRules     *fit.DrainRules        // with the PodDisruptionBudgets
}

func newPodCache() podCache {
	return podCache{
		byUID:          map[types.UID]*pod{},
		byNamespace:    map[string]map[types.UID]*pod{},
		assumedNodes:   map[types.UID]string{},
		assumedGPUs:    map[types.UID][]string{},
		sharing:        map[types.UID]*pod{},
		terminating:    map[types.UID]*pod{},
		reservations:   map[string]*pod{},
		removals:       map[types.UID]removal{},
		forAutoscalers: map[types.UID]bool{},
		drainRules:     fit.NewDrainRules(),
	}
}

// pod is a pod with what is derived from its object.
type pod struct {
	object            *corev1.Pod
	request           snapshot.Resources
	growth            snapshot.Resources // See snapshot.Pod.
	class             string
	needsPerNodeCheck bool
	ours              bool // scheduled by capmgr
	sharedGPUs        sharing.Request
	heldGPU           string            // see snapshot.Pod
	blocksDrain       string            // why its node must not be terminated; see fit.DrainRules
	evictionGuard     fit.EvictionGuard // by PodDisruptionBudgets

	owner     types.UID // its controller; "" if it has none
	ownerKind string
	ofApps    bool // the controller is of the API group apps

	podGroup      types.UID // the PodGroup to whose gang it belongs; "" if it does to none
	lacksPodGroup bool      // the PodGroup that it names is not in the cache

	published *snapshot.Pod // in the last snapshot; nil if it is not there
}

func (c *Cache) newPod(object *corev1.Pod) *pod {
	p := &pod{object: object, request: fit.Requests(object), ours: c.schedulerNames[object.Spec.SchedulerName]}
	p.class, p.needsPerNodeCheck = fit.PodClass(object)
	p.class = unique.Make(p.class).Value() // one string for many pods
	p.readSharing(c.systemNamespace())
	if object.Namespace == sharing.ReservationNamespace && c.reservedGroup(object) != "" {
		p.heldGPU, p.request.MilliGPU = c.reservedGroup(object), 0
	}
	if ref := metav1.GetControllerOfNoCopy(object); ref != nil {
		p.owner, p.ownerKind, p.ofApps = ref.UID, ref.Kind, isOfApps(ref)
	}
	return p
}

// workload returns the key of the pod's workload: its PodGroup, its controller, or the pod itself. Those of other
// schedulers have one of their own, except for Ray pods.
func (p *pod) workload() types.UID {
	if p.podGroup != "" {
		return p.podGroup
	}
	if (p.ours || p.ownerKind == "RayCluster") && p.owner != "" {
		return p.owner
	}
	return p.object.UID
}

// setPod adds or replaces a pod. One that has finished is removed.
func (c *Cache) setPod(object *corev1.Pod) {
	converted := c.newPod(object)
	c.change(func() {
		old := c.pods.byUID[object.UID]
		if object.Status.Phase == corev1.PodSucceeded || object.Status.Phase == corev1.PodFailed {
			c.rejections.observe(old, object)
			if converted.ours && object.Status.Phase == corev1.PodSucceeded {
				c.recordSuccess(object)
			}
			c.removePod(object.UID)
			return
		}
		converted.blocksDrain = c.pods.drainRules.BlocksDrain(object)
		converted.evictionGuard = c.pods.drainRules.EvictionGuard(object)
		converted.growth = growthOf(old, converted)
		c.setGroup(converted)
		c.last.removePod(old)
		c.last.addPod(converted)
		c.pods.byUID[object.UID] = converted
		if c.pods.byNamespace[object.Namespace] == nil {
			c.pods.byNamespace[object.Namespace] = map[types.UID]*pod{}
		}
		c.pods.byNamespace[object.Namespace][object.UID] = converted
		_, prepared := object.Annotations[sharing.KAIConfigMapAnnotation] // also if capmgr cannot read its request
		if converted.sharedGPUs.GPUs > 0 || converted.heldGPU != "" || prepared {
			c.pods.sharing[object.UID] = converted
		}
		if object.Namespace == sharing.ReservationNamespace {
			c.indexReservationPod(old, converted)
		}
		if object.DeletionTimestamp != nil && object.Spec.NodeName != "" {
			c.pods.terminating[object.UID] = converted
		}
		delete(c.pods.forAutoscalers, object.UID)
		if converted.isForAutoscalers() {
			c.pods.forAutoscalers[object.UID] = true
		}
		if object.Spec.NodeName != "" {
			delete(c.pods.assumedNodes, object.UID)
			delete(c.pods.assumedGPUs, object.UID)
			c.forgetDeliveredDevices(object.UID)
		}
	})
}

// growthOf returns by how much a pod requests more than the least that it has requested on its node. The previous
// version of the pod may be nil.
func growthOf(previous, p *pod) snapshot.Resources {
	var least snapshot.Resources
	switch {
	case p.object.Spec.NodeName == "":
		return snapshot.Resources{}
	case previous != nil:
		least = previous.request.Sub(previous.growth)
	case p.object.Generation <= 1: // Its spec has never changed.
		return snapshot.Resources{}
	}
	// If its spec changed before this manager started, nothing tells what it used to request.
	growth := p.request.Sub(least).Max(snapshot.Resources{})
	growth.MilliGPU = 0 // Only CPU and memory can be resized.
	return growth
}

func (c *Cache) removePod(uid types.UID) {
	if p := c.pods.byUID[uid]; p != nil {
		c.last.removePod(p)
		if node := cmp.Or(p.object.Spec.NodeName, c.pods.assumedNodes[uid]); node != "" && !c.belongsToNode(p.object) {
			delete(c.nodes.idleSince, node) // it may have come and gone since the last snapshot
			c.markNode(node)
		}
		namespace := p.object.Namespace
		if namespace == sharing.ReservationNamespace {
			c.indexReservationPod(p, nil)
		}
		delete(c.pods.byNamespace[namespace], uid)
		if len(c.pods.byNamespace[namespace]) == 0 {
			delete(c.pods.byNamespace, namespace)
		}
	}
	delete(c.pods.byUID, uid)
	delete(c.pods.assumedNodes, uid)
	delete(c.pods.assumedGPUs, uid)
	delete(c.devices.assumed, uid)
	delete(c.pods.sharing, uid)
	delete(c.pods.terminating, uid)
	delete(c.pods.removals, uid)
	delete(c.pods.forAutoscalers, uid)
	delete(c.gpuNodes.unusedSince, uid)
	c.timers.Remove(podTimer(uid))
}

// updateEvictionGuards updates the pods that a PodDisruptionBudget selects.
func (c *Cache) updateEvictionGuards(b *policyv1.PodDisruptionBudget) {
	selector := fit.Selected(b)
	for _, p := range c.pods.byNamespace[b.Namespace] {
		if !selector.Matches(labels.Set(p.object.Labels)) {
			continue
		}
		blocks, guard := c.pods.drainRules.BlocksDrain(p.object), c.pods.drainRules.EvictionGuard(p.object)
		if blocks != p.blocksDrain || guard != p.evictionGuard {
			p.blocksDrain, p.evictionGuard = blocks, guard
			c.markPod(p)
		}
	}
}

// AssumeBound records that capmgr has bound a pod, until an informer delivers it. gpuGroups are those of the shared
// GPUs that it gets.
func (c *Cache) AssumeBound(uid types.UID, node string, gpuGroups ...string) {
	c.change(func() {
		if p := c.pods.byUID[uid]; p != nil && p.object.Spec.NodeName == "" {
			c.pods.assumedNodes[uid] = node
			c.pods.assumedGPUs[uid] = gpuGroups
			c.markPod(p)
		}
	})
}

// ForgetAssumedBind reverts AssumeBound and AssumeAllocated, because the pod was not bound.
func (c *Cache) ForgetAssumedBind(uid types.UID) {
	c.change(func() {
		delete(c.pods.assumedNodes, uid)
		delete(c.pods.assumedGPUs, uid)
		delete(c.devices.assumed, uid)
		if p := c.pods.byUID[uid]; p != nil {
			c.markPod(p)
		}
	})
}

// snapshotPod converts a pod. It returns nil for a pending pod of another scheduler without a nominated node.
func (b *builder) snapshotPod(p *pod) *snapshot.Pod {
	uid := p.object.UID
	node, removal := cmp.Or(p.object.Spec.NodeName, b.cache.pods.assumedNodes[uid]), b.cache.pods.removals[uid]
	if node == "" && !p.ours { // its scheduler would evict again if the place were taken
		node = p.object.Status.NominatedNodeName
	}
	if node == "" && !p.ours {
		return nil
	}
	out := &snapshot.Pod{
		UID:                string(uid),
		Namespace:          p.object.Namespace,
		Name:               p.object.Name,
		Replica:            p.object.Labels[ray.ReplicaLabel],
		Request:            p.request,
		Growth:             p.growth,
		Class:              p.class,
		NeedsPerNodeCheck:  p.needsPerNodeCheck,
		Created:            p.object.CreationTimestamp.Time,
		Node:               node,
		Started:            startedAt(p.object),
		Ready:              isReady(p.object),
		BelongsToNode:      b.cache.belongsToNode(p.object),
		Terminating:        p.object.DeletionTimestamp != nil || removal != notRemoved,
		EvictionRequested:  p.object.DeletionTimestamp == nil && removal == askedToLeave && node != "",
		BlocksNodeRemoval:  p.blocksDrain,
		Irreplaceable:      p.ours && !b.cache.isReplaced(p),
		EvictionBlocked:    p.evictionGuard.Blocked,
		DisruptionBudget:   p.evictionGuard.Budget,
		DisruptionsAllowed: p.evictionGuard.Allowed,
		TaskPriority:       taskPriority(p.object),
		Object:             p.object,
	}
	if deleted := p.object.DeletionTimestamp; deleted != nil {
		out.TerminatesBy = deleted.Time
		out.GracePeriod = time.Duration(ptr.Deref(p.object.DeletionGracePeriodSeconds, 0)) * time.Second
		out.Overdue = b.overdue(out)
	}
	if node != "" {
		out.GPUsUnusedSince = b.gpusUnusedSince(p, node)
	}
	b.setClaims(out)
	b.setSharedGPUs(out, p.sharedGPUs)
	out.Sharing.Groups, out.Sharing.HeldGroup = b.cache.gpuGroupsOf(p), p.heldGPU
	p.class = out.Class // kubelets reject pods by it
	if b.cache.configMaps != nil && node == "" {
		b.checkConfigMaps(out)
	}
	return out
}

// taskPriority returns 0 for a pod without a valid label, which comes after one with the label 0.
func taskPriority(p *corev1.Pod) int {
	if label, found := p.Labels[v1alpha1.TaskPriorityLabel]; found {
		if priority, err := strconv.ParseInt(label, 10, 32); err == nil {
			return int(priority) + 1
		}
	}
	return 0
}

// MarksUnschedulable reports whether all waiting pods get the reason Unschedulable.
func (c *Cache) MarksUnschedulable() bool { return c.config.Scheduling.MarkUnschedulable }

// PodScheduledCondition returns the condition PodScheduled of a pod, nil if it has none.
func PodScheduledCondition(p *corev1.Pod) *corev1.PodCondition {
	return podCondition(p, corev1.PodScheduled)
}

func podCondition(p *corev1.Pod, kind corev1.PodConditionType) *corev1.PodCondition {
	for k := range p.Status.Conditions {
		if p.Status.Conditions[k].Type == kind {
			return &p.Status.Conditions[k]
		}
	}
	return nil
}

// startedAt returns when a pod was bound; zero if it is pending or the API server has not recorded the binding yet.
func startedAt(p *corev1.Pod) time.Time {
	if c := PodScheduledCondition(p); c != nil && c.Status == corev1.ConditionTrue {
		return c.LastTransitionTime.Time
	}
	return time.Time{}
}

func isReady(p *corev1.Pod) bool {
	c := podCondition(p, corev1.PodReady)
	return c != nil && c.Status == corev1.ConditionTrue
}

// belongsToNode reports whether a pod is part of its node: a mirror pod, a pod of a DaemonSet, or one that holds a
// shared GPU. The DaemonSet must exist: users can write any owner reference.
func (c *Cache) belongsToNode(p *corev1.Pod) bool {
	_, static := p.Annotations[corev1.MirrorPodAnnotationKey]
	if static || sharing.HeldGroup(p, c.systemNamespace()) != "" {
		return true
	}
	if p.Namespace == sharing.ReservationNamespace && c.reservedGroup(p) != "" {
		return true
	}
	ref := metav1.GetControllerOfNoCopy(p)
	if ref == nil || ref.Kind != DaemonSet {
		return false
	}
	owner := c.owners.apps[ref.UID]
	return owner != nil && owner.ref.Kind == DaemonSet && owner.ref.Namespace == p.Namespace
}

// isSchedulable reports whether a pod can be bound: it is pending, and no scheduling gate forbids it.
func isSchedulable(p *corev1.Pod) bool {
	return p.Spec.NodeName == "" && p.DeletionTimestamp == nil && len(p.Spec.SchedulingGates) == 0
}

// isForAutoscalers reports whether external autoscalers add nodes for the pod, or have nominated one.
func (p *pod) isForAutoscalers() bool {
	scheduled := PodScheduledCondition(p.object)
	return p.ours && isSchedulable(p.object) && (p.object.Status.NominatedNodeName != "" ||
		scheduled != nil && scheduled.Status == corev1.ConditionFalse &&
			scheduled.Reason == corev1.PodReasonUnschedulable)
}

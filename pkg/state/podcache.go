package state

import (
	"cmp"
	"time"
	"unique"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// podCache holds the pods that have not finished.
type podCache struct {
	*tracker
	index *workloadIndex

	byUID          map[types.UID]*pod
	byNamespace    map[string]map[types.UID]*pod
	sharing        map[types.UID]*pod // These are the pods that share GPUs, and the holders of those GPUs.
	reservations   map[string]*pod    // These are the holders that KAI Scheduler has left behind, by GPU group.
	terminating    map[types.UID]*pod // These are the bound pods that the API server is deleting.
	forAutoscalers map[types.UID]bool // These are the pending pods for which external autoscalers add nodes.
	drainRules     *fit.DrainRules    // These include the PodDisruptionBudgets.

	pendingOfOthers map[types.UID]*pod // These are the pods that wait for another scheduler.
	warnings        map[types.UID]podWarnings
	ownerWarnings   map[types.UID]containers.Warning
}

func newPodCache(t *tracker, index *workloadIndex) *podCache {
	return &podCache{
		tracker:        t,
		index:          index,
		byUID:          map[types.UID]*pod{},
		byNamespace:    map[string]map[types.UID]*pod{},
		sharing:        map[types.UID]*pod{},
		terminating:    map[types.UID]*pod{},
		reservations:   map[string]*pod{},
		forAutoscalers: map[types.UID]bool{},
		drainRules:     fit.NewDrainRules(),

		pendingOfOthers: map[types.UID]*pod{},
		warnings:        map[types.UID]podWarnings{},
		ownerWarnings:   map[types.UID]containers.Warning{},
	}
}

// pod is a pod object together with the values that are derived from it.
type pod struct {
	object            *corev1.Pod
	request           snapshot.Resources
	growth            snapshot.Resources // See snapshot.Pod.
	class             string
	needsPerNodeCheck bool
	ours              bool // The pod is scheduled by capmgr.
	hasRole           bool // The pod names another scheduler, but an operator may have created it for a gang.
	sharedGPUs        sharing.Request
	heldGPU           string            // See snapshot.Pod.
	blocksDrain       string            // This says why the pod's node must not be terminated. See fit.DrainRules.
	evictionGuard     fit.EvictionGuard // This is what PodDisruptionBudgets say about the pod.

	owner             types.UID // This is the pod's controller. It is empty if the pod has none.
	ownerKind         string
	hasAppsController bool // The controller belongs to the API group apps.

	podGroup      types.UID // This is empty unless the pod belongs to the gang of a PodGroup.
	lacksPodGroup bool      // The PodGroup that the pod names is not in the cache.

	published *snapshot.Pod // This is the pod as it is in the last snapshot, or nil if it is not there.
}

func (c *settings) newPod(object *corev1.Pod) *pod {
	p := &pod{object: object, request: fit.Requests(object), ours: c.schedulerNames[object.Spec.SchedulerName]}
	p.class, p.needsPerNodeCheck = fit.PodClass(object)
	p.class = unique.Make(p.class).Value() // Many pods share one string.
	p.readSharing(c.systemNamespace())
	if object.Namespace == sharing.ReservationNamespace && c.reservedGroup(object) != "" {
		p.heldGPU, p.request.MilliGPU = c.reservedGroup(object), 0
	}
	if ref := metav1.GetControllerOfNoCopy(object); ref != nil {
		p.owner, p.ownerKind, p.hasAppsController = ref.UID, ref.Kind, isInAppsGroup(ref)
		kind := linkTo(ref).kind
		p.hasRole = !p.ours && (kind == jobKind || c.kinds.IsGang(kind) || c.kinds.NamesRole(object.Labels))
	}
	return p
}

// followsOwners reports whether the owners of the pod matter for a gang.
func (p *pod) followsOwners() bool { return p.ours || p.hasRole }

// workload returns the key of the pod's workload: its PodGroup, its controller, or the pod itself. A pod of another
// scheduler is a workload of its own, unless a gang may be waiting for it.
func (p *pod) workload() types.UID {
	if p.podGroup != "" {
		return p.podGroup
	}
	if (p.followsOwners() || p.ownerKind == "RayCluster") && p.owner != "" {
		return p.owner
	}
	return p.object.UID
}

// setPod adds or replaces a pod. A pod that has finished is removed.
func (c *Cache) setPod(object *corev1.Pod) {
	converted := c.newPod(object)
	c.change(func() {
		c.observeExit(object)
		if object.Status.Phase == corev1.PodSucceeded || object.Status.Phase == corev1.PodFailed {
			c.history.observeEnding(c.podCache.byUID[object.UID], object)
			c.history.observeRejection(c.podCache.byUID[object.UID], object)
			if converted.ours && object.Status.Phase == corev1.PodSucceeded {
				c.podGroupCache.recordSuccess(object)
			}
			c.removePod(object.UID)
			return
		}
		c.podGroupCache.setGroup(converted)
		c.podCache.set(converted)
		c.gpuCache.observeAgent(object, isReady(object))
		if object.Spec.NodeName != "" {
			c.assumptions.confirmBind(object.UID)
			c.deviceCache.forgetDeliveredDevices(object.UID)
		}
	})
}

// removePod removes a pod that has finished or was deleted, and everything that is known about it.
func (c *Cache) removePod(uid types.UID) {
	p := c.podCache.byUID[uid]
	if p == nil {
		return
	}
	node := cmp.Or(p.object.Spec.NodeName, c.assumptions.byPod[uid].node)
	if node != "" && !c.ownerCache.belongsToNode(p.object) {
		delete(c.memory.IdleNodes, node) // The pod may have come and gone since the last snapshot.
		c.markNode(node)
	}
	c.gpuCache.observeAgent(p.object, false)
	c.podCache.remove(p)
	c.assumptions.forgetPod(uid)
	c.history.forgetPod(uid)
}

// set adds a pod, or replaces its previous version.
func (c *podCache) set(p *pod) {
	object, old := p.object, c.byUID[p.object.UID]
	p.blocksDrain = c.drainRules.BlocksDrain(withoutOwnProtection(object))
	p.evictionGuard = c.drainRules.EvictionGuard(object)
	p.growth = growthOf(old, p)
	c.index.removePod(old)
	c.index.addPod(p)
	c.byUID[object.UID] = p
	if c.byNamespace[object.Namespace] == nil {
		c.byNamespace[object.Namespace] = map[types.UID]*pod{}
	}
	c.byNamespace[object.Namespace][object.UID] = p
	_, prepared := object.Annotations[sharing.KAIConfigMapAnnotation] // capmgr may be unable to read its request.
	if p.sharedGPUs.GPUs > 0 || p.heldGPU != "" || prepared {
		c.sharing[object.UID] = p
	}
	if object.Namespace == sharing.ReservationNamespace {
		c.indexReservationPod(old, p)
	}
	if object.DeletionTimestamp != nil && object.Spec.NodeName != "" {
		c.terminating[object.UID] = p
	}
	delete(c.pendingOfOthers, object.UID)
	if !p.ours && isSchedulable(object) {
		c.pendingOfOthers[object.UID] = p
	}
	delete(c.forAutoscalers, object.UID)
	if p.isForAutoscalers() {
		c.forAutoscalers[object.UID] = true
	}
}

func (c *podCache) remove(p *pod) {
	uid, namespace := p.object.UID, p.object.Namespace
	c.index.removePod(p)
	if namespace == sharing.ReservationNamespace {
		c.indexReservationPod(p, nil)
	}
	delete(c.byNamespace[namespace], uid)
	if len(c.byNamespace[namespace]) == 0 {
		delete(c.byNamespace, namespace)
	}
	delete(c.byUID, uid)
	delete(c.sharing, uid)
	delete(c.terminating, uid)
	delete(c.forAutoscalers, uid)
	delete(c.pendingOfOthers, uid)
	delete(c.warnings, uid)
}

// growthOf returns how much more a pod requests now than the least that it has ever requested on its node. The previous version of the pod
// may be nil.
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
	// If the spec changed before this manager started, the earlier request is unknown, and the whole request counts as growth.
	growth := p.request.Sub(least).Max(snapshot.Resources{})
	growth.MilliGPU = 0 // Only CPU and memory can be resized.
	return growth
}

// PodScheduledCondition returns the PodScheduled condition of a pod, or nil if it has none.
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

// startedAt returns when a pod was bound, or zero if it is pending or the API server has not recorded the binding yet.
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

// isSchedulable reports whether a pod can be bound: it is pending, and no scheduling gate forbids it.
func isSchedulable(p *corev1.Pod) bool {
	return p.Spec.NodeName == "" && p.DeletionTimestamp == nil && len(p.Spec.SchedulingGates) == 0
}

// isForAutoscalers reports whether the pod is one that external autoscalers add nodes for: it is marked as unschedulable, or has a
// nominated node.
func (p *pod) isForAutoscalers() bool {
	scheduled := PodScheduledCondition(p.object)
	return p.ours && isSchedulable(p.object) && (p.object.Status.NominatedNodeName != "" ||
		scheduled != nil && scheduled.Status == corev1.ConditionFalse &&
			scheduled.Reason == corev1.PodReasonUnschedulable)
}

// markOwner marks the gang of an owner as changed.
func (c *podCache) markOwner(uid types.UID) {
	if p := c.byUID[uid]; p != nil {
		uid = p.workload()
	}
	c.markWorkload(uid)
}

// HasPod reports whether the pod exists and has not finished.
func (c *podCache) HasPod(uid types.UID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byUID[uid] != nil
}

// NodesWithTerminatingPods returns the names of the nodes on which pods are terminating.
func (c *podCache) NodesWithTerminatingPods() map[string]bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	nodes := map[string]bool{}
	for _, p := range c.byUID {
		if p.object.DeletionTimestamp != nil && p.object.Spec.NodeName != "" {
			nodes[p.object.Spec.NodeName] = true
		}
	}
	return nodes
}

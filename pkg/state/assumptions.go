package state

import (
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// assumptions holds the changes that the executor has made to pods and nodes, and that informers have not delivered yet. Without them, the
// next decision would allocate the same capacity again.
type assumptions struct {
	*tracker
	pods  *podCache
	nodes *nodeCache

	byPod map[types.UID]assumedPod
	// holders has the node of each GPU group whose holder capmgr is creating.
	holders map[string]string
	// draining has the nodes that capmgr is about to terminate. Their taint may not have been observed yet.
	draining map[string]bool
	// terminating holds the instances that capmgr has terminated before their nodes were known, each with the time of that call.
	terminating map[string]time.Time
}

func newAssumptions(t *tracker, pods *podCache, nodes *nodeCache) *assumptions {
	return &assumptions{
		tracker:     t,
		pods:        pods,
		nodes:       nodes,
		byPod:       map[types.UID]assumedPod{},
		holders:     map[string]string{},
		draining:    map[string]bool{},
		terminating: map[string]time.Time{},
	}
}

// assumedPod is what is assumed about one pod. The zero value assumes nothing.
type assumedPod struct {
	// node is the node to which capmgr has bound the pod.
	node string
	// gpuGroups names the shared GPUs that the pod gets there.
	gpuGroups []string
	// devices has the allocations for the pod's claims, until informers have delivered both the pod and its claims.
	devices []resourcev1.AllocationResult
	removal removal
}

// removal says how capmgr is removing a pod. It is assumed until an informer delivers the deletion.
type removal int

const (
	notRemoved   removal = iota
	askedToLeave         // The pod is being evicted or drained, and uses its queue's quota until it terminates.
	evicted
)

// edit changes what is assumed about a pod, and drops the entry when nothing is left.
func (a *assumptions) edit(uid types.UID, apply func(*assumedPod)) {
	p := a.byPod[uid]
	apply(&p)
	if p.node == "" && p.devices == nil && p.removal == notRemoved {
		delete(a.byPod, uid)
	} else {
		a.byPod[uid] = p
	}
}

// confirmBind ends AssumeBound, because an informer has delivered the pod with its node.
func (a *assumptions) confirmBind(uid types.UID) {
	a.edit(uid, func(p *assumedPod) { p.node, p.gpuGroups = "", nil })
}

// confirmDevices ends AssumeAllocated, because informers have delivered the allocations.
func (a *assumptions) confirmDevices(uid types.UID) {
	a.edit(uid, func(p *assumedPod) { p.devices = nil })
}

func (a *assumptions) forgetPod(uid types.UID) { delete(a.byPod, uid) }

func (a *assumptions) forgetNode(name string) { delete(a.draining, name) }

// AssumeBound records that capmgr has bound a pod. The assumption lasts until an informer delivers the binding. gpuGroups names the shared
// GPUs that the pod gets.
func (a *assumptions) AssumeBound(uid types.UID, node string, gpuGroups ...string) {
	a.change(func() {
		if p := a.pods.byUID[uid]; p != nil && p.object.Spec.NodeName == "" {
			a.edit(uid, func(p *assumedPod) { p.node, p.gpuGroups = node, gpuGroups })
			a.markPod(p)
		}
	})
}

// ForgetAssumedBind reverts AssumeBound and AssumeAllocated, because the pod was not bound.
func (a *assumptions) ForgetAssumedBind(uid types.UID) {
	a.change(func() {
		a.edit(uid, func(p *assumedPod) { *p = assumedPod{removal: p.removal} })
		if p := a.pods.byUID[uid]; p != nil {
			a.markPod(p)
		}
	})
}

// AssumeAllocated records the devices that capmgr allocates to the claims of a pod. The assumption lasts until informers deliver the
// allocations.
func (a *assumptions) AssumeAllocated(pod types.UID, claims []snapshot.ClaimAllocation) {
	if len(claims) == 0 {
		return
	}
	a.change(func() {
		if a.pods.byUID[pod] == nil {
			return
		}
		allocations := make([]resourcev1.AllocationResult, 0, len(claims))
		for _, claim := range claims {
			allocations = append(allocations, claim.Allocation)
		}
		a.edit(pod, func(p *assumedPod) { p.devices = allocations })
	})
}

// AssumeEvicted records that capmgr has evicted pods.
func (a *assumptions) AssumeEvicted(pods []types.UID) { a.setRemoval(pods, evicted) }

// AssumeEvictionRequested records that capmgr has asked pods to leave.
func (a *assumptions) AssumeEvictionRequested(pods []types.UID) { a.setRemoval(pods, askedToLeave) }

// AssumeEvictionWithdrawn reverts AssumeEvictionRequested. It does not affect pods that were evicted in the meantime.
func (a *assumptions) AssumeEvictionWithdrawn(pods []types.UID) { a.setRemoval(pods, notRemoved) }

func (a *assumptions) setRemoval(pods []types.UID, how removal) {
	if len(pods) == 0 {
		return
	}
	a.change(func() {
		for _, uid := range pods {
			p := a.pods.byUID[uid]
			switch {
			case how == notRemoved:
				if a.byPod[uid].removal == askedToLeave {
					a.edit(uid, func(p *assumedPod) { p.removal = notRemoved })
				}
			case p == nil || p.object.DeletionTimestamp != nil:
				continue
			default:
				a.edit(uid, func(p *assumedPod) { p.removal = max(p.removal, how) })
			}
			if p != nil {
				a.markPod(p)
			}
		}
	})
}

// AssumeDraining records whether capmgr is about to terminate a node. From this call on, no pod is bound to the node,
// even before its taint is observed.
func (a *assumptions) AssumeDraining(node string, draining bool) {
	a.change(func() {
		a.markNode(node)
		if draining && a.nodes.byName[node] != nil { // An entry for an unknown node would apply to a later node of the same name.
			a.draining[node] = true
		} else {
			delete(a.draining, node)
		}
	})
}

// AssumeTerminating records that capmgr is terminating an instance whose node is not known. If the node still registers before the instance
// is gone, no pod is bound to it.
func (a *assumptions) AssumeTerminating(instance string, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.terminating, func(_ string, since time.Time) bool { return now.Sub(since) > time.Hour })
	a.terminating[instance] = now
}

// ForgetTerminating reverts AssumeTerminating, because the instance stays.
func (a *assumptions) ForgetTerminating(instance string) {
	a.changeIf(func() bool {
		_, assumed := a.terminating[instance]
		delete(a.terminating, instance)
		a.stale.allNodes = a.stale.allNodes || assumed
		return assumed
	})
}

// isDraining reports whether capmgr is about to terminate a node, or has terminated its instance.
func (a *assumptions) isDraining(n *corev1.Node) bool {
	return a.draining[n.Name] || !a.terminating[InstanceID(n.Spec.ProviderID)].IsZero()
}

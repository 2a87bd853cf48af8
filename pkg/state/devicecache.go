package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/dra"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// deviceCache holds the objects of dynamic resource allocation. It is empty if the API server does not serve them.
type deviceCache struct {
	*tracker
	pods    *podCache
	assumed *assumptions

	classes map[string]*resourcev1.DeviceClass
	// slices is indexed by node and then by name. The slices that belong to no single node are under "".
	slices    map[string]map[string]*resourcev1.ResourceSlice
	taints    map[string]*resourcev1.DeviceTaintRule
	claims    map[types.NamespacedName]*resourcev1.ResourceClaim
	templates map[types.NamespacedName]*resourcev1.ResourceClaimTemplate
}

func newDeviceCache(t *tracker, pods *podCache, assumed *assumptions) *deviceCache {
	return &deviceCache{
		tracker:   t,
		pods:      pods,
		assumed:   assumed,
		classes:   map[string]*resourcev1.DeviceClass{},
		slices:    map[string]map[string]*resourcev1.ResourceSlice{},
		taints:    map[string]*resourcev1.DeviceTaintRule{},
		claims:    map[types.NamespacedName]*resourcev1.ResourceClaim{},
		templates: map[types.NamespacedName]*resourcev1.ResourceClaimTemplate{},
	}
}

// DeviceClasses returns the event handler for DeviceClasses.
func (c *deviceCache) DeviceClasses() cache.ResourceEventHandler {
	return handler(func(class *resourcev1.DeviceClass) {
		c.changeAll(func() { c.classes[class.Name] = class })
	}, func(class *resourcev1.DeviceClass) {
		c.changeAll(func() { delete(c.classes, class.Name) })
	})
}

// DeviceTaintRules returns the event handler for DeviceTaintRules.
func (c *deviceCache) DeviceTaintRules() cache.ResourceEventHandler {
	return handler(func(rule *resourcev1.DeviceTaintRule) {
		c.changeAll(func() { c.taints[rule.Name] = rule })
	}, func(rule *resourcev1.DeviceTaintRule) {
		c.changeAll(func() { delete(c.taints, rule.Name) })
	})
}

// ResourceSlices returns the event handler for ResourceSlices.
func (c *deviceCache) ResourceSlices() cache.ResourceEventHandler {
	change := func(s *resourcev1.ResourceSlice, apply func(onNode map[string]*resourcev1.ResourceSlice)) {
		node := ptr.Deref(s.Spec.NodeName, "")
		c.change(func() {
			if c.slices[node] == nil {
				c.slices[node] = map[string]*resourcev1.ResourceSlice{}
			}
			apply(c.slices[node])
			if len(c.slices[node]) == 0 {
				delete(c.slices, node)
			}
			c.markNode(node)
			c.stale.allNodes = c.stale.allNodes || node == ""
		})
	}
	return handler(func(s *resourcev1.ResourceSlice) {
		change(s, func(onNode map[string]*resourcev1.ResourceSlice) { onNode[s.Name] = s })
	}, func(s *resourcev1.ResourceSlice) {
		change(s, func(onNode map[string]*resourcev1.ResourceSlice) { delete(onNode, s.Name) })
	})
}

// ResourceClaims returns the event handler for ResourceClaims.
func (c *deviceCache) ResourceClaims() cache.ResourceEventHandler {
	return handler(func(claim *resourcev1.ResourceClaim) {
		c.change(func() {
			c.claims[types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name}] = claim
			c.markPodsOf(claim)
			for _, consumer := range claim.Status.ReservedFor {
				c.forgetDeliveredDevices(consumer.UID)
			}
		})
	}, func(claim *resourcev1.ResourceClaim) {
		c.change(func() {
			delete(c.claims, types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name})
			c.markPodsOf(claim)
		})
	})
}

// ResourceClaimTemplates returns the event handler for ResourceClaimTemplates.
func (c *deviceCache) ResourceClaimTemplates() cache.ResourceEventHandler {
	return handler(func(t *resourcev1.ResourceClaimTemplate) {
		c.changeAll(func() { c.templates[types.NamespacedName{Namespace: t.Namespace, Name: t.Name}] = t })
	}, func(t *resourcev1.ResourceClaimTemplate) {
		c.changeAll(func() { delete(c.templates, types.NamespacedName{Namespace: t.Namespace, Name: t.Name}) })
	})
}

// forgetDeliveredDevices ends the assumption of AssumeAllocated once informers show that the pod is bound and that its claims have the
// devices. The claims alone are not enough, because they may stem from an earlier bind that failed.
func (c *deviceCache) forgetDeliveredDevices(pod types.UID) {
	assumed := c.assumed.byPod[pod].devices
	if p := c.pods.byUID[pod]; len(assumed) == 0 || p == nil || p.object.Spec.NodeName == "" {
		return
	}
	var delivered []*resourcev1.AllocationResult
	for _, claim := range c.claims {
		if claim.Status.Allocation != nil && slices.ContainsFunc(claim.Status.ReservedFor,
			func(r resourcev1.ResourceClaimConsumerReference) bool { return r.UID == pod }) {
			delivered = append(delivered, claim.Status.Allocation)
		}
	}
	for k := range assumed {
		if !slices.ContainsFunc(delivered,
			func(d *resourcev1.AllocationResult) bool { return sameDevices(d, &assumed[k]) }) {
			return
		}
	}
	c.assumed.confirmDevices(pod)
}

// sameDevices reports whether two allocations have the same devices. It ignores the other fields, because the API server adds some.
func sameDevices(a, b *resourcev1.AllocationResult) bool {
	return slices.EqualFunc(a.Devices.Results, b.Devices.Results, func(
		x, y resourcev1.DeviceRequestAllocationResult,
	) bool {
		return x.Driver == y.Driver && x.Pool == y.Pool && x.Device == y.Device
	})
}

// markPodsOf marks the pods that name a claim as changed.
func (c *deviceCache) markPodsOf(claim *resourcev1.ResourceClaim) {
	generated := func(s corev1.PodResourceClaimStatus) bool { return ptr.Deref(s.ResourceClaimName, "") == claim.Name }
	for _, p := range c.pods.byNamespace[claim.Namespace] {
		if namesClaim(p.object, claim.Name) || slices.ContainsFunc(p.object.Status.ResourceClaimStatuses, generated) {
			c.markPod(p)
		}
	}
}

func namesClaim(pod *corev1.Pod, claim string) bool {
	return slices.ContainsFunc(pod.Spec.ResourceClaims, func(r corev1.PodResourceClaim) bool {
		return ptr.Deref(r.ResourceClaimName, "") == claim
	})
}

// addTo adds the DeviceClasses and the allocated claims to a snapshot. The claims of pending pods are left out, because capmgr allocates
// them again when it binds the pods.
func (c *deviceCache) addTo(snap *snapshot.Snapshot) {
	for _, name := range slices.Sorted(maps.Keys(c.classes)) {
		snap.DeviceClasses = append(snap.DeviceClasses, c.classes[name])
	}
	for _, claim := range c.claims {
		switch {
		case claim.Status.Allocation == nil || c.isForPendingPod(claim):
		case c.isUnused(claim):
			snap.UnusedClaims = append(snap.UnusedClaims, claim)
		default:
			snap.AllocatedClaims = append(snap.AllocatedClaims, claim)
		}
	}
	for pod, assumed := range c.assumed.byPod {
		for k := range assumed.devices {
			snap.AllocatedClaims = append(snap.AllocatedClaims, &resourcev1.ResourceClaim{
				ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("%s-%d", pod, k)},
				Status: resourcev1.ResourceClaimStatus{
					Allocation:  &assumed.devices[k],
					ReservedFor: []resourcev1.ResourceClaimConsumerReference{{UID: pod}},
				},
			})
		}
	}
	byName := func(x, y *resourcev1.ResourceClaim) int {
		return cmp.Or(cmp.Compare(x.Namespace, y.Namespace), cmp.Compare(x.Name, y.Name))
	}
	slices.SortFunc(snap.AllocatedClaims, byName)
	slices.SortFunc(snap.UnusedClaims, byName)
}

// isUnused reports whether all pods that a claim is reserved for have finished.
func (c *deviceCache) isUnused(claim *resourcev1.ResourceClaim) bool {
	for _, consumer := range claim.Status.ReservedFor {
		if consumer.Resource != "pods" || c.pods.byUID[consumer.UID] != nil {
			return false
		}
	}
	return len(claim.Status.ReservedFor) > 0
}

func (c *deviceCache) isForPendingPod(claim *resourcev1.ResourceClaim) bool {
	for _, consumer := range claim.Status.ReservedFor {
		p := c.pods.byUID[consumer.UID]
		if p != nil && p.ours && p.object.Spec.NodeName == "" && c.assumed.byPod[consumer.UID].node == "" {
			return true
		}
	}
	return false
}

// withDevices returns the node with the GPUs that a DRA driver announces for it. It also returns the node's ResourceSlices, followed by the
// slices that belong to no single node.
func (c *deviceCache) withDevices(snap *snapshot.Snapshot, node *corev1.Node) (_ *corev1.Node, list []*resourcev1.ResourceSlice) {
	if len(c.slices) == 0 {
		return node, nil
	}
	for _, owner := range []string{node.Name, ""} {
		for _, name := range slices.Sorted(maps.Keys(c.slices[owner])) {
			list = append(list, c.slices[owner][name])
		}
	}
	for _, rule := range slices.Sorted(maps.Keys(c.taints)) {
		for k := range list {
			list[k] = dra.WithTaint(list[k], c.taints[rule])
		}
	}
	if gpus := dra.Classes(snap.DeviceClasses).CountGPUs(dra.Reachable(node, list)); gpus > 0 {
		node = dra.WithGPUs(node, gpus)
	}
	return node, list
}

// claimedDevices are the ResourceClaims of a pod.
type claimedDevices struct {
	claims []*resourcev1.ResourceClaim
	gpus   int64
	err    error // This says why capmgr does not support the claims.
}

// claimsOf returns the claims of a pod. It uses their templates if kube-controller-manager has not created the claims yet, or if the pod
// itself does not exist yet.
func (c *deviceCache) claimsOf(snap *snapshot.Snapshot, pod *corev1.Pod) (out claimedDevices) {
	classes := dra.Classes(snap.DeviceClasses)
	out.gpus = classes.ExtendedGPUs(pod)
	for _, reference := range pod.Spec.ResourceClaims {
		claim, err := c.resourceClaimOf(pod, reference)
		if err != nil {
			return claimedDevices{err: err}
		}
		gpus, err := classes.GPUs(&claim.Spec)
		if err != nil {
			return claimedDevices{err: err}
		}
		out.claims, out.gpus = append(out.claims, claim), out.gpus+gpus
	}
	return out
}

func (c *deviceCache) resourceClaimOf(
	pod *corev1.Pod, reference corev1.PodResourceClaim,
) (*resourcev1.ResourceClaim, error) {
	if reference.ResourceClaimName != nil {
		claim := c.claims[types.NamespacedName{
			Namespace: pod.Namespace,
			Name:      *reference.ResourceClaimName,
		}]
		switch {
		case claim == nil:
			return nil, fmt.Errorf("ResourceClaim %s does not exist", *reference.ResourceClaimName)
		case c.isShared(pod, *reference.ResourceClaimName):
			return nil, fmt.Errorf("several pods share ResourceClaim %s, which capmgr does not support; "+
				"use a ResourceClaimTemplate", claim.Name)
		}
		return claim, nil
	}
	for _, status := range pod.Status.ResourceClaimStatuses {
		if status.Name == reference.Name && status.ResourceClaimName != nil {
			claim := c.claims[types.NamespacedName{
				Namespace: pod.Namespace,
				Name:      *status.ResourceClaimName,
			}]
			if claim != nil {
				return claim, nil
			}
		}
	}
	if reference.ResourceClaimTemplateName == nil {
		return nil, fmt.Errorf("resource claim %s names no ResourceClaimTemplate", reference.Name)
	}
	template := c.templates[types.NamespacedName{
		Namespace: pod.Namespace,
		Name:      *reference.ResourceClaimTemplateName,
	}]
	if template == nil {
		return nil, fmt.Errorf("ResourceClaimTemplate %s does not exist", *reference.ResourceClaimTemplateName)
	}
	return &resourcev1.ResourceClaim{Spec: template.Spec.Spec}, nil
}

// isShared reports whether another pod names the same ResourceClaim.
func (c *deviceCache) isShared(pod *corev1.Pod, claim string) bool {
	for uid, other := range c.pods.byNamespace[pod.Namespace] {
		if uid != pod.UID && namesClaim(other.object, claim) {
			return true
		}
	}
	return false
}

// setClaims looks up the claims of a pod, and updates the pod's request and class to include them.
func (c *deviceCache) setClaims(snap *snapshot.Snapshot, p *snapshot.Pod) {
	mayHaveExtended := p.NeedsPerNodeCheck && len(snap.DeviceClasses) > 0
	if len(p.Object.Spec.ResourceClaims) == 0 && !mayHaveExtended {
		return
	}
	claimed := c.claimsOf(snap, p.Object)
	if claimed.err != nil {
		p.DeviceError = claimed.err.Error()
		return
	}
	p.Claims, p.Object = claimed.claims, dra.WithClaimedGPUs(p.Object, claimed.gpus)
	p.Request = fit.Requests(p.Object)
	p.Class, p.NeedsPerNodeCheck = fit.PodClass(p.Object, claimed.claims...)
}

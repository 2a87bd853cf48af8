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
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// deviceCache has the objects of dynamic resource allocation. It is empty where the API server does not serve them.
type deviceCache struct {
	classes   map[string]*resourcev1.DeviceClass
	slices    map[string]map[string]*resourcev1.ResourceSlice // by node, "" for none, and name
	taints    map[string]*resourcev1.DeviceTaintRule
	claims    map[types.NamespacedName]*resourcev1.ResourceClaim
	templates map[types.NamespacedName]*resourcev1.ResourceClaimTemplate

	// assumed has the allocations that capmgr makes for pods that it binds, by pod, until informers have delivered the
	// bound pod and its claims. Without them, the next decision would give the same devices to another pod.
	assumed map[types.UID][]resourcev1.AllocationResult
}

func newDeviceCache() deviceCache {
	return deviceCache{
		classes:   map[string]*resourcev1.DeviceClass{},
		slices:    map[string]map[string]*resourcev1.ResourceSlice{},
		claims:    map[types.NamespacedName]*resourcev1.ResourceClaim{},
		templates: map[types.NamespacedName]*resourcev1.ResourceClaimTemplate{},
		taints:    map[string]*resourcev1.DeviceTaintRule{},
		assumed:   map[types.UID][]resourcev1.AllocationResult{},
	}
}

// DeviceClasses returns the event handler for DeviceClasses.
func (c *Cache) DeviceClasses() cache.ResourceEventHandler {
	return handler(func(class *resourcev1.DeviceClass) {
		c.changeAll(func() { c.devices.classes[class.Name] = class })
	}, func(class *resourcev1.DeviceClass) {
		c.changeAll(func() { delete(c.devices.classes, class.Name) })
	})
}

// DeviceTaintRules returns the event handler for DeviceTaintRules.
func (c *Cache) DeviceTaintRules() cache.ResourceEventHandler {
	return handler(func(rule *resourcev1.DeviceTaintRule) {
		c.changeAll(func() { c.devices.taints[rule.Name] = rule })
	}, func(rule *resourcev1.DeviceTaintRule) {
		c.changeAll(func() { delete(c.devices.taints, rule.Name) })
	})
}

// ResourceSlices returns the event handler for ResourceSlices.
func (c *Cache) ResourceSlices() cache.ResourceEventHandler {
	change := func(s *resourcev1.ResourceSlice, apply func(onNode map[string]*resourcev1.ResourceSlice)) {
		node := ptr.Deref(s.Spec.NodeName, "")
		c.change(func() {
			if c.devices.slices[node] == nil {
				c.devices.slices[node] = map[string]*resourcev1.ResourceSlice{}
			}
			apply(c.devices.slices[node])
			if len(c.devices.slices[node]) == 0 {
				delete(c.devices.slices, node)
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
func (c *Cache) ResourceClaims() cache.ResourceEventHandler {
	return handler(func(claim *resourcev1.ResourceClaim) {
		c.change(func() {
			c.devices.claims[types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name}] = claim
			c.markPodsOf(claim)
			for _, consumer := range claim.Status.ReservedFor {
				c.forgetDeliveredDevices(consumer.UID)
			}
		})
	}, func(claim *resourcev1.ResourceClaim) {
		c.change(func() {
			delete(c.devices.claims, types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name})
			c.markPodsOf(claim)
		})
	})
}

// ResourceClaimTemplates returns the event handler for ResourceClaimTemplates.
func (c *Cache) ResourceClaimTemplates() cache.ResourceEventHandler {
	return handler(func(t *resourcev1.ResourceClaimTemplate) {
		c.changeAll(func() { c.devices.templates[types.NamespacedName{Namespace: t.Namespace, Name: t.Name}] = t })
	}, func(t *resourcev1.ResourceClaimTemplate) {
		c.changeAll(func() { delete(c.devices.templates, types.NamespacedName{Namespace: t.Namespace, Name: t.Name}) })
	})
}

// AssumeAllocated records the devices that capmgr gives to the claims of a pod, until informers deliver them.
func (c *Cache) AssumeAllocated(pod types.UID, claims []snapshot.ClaimAllocation) {
	if len(claims) == 0 {
		return
	}
	c.change(func() {
		if c.pods.byUID[pod] == nil {
			return
		}
		allocations := make([]resourcev1.AllocationResult, 0, len(claims))
		for _, claim := range claims {
			allocations = append(allocations, claim.Allocation)
		}
		c.devices.assumed[pod] = allocations
	})
}

// forgetDeliveredDevices ends the assumption of AssumeAllocated when informers have delivered that the pod is bound and
// that its claims have the devices. The claims alone are not enough: they may show an earlier bind that failed.
func (c *Cache) forgetDeliveredDevices(pod types.UID) {
	assumed := c.devices.assumed[pod]
	if p := c.pods.byUID[pod]; len(assumed) == 0 || p == nil || p.object.Spec.NodeName == "" {
		return
	}
	var delivered []*resourcev1.AllocationResult
	for _, claim := range c.devices.claims {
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
	delete(c.devices.assumed, pod)
}

// sameDevices reports whether two allocations have the same devices. The API server adds other fields.
func sameDevices(a, b *resourcev1.AllocationResult) bool {
	return slices.EqualFunc(a.Devices.Results, b.Devices.Results, func(
		x, y resourcev1.DeviceRequestAllocationResult,
	) bool {
		return x.Driver == y.Driver && x.Pool == y.Pool && x.Device == y.Device
	})
}

// markPodsOf marks the pods that name a claim as changed.
func (c *Cache) markPodsOf(claim *resourcev1.ResourceClaim) {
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

// addDevices adds the DeviceClasses, and the claims whose devices are in use. Those of pending pods are not: capmgr
// allocates them again when it binds the pods.
func (b *builder) addDevices() {
	for _, name := range slices.Sorted(maps.Keys(b.cache.devices.classes)) {
		b.snapshot.DeviceClasses = append(b.snapshot.DeviceClasses, b.cache.devices.classes[name])
	}
	for _, claim := range b.cache.devices.claims {
		switch {
		case claim.Status.Allocation == nil || b.isForPendingPod(claim):
		case b.isUnused(claim):
			b.snapshot.UnusedClaims = append(b.snapshot.UnusedClaims, claim)
		default:
			b.snapshot.AllocatedClaims = append(b.snapshot.AllocatedClaims, claim)
		}
	}
	for pod, allocations := range b.cache.devices.assumed {
		for k := range allocations {
			b.snapshot.AllocatedClaims = append(b.snapshot.AllocatedClaims, &resourcev1.ResourceClaim{
				ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("%s-%d", pod, k)},
				Status: resourcev1.ResourceClaimStatus{
					Allocation:  &allocations[k],
					ReservedFor: []resourcev1.ResourceClaimConsumerReference{{UID: pod}},
				},
			})
		}
	}
	byName := func(x, y *resourcev1.ResourceClaim) int {
		return cmp.Or(cmp.Compare(x.Namespace, y.Namespace), cmp.Compare(x.Name, y.Name))
	}
	slices.SortFunc(b.snapshot.AllocatedClaims, byName)
	slices.SortFunc(b.snapshot.UnusedClaims, byName)
}

// isUnused reports whether all pods that a claim is reserved for have finished.
func (b *builder) isUnused(claim *resourcev1.ResourceClaim) bool {
	for _, consumer := range claim.Status.ReservedFor {
		if consumer.Resource != "pods" || b.cache.pods.byUID[consumer.UID] != nil {
			return false
		}
	}
	return len(claim.Status.ReservedFor) > 0
}

func (b *builder) isForPendingPod(claim *resourcev1.ResourceClaim) bool {
	for _, consumer := range claim.Status.ReservedFor {
		p := b.cache.pods.byUID[consumer.UID]
		if p != nil && p.ours && p.object.Spec.NodeName == "" && b.cache.pods.assumedNodes[consumer.UID] == "" {
			return true
		}
	}
	return false
}

// withDevices returns a node with the GPUs that a DRA driver announces, and its ResourceSlices with those that belong
// to no single node.
func (b *builder) withDevices(node *corev1.Node) (_ *corev1.Node, list []*resourcev1.ResourceSlice) {
	known := &b.cache.devices
	if len(known.slices) == 0 {
		return node, nil
	}
	for _, owner := range []string{node.Name, ""} {
		for _, name := range slices.Sorted(maps.Keys(known.slices[owner])) {
			list = append(list, known.slices[owner][name])
		}
	}
	for _, rule := range slices.Sorted(maps.Keys(known.taints)) {
		for k := range list {
			list[k] = dra.WithTaint(list[k], known.taints[rule])
		}
	}
	if gpus := dra.Classes(b.snapshot.DeviceClasses).CountGPUs(dra.Reachable(node, list)); gpus > 0 {
		node = dra.WithGPUs(node, gpus)
	}
	return node, list
}

// claimedDevices are the ResourceClaims of a pod.
type claimedDevices struct {
	claims []*resourcev1.ResourceClaim
	gpus   int64
	err    error // why capmgr does not support them
}

// claimsOf returns the claims of a pod. Before kube-controller-manager has created them, and for a pod that does not
// exist yet, their templates are used.
func (b *builder) claimsOf(pod *corev1.Pod) (out claimedDevices) {
	classes := dra.Classes(b.snapshot.DeviceClasses)
	out.gpus = classes.ExtendedGPUs(pod)
	for _, reference := range pod.Spec.ResourceClaims {
		claim, err := b.resourceClaimOf(pod, reference)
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

func (b *builder) resourceClaimOf(
	pod *corev1.Pod, reference corev1.PodResourceClaim,
) (*resourcev1.ResourceClaim, error) {
	if reference.ResourceClaimName != nil {
		claim := b.cache.devices.claims[types.NamespacedName{
			Namespace: pod.Namespace,
			Name:      *reference.ResourceClaimName,
		}]
		switch {
		case claim == nil:
			return nil, fmt.Errorf("ResourceClaim %s does not exist", *reference.ResourceClaimName)
		case b.isShared(pod, *reference.ResourceClaimName):
			return nil, fmt.Errorf("several pods share ResourceClaim %s, which capmgr does not support; "+
				"use a ResourceClaimTemplate", claim.Name)
		}
		return claim, nil
	}
	for _, status := range pod.Status.ResourceClaimStatuses {
		if status.Name == reference.Name && status.ResourceClaimName != nil {
			claim := b.cache.devices.claims[types.NamespacedName{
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
	template := b.cache.devices.templates[types.NamespacedName{
		Namespace: pod.Namespace,
		Name:      *reference.ResourceClaimTemplateName,
	}]
	if template == nil {
		return nil, fmt.Errorf("ResourceClaimTemplate %s does not exist", *reference.ResourceClaimTemplateName)
	}
	return &resourcev1.ResourceClaim{Spec: template.Spec.Spec}, nil
}

// isShared reports whether another pod names the same ResourceClaim.
func (b *builder) isShared(pod *corev1.Pod, claim string) bool {
	for uid, other := range b.cache.pods.byNamespace[pod.Namespace] {
		if uid != pod.UID && namesClaim(other.object, claim) {
			return true
		}
	}
	return false
}

// podRequests returns what a pod uses, with the GPUs of its claims and those that it shares.
func (b *builder) podRequests(pod *corev1.Pod) snapshot.Resources {
	p := snapshot.Pod{Request: fit.Requests(dra.WithClaimedGPUs(pod, b.claimsOf(pod).gpus))}
	shared, _ := sharing.RequestOf(pod) // validateSharing reports the error
	b.setSharedGPUs(&p, shared)
	return p.Request
}

// setClaims adds the claims of its object to a pod.
func (b *builder) setClaims(p *snapshot.Pod) {
	mayHaveExtended := p.NeedsPerNodeCheck && len(b.snapshot.DeviceClasses) > 0
	if len(p.Object.Spec.ResourceClaims) == 0 && !mayHaveExtended {
		return
	}
	claimed := b.claimsOf(p.Object)
	if claimed.err != nil {
		p.DeviceError = claimed.err.Error()
		return
	}
	p.Claims, p.Object = claimed.claims, dra.WithClaimedGPUs(p.Object, claimed.gpus)
	p.Request = fit.Requests(p.Object)
	p.Class, p.NeedsPerNodeCheck = fit.PodClass(p.Object, claimed.claims...)
}

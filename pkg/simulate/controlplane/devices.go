package controlplane

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// deviceClass is the DeviceClass of NVIDIA's DRA driver. It also serves pods that request nvidia.com/gpu.
var deviceClass = &resourcev1.DeviceClass{
	ObjectMeta: metav1.ObjectMeta{Name: "gpu.nvidia.com", UID: "deviceclass", ResourceVersion: "0"},
	Spec: resourcev1.DeviceClassSpec{
		ExtendedResourceName: ptr.To(string(v1alpha1.GPUResource)),
		Selectors: []resourcev1.DeviceSelector{
			{
				CEL: &resourcev1.CELDeviceSelector{
					Expression: `device.driver == "gpu.nvidia.com" && device.attributes["gpu.nvidia.com"].type == "gpu"`,
				},
			},
		},
	},
}

// GPUDeviceClass returns the DeviceClass of NVIDIA's DRA driver.
func GPUDeviceClass() *resourcev1.DeviceClass { return deviceClass.DeepCopy() }

// draDriver publishes GPUs through Dynamic Resource Allocation, and releases the claims of pods that have ended.
type draDriver struct {
	passive

	api *APIServer
	// slices has the ResourceSlices of simulated nodes by node name. Slices from a snapshot are left alone.
	slices map[string]*resourcev1.ResourceSlice
	// claims has the allocated ResourceClaims by the UID of their pod.
	claims map[types.UID]*resourcev1.ResourceClaim
}

func newDRADriver(api *APIServer) *draDriver {
	return &draDriver{
		api:    api,
		slices: map[string]*resourcev1.ResourceSlice{},
		claims: map[types.UID]*resourcev1.ResourceClaim{},
	}
}

// adopt takes over a claim from a snapshot, so that it is released when its only pod ends.
func (d *draDriver) adopt(claim *resourcev1.ResourceClaim) {
	if len(claim.Status.ReservedFor) == 1 {
		d.claims[claim.Status.ReservedFor[0].UID] = claim
	}
}

// podWritten releases the claim of a finished pod, as kube-controller-manager does.
func (d *draDriver) podWritten(p *corev1.Pod) {
	if Terminated(p) {
		d.deleted(p)
	}
}

func (d *draDriver) deleted(o store.Object) {
	switch o := o.(type) {
	case *corev1.Node:
		if s := d.slices[o.Name]; s != nil {
			delete(d.slices, o.Name)
			d.api.Delete(s)
		}
	case *resourcev1.ResourceClaim:
		for _, user := range o.Status.ReservedFor {
			delete(d.claims, user.UID)
		}
	case *corev1.Pod:
		if claim := d.claims[o.UID]; claim != nil {
			delete(d.claims, o.UID)
			d.api.Delete(claim)
		}
	}
}

// InstallDRADriver creates the DeviceClass of NVIDIA's DRA driver, unless the cluster has it.
func (c *Cluster) InstallDRADriver() {
	if c.Objects.Find(deviceClass) == nil {
		c.Objects.Load(deviceClass)
	}
}

// PublishDevices makes the DRA driver of a node publish its GPUs in a ResourceSlice.
func (c *Cluster) PublishDevices(node string, gpus int64) {
	s := &resourcev1.ResourceSlice{
		ObjectMeta: metav1.ObjectMeta{Name: node + "-gpu.nvidia.com"},
		Spec: resourcev1.ResourceSliceSpec{
			Driver:   "gpu.nvidia.com",
			NodeName: &node,
			Pool:     resourcev1.ResourcePool{Name: node, Generation: 1, ResourceSliceCount: 1},
		},
	}
	for k := range gpus {
		s.Spec.Devices = append(s.Spec.Devices, resourcev1.Device{
			Name: fmt.Sprintf("gpu-%d", k),
			Attributes: map[resourcev1.QualifiedName]resourcev1.DeviceAttribute{
				"type":        {StringValue: ptr.To("gpu")},
				"uuid":        {StringValue: ptr.To(fmt.Sprintf("GPU-%s-%d", node, k))},
				"productName": {StringValue: ptr.To("NVIDIA A10G")},
			},
		})
	}
	c.devices.slices[node] = s
	c.Put(s)
}

// AllocateDevices stores the claims that an assignment allocates for a pod. It returns an error if the pod does not get
// as many GPUs as it requests, or if another pod has one of them.
func (c *Cluster) AllocateDevices(a plan.Assignment, p *corev1.Pod) error {
	d := c.devices
	if d.slices[a.Node] == nil {
		return nil
	}
	var got int64
	for _, allocation := range a.Claims {
		for _, device := range allocation.Allocation.Devices.Results {
			got++
			if user := d.podUsing(device); user != "" {
				return fmt.Errorf("pod %s gets device %s of %s, which pod %s uses",
					a.Pod, device.Device, device.Pool, user)
			}
		}
		claim := store.Get[*resourcev1.ResourceClaim](c.Objects, a.Namespace, allocation.Claim).DeepCopy()
		if claim == nil { // The pod requests its GPUs as an extended resource.
			claim = &resourcev1.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Namespace: a.Namespace, Name: a.Pod + "-gpus"}}
		}
		claim.Status = resourcev1.ResourceClaimStatus{
			Allocation:  &allocation.Allocation,
			ReservedFor: []resourcev1.ResourceClaimConsumerReference{{Resource: "pods", Name: a.Pod, UID: p.UID}},
		}
		d.claims[p.UID] = claim
		c.Put(claim)
	}
	gpus := p.Spec.Containers[0].Resources.Requests[v1alpha1.GPUResource]
	if len(p.Spec.ResourceClaims) == 0 && got != gpus.Value() {
		return fmt.Errorf("pod %s gets %d devices of %s, and requests %d GPUs", a.Pod, got, a.Node, gpus.Value())
	}
	return nil
}

// podUsing returns the name of the pod to which a device is allocated, or "".
func (d *draDriver) podUsing(device resourcev1.DeviceRequestAllocationResult) string {
	for _, claim := range d.claims {
		for _, used := range claim.Status.Allocation.Devices.Results {
			if used.Driver == device.Driver && used.Pool == device.Pool && used.Device == device.Device {
				return claim.Status.ReservedFor[0].Name
			}
		}
	}
	return ""
}

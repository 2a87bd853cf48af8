package simulate

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// deviceClass is the one of NVIDIA's DRA driver, which also serves pods that request nvidia.com/gpu.
var deviceClass = &resourcev1.DeviceClass{
	ObjectMeta: metav1.ObjectMeta{Name: "gpu.nvidia.com", UID: "deviceclass", ResourceVersion: "1"},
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

// announceDevices makes the DRA driver of a node publish its GPUs in a ResourceSlice.
func (w *World) announceDevices(node string, gpus int64) {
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
	w.setMetadata(&s.ObjectMeta, "slice")
	w.slices[node] = s
	w.cache.ResourceSlices().OnAdd(s, false)
}

// removeDevices deletes the ResourceSlice of a node, which it owns.
func (w *World) removeDevices(node string) {
	if s := w.slices[node]; s != nil {
		delete(w.slices, node)
		w.cache.ResourceSlices().OnDelete(s)
	}
}

// allocateClaims stores the allocated claims of a pod. It returns an error if the pod does not get as many GPUs as it
// requests, or another pod has one of them.
func (w *World) allocateClaims(a plan.Assignment, p *corev1.Pod) error {
	if w.slices[a.Node] == nil {
		return nil
	}
	var got int64
	for _, allocation := range a.Claims {
		for _, device := range allocation.Allocation.Devices.Results {
			got++
			if user := w.userOf(device); user != "" {
				return fmt.Errorf("pod %s gets device %s of %s, which pod %s uses",
					a.Pod, device.Device, device.Pool, user)
			}
		}
		claim := &resourcev1.ResourceClaim{
			ObjectMeta: metav1.ObjectMeta{Namespace: a.Namespace, Name: a.Pod + "-gpus"},
			Status: resourcev1.ResourceClaimStatus{
				Allocation:  &allocation.Allocation,
				ReservedFor: []resourcev1.ResourceClaimConsumerReference{{Resource: "pods", Name: a.Pod, UID: p.UID}},
			},
		}
		w.setMetadata(&claim.ObjectMeta, "claim")
		w.claims[p.UID] = claim
		w.cache.ResourceClaims().OnAdd(claim, false)
	}
	if gpus := p.Spec.Containers[0].Resources.Requests[v1alpha1.GPUResource]; got != gpus.Value() {
		return fmt.Errorf("pod %s gets %d devices of %s, and requests %d GPUs", a.Pod, got, a.Node, gpus.Value())
	}
	return nil
}

func (w *World) userOf(device resourcev1.DeviceRequestAllocationResult) string {
	for _, claim := range w.claims {
		for _, used := range claim.Status.Allocation.Devices.Results {
			if used.Driver == device.Driver && used.Pool == device.Pool && used.Device == device.Device {
				return claim.Status.ReservedFor[0].Name
			}
		}
	}
	return ""
}

// releaseClaims deletes the claims of a pod that no longer exists, as kube-controller-manager does.
func (w *World) releaseClaims(pod types.UID) {
	if claim := w.claims[pod]; claim != nil {
		delete(w.claims, pod)
		w.cache.ResourceClaims().OnDelete(claim)
	}
}

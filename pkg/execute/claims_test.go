package execute_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/fake"
	ktesting "k8s.io/client-go/testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func deviceOf(name string) resourcev1.AllocationResult {
	return resourcev1.AllocationResult{Devices: resourcev1.DeviceAllocationResult{
		Results: []resourcev1.DeviceRequestAllocationResult{
			{Request: "gpu", Driver: "gpu.nvidia.com", Pool: "n", Device: name},
		}}}
}

// TestClaimsOfRejectedBind binds a pod whose claims get devices first. When the API server rejects the bind, the
// devices are given back; when it accepts the next one, the claims have the devices of that.
func TestClaimsOfRejectedBind(t *testing.T) {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "train", UID: "u"},
		Spec:       corev1.PodSpec{SchedulerName: "capmgr"},
	}
	template := &resourcev1.ResourceClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "train-gpu", UID: "claim"},
	}
	api := fake.NewClientset(pod, template)
	reject := true
	api.PrependReactor("create", "pods", func(action ktesting.Action) (bool, runtime.Object, error) {
		if action.GetSubresource() == "binding" && reject {
			return true, nil, apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "train", nil)
		}
		return false, nil, nil
	})
	e, _ := newExecutor(t, &fakeCloud{})
	e.Kube = api
	e.Cache.Pods().OnAdd(pod, true)
	e.Cache.Nodes().OnAdd(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n"}}, true)

	bind := func(device string) map[string]resourcev1.ResourceClaimStatus {
		e.Cache.Advance(noon)
		step := plan.Bind{
			Gang: train, Assignments: []plan.Assignment{
				{Namespace: "ml", Pod: "train", UID: "u", Node: "n", Claims: []snapshot.ClaimAllocation{
					{Claim: "train-gpu", UID: "claim", Allocation: deviceOf(device)},
					{Requests: []resourcev1.DeviceRequest{{Name: "gpu"}}, Allocation: deviceOf("second-" + device)}}},
			},
		}
		if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{step}}); err != nil {
			t.Fatal(err)
		}
		e.Wait()
		claims, err := api.ResourceV1().ResourceClaims("ml").List(t.Context(), metav1.ListOptions{})
		if err != nil {
			t.Fatal(err)
		}
		out := map[string]resourcev1.ResourceClaimStatus{}
		for _, c := range claims.Items {
			out[c.Name] = c.Status
		}
		return out
	}

	for name, status := range bind("gpu-0") {
		if status.Allocation != nil || len(status.ReservedFor) > 0 {
			t.Errorf("after a rejected bind, claim %s has %+v", name, status)
		}
	}
	reject = false
	statuses := bind("gpu-1")
	for name, device := range map[string]string{"train-gpu": "gpu-1", "train-gpus-u": "second-gpu-1"} {
		status := statuses[name]
		if status.Allocation == nil || status.Allocation.Devices.Results[0].Device != device ||
			len(status.ReservedFor) != 1 || status.ReservedFor[0].UID != "u" {
			t.Errorf("claim %s has %+v, want device %s for the pod", name, status, device)
		}
	}
	bound, err := api.CoreV1().Pods("ml").Get(t.Context(), "train", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if s := bound.Status.ExtendedResourceClaimStatus; s == nil || s.ResourceClaimName != "train-gpus-u" {
		t.Errorf("the status of the pod has %+v, want the claim for its extended resource", s)
	}
}

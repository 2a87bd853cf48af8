package e2e

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// TestDynamicResourceAllocation runs two gangs on a node whose eight GPUs only a DRA driver announces: one requests
// them as nvidia.com/gpu, the other one with a ResourceClaimTemplate. Then it creates eight single pods at once. Every
// pod must get a GPU of its own.
func TestDynamicResourceAllocation(t *testing.T) {
	requireKubernetes(t, 36, "extended resources of DRA drivers by default")
	const namespace = "dra"
	s := sharedEnv(t, namespace)
	class := &resourcev1.DeviceClass{
		ObjectMeta: metav1.ObjectMeta{Name: "gpu.nvidia.com"}, Spec: resourcev1.DeviceClassSpec{
			ExtendedResourceName: ptr.To(string(v1alpha1.GPUResource)),
			Selectors: []resourcev1.DeviceSelector{{CEL: &resourcev1.CELDeviceSelector{
				Expression: `device.driver == "gpu.nvidia.com" && device.attributes["gpu.nvidia.com"].type == "gpu"`}}},
		},
	}
	s.create(t, class)
	s.create(t, &resourcev1.ResourceClaimTemplate{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "a10g"}, Spec: resourcev1.ResourceClaimTemplateSpec{
			Spec: resourcev1.ResourceClaimSpec{Devices: resourcev1.DeviceClaim{Requests: []resourcev1.DeviceRequest{{
				Name: "gpu", Exactly: &resourcev1.ExactDeviceRequest{
					DeviceClassName: class.Name, Selectors: []resourcev1.DeviceSelector{
						{
							CEL: &resourcev1.CELDeviceSelector{
								Expression: `device.attributes["gpu.nvidia.com"].productName == "NVIDIA A10G"`,
							},
						}},
				},
			}}}}},
	})

	byResource := gpuRayCluster(namespace, "by-resource", "dra", 2)
	byClaim := gpuRayCluster(namespace, "by-claim", "dra", 2, func(worker *corev1.PodSpec) {
		worker.ResourceClaims = []corev1.PodResourceClaim{{Name: "gpu", ResourceClaimTemplateName: ptr.To("a10g")}}
		resources := &worker.Containers[0].Resources
		resources.Claims = []corev1.ResourceClaim{{Name: "gpu"}}
		delete(resources.Requests, v1alpha1.GPUResource)
		delete(resources.Limits, v1alpha1.GPUResource)
	})
	s.create(t, byResource)
	s.waitForReady(t, namespace, byResource.Name, time.Minute)
	s.create(t, byClaim)
	s.waitForReady(t, namespace, byClaim.Name, time.Minute)
	if l := s.groupHistory(t, "dra"); len(l.instances) != 1 {
		t.Errorf("%d nodes were launched, want 1 with eight GPUs", len(l.instances))
	}
	s.checkDevices(t, namespace, 4)
	for _, p := range s.listWorkers(t, namespace, byResource.Name) {
		if status := p.Status.ExtendedResourceClaimStatus; status == nil || len(status.RequestMappings) != 1 {
			t.Errorf("the status of pod %s has no claim for its GPU: %+v", p.Name, status)
		}
	}

	s.remove(t, byResource)
	s.remove(t, byClaim)
	s.waitForNoClaims(t, namespace)
	for range 5 {
		s.createSinglePods(t, namespace, 8)
		s.checkDevices(t, namespace, 8)
		if err := s.Client.DeleteAllOf(t.Context(), &corev1.Pod{}, client.InNamespace(namespace)); err != nil {
			t.Fatal(err)
		}
		s.waitForNoClaims(t, namespace)
	}
	s.waitForEmptyGroup(t, "dra", time.Minute)
}

// createSinglePods creates a number of pods with a GPU each at once, half of them with a ResourceClaimTemplate, and
// waits until they are bound.
func (s *testEnv) createSinglePods(t *testing.T, namespace string, number int) {
	t.Helper()
	var pods errgroup.Group
	for k := range number {
		p := newPod(namespace, fmt.Sprintf("single-%d", k), "dra", "1")
		p.Spec.NodeSelector = map[string]string{isolation: "dra"} // other tests have free GPUs of device plugins
		container := &p.Spec.Containers[0]
		if k%2 == 0 {
			p.Spec.ResourceClaims = []corev1.PodResourceClaim{{Name: "gpu", ResourceClaimTemplateName: ptr.To("a10g")}}
			container.Resources.Claims = []corev1.ResourceClaim{{Name: "gpu"}}
		} else {
			container.Resources.Limits = corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("1")}
		}
		pods.Go(func() error { return s.Client.Create(t.Context(), p) })
	}
	if err := pods.Wait(); err != nil {
		t.Fatal(err)
	}
	for k := range number {
		s.waitForBound(t, namespace, fmt.Sprintf("single-%d", k))
	}
}

func (s *testEnv) waitForNoClaims(t *testing.T, namespace string) {
	t.Helper()
	eventually(t, time.Minute, "the claims to be deleted", func(ctx context.Context) (bool, string, error) {
		claims, err := s.Kube.ResourceV1().ResourceClaims(namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, "", err
		}
		return len(claims.Items) == 0, fmt.Sprintf("%d claims", len(claims.Items)), nil
	})
}

// checkDevices checks that a number of pods have one device each, and no device twice.
func (s *testEnv) checkDevices(t *testing.T, namespace string, pods int) {
	t.Helper()
	claims, err := s.Kube.ResourceV1().ResourceClaims(namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var devices, users []string
	for _, c := range claims.Items {
		if c.Status.Allocation == nil || len(c.Status.Allocation.Devices.Results) != 1 ||
			len(c.Status.ReservedFor) != 1 {
			t.Errorf("ResourceClaim %s: got %+v, want one device for one pod", c.Name, c.Status)
			continue
		}
		devices = append(devices, c.Status.Allocation.Devices.Results[0].Device)
		users = append(users, string(c.Status.ReservedFor[0].UID))
	}
	for what, list := range map[string][]string{"devices": devices, "pods": users} {
		slices.Sort(list)
		if len(slices.Compact(list)) != pods {
			t.Errorf("got the %s %v, want %d different ones", what, list, pods)
		}
	}
}

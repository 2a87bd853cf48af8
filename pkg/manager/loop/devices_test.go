package loop

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	ktesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/record"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// TestOneDeviceOnePod creates eight single pods one after the other, on a node whose eight GPUs a DRA driver announces.
// The informers deliver neither binds nor claims in the meantime, as when the API server is slow. Every pod must get a
// GPU of its own.
func TestOneDeviceOnePod(t *testing.T) {
	const gpus = 8
	checker, err := fit.NewStatic(nil)
	if err != nil {
		t.Fatal(err)
	}
	api := &kubefake.Clientset{} // This client does not track managed fields, which would take most of the time.
	api.AddReactor("*", "*",
		ktesting.ObjectReaction(ktesting.NewObjectTracker(clientscheme.Scheme, clientscheme.Codecs.UniversalDecoder())))
	for run := range 100 {
		namespace := fmt.Sprintf("run-%d", run)
		now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
		cache := state.New(&v1alpha1.Config{
			SchedulerNames: []string{"capmgr"}, Queues: map[string]v1alpha1.QueueConfiguration{},
		})
		unlimited := queuev2.QueueResource{Quota: queuev2.Unlimited, Limit: queuev2.Unlimited}
		cache.Queues().OnAdd(&queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: "q", UID: "q"},
			Spec: queuev2.QueueSpec{
				Resources: &queuev2.QueueResources{GPU: unlimited, CPU: unlimited, Memory: unlimited},
			}}, true)
		cache.DeviceClasses().OnAdd(&resourcev1.DeviceClass{ObjectMeta: metav1.ObjectMeta{Name: "gpu.nvidia.com"},
			Spec: resourcev1.DeviceClassSpec{ExtendedResourceName: ptr.To(string(v1alpha1.GPUResource))}}, true)
		cache.Nodes().OnAdd(fit.Template("n", fit.NodeTemplate{
			Allocatable: snapshot.Resources{MilliCPU: 64000, Memory: 256 << 30}, MaxPods: 110,
		}), true)
		slice := &resourcev1.ResourceSlice{
			ObjectMeta: metav1.ObjectMeta{Name: "n-gpus"}, Spec: resourcev1.ResourceSliceSpec{
				Driver: "gpu.nvidia.com", NodeName: ptr.To("n"),
				Pool: resourcev1.ResourcePool{Name: "n", Generation: 1, ResourceSliceCount: 1}},
		}
		for k := range gpus {
			slice.Spec.Devices = append(slice.Spec.Devices, resourcev1.Device{Name: fmt.Sprintf("gpu-%d", k)})
		}
		cache.ResourceSlices().OnAdd(slice, true)

		executor := execute.New(execute.Config{
			Kube: api, Client: fake.NewClientBuilder().Build(), Cache: cache, Events: record.NewFakeRecorder(100),
			Log: logr.Discard(), Now: func() time.Time { return now },
			Observe: func(context.Context) error { return nil },
		})
		d := &decider{fit: checker, log: logr.Discard()}
		for k := range gpus {
			pod := podWithGPU(namespace, fmt.Sprintf("pod-%d", k), now)
			if _, err := api.CoreV1().Pods(pod.Namespace).Create(t.Context(), pod, metav1.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
			cache.Pods().OnAdd(pod, false)
			now = now.Add(time.Second)
			cache.Advance(now)
			if err := executor.Execute(t.Context(), d.decide(cache.Snapshot())); err != nil {
				t.Fatal(err)
			}
			executor.Wait()
		}

		claims, err := api.ResourceV1().ResourceClaims(namespace).List(t.Context(), metav1.ListOptions{})
		if err != nil {
			t.Fatal(err)
		}
		users := map[string]string{}
		for _, claim := range claims.Items {
			for _, device := range claim.Status.Allocation.Devices.Results {
				users[device.Device] += " " + claim.Status.ReservedFor[0].Name
			}
		}
		if len(users) != gpus {
			t.Fatalf("run %d: the pods got %d different GPUs, want %d: %v",
				run, len(users), gpus, slices.Sorted(maps.Keys(users)))
		}
	}
}

// podWithGPU is a pending pod of queue q that requests a GPU.
func podWithGPU(namespace, name string, created time.Time) *corev1.Pod {
	requests := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse("1"), corev1.ResourceMemory: resource.MustParse("1Gi"),
		v1alpha1.GPUResource: resource.MustParse("1"),
	}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, UID: types.UID(namespace + name),
			Labels:            map[string]string{v1alpha1.QueueLabel: "q"},
			CreationTimestamp: metav1.NewTime(created),
		},
		Spec: corev1.PodSpec{
			SchedulerName: "capmgr", Containers: []corev1.Container{
				{Name: "main", Resources: corev1.ResourceRequirements{Requests: requests}},
			},
		},
	}
}

package fakeautoscaler_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	v1 "k8s.io/autoscaler/cluster-autoscaler/apis/provisioningrequest/autoscaling.x-k8s.io/v1"
	"k8s.io/client-go/kubernetes/fake"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	clientfake "sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/test/fakes/fakeautoscaler"
)

var allocatable = corev1.ResourceList{
	corev1.ResourceCPU: resource.MustParse("4"), gpu: resource.MustParse("1"),
	corev1.ResourcePods: resource.MustParse("10"),
}

const gpu = "nvidia.com/gpu"

func spec() corev1.PodSpec {
	return corev1.PodSpec{
		NodeSelector: map[string]string{"pool": "g"},
		Containers: []corev1.Container{{Name: "c", Resources: corev1.ResourceRequirements{
			Requests: corev1.ResourceList{gpu: resource.MustParse("1")}}}},
	}
}

var options = fakeautoscaler.Options{
	Scan: time.Second, ReservationTime: 20 * time.Second, Retry: 5 * time.Second, Idle: 10 * time.Second,
}

// run runs a test with an autoscaler for one node group, whose cycles start every second.
func run(
	t *testing.T, change func(*fakeautoscaler.Group),
	test func(*testing.T, *fakeautoscaler.Autoscaler, *fake.Clientset, client.Client),
) {
	t.Helper()
	runWith(t, options, change, test)
}

func runWith(
	t *testing.T, o fakeautoscaler.Options, change func(*fakeautoscaler.Group),
	test func(*testing.T, *fakeautoscaler.Autoscaler, *fake.Clientset, client.Client),
) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		scheme := runtime.NewScheme()
		for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1.AddToScheme} {
			if err := add(scheme); err != nil {
				t.Fatal(err)
			}
		}
		c := clientfake.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(&v1.ProvisioningRequest{}).Build()
		kube := fake.NewClientset()
		g := fakeautoscaler.Group{
			Name: "g", Labels: map[string]string{"pool": "g"}, Allocatable: allocatable,
			Max: 4, Available: -1, Boot: 2 * time.Second, GPU: time.Second,
		}
		if change != nil {
			change(&g)
		}
		a := fakeautoscaler.New(kube, c, o, slog.New(slog.DiscardHandler), g)
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { a.Run(ctx); close(done) }()
		time.Sleep(500 * time.Millisecond) // between two cycles
		test(t, a, kube, c)
		stop()
		<-done
	})
}

func createRequest(t *testing.T, c client.Client, name, class string, count int32) {
	t.Helper()
	meta := metav1.ObjectMeta{Namespace: "ml", Name: name, UID: types.UID(name), CreationTimestamp: metav1.Now()}
	for _, o := range []client.Object{
		&corev1.PodTemplate{ObjectMeta: meta, Template: corev1.PodTemplateSpec{Spec: spec()}},
		&v1.ProvisioningRequest{ObjectMeta: meta, Spec: v1.ProvisioningRequestSpec{ProvisioningClassName: class,
			PodSets: []v1.PodSet{{PodTemplateRef: v1.Reference{Name: name}, Count: count}}}},
	} {
		if err := c.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
}

// conditions returns the conditions of a request.
func conditions(t *testing.T, c client.Client, name string) (out []string) {
	t.Helper()
	r := &v1.ProvisioningRequest{}
	if err := c.Get(t.Context(), client.ObjectKey{Namespace: "ml", Name: name}, r); err != nil {
		t.Fatal(err)
	}
	for _, cond := range r.Status.Conditions {
		out = append(out, fmt.Sprintf("%s=%s %s", cond.Type, cond.Status, cond.Reason))
	}
	slices.Sort(out)
	return out
}

func nodes(t *testing.T, kube *fake.Clientset) (out []string) {
	t.Helper()
	list, err := kube.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range list.Items {
		gpus := n.Status.Allocatable[gpu]
		out = append(out, n.Name+" "+gpus.String())
	}
	return out
}

func check[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

const atomic, capacity = v1.ProvisioningClassBestEffortAtomicScaleUp, v1.ProvisioningClassCheckCapacity

func TestProvisioned(t *testing.T) {
	run(t, nil, func(t *testing.T, _ *fakeautoscaler.Autoscaler, kube *fake.Clientset, c client.Client) {
		createRequest(t, c, "one", atomic, 2)
		createRequest(t, c, "two", atomic, 1)
		time.Sleep(time.Second)
		check(t, "first request, after a conflict", []string{"Accepted=True Accepted"}, conditions(t, c, "one"))
		check(t, "second request in the first cycle", nil, conditions(t, c, "two"))
		check(t, "nodes in the first cycle", nil, nodes(t, kube))
		time.Sleep(2 * time.Second)
		check(t, "first request", []string{"Accepted=True Accepted", "Provisioned=True CapacityIsFound"},
			conditions(t, c, "one"))
		check(t, "nodes without GPUs", []string{"g-01 0"}, nodes(t, kube))
		time.Sleep(8 * time.Second)
		check(t, "second request", []string{"Accepted=True Accepted", "Provisioned=True CapacityIsFound"},
			conditions(t, c, "two"))
		check(t, "nodes with GPUs", []string{"g-01 1", "g-02 1", "g-03 1"}, nodes(t, kube))
		time.Sleep(12 * time.Second)
		check(t, "expired reservation", []string{
			"Accepted=True Accepted", "BookingExpired=True CapacityReservationTimeExpired",
			"Provisioned=True CapacityIsFound",
		}, conditions(t, c, "one"))
		time.Sleep(25 * time.Second)
		check(t, "idle nodes", nil, nodes(t, kube))
	})
}

func TestPartialLaunch(t *testing.T) {
	run(t, func(g *fakeautoscaler.Group) { g.Available = 1 }, func(
		t *testing.T, a *fakeautoscaler.Autoscaler, kube *fake.Clientset, c client.Client,
	) {
		createRequest(t, c, "one", atomic, 2)
		time.Sleep(15 * time.Second)
		check(t, "conditions", []string{"Accepted=True Accepted", "Provisioned=True CapacityIsFound"},
			conditions(t, c, "one"))
		check(t, "nodes", []string{"g-01 1"}, nodes(t, kube))
		check(t, "requested nodes", 2, a.RequestedNodes("g"))
	})
}

func TestNoCapacity(t *testing.T) {
	run(t, nil, func(t *testing.T, a *fakeautoscaler.Autoscaler, _ *fake.Clientset, c client.Client) {
		createRequest(t, c, "large", atomic, 5)
		createRequest(t, c, "there", capacity, 1)
		createRequest(t, c, "other", "unknown.example.com", 1)
		time.Sleep(4 * time.Second)
		check(t, "above the group's maximum",
			[]string{"Accepted=True Accepted", "Provisioned=False CapacityIsNotFound"}, conditions(t, c, "large"))
		check(t, "class check-capacity", []string{"Accepted=True Accepted", "Provisioned=False CapacityIsNotFound"},
			conditions(t, c, "there"))
		check(t, "other class", nil, conditions(t, c, "other"))
		check(t, "requested nodes", 0, a.RequestedNodes("g"))
	})
}

// Cluster Autoscaler expects more pods with GPUs for a while.
func TestNewPodsWithGPUs(t *testing.T) {
	o := options
	o.NewGPUPods = 5 * time.Second
	runWith(t, o, nil, func(t *testing.T, a *fakeautoscaler.Autoscaler, kube *fake.Clientset, _ client.Client) {
		_, err := kube.CoreV1().Pods("ml").Create(t.Context(), unschedulablePod("wants"), metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(4 * time.Second)
		check(t, "nodes for a new pod", 0, a.RequestedNodes("g"))
		time.Sleep(4 * time.Second)
		check(t, "nodes", 1, a.RequestedNodes("g"))
	})
}

// unschedulablePod returns a pod with a GPU for which autoscalers add a node.
func unschedulablePod(name string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: name, UID: types.UID(name), CreationTimestamp: metav1.Now(),
		}, Spec: spec(),
		Status: corev1.PodStatus{
			Conditions: []corev1.PodCondition{
				{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable},
			},
		},
	}
}

func TestPendingPods(t *testing.T) {
	pod := func(name string, change func(*corev1.Pod)) *corev1.Pod {
		p := unschedulablePod(name)
		change(p)
		return p
	}
	run(t, nil, func(t *testing.T, a *fakeautoscaler.Autoscaler, kube *fake.Clientset, _ client.Client) {
		for _, p := range []*corev1.Pod{
			pod("wants", func(*corev1.Pod) {}),
			pod("quiet", func(p *corev1.Pod) { p.Status.Conditions[0].Reason = "WaitingForQuota" }),
			pod("silent", func(p *corev1.Pod) { p.Status.Conditions = nil }),
			pod("consumes", func(p *corev1.Pod) {
				p.Annotations = map[string]string{"autoscaling.x-k8s.io/consume-provisioning-request": "x"}
			}),
			pod("elsewhere", func(p *corev1.Pod) { p.Spec.NodeName = "there" }),
		} {
			if _, err := kube.CoreV1().Pods("ml").Create(t.Context(), p, metav1.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(8 * time.Second)
		check(t, "nodes", []string{"g-01 1"}, nodes(t, kube))
		for name, want := range map[string]bool{
			"wants": true, "quiet": false, "silent": false, "consumes": false, "elsewhere": false,
		} {
			check(t, name, want, a.SawUnschedulable("ml", name))
		}
	})
}

// A node that boots has taints and no GPUs, but its capacity counts.
func TestBootingNode(t *testing.T) {
	run(t, nil, func(t *testing.T, a *fakeautoscaler.Autoscaler, kube *fake.Clientset, _ client.Client) {
		n := &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: "boots", UID: "boots", Labels: map[string]string{"pool": "g"}},
			Spec: corev1.NodeSpec{
				Taints: []corev1.Taint{{Key: corev1.TaintNodeNotReady, Effect: corev1.TaintEffectNoSchedule}},
			},
		}
		if _, err := kube.CoreV1().Nodes().Create(t.Context(), n, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		_, err := kube.CoreV1().Pods("ml").Create(t.Context(), unschedulablePod("wants"), metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		check(t, "requested nodes", 0, a.RequestedNodes("g"))
		check(t, "unschedulable pod", true, a.SawUnschedulable("ml", "wants"))
	})
}

// An annotation protects idle nodes.
func TestProtectedNodes(t *testing.T) {
	run(t, nil, func(t *testing.T, a *fakeautoscaler.Autoscaler, kube *fake.Clientset, _ client.Client) {
		for _, name := range []string{"kept", "idle"} {
			n := &corev1.Node{
				ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name), Labels: map[string]string{"pool": "g"}},
				Status:     corev1.NodeStatus{Allocatable: allocatable},
			}
			if name == "kept" {
				n.Annotations = map[string]string{"karpenter.sh/do-not-disrupt": "true"}
			}
			if _, err := kube.CoreV1().Nodes().Create(t.Context(), n, metav1.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(15 * time.Second)
		check(t, "what is unplaced", []string{"kept 1"}, nodes(t, kube))
		check(t, "removed nodes", []string{"idle"}, a.Removed())
	})
}

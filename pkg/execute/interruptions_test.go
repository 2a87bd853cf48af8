package execute_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// notices is a queue of interruptions. One is removed after it was handled.
type notices struct {
	queue []cloud.Interruption
	empty func() // called when all have been handled
}

func (n *notices) ReceiveInterruptions(
	ctx context.Context, handle func(context.Context, cloud.Interruption) error,
) error {
	if len(n.queue) == 0 {
		n.empty()
		return nil
	}
	if err := handle(ctx, n.queue[0]); err != nil {
		return err
	}
	n.queue = n.queue[1:]
	return nil
}

func TestTaintInterruptedNodes(t *testing.T) {
	gpuTaint := corev1.Taint{Key: v1alpha1.GPUResource, Effect: corev1.TaintEffectNoSchedule}
	var objects []runtime.Object
	e, _ := newExecutor(t, nil)
	for _, name := range []string{"a", "b"} {
		n := &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec:       corev1.NodeSpec{ProviderID: "aws:///us-east-1a/i-" + name, Taints: []corev1.Taint{gpuTaint}},
		}
		objects = append(objects, n)
		e.Cache.Nodes().OnAdd(n, true)
	}
	kube := kubefake.NewClientset(objects...)
	failures := 1
	kube.PrependReactor("patch", "nodes", func(clienttesting.Action) (bool, runtime.Object, error) {
		failures--
		return failures >= 0, nil, context.DeadlineExceeded
	})
	e.Kube = kube
	ctx, cancel := context.WithCancel(t.Context())
	source := &notices{
		queue: []cloud.Interruption{
			{},
			{Kind: cloud.SpotInterruption, Instances: []string{"i-of-another-cluster", "i-b"}},
		}, empty: cancel,
	}
	if err := e.WatchInterruptions(ctx, source); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string][]corev1.Taint{
		"a": {gpuTaint},
		"b": {gpuTaint, {
			Key: v1alpha1.InterruptionTaint, Value: cloud.SpotInterruption, Effect: corev1.TaintEffectNoSchedule,
		}},
	} {
		n, err := kube.CoreV1().Nodes().Get(t.Context(), name, metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, n.Spec.Taints); diff != "" {
			t.Errorf("taints of %s (-want +got):\n%s", name, diff)
		}
	}
}

// TestRebalanceRecommendation checks that the pods of an instance keep running after a rebalance recommendation, unless
// the configuration says otherwise. Many of these instances are not interrupted.
func TestRebalanceRecommendation(t *testing.T) {
	for name, evict := range map[string]bool{"default": false, "evict": true} {
		t.Run(name, func(t *testing.T) {
			n := &corev1.Node{
				ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: corev1.NodeSpec{ProviderID: "aws:///us-east-1a/i-a"},
			}
			e, _ := newExecutor(t, nil)
			e.Cache.Nodes().OnAdd(n, true)
			kube := kubefake.NewClientset(n)
			e.Kube, e.EvictOnRebalanceRecommendation = kube, evict
			ctx, cancel := context.WithCancel(t.Context())
			source := &notices{
				queue: []cloud.Interruption{{Kind: cloud.RebalanceRecommendation, Instances: []string{"i-a"}}},
				empty: cancel,
			}
			if err := e.WatchInterruptions(ctx, source); err != nil {
				t.Fatal(err)
			}
			n, err := kube.CoreV1().Nodes().Get(t.Context(), "a", metav1.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if tainted := len(n.Spec.Taints) > 0; tainted != evict {
				t.Errorf("got taints %v, want any: %v", n.Spec.Taints, evict)
			}
		})
	}
}

// Ray workers are drained before they are evicted. Busy ones are evicted at the deadline.
func TestEvictDrainsWorkers(t *testing.T) {
	for name, busy := range map[string]bool{"idle": false, "busy": true} {
		t.Run(name, func(t *testing.T) {
			s := newRayEnv(t, rayCluster(2), worker("a", onNode), worker("b", onNode))
			s.finish = func(string) bool { return !busy }
			drainedFirst := false
			s.kube.PrependReactor("create", "pods", func(a clienttesting.Action) (bool, runtime.Object, error) {
				drainedFirst = a.GetSubresource() == "eviction" && slices.Equal(s.drained, []string{"a Preemption"})
				return true, nil, nil
			})
			step := plan.Evict{
				Gang: owner, Queue: "q",
				Pods: []plan.PodRef{{Namespace: "ml", Name: "a", UID: "uid-a"}}, Cluster: owner,
				Drained:  []plan.RemovedWorker{removedWorker("a", plan.DrainPreempt)},
				Deadline: noon.Add(30 * time.Second), Reason: message.Plain("test"),
			}
			if err := s.run(t, step); err != nil {
				t.Fatal(err)
			}
			if !drainedFirst {
				t.Errorf("not evicted after the drain; drained: %v", s.drained)
			}
			if waited := !s.clock().Before(step.Deadline); waited != busy {
				t.Errorf("evicted at %s with the deadline %s", s.clock(), step.Deadline)
			}
		})
	}
}

// sourceFunc is a source of interruptions.
type sourceFunc func(handle func(context.Context, cloud.Interruption) error)

func (f sourceFunc) ReceiveInterruptions(_ context.Context, h func(context.Context, cloud.Interruption) error) error {
	f(h)
	return nil
}

// A notice is kept until its instance has a node. Maintenance in three days does not taint it.
func TestMaintenanceOfBootingInstance(t *testing.T) {
	n := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: corev1.NodeSpec{ProviderID: "aws:///us-east-1a/i-a"},
	}
	e, _ := newExecutor(t, nil)
	e.Kube = kubefake.NewClientset(n)
	e.Cache.SetGroups([]cloud.NodeGroup{{Name: "g", Instances: []cloud.Instance{{ID: "i-a"}}}})
	notice := cloud.Interruption{
		Kind: cloud.ScheduledChange, Instances: []string{"i-a"}, At: e.Now().Add(72 * time.Hour),
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var before, after error
	err := e.WatchInterruptions(ctx, sourceFunc(func(handle func(context.Context, cloud.Interruption) error) {
		before = handle(ctx, notice)
		e.Cache.Nodes().OnAdd(n, false)
		after = handle(ctx, notice)
		cancel()
	}))
	if err != nil || !errors.Is(before, cloud.ErrNotYet) || after != nil {
		t.Fatalf("got %v; without a node %v, and with one %v", err, before, after)
	}
	n, err = e.Kube.CoreV1().Nodes().Get(t.Context(), "a", metav1.GetOptions{})
	want := notice.At.UTC().Format(time.RFC3339)
	if err != nil || len(n.Spec.Taints) > 0 || n.Annotations[v1alpha1.MaintenanceAnnotation] != want {
		t.Errorf("got %+v, %v; want no taint, and the time %s", n, err, want)
	}
}

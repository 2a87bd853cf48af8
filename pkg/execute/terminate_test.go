package execute_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// batches records the sizes of terminations.
type batches struct {
	cloud.Provider

	mu    sync.Mutex
	sizes []int
	err   error
}

func (b *batches) Terminate(_ context.Context, _ cloud.GroupConfig, ids []string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sizes = append(b.sizes, len(ids))
	return b.err
}

// idleNodes returns nodes, and steps to terminate them.
func idleNodes(n int) (objects []runtime.Object, steps []plan.Step) {
	for k := range n {
		name := fmt.Sprintf("node-%d", k)
		objects = append(objects, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}})
		steps = append(steps, plan.TerminateNode{
			Group: "g5-a", Node: name, Instance: fmt.Sprintf("i-%d", k), Reason: message.Plain("idle"),
		})
	}
	return objects, steps
}

func TestTerminateBatches(t *testing.T) {
	provider := &batches{}
	e, _ := newExecutor(t, provider)
	var steps []plan.Step
	for k := range 150 {
		steps = append(steps, plan.TerminateNode{
			Group: "g5-a", Instance: fmt.Sprintf("i-%d", k), Reason: message.Plain("never registered"),
		})
	}
	for _, remaining := range [][]plan.Step{steps, steps[100:]} {
		if err := e.Execute(t.Context(), &plan.Plan{Steps: remaining}); err != nil {
			t.Fatal(err)
		}
		e.Wait()
	}
	if diff := cmp.Diff([]int{100, 50}, provider.sizes); diff != "" {
		t.Errorf("instances per call (-want +got):\n%s", diff)
	}
}

// Nodes that are not terminated lose the draining taint.
func TestRemoveDrainingTaint(t *testing.T) {
	cases := map[string]struct {
		inUse  bool
		usable bool // since the plan was made
		err    error
		calls  int
	}{
		"in use":             {inUse: true},
		"usable":             {usable: true},
		"termination failed": {err: cloud.ErrRejected, calls: 1},
	}
	for name, tc := range cases {
		test := func(t *testing.T) {
			provider := &batches{err: tc.err}
			e, _ := newExecutor(t, provider)
			objects, steps := idleNodes(3)
			if tc.inUse { // since the plan was made; the fake API server ignores the selector for one node
				objects = append(objects, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "new"}})
			}
			if tc.usable {
				for k, s := range steps {
					late := s.(plan.TerminateNode)
					late.Unusable = true
					steps[k] = late
					objects[k].(*corev1.Node).Status.Conditions = []corev1.NodeCondition{
						{Type: corev1.NodeReady, Status: corev1.ConditionTrue},
					}
					e.Cache.Nodes().OnAdd(objects[k], false)
				}
				e.Cache.Advance(noon)
			}
			e.Kube = fake.NewClientset(objects...)
			if err := e.Execute(t.Context(), &plan.Plan{Steps: steps}); err != nil {
				t.Fatal(err)
			}
			e.Wait()
			if len(provider.sizes) != tc.calls {
				t.Errorf("%d calls, want %d", len(provider.sizes), tc.calls)
			}
			nodes, err := e.Kube.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
			if err != nil {
				t.Fatal(err)
			}
			for _, n := range nodes.Items {
				for _, taint := range n.Spec.Taints {
					if taint.Key == v1alpha1.DrainingTaint {
						t.Errorf("%s still has the draining taint", n.Name)
					}
				}
			}
		}
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}
}

// An instance that has registered as a node is not terminated as unregistered, even if the informer has not delivered
// the node.
func TestTerminateUnregistered(t *testing.T) {
	provider := &batches{}
	e, _ := newExecutor(t, provider)
	objects, steps := idleNodes(3)
	for k, s := range steps {
		unregistered := s.(plan.TerminateNode)
		unregistered.Node = ""
		steps[k] = unregistered
		objects[k].(*corev1.Node).Spec.ProviderID = "aws:///us-east-1a/" + unregistered.Instance
	}
	e.Kube = fake.NewClientset(objects[:1]...)
	if err := e.Execute(t.Context(), &plan.Plan{Steps: steps}); err != nil {
		t.Fatal(err)
	}
	e.Wait()
	if !slices.Equal(provider.sizes, []int{2}) {
		t.Errorf("instances per call: %v, want 2 of 3", provider.sizes)
	}
}

// slowKube does not answer the first request for a node.
type slowKube struct {
	kubernetes.Interface
	corev1client.CoreV1Interface
	corev1client.NodeInterface

	answers atomic.Bool
}

func (s *slowKube) CoreV1() corev1client.CoreV1Interface { return s }
func (s *slowKube) Nodes() corev1client.NodeInterface    { return s }

func (s *slowKube) Pods(namespace string) corev1client.PodInterface {
	return s.CoreV1Interface.Pods(namespace)
}

func (s *slowKube) Get(ctx context.Context, name string, o metav1.GetOptions) (*corev1.Node, error) {
	if !s.answers.Swap(true) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return s.NodeInterface.Get(ctx, name, o)
}

// The nodes of a batch have the draining taint until all of them are drained.
func TestDrainTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &batches{}
		e, _ := newExecutor(t, provider)
		objects, steps := idleNodes(3)
		kube := fake.NewClientset(objects...)
		e.Kube = &slowKube{Interface: kube, CoreV1Interface: kube.CoreV1(), NodeInterface: kube.CoreV1().Nodes()}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		started := time.Now()
		if err := e.Execute(ctx, &plan.Plan{Steps: steps}); err != nil {
			t.Fatal(err)
		}
		e.Wait()
		if took := time.Since(started); took > time.Minute || !slices.Equal(provider.sizes, []int{2}) {
			t.Errorf("instances per call after %s: %v, want 2", took, provider.sizes)
		}
	})
}

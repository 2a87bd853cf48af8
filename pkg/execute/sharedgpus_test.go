package execute_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/fake"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	ktesting "k8s.io/client-go/testing"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
)

// TestSharedGPUs binds two pods that share a GPU with one that does not. None is bound unless the holder gets its GPU, and all
// three can still be bound then.
func TestSharedGPUs(t *testing.T) {
	requests := map[string]map[string]string{"a": {"gpu-fraction": "0.5"}, "b": {"gpu-memory": "2000"}}
	portions := map[string]string{"a": "0.50", "b": "0.25"}
	for name, tt := range map[string]struct {
		maxPods  string // of the node
		exitCode int32
		message  string // of the holder
		node     string // of the holder
		// meanwhile is what happens while the holder starts, or nil.
		meanwhile func(*state.Cache)
		want      map[string]string
	}{
		"the holder has a GPU": {"4", 0, "GPU-7", "n", nil,
			map[string]string{"a": "GPU-7 for g", "b": "GPU-7 for g", "head": " for "}},
		"the holder gets no GPU":        {"4", 1, "it is not set", "n", nil, map[string]string{}},
		"the node accepts fewer pods":   {"3", 0, "GPU-7", "n", nil, map[string]string{}},
		"the holder is on another node": {"4", 0, "GPU-7", "other", nil, map[string]string{}},
		"a pod is preempted meanwhile": {"4", 0, "GPU-7", "n",
			func(c *state.Cache) { c.AssumeEvictionRequested([]types.UID{"a"}) }, map[string]string{}},
		"a pod is deleted meanwhile": {"4", 0, "GPU-7", "n",
			func(c *state.Cache) {
				c.Pods().OnDelete(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "a", UID: "a"}})
			}, map[string]string{}},
	} {
		t.Run(name, func(t *testing.T) {
			e, _ := newExecutor(t, &fakeCloud{})
			api := fake.NewClientset()
			var mu sync.Mutex
			bound := map[string]string{}
			api.PrependReactor("create", "pods", func(action ktesting.Action) (bool, runtime.Object, error) {
				switch o := action.(ktesting.CreateAction).GetObject().(type) {
				case *corev1.Binding:
					mu.Lock()
					defer mu.Unlock()
					bound[o.Name] = o.Annotations["capmgr.io/visible-gpus"] + " for " + o.Labels["runai-gpu-group"]
					if got := o.Annotations["capmgr.io/gpu-portion"]; got != portions[o.Name] {
						t.Errorf("pod %s has the portion %q, want %q", o.Name, got, portions[o.Name])
					}
					return true, o, nil
				case *corev1.Pod: // its kubelet starts it at once
					o.UID, o.Spec.NodeName = "holder", tt.node
					o.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: o.Spec.InitContainers[0].Name,
						State: corev1.ContainerState{
							Terminated: &corev1.ContainerStateTerminated{ExitCode: tt.exitCode, Message: tt.message},
						}}}
					if o.Namespace == e.GPUHolders.Namespace { // the informer delivers the holder
						e.Cache.Pods().OnAdd(o, false)
						if tt.meanwhile != nil {
							tt.meanwhile(e.Cache)
						}
					}
				}
				return false, nil, nil
			})
			e.Kube = api
			e.GPUHolders = sharing.HolderConfig{Namespace: configuration().LeaderElection.Namespace, Image: "capmgr"}
			node := metav1.ObjectMeta{Name: "n", Labels: map[string]string{"nvidia.com/gpu.memory": "8000"}}
			e.Cache.Nodes().OnAdd(&corev1.Node{
				ObjectMeta: node, Status: corev1.NodeStatus{Allocatable: corev1.ResourceList{
					corev1.ResourcePods: resource.MustParse(tt.maxPods), "nvidia.com/gpu": resource.MustParse("1")}},
			}, true)
			step := plan.Bind{Gang: train}
			for _, name := range []string{"a", "b", "head"} {
				pod := &corev1.Pod{
					ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: name, UID: types.UID(name)},
					Spec:       corev1.PodSpec{SchedulerName: "capmgr"},
				}
				pod.Annotations, pod.Spec.Containers = requests[name], []corev1.Container{{Name: "main"}}
				a := plan.Assignment{Namespace: "ml", Pod: name, UID: name, Node: "n"}
				if name != "head" {
					a.GPUGroups = []string{"g"}
				}
				step.Assignments = append(step.Assignments, a)
				e.Cache.Pods().OnAdd(pod, true)
				_, err := api.CoreV1().Pods("ml").Create(t.Context(), &corev1.Pod{
					ObjectMeta: pod.ObjectMeta, Spec: corev1.PodSpec{InitContainers: []corev1.Container{{}}},
				}, metav1.CreateOptions{})
				if err != nil {
					t.Fatal(err)
				}
			}
			if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{step}}); err != nil {
				t.Fatal(err)
			}
			e.Wait()
			if diff := cmp.Diff(tt.want, bound); diff != "" {
				t.Errorf("bound pods (-want +got):\n%s", diff)
			}
		})
	}
}

// TestDeleteUnusedHolder: the GPU of a holder that no pod needs is given back.
func TestDeleteUnusedHolder(t *testing.T) {
	e, _ := newExecutor(t, &fakeCloud{})
	config := sharing.HolderConfig{Namespace: configuration().LeaderElection.Namespace, Image: "capmgr"}
	holder := config.Holder("g", "n")
	holder.UID = "holder"
	api := fake.NewClientset(holder)
	e.Kube, e.GPUHolders = api, config
	e.Cache.Pods().OnAdd(holder, true)
	e.Reconcile(t.Context())
	e.Wait()
	left, err := api.CoreV1().Pods(holder.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil || len(left.Items) > 0 {
		t.Errorf("%d pods are left, error %v", len(left.Items), err)
	}
}

// TestLateHolder deletes a pod while the API server is still creating its holder. The next pod must not be bound to that GPU before the
// holder has arrived, because the kubelet would reject one of the two.
func TestLateHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, _ := newExecutor(t, &fakeCloud{})
		api := &slowHolders{arrives: make(chan struct{})}
		e.Kube, e.GPUHolders = api, sharing.HolderConfig{Namespace: configuration().LeaderElection.Namespace, Image: "capmgr"}
		e.Cache.Nodes().OnAdd(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n"}}, true)
		bind := func(name string, annotations map[string]string, groups ...string) *corev1.Pod {
			pod := &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: name, UID: types.UID(name), Annotations: annotations},
				Spec:       corev1.PodSpec{SchedulerName: "capmgr", Containers: []corev1.Container{{Name: "main"}}},
			}
			e.Cache.Pods().OnAdd(pod, true)
			step := plan.Bind{Gang: train, Assignments: []plan.Assignment{{Namespace: "ml", Pod: name, UID: name, Node: "n", GPUGroups: groups}}}
			step.Gang.UID = name
			if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{step}}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			return pod
		}

		e.Cache.Pods().OnDelete(bind("part", map[string]string{"gpu-fraction": "0.5"}, "g"))
		bind("whole", nil)
		if n := api.bound.Load(); n != 0 {
			t.Errorf("%d pods are bound while the holder is on its way, want none", n)
		}
		close(api.arrives)
		e.Wait()
		bind("whole", nil)
		if n := api.bound.Load(); n != 1 {
			t.Errorf("%d pods are bound after the creation has failed, want 1", n)
		}
	})
}

// slowHolders is an API server that takes long to refuse the creation of a holder.
type slowHolders struct {
	stuck
	arrives chan struct{}
}

func (s *slowHolders) CoreV1() corev1client.CoreV1Interface { return s }

func (s *slowHolders) Pods(string) corev1client.PodInterface { return s }

func (s *slowHolders) Create(context.Context, *corev1.Pod, metav1.CreateOptions) (*corev1.Pod, error) {
	<-s.arrives
	return nil, apierrors.NewServiceUnavailable("unavailable")
}

func (s *slowHolders) Bind(context.Context, *corev1.Binding, metav1.CreateOptions) error {
	s.bound.Add(1)
	return nil
}

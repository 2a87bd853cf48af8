package execute

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/record"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

func statusOfPod(name string, reason plan.Reason) *plan.Status {
	return &plan.Status{Reason: reason, Gang: snapshot.ObjectRef{APIVersion: "v1", Kind: "Pod", Namespace: "ml", Name: name, UID: name}}
}

// executorWithPods returns an executor whose API server and cache have pending pods.
func executorWithPods(events record.EventRecorder, names ...string) (*Executor, *fake.Clientset) {
	cache := state.New(&v1alpha1.Config{SchedulerNames: []string{"capmgr"}})
	var pods []runtime.Object
	for _, name := range names {
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: name, UID: types.UID(name)},
			Spec:       corev1.PodSpec{SchedulerName: "capmgr"},
		}
		cache.Pods().OnAdd(pod, true)
		pods = append(pods, pod)
	}
	kube := fake.NewClientset(pods...)
	return New(Config{Kube: kube, Cache: cache, Events: events, Now: time.Now}), kube
}

// In a large cluster, a plan that closely follows another one is not reported. The executor asks for a later cycle instead.
func TestReportsRestInLargeCluster(t *testing.T) {
	for gangs, wantRest := range map[int]bool{10: false, 5000: true} {
		synctest.Test(t, func(t *testing.T) {
			events := record.NewFakeRecorder(10)
			e, _ := executorWithPods(events)
			p := &plan.Plan{}
			for k := range gangs {
				p.Statuses = append(p.Statuses, statusOfPod(fmt.Sprint(k), plan.Running))
			}
			execute := func() {
				if err := e.Execute(t.Context(), p); err != nil {
					t.Fatal(err)
				}
				e.Wait()
			}
			execute()
			p.Statuses[0] = statusOfPod("0", plan.ExceedsLimit)
			execute()
			if rests := len(events.Events) == 0; rests != wantRest || rests != (e.RequeueAfter() > 0) {
				t.Fatalf("%d gangs: got %d events, and the next cycle after %s", gangs, len(events.Events), e.RequeueAfter())
			}
			time.Sleep(e.RequeueAfter())
			execute()
			if len(events.Events) == 0 || e.RequeueAfter() != 0 {
				t.Errorf("%d gangs, after the rest: got %d events, and the next cycle after %s", gangs, len(events.Events), e.RequeueAfter())
			}
		})
	}
}

// A pod that is bound while the conditions of other pods are written gets no request of its own.
func TestNoConditionForPodBoundMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, kube := executorWithPods(&record.FakeRecorder{}, "a", "b")
		kube.PrependReactor("patch", "pods", func(a clienttesting.Action) (bool, runtime.Object, error) {
			if name := a.(clienttesting.PatchAction).GetName(); name != "a" {
				t.Errorf("pod %s was patched", name)
			}
			e.cache.AssumeBound("b", "node")
			return false, nil, nil
		})
		p := &plan.Plan{Statuses: []*plan.Status{statusOfPod("a", plan.NoNodeFits), statusOfPod("b", plan.NoNodeFits)}}
		if err := e.Execute(t.Context(), p); err != nil {
			t.Fatal(err)
		}
		e.Wait()
	})
}

package execute

import (
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/record"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// A waiting pod always gets the event of kube-scheduler, and its reason only if no other autoscaler would act on it.
func TestWaitingPod(t *testing.T) {
	for mark, want := range map[bool]string{
		false: "ExceedsLimit / too large.",
		true:  "Unschedulable / ExceedsLimit: too large.",
	} {
		synctest.Test(t, func(t *testing.T) {
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "p", UID: "p"},
				Spec: corev1.PodSpec{SchedulerName: "capmgr"}}
			config := &v1alpha1.Config{SchedulerNames: []string{"capmgr"}}
			config.Scheduling.MarkUnschedulable = mark
			events := record.NewFakeRecorder(10)
			kube, cache := fake.NewClientset(pod), state.New(config)
			e := New(Config{Kube: kube, Cache: cache, Events: events, Now: time.Now})
			cache.Pods().OnAdd(pod, true)
			status := &plan.Status{Reason: plan.ExceedsLimit, Message: message.Plain("too large"),
				Gang: snapshot.ObjectRef{APIVersion: "v1", Kind: "Pod", Namespace: "ml", Name: "p", UID: "p"}}
			p := &plan.Plan{Statuses: []*plan.Status{status}, Nominations: map[string]string{"p": "a"}}
			if err := e.Execute(t.Context(), p); err != nil {
				t.Fatal(err)
			}
			e.Wait()
			pod, err := kube.CoreV1().Pods("ml").Get(t.Context(), "p", metav1.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if c := state.PodScheduledCondition(pod); c == nil || c.Reason+" / "+c.Message != want {
				t.Errorf("got the condition %v, want %s", c, want)
			}
			if pod.Status.NominatedNodeName != "a" {
				t.Errorf("got the nominated node %q", pod.Status.NominatedNodeName)
			}
			<-events.Events // with the reason of capmgr
			if got := <-events.Events; got != "Warning FailedScheduling ExceedsLimit: too large." {
				t.Errorf("got the event %q", got)
			}
		})
	}
}

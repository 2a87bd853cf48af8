package state_test

import (
	"fmt"
	"testing"
	"time"

	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func priorityClass(name string, value int32) *schedulingv1.PriorityClass {
	return &schedulingv1.PriorityClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Value: value}
}

func TestPodKeepsThePriorityOfAnUnknownClass(t *testing.T) {
	c, p := newTestCluster(t), pendingPod("p")
	p.Spec.PriorityClassName, p.Spec.Priority = "production", new(int32(200))
	c.Pods().OnAdd(p, false)
	if g := c.only(); g.Priority != 200 || !g.NonPreemptible {
		t.Errorf("got priority %d and non-preemptible %v, want 200 and true", g.Priority, g.NonPreemptible)
	}
}

func TestDeletedClassDoesNotApplyToLaterWork(t *testing.T) {
	for created, want := range map[time.Duration]int32{-time.Hour: 200, time.Minute: 200, time.Hour: v1alpha1.PriorityTrain} {
		c, p := newTestCluster(t), pendingPod("p")
		c.PriorityClasses().OnAdd(priorityClass("production", 200), false)
		c.Advance(noon)
		c.PriorityClasses().OnDelete(priorityClass("production", 200))
		c.Advance(noon)
		p.Labels, p.CreationTimestamp = map[string]string{v1alpha1.PriorityClassLabel: "production"}, metav1.NewTime(noon.Add(created))
		c.Pods().OnAdd(p, false)
		c.now = noon.Add(2 * time.Hour)
		if got := c.only().Priority; got != want {
			t.Errorf("a pod that was created %s after the deletion has the priority %d, want %d", created, got, want)
		}
	}
}

// A service is exempt from the maxRuntime of its queue, and would be suspended at once if it ceased to count as one.
func TestInferenceServesWithAnyValue(t *testing.T) {
	c, p := newTestCluster(t), pendingPod("p")
	c.PriorityClasses().OnAdd(priorityClass(v1alpha1.PriorityClassInference, 130), false)
	p.Spec.PriorityClassName = v1alpha1.PriorityClassInference
	c.Pods().OnAdd(p, false)
	if !c.only().Serves() {
		t.Error("the pod does not count as a service")
	}
}

func TestSavedClassesAreLimited(t *testing.T) {
	c := newTestCluster(t)
	c.PriorityClasses().OnAdd(priorityClass("production", 200), false)
	for k := range 300 {
		class := priorityClass(fmt.Sprint("class-", k), 1)
		c.PriorityClasses().OnAdd(class, false)
		c.Advance(noon.Add(time.Duration(k) * time.Second))
		c.PriorityClasses().OnDelete(class)
	}
	saved := c.SavedState(noon).PriorityClasses
	if len(saved) != 256 || saved["production"].Value != 200 || saved["class-298"].Deleted == 0 {
		t.Errorf("got %d classes, want 256 that include the existing and the latest ones: %v", len(saved), saved)
	}
}

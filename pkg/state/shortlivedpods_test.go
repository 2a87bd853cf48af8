package state_test

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
)

// A pod counts as short-lived only if a user deletes it soon after its start.
func TestShortLivedPods(t *testing.T) {
	bound := func(age time.Duration) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			p.Spec.NodeName = "a1"
			p.Status.Conditions = []corev1.PodCondition{
				{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(ago(age))},
			}
		}
	}
	for name, test := range map[string]struct {
		pods    int
		pod     func(*corev1.Pod)
		deleted func(*corev1.Pod)
		want    bool // want is true if 100 such pods are counted.
	}{
		"deleted after 2 seconds": {pods: 100, pod: bound(2 * time.Second), want: true},
		"fewer":                   {pods: 99, pod: bound(2 * time.Second)},
		"gone after a minute":     {pods: 100, pod: bound(time.Minute)},
		"deleted after a minute": {
			pods: 100, pod: bound(time.Minute),
			deleted: func(p *corev1.Pod) { p.DeletionTimestamp = &metav1.Time{Time: noon} },
		},
		"never bound": {pods: 100, pod: func(*corev1.Pod) {}},
		"finished": {
			pods: 100, pod: bound(2 * time.Second),
			deleted: func(p *corev1.Pod) { p.Status.Phase = corev1.PodSucceeded },
		},
		"scheduled by another scheduler": {
			pods: 100, pod: func(p *corev1.Pod) { bound(2 * time.Second)(p); p.Spec.SchedulerName = "other" },
		},
		"deleted soon, with a grace period": {
			pods: 100, pod: bound(40 * time.Second), want: true, deleted: func(p *corev1.Pod) {
				p.DeletionTimestamp, p.DeletionGracePeriodSeconds = &metav1.Time{Time: noon}, ptr.To[int64](35)
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			for k := range test.pods {
				p := pendingPod(fmt.Sprint("p", k))
				test.pod(p)
				c.Pods().OnAdd(p, false)
				if test.deleted != nil {
					old := p
					p = p.DeepCopy()
					test.deleted(p)
					c.Pods().OnUpdate(old, p)
				}
				c.Pods().OnDelete(p)
			}
			c.Advance(noon)
			if got := len(c.Snapshot().ShortLivedPods["ml"]); (got == 100) != test.want {
				t.Errorf("got %d short-lived pods; want 100: %t", got, test.want)
			}
			c.Advance(noon.Add(2 * time.Minute))
			if got := c.Snapshot().ShortLivedPods; len(got) > 0 {
				t.Errorf("after two minutes: got %v, want none", got)
			}
		})
	}
}

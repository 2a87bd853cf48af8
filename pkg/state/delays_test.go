package state_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// As in KAI Scheduler, a pod's annotation applies unless its owner has the same annotation.
func TestStalenessOnPods(t *testing.T) {
	for name, tc := range map[string]struct {
		owner string
		want  time.Duration
	}{
		"only on the pod":  {"", 5 * time.Minute},
		"on its owner too": {"2m", 2 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			group := c.podGroup("g", 2).DeepCopy()
			group.Annotations = map[string]string{v1alpha1.StalenessGraceAnnotation: tc.owner}
			c.PodGroups().OnUpdate(nil, group)
			c.grouped("a", "g", func(p *corev1.Pod) {
				p.Annotations = map[string]string{v1alpha1.StalenessGraceAnnotation: "5m"}
			})
			if got := c.only().BelowMinimumGrace; got != tc.want {
				t.Errorf("got the grace period %s, want %s", got, tc.want)
			}
		})
	}
}

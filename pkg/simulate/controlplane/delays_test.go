package controlplane

import (
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/simulate/store"
)

func (c testCluster) wait(d time.Duration) {
	end := c.Now.Add(d)
	for next := c.NextChange(); !next.IsZero() && next.Before(end); next = c.NextChange() {
		c.Advance(next)
	}
	c.Advance(end)
}

func (c testCluster) bindAll() []*corev1.Pod {
	for _, p := range store.List[*corev1.Pod](c.Objects) {
		c.bind(p.Name)
	}
	return store.List[*corev1.Pod](c.Objects)
}

func TestJobPausesAndCountsEvictions(t *testing.T) {
	ignore := &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{{
		Action:          batchv1.PodFailurePolicyActionIgnore,
		OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{{Type: corev1.DisruptionTarget}},
	}}}
	for name, tt := range map[string]struct {
		pods, failed int32
		policy       *batchv1.PodFailurePolicy
		backAfter    time.Duration // It is 0 if the Job fails.
	}{
		"three pods":            {pods: 3, failed: 3, backAfter: 40 * time.Second},
		"eight pods":            {pods: 8, failed: 7},
		"eight pods and policy": {pods: 8, policy: ignore, backAfter: DefaultGracePeriod + 10*time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, &batchv1.Job{
				ObjectMeta: metav1.ObjectMeta{Name: "job"}, Spec: batchv1.JobSpec{Parallelism: &tt.pods, PodFailurePolicy: tt.policy},
			})
			for _, p := range c.bindAll() {
				c.Evict(p, false)
			}
			want := int(tt.pods)
			if tt.backAfter == 0 {
				tt.backAfter, want = time.Hour, 0
			}
			c.wait(tt.backAfter - time.Second)
			c.expectPods("")
			c.wait(time.Second)
			j := store.List[*batchv1.Job](c.Objects)[0]
			if got := len(store.List[*corev1.Pod](c.Objects)); got != want || j.Status.Failed != tt.failed || hasFailed(j) != (want == 0) {
				t.Errorf("got %d pods and the status %+v, want %d pods and %d failures", got, j.Status, want, tt.failed)
			}
		})
	}
}

func TestDeadNodeUnderAHead(t *testing.T) {
	c := newTestCluster(t, &rayv1.RayJob{
		ObjectMeta: metav1.ObjectMeta{Name: "job"}, Spec: rayv1.RayJobSpec{BackoffLimit: new(int32(3)), RayClusterSpec: &rayCluster().Spec},
	})
	c.Put(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node"}})
	c.bindAll()
	job := func() *rayv1.RayJob { return store.List[*rayv1.RayJob](c.Objects)[0] }
	running := job().DeepCopy()
	running.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusRunning
	c.Put(running)

	c.CutPower("node")
	for _, step := range []struct {
		wait          time.Duration
		isUnreachable bool
		status        rayv1.JobDeploymentStatus
	}{
		{49 * time.Second, false, rayv1.JobDeploymentStatusRunning},
		{time.Second, true, rayv1.JobDeploymentStatusRunning},
		{249 * time.Second, true, rayv1.JobDeploymentStatusRunning},
		{time.Second, true, rayv1.JobDeploymentStatusFailed},
	} {
		c.wait(step.wait)
		isUnreachable := unreachableTaint(store.Get[*corev1.Node](c.Objects, "", "node")) != nil
		if status := job().Status.JobDeploymentStatus; isUnreachable != step.isUnreachable || status != step.status {
			t.Errorf("at %s: got unreachable %t and %s, want %t and %s", c.Now.Format(time.TimeOnly), isUnreachable, status, step.isUnreachable, step.status)
		}
	}
}

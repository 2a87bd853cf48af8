package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// TestWebhookDown checks that pods and RayJobs can be created while the webhook is down (KAI-Scheduler#883).
func TestWebhookDown(t *testing.T) {
	repeatsStoryOf(t, TestClusterInUse)
	inParallel(t)
	s := ownRayEnv(t, "")
	manager := s.Process("capmgr")
	if err := manager.Kill(); err != nil {
		t.Fatal(err)
	}
	<-manager.Done()
	const pods = 40
	for k := range pods {
		s.create(t, &corev1.Pod{
			ObjectMeta: objectMeta("default", fmt.Sprintf("unrelated-%d", k)),
			Spec:       container("c", "10m", "16Mi", "").Spec,
		})
	}
	list := &corev1.PodList{}
	if err := s.Client.List(t.Context(), list, client.InNamespace("default")); err != nil || len(list.Items) != pods {
		t.Errorf("%d of %d unrelated pods were created: %v", len(list.Items), pods, err)
	}
	// Ray resources are created as well, unchanged.
	s.create(t, cpuRayCluster("default", "rc", "open", 2, 2, 2))
	eventually(t, time.Minute, "KubeRay to create its pods", func(ctx context.Context) (bool, string, error) {
		workers, err := s.workers(ctx, "default", "rc")
		return len(workers) == 2, fmt.Sprint(names(workers)), err
	})
	for _, p := range s.listWorkers(t, "default", "rc") {
		if p.Spec.SchedulerName != corev1.DefaultSchedulerName || p.Labels[v1alpha1.QueueLabel] != "" {
			t.Errorf("pod %s was changed without the webhook: %s", p.Name, p.Spec.SchedulerName)
		}
	}
	j := suspendedRayJob("default", "not-suspended")
	s.create(t, j)
	if j.Spec.Suspend {
		t.Error("a job was suspended without the webhook")
	}

	// capmgr says what to do about the pods, and schedules those that replace them.
	if err := s.StartManager(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.waitForReason(t, "default", "rc", time.Minute, plan.UnmanagedPods)
	s.waitForEvent(t, "default", "RayCluster", "rc", string(plan.UnmanagedPods))
	s.runCapmgr(t, 0, []string{"UnmanagedPods", "kube-scheduler"}, "explain", "raycluster/rc")
	if err := s.AwaitWebhook(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := s.Client.DeleteAllOf(t.Context(), &corev1.Pod{}, client.InNamespace("default"),
		client.MatchingLabels{ray.ClusterLabel: "rc"}); err != nil {
		t.Fatal(err)
	}
	s.waitForReady(t, "default", "rc", time.Minute)
}

// TestWebhookOwners checks that a pod gets the queue of its owner, whatever its own labels are, and that pods
// without an existing owner get no queue. A pod of a deleted RayCluster must not reach kube-scheduler either.
func TestWebhookOwners(t *testing.T) {
	s := sharedRayEnv(t, "forged")
	rc := cpuRayCluster("forged", "rc", "open", 1, 1, 1)
	rc.Spec.WorkerGroupSpecs[0].Template.Labels = map[string]string{v1alpha1.QueueLabel: "tight"}
	s.create(t, rc)
	s.waitForReady(t, "forged", "rc", time.Minute)
	for _, p := range s.listWorkers(t, "forged", "rc") {
		if p.Labels[v1alpha1.QueueLabel] != "open" || p.Spec.SchedulerName != "capmgr" {
			t.Errorf("queue %s, scheduler %s", p.Labels[v1alpha1.QueueLabel], p.Spec.SchedulerName)
		}
	}
	yes := true
	for name, uid := range map[string]string{
		"without-owner": "", "unknown-owner": "00000000-0000-0000-0000-000000000000",
	} {
		p := &corev1.Pod{ObjectMeta: objectMeta("forged", name), Spec: container("c", "10m", "16Mi", "").Spec}
		p.Labels = map[string]string{"ray.io/is-ray-node": "yes"}
		scheduler := corev1.DefaultSchedulerName
		if uid != "" {
			scheduler = "capmgr"
			p.OwnerReferences = []metav1.OwnerReference{
				{APIVersion: "ray.io/v1", Kind: "RayCluster", Name: "rc", UID: "x", Controller: &yes},
			}
			p.OwnerReferences[0].UID = "00000000-0000-0000-0000-000000000000"
		}
		s.create(t, p)
		if p.Spec.SchedulerName != scheduler || p.Labels[v1alpha1.QueueLabel] != "" {
			t.Errorf("pod %s has the scheduler %s and the labels %v, want %s and no queue", name, p.Spec.SchedulerName, p.Labels, scheduler)
		}
	}
}

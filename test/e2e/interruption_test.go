package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// TestSpotInterruption interrupts the instance of a worker, which gets another node. capmgr must terminate the instance
// before AWS does: otherwise the Auto Scaling group would replace it.
func TestSpotInterruption(t *testing.T) {
	s := sharedEnv(t, "spot")
	train := gpuRayCluster("spot", "train", "spot", 1)
	s.create(t, train)
	s.waitForReady(t, "spot", "train", time.Minute)
	interrupted := s.groupHistory(t, "spot").instances[0]
	if err := s.AWS.Interrupt(t.Context(), interrupted.ID, 2*time.Minute); err != nil {
		t.Fatal(err)
	}
	s.waitForReplacement(t, train, interrupted.NodeName)
}

// TestAutoRepair makes the GPU of a worker unhealthy, as capmgr-agent reports it. The worker gets another node.
func TestAutoRepair(t *testing.T) {
	s := sharedEnv(t, "repaired")
	train := gpuRayCluster("repaired", "train", "repaired", 1)
	s.create(t, train)
	s.waitForReady(t, "repaired", "train", time.Minute)
	node := s.groupHistory(t, "repaired").instances[0].NodeName
	report := &v1alpha1.GPUNode{ObjectMeta: metav1.ObjectMeta{Name: node}, GPUNodeReport: v1alpha1.GPUNodeReport{
		GPUs: []v1alpha1.GPU{{UUID: "GPU-0", Model: "NVIDIA A10G", Problem: "XID 79"}}, Problem: "XID 79"}}
	s.create(t, report)
	s.waitForReplacement(t, train, node)
	s.remove(t, report) // The garbage collector deletes only the reports that the agent creates.
}

// waitForReplacement waits until the only worker of a RayCluster runs on another node, and the first one has been
// terminated. The namespace has the name of the node group.
func (s *testEnv) waitForReplacement(t *testing.T, rc *rayv1.RayCluster, node string) {
	t.Helper()
	eventually(t, time.Minute, "the worker to run on another node", func(ctx context.Context) (bool, string, error) {
		workers := &corev1.PodList{}
		err := s.Client.List(ctx, workers, client.InNamespace(rc.Namespace),
			client.MatchingLabels{ray.NodeTypeLabel: "worker"})
		if err != nil || len(workers.Items) != 1 {
			return false, fmt.Sprintf("%d workers", len(workers.Items)), err
		}
		w := workers.Items[0]
		return w.Status.Phase == corev1.PodRunning &&
			w.Spec.NodeName != node, fmt.Sprintf("%s on node %q", w.Status.Phase, w.Spec.NodeName), nil
	})
	s.remove(t, rc)
	s.waitForEmptyGroup(t, rc.Namespace, time.Minute) // This also checks who terminated the instances.
	if l := s.groupHistory(t, rc.Namespace); len(l.instances) != 2 {
		t.Errorf("%d instances were launched, want 2", len(l.instances))
	}
}

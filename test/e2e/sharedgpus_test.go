package e2e

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// TestSharedGPUs runs three pods with half of a GPU each on a node with two GPUs. Both GPUs are given back in the end.
func TestSharedGPUs(t *testing.T) {
	s := sharedRayEnv(t, "halves")
	if err := s.AddNode(t.Context(), "halves", "8", "32Gi", 2); err != nil {
		t.Fatal(err)
	}
	var pods []*corev1.Pod
	for k := range 3 {
		p := &corev1.Pod{
			ObjectMeta: objectMeta("halves", fmt.Sprintf("half-%d", k)), Spec: container("main", "1", "1Gi", "").Spec,
		}
		p.Labels = map[string]string{v1alpha1.QueueLabel: "default"}
		p.Annotations = map[string]string{v1alpha1.GPUFractionAnnotation: "0.5"}
		p.Spec.SchedulerName, p.Spec.NodeSelector = "capmgr", map[string]string{corev1.LabelHostname: "halves"}
		s.create(t, p)
		pods = append(pods, p)
	}
	eventually(t, time.Minute, "the pods to share two GPUs", func(ctx context.Context) (bool, string, error) {
		users := map[string]int{}
		for _, p := range pods {
			if err := s.Client.Get(ctx, client.ObjectKeyFromObject(p), p); err != nil {
				return false, "", err
			}
			if p.Status.Phase == corev1.PodRunning {
				users[p.Annotations[v1alpha1.VisibleGPUsAnnotation]]++
			}
		}
		counts := slices.Sorted(maps.Values(users))
		return users[""] == 0 && slices.Equal(counts, []int{1, 2}), fmt.Sprint(users), nil
	})
	env := pods[0].Spec.Containers[0].Env
	if !slices.ContainsFunc(env, func(v corev1.EnvVar) bool {
		return v.Name == "NVIDIA_VISIBLE_DEVICES" && v.ValueFrom != nil && v.ValueFrom.FieldRef != nil
	}) {
		t.Errorf("the container does not get its GPU: %+v", env)
	}
	if holders := s.gpuHolders(t.Context(), t); len(holders) != 2 {
		t.Errorf("%d pods hold GPUs, want 2", len(holders))
	}
	for _, p := range pods {
		s.remove(t, p)
	}
	eventually(t, time.Minute, "the GPUs to be given back", func(ctx context.Context) (bool, string, error) {
		holders := s.gpuHolders(ctx, t)
		return len(holders) == 0, fmt.Sprintf("%d pods hold GPUs", len(holders)), nil
	})
}

// gpuHolders returns the pods that hold shared GPUs of the node of TestSharedGPUs.
func (s *rayTestEnv) gpuHolders(ctx context.Context, t *testing.T) []corev1.Pod {
	t.Helper()
	list := &corev1.PodList{}
	if err := s.Client.List(ctx, list, client.InNamespace("capmgr-system")); err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return p.Spec.NodeName != "halves" })
}

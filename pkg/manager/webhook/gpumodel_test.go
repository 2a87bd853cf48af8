package webhook

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

func TestAutoscalerLearnsTheGPUModel(t *testing.T) {
	clusterWith := func(model string) *unstructured.Unstructured {
		group := map[string]any{"groupName": "gpu", "resources": map[string]any{"accelerator_type:" + model: "1"}}
		return &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"workerGroupSpecs": []any{group}}}}
	}
	p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{ray.GroupLabel: "gpu"}}}
	if patch := keepOffOtherGPUs(p, clusterWith("Z1")); patch != nil {
		t.Errorf("an unknown model gives %v", patch)
	}
	p.Spec.Affinity = keepOffOtherGPUs(p, clusterWith("A10G"))[0].Value.(*corev1.Affinity)
	required := p.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	required.NodeSelectorTerms = append(required.NodeSelectorTerms, corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "own"}}})
	got := keepOffOtherGPUs(p, clusterWith("A10G"))[0].Json()
	if strings.Count(got, `"g6.xlarge"`) != 2 || strings.Contains(got, "g5.") || !strings.Contains(got, `"own"`) {
		t.Errorf("got %s, want the other types once in each term", got)
	}
}

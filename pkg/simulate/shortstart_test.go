package simulate

import (
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

func TestTrialNamesShortStart(t *testing.T) {
	const manifest = `
metadata: {namespace: default, name: grpo, labels: {kai.scheduler/queue: q}}
spec:
  rayClusterSpec:
    headGroupSpec: {template: {spec: {tolerations: [{operator: Exists}], containers: [{name: head}]}}}
    workerGroupSpecs:
    - groupName: gpu
      replicas: 4
      minReplicas: 1
      maxReplicas: 10
      template: {spec: {tolerations: [{operator: Exists}], containers: [{name: worker, resources: {limits: {nvidia.com/gpu: 1}}}]}}`
	for limit, want := range map[string]string{"maxNodes: 2": "rayjob/default/grpo with only 2 of 4 workers", "maxNodes: 4": "4 x"} {
		job := &rayv1.RayJob{}
		check(t, yaml.UnmarshalStrict([]byte(manifest), job))
		w := newEmptyWorld(t, limit)
		result, err := w.ClusterSnapshot().Try(t.Context(), w.Config, []runtime.Object{job})
		check(t, err)
		var out strings.Builder
		result.Fprint(&out)
		if got := out.String(); !strings.Contains(got, want) || strings.Count(got, "with only") != strings.Count(want, "with only") {
			t.Errorf("with %s, want %q in:\n%s", limit, want, got)
		}
	}
}

package ray

import (
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/gpu/models"
)

func TestGPUModelOfHeadsAndWorkers(t *testing.T) {
	for fields, want := range map[string]string{
		`resources: {"accelerator_type:A10G": "1"}`:                             "A10G",
		`resources: {"accelerator_type:A10G": "1", "accelerator_type:L4": "0"}`: "A10G",
		`resources: {"accelerator_type:A10G": "1", "accelerator_type:L4": "1"}`: "",
		`rayStartParams: {labels: ray.io/accelerator-type=L4}`:                  "L4",
		`template: {metadata: {labels: {ray.io/accelerator-type: T4}}}`:         "T4",
	} {
		rc := &rayv1.RayCluster{}
		if err := yaml.Unmarshal([]byte("{headGroupSpec: {"+fields+"}, workerGroupSpecs: [{groupName: gpu, "+fields+"}]}"), &rc.Spec); err != nil {
			t.Fatal(err)
		}
		head, worker := HeadTemplate(rc), WorkerTemplate(rc, 0)
		got := [...]string{head.Labels[models.Label], GPUModelOfPod(rc, head), worker.Labels[models.Label], GPUModelOfPod(rc, worker)}
		if got != [...]string{want, want, want, want} {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}

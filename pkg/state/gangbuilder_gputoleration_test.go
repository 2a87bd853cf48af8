package state_test

import (
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Manifests for EKS often have no toleration for GPU nodes. Their workers must get nodes even while none of them exists.
func TestRayWorkersAreExpectedToTolerateGPUNodes(t *testing.T) {
	c := newTestCluster(t)
	rc := c.cluster("rc", nil, "", func(rc *rayv1.RayCluster) {
		rc.Spec.WorkerGroupSpecs[0].Template.Spec.Containers = []corev1.Container{{
			Resources: corev1.ResourceRequirements{Limits: corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("1")}},
		}}
	})
	tolerations := func(group string) []corev1.Toleration { return c.only().Group(group).Template.Object.Spec.Tolerations }
	if got := tolerations("w"); len(got) != 1 || got[0].Key != v1alpha1.GPUResource {
		t.Errorf("a worker with a GPU has the tolerations %v", got)
	}
	if got := tolerations("headgroup"); len(got) > 0 {
		t.Errorf("a head without GPUs has the tolerations %v", got)
	}
	c.pod("a", rc, "RayCluster", "w")
	if got := tolerations("w"); len(got) > 0 {
		t.Errorf("the first worker has got no toleration, but the next one is expected to have %v", got)
	}
}

package state_test

import (
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// KubeRay copies labels and annotations to a RayCluster only when it creates the cluster, so later changes must be read
// from the owners.
func TestChangedLabelsOfRayOwners(t *testing.T) {
	change := func(o metav1.Object) {
		o.SetLabels(map[string]string{v1alpha1.QueueLabel: "new", v1alpha1.PriorityClassLabel: "inference"})
		o.SetAnnotations(map[string]string{v1alpha1.StalenessGraceAnnotation: "-1s",
			v1alpha1.ZonesAnnotation: v1alpha1.ZonesSingle, v1alpha1.ElasticAnnotation: v1alpha1.ElasticOpportunistic})
	}
	for _, kind := range []string{"RayJob", "RayService"} {
		t.Run(kind, func(t *testing.T) {
			c := newTestCluster(t)
			if kind == "RayJob" {
				job := c.job("job").DeepCopy()
				c.pod("head", c.cluster("job-1", job, kind), "RayCluster", "headgroup")
				c.only()
				change(job)
				c.RayJobs().OnUpdate(nil, job)
			} else {
				service := &rayv1.RayService{ObjectMeta: meta("service", nil, "")}
				c.RayServices().OnAdd(service.DeepCopy(), false)
				c.pod("head", c.cluster("service-1", service, kind), "RayCluster", "headgroup")
				c.only()
				change(service)
				c.RayServices().OnUpdate(nil, service)
			}
			g := c.only()
			if g.Queue != "new" || !g.NonPreemptible || g.BelowMinimumGrace > 0 ||
				!g.SingleZone || !g.Ray.Opportunistic {
				t.Errorf("the gang does not follow its owner: %+v", g)
			}
		})
	}
}

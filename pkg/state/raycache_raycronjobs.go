package state

import (
	"maps"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// RayCronJobs returns the event handler for RayCronJobs. Their labels and annotations apply to their RayJobs.
func (c *rayCache) RayCronJobs() cache.ResourceEventHandler {
	return handler(func(j *rayv1.RayCronJob) {
		c.changeIf(func() bool {
			old := c.cronJobs[j.UID]
			c.cronJobs[j.UID] = j
			same := old != nil && maps.Equal(old.Labels, j.Labels) && maps.Equal(old.Annotations, j.Annotations)
			return !same && c.markJobsOf(j)
		})
	}, func(j *rayv1.RayCronJob) {
		c.changeIf(func() bool {
			delete(c.cronJobs, j.UID)
			return c.markJobsOf(j)
		})
	})
}

// markJobsOf marks the RayJobs of a RayCronJob as changed, and reports whether it has any.
func (c *rayCache) markJobsOf(cronJob *rayv1.RayCronJob) (found bool) {
	for _, j := range c.jobs {
		if controllerOf(j, "RayCronJob") == cronJob.UID {
			c.markRayJob(j)
			found = true
		}
	}
	return found
}

// settingsOfJob returns the settings that apply to a RayJob and its RayCluster. The RayCluster may be nil. See raySettings.
func (c *rayCache) settingsOfJob(j *rayv1.RayJob, rc *rayv1.RayCluster) (s ray.Settings, complete bool) {
	var owners []metav1.Object
	if cronJob := c.cronJobs[controllerOf(j, "RayCronJob")]; cronJob != nil && cronJob.Namespace == j.Namespace {
		owners = append(owners, cronJob)
	}
	owners = append(owners, j)
	if rc != nil {
		owners = append(owners, rc)
	}
	return c.raySettings(owners, j.Spec.RayClusterSpec)
}

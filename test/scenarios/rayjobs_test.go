package scenarios

import (
	"cmp"

	"math"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// rayClusterOf returns the name of a RayCluster, or of the cluster that a RayJob has now. The name is empty if the job has none.
func (s *scenario) rayClusterOf(object string) (ns, name string) {
	kind, ns, name := parseObject(object)
	if j := store.Get[*rayv1.RayJob](s.world.Objects, ns, name); j != nil && kind == "rayjob" {
		return ns, j.Status.RayClusterName
	}
	if service := store.Get[*rayv1.RayService](s.world.Objects, ns, name); service != nil && kind == "rayservice" {
		return ns, cmp.Or(service.Status.ActiveServiceStatus.RayClusterName, service.Status.PendingServiceStatus.RayClusterName)
	}
	return ns, name
}

func submitJobs(s *scenario, _ []string) (string, error) {
	s.submitsJobs = true
	return "", nil
}

// submitReadyJobs acts as KubeRay, which submits a job when the head and all replicas of its cluster run.
func (s *scenario) submitReadyJobs() {
	if !s.submitsJobs {
		return
	}
	for _, j := range store.List[*rayv1.RayJob](s.world.Objects) {
		rc := store.Get[*rayv1.RayCluster](s.world.Objects, j.Namespace, j.Status.RayClusterName)
		if j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusInitializing && rc != nil && s.isReady(rc) {
			j = j.DeepCopy()
			j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusRunning
			s.world.Put(j)
		}
	}
}

func (s *scenario) isReady(rc *rayv1.RayCluster) bool {
	desired := 1
	for _, g := range rc.Spec.WorkerGroupSpecs {
		desired += int(min(ptr.Deref(g.Replicas, 0), ptr.Deref(g.MaxReplicas, math.MaxInt32)) * max(1, g.NumOfHosts))
	}
	pods := store.Owned[*corev1.Pod](s.world.Objects, rc.UID)
	return len(pods) == desired && !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Status.Phase != corev1.PodRunning })
}

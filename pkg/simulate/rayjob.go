package simulate

import (
	"fmt"
	"maps"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// PutRayJob creates or replaces a RayJob. KubeRay reconciles its RayCluster. The job runs until EndRayJob.
func (w *World) PutRayJob(j *rayv1.RayJob) {
	w.putRayJob(j)
	w.reconcileRayJob(j)
}

func (w *World) putRayJob(j *rayv1.RayJob) {
	old := w.rayJobs[keyOf(j)]
	if old != nil {
		j.UID, j.CreationTimestamp = old.UID, old.CreationTimestamp
	}
	w.setMetadata(&j.ObjectMeta, "rayjob")
	w.rayJobs[keyOf(j)] = j
	notify(w.cache.RayJobs(), old, j)
}

// EndRayJob ends the job. KubeRay retries a failed job on a new RayCluster.
func (w *World) EndRayJob(namespace, name string, failed bool) error {
	j := w.rayJobs[types.NamespacedName{Namespace: namespace, Name: name}]
	if j == nil {
		return fmt.Errorf("end rayjob %s/%s: not found", namespace, name)
	}
	j = j.DeepCopy()
	if failed {
		if err := w.deleteRayClusterOf(j); err != nil {
			return err
		}
		j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusRetrying
	} else {
		j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusComplete
		if j.Spec.ShutdownAfterJobFinishes {
			if err := w.deleteRayClusterOf(j); err != nil {
				return err
			}
		}
	}
	w.putRayJob(j)
	w.reconcileRayJob(j)
	return nil
}

// deleteRayClusterOf deletes the RayCluster of a RayJob.
func (w *World) deleteRayClusterOf(j *rayv1.RayJob) error {
	name := j.Status.RayClusterName
	j.Status.RayClusterName = ""
	if name == "" {
		return nil
	}
	return w.DeleteRayCluster(j.Namespace, name)
}

// reconcileRayJob creates or deletes the RayCluster of a RayJob.
func (w *World) reconcileRayJob(j *rayv1.RayJob) {
	switch {
	case len(j.Spec.ClusterSelector) > 0 || rayv1.IsJobDeploymentTerminal(j.Status.JobDeploymentStatus):
	case j.Spec.Suspend && j.Status.RayClusterName != "":
		j = j.DeepCopy()
		j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusSuspended
		if err := w.deleteRayClusterOf(j); err == nil {
			w.putRayJob(j)
		}
	case !j.Spec.Suspend && j.Status.RayClusterName == "":
		j = j.DeepCopy()
		now := metav1.NewTime(w.Now)
		w.serial++
		j.Status.RayClusterName = fmt.Sprintf("%s-%d", j.Name, w.serial)
		j.Status.StartTime, j.Status.JobDeploymentStatus = &now, rayv1.JobDeploymentStatusInitializing
		w.putRayJob(j)
		rc := &rayv1.RayCluster{
			ObjectMeta: metav1.ObjectMeta{
				Namespace:   j.Namespace,
				Name:        j.Status.RayClusterName,
				Labels:      maps.Clone(j.Labels),
				Annotations: maps.Clone(j.Annotations),
				OwnerReferences: []metav1.OwnerReference{
					{
						APIVersion: rayv1.GroupVersion.String(),
						Kind:       "RayJob",
						Name:       j.Name,
						UID:        j.UID,
						Controller: new(true),
					},
				},
			},
			Spec: *j.Spec.RayClusterSpec.DeepCopy(),
		}
		w.putRayCluster(rc)
		w.reconcile(rc)
	}
}

package state

import (
	"cmp"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// setEnd marks a gang as finished if its owners say so. The pods of a PodGroup can have different owners, and then all
// of these must have finished.
func (b *gangBuilder) setEnd(g *snapshot.Gang) {
	if j := b.ray.jobs[types.UID(g.UID)]; j != nil {
		g.End = b.endOfRayJob(j, g.Ray.Cluster)
		return
	}
	var end *snapshot.End
	for _, p := range g.Members {
		owners, _ := b.owners.lineageOf(p.Object)
		if owners.end() == nil {
			return
		}
		end = cmp.Or(end, owners.end())
	}
	if g.Ray.Cluster.UID == "" { // A RayCluster does not end with the Job that submits work to it.
		g.End = end
	}
}

// end returns how the workload of a pod has finished, or nil if it has not. Owners below the one that describes the gang do not count. For
// example, a JobSet continues when one of its Jobs is complete.
func (l lineage) end() *snapshot.End {
	for _, o := range l[max(0, l.gangOwner()):] {
		if o.end != nil {
			return o.end
		}
	}
	return nil
}

// endOfRayJob returns how a RayJob has finished. It returns nil if it has not, or if other RayJobs still run on the
// RayCluster that it has left behind.
func (b *gangBuilder) endOfRayJob(j *rayv1.RayJob, cluster snapshot.ObjectRef) *snapshot.End {
	if !rayv1.IsJobDeploymentTerminal(j.Status.JobDeploymentStatus) {
		return nil
	}
	name := types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Name}
	for uid := range b.ray.jobsBySelector[name] {
		other := b.ray.jobs[uid]
		if other != nil && !rayv1.IsJobDeploymentTerminal(other.Status.JobDeploymentStatus) {
			return nil
		}
	}
	end := &snapshot.End{State: string(j.Status.JobDeploymentStatus)}
	if j.Status.EndTime != nil {
		end.At = j.Status.EndTime.Time
	}
	return end
}

// endOfJob returns how a batch Job has finished, or nil if it has not. The Job controller announces the result with
// SuccessCriteriaMet or FailureTarget while it is still deleting the pods.
func endOfJob(j *batchv1.Job) *snapshot.End {
	for _, c := range j.Status.Conditions {
		if c.Status != corev1.ConditionTrue {
			continue
		}
		switch c.Type {
		case batchv1.JobComplete, batchv1.JobSuccessCriteriaMet:
			return &snapshot.End{State: string(batchv1.JobComplete), At: c.LastTransitionTime.Time}
		case batchv1.JobFailed, batchv1.JobFailureTarget:
			return &snapshot.End{State: string(batchv1.JobFailed), At: c.LastTransitionTime.Time}
		}
	}
	return nil
}

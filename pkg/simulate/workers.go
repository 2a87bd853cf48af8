package simulate

import (
	"fmt"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// resizeWorkerGroup changes the replicas of a worker group as the executor does, without draining Ray nodes.
func (w *World) resizeWorkerGroup(s plan.ResizeWorkerGroup) error {
	rc, g := w.workerGroup(s, s.Cluster, s.WorkerGroupRef)
	if rc == nil {
		return nil
	}
	if int(ptr.Deref(g.Replicas, 0)) != s.From || !slices.Equal(g.ScaleStrategy.WorkersToDelete, s.WorkersToDelete) {
		w.skip(s, "it has %d replicas and workersToDelete %v",
			ptr.Deref(g.Replicas, 0), g.ScaleStrategy.WorkersToDelete)
		return nil
	}
	for _, l := range s.RemovedWorkers {
		if !w.exists(snapshot.ObjectRef{Kind: "Pod", Namespace: l.Namespace, Name: l.Name, UID: l.UID}) {
			w.skip(s, "pod %s no longer exists", l.Name)
			return nil
		}
	}
	g.Replicas = ptr.To(int32(s.To)) //nolint:gosec // small
	g.ScaleStrategy.WorkersToDelete = s.NewWorkersToDelete(s.RemovedWorkers)
	annotations, err := execute.ResizeAnnotations(rc.Annotations, w.Now, s, s.RemovedWorkers)
	w.putResized(rc, annotations)
	return err
}

func (w *World) setMaxReplicas(s plan.SetMaxReplicas) error {
	rc, g := w.workerGroup(s, s.Cluster, s.WorkerGroupRef)
	if rc == nil {
		return nil
	}
	if g.MaxReplicas == nil || int(*g.MaxReplicas) != s.From {
		w.skip(s, "maxReplicas has changed")
		return nil
	}
	g.MaxReplicas = ptr.To(int32(s.To)) //nolint:gosec // small
	own := rayv1.ScaleGate{Type: v1alpha1.ScaleGateType}
	gates := &g.ScaleStrategy.ScaleGate
	*gates = slices.DeleteFunc(*gates, func(gate rayv1.ScaleGate) bool { return gate == own })
	if s.ScaleGate {
		*gates = append(*gates, own)
	}
	annotations, err := execute.MaxReplicasAnnotations(rc.Annotations, w.Now, s)
	w.putResized(rc, annotations)
	return err
}

// workerGroup returns a copy of a RayCluster and its worker group, or nil if they have changed.
func (w *World) workerGroup(
	s plan.Step, cluster snapshot.ObjectRef, g plan.WorkerGroupRef,
) (*rayv1.RayCluster, *rayv1.WorkerGroupSpec) {
	if !w.exists(cluster) {
		w.skip(s, "the RayCluster no longer exists")
		return nil, nil
	}
	rc := w.rayClusters[types.NamespacedName{Namespace: cluster.Namespace, Name: cluster.Name}].DeepCopy()
	if g.Index >= len(rc.Spec.WorkerGroupSpecs) || rc.Spec.WorkerGroupSpecs[g.Index].GroupName != g.Name {
		w.skip(s, "its worker groups have changed")
		return nil, nil
	}
	return rc, &rc.Spec.WorkerGroupSpecs[g.Index]
}

// putResized stores a RayCluster with the annotations that the executor writes. KubeRay reconciles it.
func (w *World) putResized(rc *rayv1.RayCluster, annotations map[string]string) {
	for key, value := range annotations {
		metav1.SetMetaDataAnnotation(&rc.ObjectMeta, key, value)
	}
	w.putRayCluster(rc)
	w.reconcile(rc)
}

// setSuspend suspends or resumes a RayCluster or RayJob.
func (w *World) setSuspend(s plan.Step, o snapshot.ObjectRef, on bool, mode string) error {
	if !w.exists(o) {
		w.skip(s, "it no longer exists")
		return nil
	}
	key := types.NamespacedName{Namespace: o.Namespace, Name: o.Name}
	note := func(m *metav1.ObjectMeta) {
		delete(m.Annotations, v1alpha1.SuspensionAnnotation)
		if mode != "" {
			metav1.SetMetaDataAnnotation(m, v1alpha1.SuspensionAnnotation, mode)
		}
	}
	switch o.Kind {
	case "RayCluster":
		rc := w.rayClusters[key].DeepCopy()
		rc.Spec.Suspend = &on
		note(&rc.ObjectMeta)
		w.putRayCluster(rc)
		w.reconcile(rc)
	case "RayJob":
		j := w.rayJobs[key].DeepCopy()
		j.Spec.Suspend = on
		note(&j.ObjectMeta)
		w.putRayJob(j)
		w.reconcileRayJob(j)
	default:
		return fmt.Errorf("cannot suspend a %s", o.Kind)
	}
	return nil
}

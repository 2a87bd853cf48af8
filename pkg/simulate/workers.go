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
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// addSafetyNets raises the backoffLimit of the RayJobs that a plan could fail.
func (e *executor) addSafetyNets(guesses []plan.Guess) error {
	for _, guess := range guesses {
		j := store.ByUID[*rayv1.RayJob](e.cluster.Objects, types.UID(guess.Job.UID)).DeepCopy()
		if j == nil || !guess.NeedsNet {
			continue
		}
		if net := ray.SafetyNetOf(j, nil); !net.IsAvailable() || net.Covers(guess.Kind) {
			continue
		}
		if err := ray.AddSafetyNet(j, guess.Kind); err != nil {
			return err
		}
		e.cluster.Objects.Load(j) // No controller reacts to this, and a new version would change the names of all later objects.
	}
	return nil
}

// resizeWorkerGroup changes the replicas of a worker group as the real executor does.
func (e *executor) resizeWorkerGroup(s plan.ResizeWorkerGroup) error {
	rc, g := e.workerGroup(s, s.Cluster, s.WorkerGroupRef)
	if rc == nil {
		return nil
	}
	if int(ptr.Deref(g.Replicas, 0)) != s.From || !slices.Equal(g.ScaleStrategy.WorkersToDelete, s.WorkersToDelete) {
		e.skip(s, "it has %d replicas and workersToDelete %v",
			ptr.Deref(g.Replicas, 0), g.ScaleStrategy.WorkersToDelete)
		return nil
	}
	for _, l := range s.RemovedWorkers {
		if !e.exists(snapshot.ObjectRef{Kind: "Pod", Namespace: l.Namespace, Name: l.Name, UID: l.UID}) {
			e.skip(s, "pod %s no longer exists", l.Name)
			return nil
		}
	}
	g.Replicas = ptr.To(int32(s.To)) //nolint:gosec // small
	g.ScaleStrategy.WorkersToDelete = s.NewWorkersToDelete(s.RemovedWorkers)
	annotations, err := execute.ResizeAnnotations(rc.Annotations, e.cluster.Now, s, s.RemovedWorkers)
	e.putResized(rc, annotations)
	e.endAfterDrain(s.Gang, podsOfWorkers(s.RemovedWorkers), s.Deadline)
	return err
}

func (e *executor) setMaxReplicas(s plan.SetMaxReplicas) error {
	rc, g := e.workerGroup(s, s.Cluster, s.WorkerGroupRef)
	if rc == nil {
		return nil
	}
	if g.MaxReplicas == nil || int(*g.MaxReplicas) != s.From {
		e.skip(s, "maxReplicas has changed")
		return nil
	}
	g.MaxReplicas = ptr.To(int32(s.To)) //nolint:gosec // small
	own := rayv1.ScaleGate{Type: v1alpha1.ScaleGateType}
	gates := &g.ScaleStrategy.ScaleGate
	*gates = slices.DeleteFunc(*gates, func(gate rayv1.ScaleGate) bool { return gate == own })
	if s.ScaleGate {
		*gates = append(*gates, own)
	}
	annotations, err := execute.MaxReplicasAnnotations(rc.Annotations, e.cluster.Now, s)
	e.putResized(rc, annotations)
	return err
}

// workerGroup returns a copy of a RayCluster and the worker group within that copy. If either no longer matches the step, it skips the step
// and returns nil.
func (e *executor) workerGroup(
	s plan.Step, cluster snapshot.ObjectRef, g plan.WorkerGroupRef,
) (*rayv1.RayCluster, *rayv1.WorkerGroupSpec) {
	rc := store.ByUID[*rayv1.RayCluster](e.cluster.Objects, types.UID(cluster.UID)).DeepCopy()
	if rc == nil {
		e.skip(s, "the RayCluster no longer exists")
		return nil, nil
	}
	if g.Index >= len(rc.Spec.WorkerGroupSpecs) || rc.Spec.WorkerGroupSpecs[g.Index].GroupName != g.Name {
		e.skip(s, "its worker groups have changed")
		return nil, nil
	}
	return rc, &rc.Spec.WorkerGroupSpecs[g.Index]
}

// putResized stores a RayCluster with the annotations that the real executor writes. KubeRay then reconciles it.
func (e *executor) putResized(rc *rayv1.RayCluster, annotations map[string]string) {
	for key, value := range annotations {
		metav1.SetMetaDataAnnotation(&rc.ObjectMeta, key, value)
	}
	e.cluster.Put(rc)
}

// setSuspend suspends or resumes the object o, which is the gang itself or its RayService.
//
//nolint:unparam // The recursive call passes gang as o.
func (e *executor) setSuspend(s plan.Step, gang, o snapshot.ObjectRef, on bool, mode string) error {
	if !e.exists(o) {
		e.skip(s, "it no longer exists")
		return nil
	}
	note := func(m *metav1.ObjectMeta) {
		delete(m.Annotations, v1alpha1.SuspensionAnnotation)
		if mode != "" {
			metav1.SetMetaDataAnnotation(m, v1alpha1.SuspensionAnnotation, mode)
		}
	}
	switch owner := e.object(o).DeepCopyObject().(type) {
	case *rayv1.RayCluster:
		owner.Spec.Suspend = &on
		note(&owner.ObjectMeta)
		e.cluster.Put(owner)
	case *rayv1.RayJob:
		ray.SetSuspend(owner, on)
		note(&owner.ObjectMeta)
		e.cluster.Put(owner)
	case *rayv1.RayService:
		owner.Spec.RayClusterSpec.Suspend = &on
		note(&owner.ObjectMeta)
		e.cluster.Put(owner)
		return e.setSuspend(s, gang, gang, on, mode)
	default:
		return fmt.Errorf("cannot suspend a %s", o.Kind)
	}
	return nil
}

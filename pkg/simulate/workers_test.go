package simulate

import (
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

func workerPodsOf(w *World, cluster string) (out []string) {
	for _, p := range w.Pods() {
		if p.Labels["ray.io/cluster"] == cluster && p.Labels[ray.GroupLabel] != ray.HeadGroup {
			out = append(out, p.Name)
		}
	}
	return out
}

// A grant changes the replicas of the worker group.
func TestWorkerSteps(t *testing.T) {
	w := newTestWorld(t)
	elastic := store.List[*rayv1.RayCluster](w.Objects)[0].DeepCopy()
	group := &elastic.Spec.WorkerGroupSpecs[0]
	group.MinReplicas, group.MaxReplicas = ptr.To[int32](1), ptr.To[int32](4)
	w.PutRayCluster(elastic)
	grant := func(n int) int {
		t.Helper()
		s := w.Snapshot()
		steps, _ := workers.Steps(s, []workers.Grant{{Gang: s.Gangs[0].ID, Group: "w", Replicas: n}})
		if err := w.Apply(&plan.Plan{Rev: s.Rev, Steps: steps}); err != nil {
			t.Fatal(err)
		}
		return len(steps)
	}
	grant(1)
	rc := store.Get[*rayv1.RayCluster](w.Objects, "ml", "train")
	if *rc.Spec.WorkerGroupSpecs[0].Replicas != 1 || len(workerPodsOf(w, "train")) != 1 ||
		rc.Annotations[v1alpha1.DesiredReplicasAnnotation] != "w=2" {
		t.Errorf("%+v, %v, %v", rc.Spec.WorkerGroupSpecs[0], workerPodsOf(w, "train"), rc.Annotations)
	}
	w.Restart()
	w.Now = w.Now.Add(time.Minute)
	grant(2)
	rc = store.Get[*rayv1.RayCluster](w.Objects, "ml", "train")
	g := rc.Spec.WorkerGroupSpecs[0]
	if *g.Replicas != 2 || len(g.ScaleStrategy.WorkersToDelete) > 0 || len(workerPodsOf(w, "train")) != 2 {
		t.Errorf("%+v, %v", g, workerPodsOf(w, "train"))
	}
	if n := grant(2); n != 0 {
		t.Errorf("%d steps, although the replicas are as granted", n)
	}
}

func TestSuspendAndResumeRayJob(t *testing.T) {
	w := newTestWorld(t)
	if err := w.DeleteRayCluster("ml", "train"); err != nil {
		t.Fatal(err)
	}
	spec := rayv1.RayClusterSpec{
		WorkerGroupSpecs: []rayv1.WorkerGroupSpec{{GroupName: "w", Replicas: ptr.To[int32](1)}},
	}
	w.PutRayJob(&rayv1.RayJob{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "job", Labels: map[string]string{v1alpha1.QueueLabel: "q"},
			Annotations: map[string]string{v1alpha1.SuspensionAnnotation: string(snapshot.SuspendedUntilAdmitted)}},
		Spec: rayv1.RayJobSpec{Suspend: true, ShutdownAfterJobFinishes: true, RayClusterSpec: &spec, BackoffLimit: new(int32(1))},
	})
	only := func() *snapshot.Gang {
		t.Helper()
		w.Advance(w.Now.Add(time.Minute)) // the pods of deleted RayClusters are gone
		gangs := w.Snapshot().Gangs
		if len(gangs) != 1 {
			t.Fatalf("%d gangs", len(gangs))
		}
		return gangs[0]
	}
	g := only()
	if !g.Ray.SuspendedByCapmgr || len(w.Pods()) > 0 {
		t.Fatalf("%+v, %d pods", g, len(w.Pods()))
	}
	apply := func(step plan.Step) {
		t.Helper()
		if err := w.Apply(&plan.Plan{Rev: w.Snapshot().Rev, Steps: []plan.Step{step}}); err != nil {
			t.Fatal(err)
		}
	}
	apply(plan.Resume{Gang: g.Ref(), Object: g.Ray.Suspendable})
	if now := only(); now.ID != g.ID || now.Ray.SuspendedByCapmgr || len(now.Members) != 2 {
		t.Errorf("resumed: %+v", now)
	}
	if err := w.EndRayJob("ml", "job", true); err != nil {
		t.Fatal(err)
	}
	if now := only(); now.ID != g.ID || len(now.Members) != 2 {
		t.Errorf("retried: %+v", now)
	}
	apply(plan.Suspend{Gang: g.Ref(), Object: g.Ray.Suspendable, Mode: snapshot.SuspendedByPreemption})
	if now := only(); !now.Ray.SuspendedByCapmgr || len(w.Pods()) > 0 {
		t.Errorf("preempted: %+v, %d pods", now, len(w.Pods()))
	}
	apply(plan.Resume{Gang: g.Ref(), Object: g.Ray.Suspendable})
	if err := w.EndRayJob("ml", "job", false); err != nil {
		t.Fatal(err)
	}
	if end := store.Get[*rayv1.RayJob](w.Objects, "ml", "job").Status.EndTime; end == nil || !end.Time.Equal(w.Now) {
		t.Errorf("the job has the end time %v, want %s", end, w.Now)
	}
	w.Advance(w.Now.Add(time.Minute))
	if gangs := w.Snapshot().Gangs; len(gangs) > 0 || len(w.Pods()) > 0 {
		t.Errorf("completed: %d gangs, %d pods", len(gangs), len(w.Pods()))
	}
}

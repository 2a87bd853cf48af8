package simulate

import (
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/gang"
)

// work creates a workload of which only the identity says what it does. It returns the function that ends it.
type work func(w *World, name, identity string) (end func() error)

func jobOfCronJob(w *World, name, identity string) func() error {
	j := newJob(name, 1)
	j.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: "batch/v1", Kind: "CronJob", Name: identity, UID: "cron", Controller: new(true)}}
	w.PutJob(j)
	return func() error { return w.CompleteJob("ml", name) }
}

func jobWithGeneratedName(w *World, name, identity string) func() error {
	j := newJob(identity+"-"+name, 1)
	j.GenerateName = identity + "-"
	w.PutJob(j)
	return func() error { return w.CompleteJob("ml", j.Name) }
}

func rayJobWithEntrypoint(w *World, name, identity string) func() error {
	like := newJob(name, 1)
	like.Annotations = nil
	cluster := &rayv1.RayClusterSpec{HeadGroupSpec: rayv1.HeadGroupSpec{Template: like.Spec.Template}}
	w.PutRayJob(&rayv1.RayJob{ObjectMeta: like.ObjectMeta, Spec: rayv1.RayJobSpec{
		Entrypoint: "python " + identity, SubmissionMode: rayv1.HTTPMode,
		ShutdownAfterJobFinishes: true, RayClusterSpec: cluster}})
	return func() error { return w.EndRayJob("ml", name, false) }
}

// TestRuntimesAreLearned runs the same work three times for an hour, and restarts the manager after each run.
func TestRuntimesAreLearned(t *testing.T) {
	kinds := map[string]work{"owner": jobOfCronJob, "name": jobWithGeneratedName, "RayJob": rayJobWithEntrypoint}
	for kind, create := range kinds {
		t.Run(kind, func(t *testing.T) {
			w := newTestWorld(t)
			check(t, w.DeleteRayCluster("ml", "train"))
			for _, run := range []struct {
				name, identity string
				want           time.Duration
			}{{"a", "train", 0}, {"b", "train", 0}, {"c", "train", 0}, {"d", "other", 0}, {"e", "train", time.Hour}} {
				end := create(w, run.name, run.identity)
				check(t, (&Clock{World: w}).Schedule())
				if got := likelyRuntime(t, w); got.Round(10*time.Minute) != run.want {
					t.Errorf("run %s: got the runtime %s, want %s", run.name, got, run.want)
				}
				w.Advance(w.Now.Add(time.Hour))
				check(t, end())
				w.Advance(w.Now.Add(time.Minute))
				w.Snapshot()
				w.Restart()
			}
		})
	}
}

// likelyRuntime returns that of the gang that runs.
func likelyRuntime(t *testing.T, w *World) time.Duration {
	t.Helper()
	for _, g := range w.Snapshot().Gangs {
		if len(g.Members) > 0 && g.Members[0].Node != "" {
			return gang.LikelyRuntime(g)
		}
	}
	t.Fatal("no gang runs")
	return 0
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

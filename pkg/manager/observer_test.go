package manager

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// idleRayCluster returns the cache of an observer with a Ray cluster of another scheduler. Its head leaves the only GPU unused.
func idleRayCluster(t *testing.T, config *v1alpha1.Config, owners ...metav1.OwnerReference) *state.Cache {
	t.Helper()
	cache := state.New(config)
	gpu := corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("1")}
	cache.Nodes().OnAdd(&corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "n", Labels: map[string]string{corev1.LabelInstanceTypeStable: "g5.xlarge"}},
		Status:     corev1.NodeStatus{Allocatable: gpu},
	}, false)
	cache.GPUNodes().OnAdd(&v1alpha1.GPUNode{ObjectMeta: metav1.ObjectMeta{Name: "n"}}, false)
	cache.Owners(state.DaemonSet).OnAdd(&metav1.PartialObjectMetadata{
		ObjectMeta: metav1.ObjectMeta{Namespace: config.LeaderElection.Namespace, UID: "agents"},
	}, false)
	cache.Pods().OnAdd(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: config.LeaderElection.Namespace, UID: "agent", Labels: map[string]string{"app.kubernetes.io/name": "capmgr-agent"},
			OwnerReferences: []metav1.OwnerReference{{Kind: state.DaemonSet, UID: "agents", Controller: new(true)}},
		},
		Spec:   corev1.PodSpec{NodeName: "n"},
		Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}},
	}, false)

	spec := corev1.PodSpec{SchedulerName: "volcano", Containers: []corev1.Container{
		{Name: "ray", Resources: corev1.ResourceRequirements{Requests: gpu, Limits: gpu}},
	}}
	cluster := &rayv1.RayCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "notebook", UID: "notebook", OwnerReferences: owners}}
	cluster.Spec.HeadGroupSpec.Template.Spec = spec
	cache.RayClusters().OnAdd(cluster, false)
	spec.NodeName = "n"
	head, err := adoptRayPods(config.SchedulerNames[0])(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: "head", UID: "head", Labels: map[string]string{ray.GroupLabel: ray.HeadGroup},
			OwnerReferences: []metav1.OwnerReference{{Kind: "RayCluster", UID: cluster.UID, Controller: new(true)}},
		},
		Spec: spec,
		Status: corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(observedSince)},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	cache.Pods().OnAdd(head, false)
	return cache
}

var observedSince = time.Date(2026, 3, 10, 8, 0, 0, 0, time.UTC)

func TestObserverReportsWhatTheIdlePolicyWouldSave(t *testing.T) {
	file := &v1alpha1.Config{DefaultQueue: "default"}
	v1alpha1.SetDefaults(file)
	config := WithListPrices(observerConfig(file))
	cache, accountant := idleRayCluster(t, config), ledger.NewAccountant(&ledger.Ledger{}, config.Pricing.Nodes)
	for passed := time.Duration(0); passed <= 110*time.Minute; passed += time.Minute {
		now := observedSince.Add(passed)
		cache.SetHeadStatus("notebook", gcs.HeadStatus{At: now, State: demand.State{Nodes: []demand.Node{
			{ID: "head", Pod: "head", Group: ray.HeadGroup, Status: demand.Idle, IdleFor: passed},
		}, Drivers: demand.Drivers{Use: snapshot.NotInUse}}})
		cache.Prune(now)
		accountant.Observe(cache.Snapshot(), nil)
	}

	// The cluster would have been suspended after 50 minutes, which leaves one hour at the list price.
	rows := accountant.Ledger().Rows(ledger.Query{}, ledger.ByWorkload)
	if len(rows) != 1 || rows[0].Account != (ledger.Account{Namespace: "ml"}) || rows[0].Workload.Name != "notebook" {
		t.Fatalf("got the rows %+v, want one for the RayCluster, without a queue", rows)
	}
	if got := rows[0].Usage.Reclaimable; got.GPUHours() != 1 || got.Cost == 0 {
		t.Errorf("got %+v as reclaimable, want one GPU-hour with a price", got)
	}
}

// A RayJob without shutdownAfterJobFinishes leaves its pods behind, so its record in the ledger stays open.
func TestObserverReportsTheEndOfAJobThatStillHasPods(t *testing.T) {
	config := &v1alpha1.Config{}
	v1alpha1.SetDefaults(config)
	job := &rayv1.RayJob{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "train", UID: "train"}}
	cache := idleRayCluster(t, config, *metav1.NewControllerRef(job, rayv1.GroupVersion.WithKind("RayJob")))
	job.Spec.RayClusterSpec = &rayv1.RayClusterSpec{}
	job.Status = rayv1.RayJobStatus{JobDeploymentStatus: rayv1.JobDeploymentStatusRunning, RayClusterName: "notebook"}
	cache.RayJobs().OnAdd(job, false)

	accountant, pages := ledger.NewAccountant(&ledger.Ledger{}, nil), newUIServer(Options{}, nil, config)
	pages.Ledger = accountant.Ledger
	pages.Viewer = func(*http.Request, []string) (overview.Viewer, error) { return overview.Administrator(), nil }
	pages.showOnlySpending()
	observe := func(now time.Time) {
		cache.Prune(now)
		s := cache.Snapshot()
		accountant.Observe(s, nil)
		pages.Now = func() time.Time { return now }
		pages.RecordObserved(s)
	}
	observe(observedSince)
	end, finished := observedSince.Add(time.Hour), job.DeepCopy()
	finished.Status.JobDeploymentStatus, finished.Status.EndTime = rayv1.JobDeploymentStatusComplete, new(metav1.NewTime(end))
	cache.RayJobs().OnUpdate(job, finished)
	observe(end)
	observe(end.Add(time.Hour))

	response := httptest.NewRecorder()
	pages.routes.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, usage.Path+"?by=workload", nil))
	var report usage.Report
	if err := json.Unmarshal(response.Body.Bytes(), &report); err != nil || len(report.Rows) != 1 {
		t.Fatalf("got %s and the error %v, want a report with one row", response.Body, err)
	}
	if row := report.Rows[0]; row.Name != job.Name || !row.History().Ended.Equal(end) {
		t.Errorf("got %s with the runs %+v, want %s to have ended at %s", row.Name, row.Runs, job.Name, end)
	}
}

func TestObserverRecognizesTheQueuesOfKueue(t *testing.T) {
	config := &v1alpha1.Config{}
	v1alpha1.SetDefaults(config)
	inQueue := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "ml", Name: name, UID: types.UID(name), Labels: map[string]string{"kueue.x-k8s.io/queue-name": name}}
	}
	rayJob, job := &rayv1.RayJob{ObjectMeta: inQueue("train")}, &batchv1.Job{ObjectMeta: inQueue("sweep")}
	rayJob.Spec.RayClusterSpec = &rayv1.RayClusterSpec{}
	cache := idleRayCluster(t, config, *metav1.NewControllerRef(rayJob, rayv1.GroupVersion.WithKind("RayJob")))
	cache.ReadLabeledQueues()
	gpu := corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("1")}
	cache.Nodes().OnAdd(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Status: corev1.NodeStatus{Allocatable: gpu}}, false)
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "other", Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: gpu}}}}}
	pod.Namespace, pod.UID = "ml", "pod"
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))}
	cache.Pods().OnAdd(pod, false)
	cache.Prune(observedSince) // The owners arrive after their pods.
	cache.RayJobs().OnAdd(rayJob, false)
	cache.Jobs().OnAdd(job, false)
	cache.Prune(observedSince)

	accountant := ledger.NewAccountant(&ledger.Ledger{}, nil)
	accountant.Observe(cache.Snapshot(), nil)
	accountant.Advance(observedSince.Add(time.Hour))
	if rows := accountant.Ledger().Rows(ledger.Query{}, ledger.ByQueue); len(rows) != 2 || rows[0].Queue != "sweep" || rows[1].Queue != "train" {
		t.Errorf("got the rows %+v", rows)
	}
}

package execute_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// schedulingDurations returns how many gangs of a queue were scheduled, and how many seconds they waited in total.
func schedulingDurations(t *testing.T, queue string) (count uint64, seconds float64) {
	t.Helper()
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == "capmgr_gang_scheduling_duration_seconds" && m.GetLabel()[0].GetValue() == queue {
				return m.GetHistogram().GetSampleCount(), m.GetHistogram().GetSampleSum()
			}
		}
	}
	return 0, 0
}

func TestSchedulingDuration(t *testing.T) {
	e, _ := newExecutor(t, &fakeCloud{})
	api := &fakeAPIServer{}
	e.Kube = api
	b := gang(e)
	b.Queue = t.Name()
	e.Cache.Advance(noon)
	if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{b}}); err != nil {
		t.Fatal(err)
	}
	e.Wait()
	if count, seconds := schedulingDurations(t, b.Queue); count != 1 || seconds != 60 {
		t.Errorf("%d gangs scheduled in %v s, want 1 in 60 s", count, seconds)
	}

	yes := true
	e.Cache.Pods().OnAdd(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: "w-2", UID: "w-2", Labels: map[string]string{ray.GroupLabel: "w"},
			OwnerReferences: []metav1.OwnerReference{{Kind: "RayCluster", Name: "train", UID: "u", Controller: &yes}},
		}, Spec: corev1.PodSpec{SchedulerName: "capmgr"},
	}, true)
	e.Cache.Advance(noon)
	b.Assignments = []plan.Assignment{{Namespace: "default", Pod: "w-2", UID: "w-2", Node: "n"}}
	if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{b}}); err != nil {
		t.Fatal(err)
	}
	e.Wait()
	if count, _ := schedulingDurations(t, b.Queue); count != 1 || len(api.calls) != 4 {
		t.Errorf("%d gangs scheduled after a gang with its minimum got another pod, want 1; calls: %v",
			count, api.calls)
	}
}

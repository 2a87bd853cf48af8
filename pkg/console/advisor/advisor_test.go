package advisor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// TestAdvise: a RayCluster with two workers does not start on the only node that may be purchased. With one worker, it
// starts when the job that has the node ends; with more nodes, it starts before that.
func TestAdvise(t *testing.T) {
	backlog := incidents.Backlog(t, 1)
	w, err := backlog.NewWorld(backlog.Config, nil)
	if err != nil {
		t.Fatal(err)
	}
	pod := func(gpus string) corev1.PodTemplateSpec {
		return corev1.PodTemplateSpec{
			Spec: corev1.PodSpec{SchedulerName: "capmgr", Containers: []corev1.Container{{Name: "ray",
				Resources: corev1.ResourceRequirements{
					Requests: corev1.ResourceList{
						corev1.ResourceCPU: resource.MustParse("1"), v1alpha1.GPUResource: resource.MustParse(gpus),
					},
				}}}},
		}
	}
	w.PutRayCluster(&rayv1.RayCluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "train"}, Spec: rayv1.RayClusterSpec{
			HeadGroupSpec: rayv1.HeadGroupSpec{Template: pod("0")},
			WorkerGroupSpecs: []rayv1.WorkerGroupSpec{
				{
					GroupName: "gpu", Replicas: ptr.To(int32(2)),
					MinReplicas: ptr.To(int32(2)), MaxReplicas: ptr.To(int32(2)),
					NumOfHosts: 1, Template: pod("1"),
				},
			}},
	})
	w.Reconcile()
	state := w.ClusterSnapshot()
	a := &Advisor{Config: backlog.Config, Now: time.Now, Snapshot: func(time.Time) *simulate.ClusterSnapshot { return state }}
	in := overview.Input{Now: w.Now, Snapshot: w.Snapshot(), Plan: w.Decide(), History: &overview.History{}}
	var id snapshot.GangID
	for _, g := range in.Snapshot.Gangs {
		if g.Name == "train" {
			id = g.ID
		}
	}
	changes, err := a.Advise(in, id)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, c := range overview.ChangesFor(in, overview.Administrator(), changes) {
		start := "not known"
		if !c.Start.IsZero() {
			start = c.Start.Format("15:04")
		}
		got = append(got, fmt.Sprintf("%s: %s, %s/h. %s. %s", c.Name, start, c.Hourly, c.Others, c.Setting))
	}
	want := []string{
		": not known, $0.00/h. No other workload waits longer. ",
		"Allow more purchased nodes: 09:04, $2.012/h. Launches 2 x g5-xlarge. ",
		"Begin with 1 worker, and grow to 2: 10:04, $1.006/h. No other workload waits longer. " +
			"kubectl -n ml annotate raycluster train capmgr.io/min-replicas=gpu=1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

package advisor

import (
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
	"github.com/capmgr/capmgr/pkg/scaling/configured"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// A RayCluster with two workers cannot start, because only one node may be bought, and a Job is ahead of it.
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
	for _, group := range w.Groups {
		group.Max = 10 // Only the configuration limits the nodes.
	}
	w.Restart()
	state := w.ClusterSnapshot()
	a := &Advisor{
		Config:   backlog.Config,
		Now:      func() time.Time { return state.Time },
		Snapshot: func(time.Time) *simulate.ClusterSnapshot { return state },
	}
	in := overview.Input{Now: w.Now, Snapshot: w.Snapshot(), Plan: w.Decide(), History: &overview.History{}}
	var id snapshot.GangID
	for _, g := range in.Snapshot.Gangs {
		if g.Name == "train" {
			id = g.ID
		}
	}
	changes, err := a.Advise(t.Context(), in, id)
	if err != nil {
		t.Fatal(err)
	}
	byName := map[string]overview.Change{}
	for _, c := range overview.ChangesFor(in, overview.Administrator(), changes) {
		byName[c.Name.String()] = c
	}
	if none := changes[0]; !none.Name.IsZero() || !none.Start.IsZero() {
		t.Errorf("without a change, got %+v", none)
	}
	fewer := byName["Begin with 1 worker, and grow to 2"]
	if fewer.Start.Format("15:04") != "10:04" || fewer.Harm != overview.Harmless ||
		fewer.Setting != "kubectl -n ml annotate raycluster train capmgr.io/min-replicas=gpu=1" {
		t.Errorf("with fewer workers, got %+v", fewer)
	}
	// Two nodes are not enough for both workloads, so the simulation must show that one of them waits.
	more := byName["Let node group g5-xlarge grow to 2 nodes"]
	if !strings.Contains(more.Where.String(), "maxNodes") || more.Start.Sub(w.Now) < time.Hour && more.Harm == overview.Harmless {
		t.Errorf("with more nodes, got %+v among %+v", more, changes)
	}

	train := in.Snapshot.Gang(id)
	train.StartBackoffUntil = w.Now.Add(time.Hour)
	if changes, err := a.Advise(t.Context(), in, id); err != nil || len(changes) != 1 {
		t.Errorf("after a failed start, got %+v and the error %v", changes, err)
	}
	train.StartBackoffUntil = time.Time{}

	// Both changes need nodes to boot, and a simulation that has run out of time does not get that far.
	now := state.Time
	a.Now = func() time.Time { now = now.Add(time.Hour); return now }
	if changes, err := a.Advise(t.Context(), in, id); err != nil || len(changes) != 1 {
		t.Errorf("after the time limit, got %+v and the error %v", changes, err)
	}
}

func TestRaiseKeepsTheOtherLimitsOfAnAnnotation(t *testing.T) {
	const before = "{maxGPUs: 8, maxHourlyCost: 12, maxNodes: {a: 1, b: 2}}"
	for _, c := range []struct {
		kind limits.Kind
		to   int64
		want string
	}{
		{limits.MaxHourlyCost, 15_368_000, `{maxGPUs: 8, maxHourlyCost: 15.37, maxNodes: {"a":1,"b":2}}`},
		{limits.MaxGPUsOfQueue, 12_000, `{maxGPUs: 12, maxHourlyCost: 12, maxNodes: {"a":1,"b":2}}`},
		{limits.MaxNodesOfQueue, 5, `{maxGPUs: 8, maxHourlyCost: 12, maxNodes: {"a":1,"b":5}}`},
	} {
		limit := limits.Exceeded{Kind: c.kind, Group: &snapshot.NodeGroup{Name: "b"}}
		got := withRaise(before, limits.Raise{Exceeded: limit, To: c.to})
		if _, err := v1alpha1.ParseScalingAnnotation(got); got != c.want || err != nil {
			t.Errorf("got %s (error %v), want %s", got, err, c.want)
		}
	}
}

// This fails for a row of the table of limits whose field is not in the configuration, or does not reach the snapshot.
func TestEveryLimitCanBeRaised(t *testing.T) {
	const to = 3_000_000
	for kind := range limits.NumKinds {
		config := &v1alpha1.Config{NodeGroups: []v1alpha1.NodeGroup{{Name: "g"}}}
		for _, queue := range []string{"", "team"} {
			limit := limits.Exceeded{Kind: kind, Queue: queue, Group: &snapshot.NodeGroup{Name: "g"}}
			raiseIn(config, limits.Raise{Exceeded: limit, To: to})
		}
		s := &snapshot.Snapshot{}
		configured.AddLimits(s, config)
		ofTeam := s.PurchaseLimits["team"]
		got, isSet := kind.OfQueue(&ofTeam, "g")
		switch {
		case kind == limits.MaxNodesOfGroup:
			got = int64(*config.NodeGroups[0].MaxNodes)
		case kind == limits.NotConfigured:
			got, _ = limits.MaxGPUsOfQueue.OfQueue(&ofTeam, "g")
		case !isSet:
			got, _ = kind.OfCluster(&s.Limits)
		}
		if got != to {
			t.Errorf("limit %d (%s): got %d, want %d", kind, kind.Field(), got, to)
		}
	}
}

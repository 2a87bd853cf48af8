package ray

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

func TestWorkersOf(t *testing.T) {
	n := func(v int32) *int32 { return &v }
	type limits struct{ Replicas, DesiredReplicas, MaxReplicas, UserMaxReplicas int }
	cases := map[string]struct {
		group       rayv1.WorkerGroupSpec
		annotations map[string]string
		want        limits
	}{
		"unchanged": {group(n(4), n(1), n(8), 1), nil, limits{4, 4, 8, 8}},
		"replicas lowered by capmgr": {group(n(2), n(1), n(8), 1), map[string]string{
			v1alpha1.WorkersAnnotation: `{"w":{"replicas":2}}`, v1alpha1.DesiredReplicasAnnotation: "w=4",
		}, limits{2, 4, 8, 8}},
		"replicas changed by the user after capmgr": {group(n(6), n(1), n(8), 1), map[string]string{
			v1alpha1.WorkersAnnotation: `{"w":{"replicas":2}}`, v1alpha1.DesiredReplicasAnnotation: "w=4",
		}, limits{6, 6, 8, 8}},
		"replicas restored by capmgr": {group(n(4), n(1), n(8), 1),
			map[string]string{v1alpha1.WorkersAnnotation: `{"w":{"replicas":4}}`}, limits{4, 4, 8, 8}},
		"annotation without a change by capmgr": {group(n(2), n(1), n(8), 1),
			map[string]string{v1alpha1.DesiredReplicasAnnotation: "w=4"}, limits{2, 2, 8, 8}},
		"annotation instead of replicas": {group(n(0), n(1), n(8), 1),
			map[string]string{v1alpha1.DesiredReplicasAnnotation: "w=4"}, limits{0, 4, 8, 8}},
		"that manifest applied again without the webhook": {group(n(0), n(1), n(8), 1), map[string]string{
			v1alpha1.WorkersAnnotation: `{"w":{"replicas":4,"declared":true}}`, v1alpha1.DesiredReplicasAnnotation: "w=4",
		}, limits{0, 4, 8, 8}},
		"scaled to zero by the user after capmgr": {group(n(0), n(0), n(8), 1), map[string]string{
			v1alpha1.WorkersAnnotation: `{"w":{"replicas":2}}`, v1alpha1.DesiredReplicasAnnotation: "w=4",
		}, limits{0, 0, 8, 8}},
		"maxReplicas lowered by capmgr": {group(n(2), n(1), n(3), 1), map[string]string{
			v1alpha1.WorkersAnnotation: `{"w":{"maxReplicas":3}}`, v1alpha1.DesiredMaxReplicasAnnotation: "w=8",
		}, limits{2, 2, 3, 8}},
		"replicas above maxReplicas": {group(n(9), n(1), n(5), 1), nil, limits{9, 5, 5, 5}},
		"defaults of the CRD": {group(n(1), nil, nil, 0),
			nil, limits{1, 1, math.MaxInt32, math.MaxInt32}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			rc := cluster("", false, tc.group)
			rc.Annotations = tc.annotations
			got, err := WorkersOf(rc)
			if err != nil {
				t.Fatal(err)
			}
			diff := cmp.Diff(tc.want, limits{
				got[0].Replicas, got[0].DesiredReplicas, got[0].MaxReplicas, got[0].UserMaxReplicas,
			})
			if diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestMinimumOfScaledDownCluster(t *testing.T) {
	rc := cluster("", false, group(ptr.To[int32](2), ptr.To[int32](0), ptr.To[int32](8), 1))
	rc.Annotations = map[string]string{
		v1alpha1.WorkersAnnotation: `{"w":{"replicas":2}}`, v1alpha1.DesiredReplicasAnnotation: "w=4",
	}
	groups, err := Groups(rc, fit.Requests)
	if err != nil || groups[1].Min != 4 {
		t.Errorf("got groups %+v and error %v, want the minimum of 4 desired workers", groups, err)
	}
}

func TestInvalidAnnotations(t *testing.T) {
	for annotation, text := range map[string]string{
		v1alpha1.WorkersAnnotation: "{", v1alpha1.DesiredReplicasAnnotation: "w",
		v1alpha1.DesiredMaxReplicasAnnotation: "=1",
	} {
		rc := cluster("", false, group(ptr.To[int32](4), nil, nil, 1))
		rc.Annotations = map[string]string{annotation: text}
		if _, err := Groups(rc, fit.Requests); err == nil || !strings.Contains(err.Error(), annotation) {
			t.Errorf("%s: %q: got error %v, want one with the annotation", annotation, text, err)
		}
	}
}

func TestDeletedByCapmgr(t *testing.T) {
	rc := cluster("", false, group(ptr.To[int32](1), nil, nil, 1))
	rc.Spec.WorkerGroupSpecs[0].ScaleStrategy.WorkersToDelete = []string{"theirs", "ours"}
	rc.Annotations = map[string]string{
		v1alpha1.WorkersAnnotation: Record{"w": {Deleted: []string{"gone", "ours"}}}.String(),
	}
	got, err := WorkersOf(rc)
	if err != nil || !cmp.Equal(got[0].DeletedByCapmgr, []string{"ours"}) || len(got[0].WorkersToDelete) != 2 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestFieldConflict(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	var c FieldConflict
	write := func(after time.Duration) { now = now.Add(after); c = c.RecordWrite("argocd", "replicas", now) }
	paused := func(want time.Duration, when string) {
		t.Helper()
		if c.Paused(now) != (want > 0) || c.Paused(now.Add(want)) || want > 0 && !c.Paused(now.Add(want-time.Second)) {
			t.Errorf("%s: got %+v at %s, want a pause of %s", when, c, now, want)
		}
	}
	write(0)
	paused(0, "first conflict")
	write(time.Minute)
	paused(5*time.Minute, "second conflict")
	write(5 * time.Minute)
	paused(0, "first conflict after the pause")
	write(time.Minute)
	paused(10*time.Minute, "second conflict after the pause")
	c = ReadFieldConflict(map[string]string{v1alpha1.FieldConflictAnnotation: c.String()})
	paused(10*time.Minute, "after a restart")
	write(3 * time.Hour)
	paused(0, "first conflict for hours")
	for range 20 {
		write(time.Minute)
	}
	if c.Until.Sub(now) > time.Hour {
		t.Errorf("got a pause of %s, want at most an hour", c.Until.Sub(now))
	}
}

func TestHosts(t *testing.T) {
	limits := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse("4"), corev1.ResourceMemory: resource.MustParse("8Gi"),
		"nvidia.com/gpu": resource.MustParse("2"),
	}
	shape := func(cpus, gpus, memory int64) demand.Shape {
		return demand.Shape{Resources: snapshot.Resources{MilliCPU: 1000 * cpus, MilliGPU: 1000 * gpus, Memory: memory}}
	}
	custom := shape(4, 2, 8<<30)
	custom.Custom = []demand.Custom{{Name: "license", Milli: 1500}}
	custom.Accelerator = "A10G"
	cases := map[string]struct {
		change func(*rayv1.WorkerGroupSpec)
		want   demand.Shape
	}{
		"limits": {func(*rayv1.WorkerGroupSpec) {}, shape(4, 2, 8<<30)},
		"requests without limits": {func(g *rayv1.WorkerGroupSpec) {
			r := &g.Template.Spec.Containers[0].Resources
			r.Requests, r.Limits = limits, nil
		}, shape(4, 0, 0)},
		"rayStartParams": {
			func(g *rayv1.WorkerGroupSpec) { g.RayStartParams = map[string]string{"num-cpus": "1", "num-gpus": "0"} },
			shape(1, 0, 8<<30),
		},
		"custom resources": {func(g *rayv1.WorkerGroupSpec) {
			g.RayStartParams = map[string]string{"resources": `'"{\"license\": 1.5, \"accelerator_type:A10G\": 1}"'`}
		}, custom},
		"resources of the worker group": {func(g *rayv1.WorkerGroupSpec) {
			g.Resources = map[string]string{"CPU": "3", "nvidia.com/gpu": "1", "memory": "1Gi"}
		}, shape(3, 1, 1<<30)},
		"invalid rayStartParams": {func(g *rayv1.WorkerGroupSpec) {
			g.RayStartParams = map[string]string{"num-cpus": "x", "num-gpus": "-1", "resources": "{"}
		}, shape(0, 0, 8<<30)},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			g := group(ptr.To[int32](1), nil, nil, 1)
			g.Template.Spec.Containers = []corev1.Container{{Resources: corev1.ResourceRequirements{Limits: limits}}}
			tc.change(&g)
			got, _ := HostOf(cluster("", false, g), 0)
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// The containers that KubeRay adds to pods are part of the request.
func TestContainersOfKubeRay(t *testing.T) {
	g := group(ptr.To[int32](1), nil, nil, 1)
	g.Template.Spec.Containers = []corev1.Container{{Name: "ray"}}
	rc := cluster("", true, g)
	rc.Spec.HeadGroupSpec.Template.Spec.Containers = []corev1.Container{{Name: "ray"}}
	groups, err := Groups(rc, fit.Requests)
	if err != nil {
		t.Fatal(err)
	}
	if got := groups[0].Request; got.MilliCPU != 500 || got.Memory != 512<<20 {
		t.Errorf("got request %s for the head, want that of the autoscaler", got)
	}
	if got := groups[1].Request; got.MilliCPU != 200 || got.Memory != 256<<20 {
		t.Errorf("got request %s for a worker, want that of the init container", got)
	}
	l := groups[1].Template.Object.Labels
	if l[GroupLabel] != "w" || l[NodeTypeLabel] != "worker" || l[ClusterLabel] != "c" {
		t.Errorf("labels %v", l)
	}
}

package simulate

import (
	"errors"
	"runtime"
	"slices"
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	apiruntime "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// TestTooManyPods: a typing error in the size of a workload is refused before a pod is created. A workload that exists
// has no pods in a simulation, and many large ones together end it.
func TestTooManyPods(t *testing.T) {
	const million = 1_000_000
	named := metav1.ObjectMeta{Namespace: "ml", Name: "typo"}
	template := corev1.PodTemplateSpec{
		Spec: corev1.PodSpec{SchedulerName: "capmgr", Containers: []corev1.Container{{Name: "main"}}},
	}
	ray := rayv1.RayClusterSpec{HeadGroupSpec: rayv1.HeadGroupSpec{Template: template},
		WorkerGroupSpecs: []rayv1.WorkerGroupSpec{
			{
				GroupName: "gpu", Replicas: ptr.To[int32](million),
				MaxReplicas: ptr.To[int32](million), NumOfHosts: 1, Template: template,
			},
		}}
	create := func(o apiruntime.Object) func(*World) error {
		return func(w *World) error { return w.Create(o) }
	}
	for name, test := range map[string]struct {
		do   func(*World) error
		want string
	}{
		"Job": {
			create(&batchv1.Job{
				ObjectMeta: named, Spec: batchv1.JobSpec{Parallelism: ptr.To[int32](million), Template: template},
			}),
			"typo: spec.parallelism: a workload may have at most 10000 pods; got 1000000",
		},
		"Deployment": {
			create(&appsv1.Deployment{
				ObjectMeta: named, Spec: appsv1.DeploymentSpec{Replicas: ptr.To[int32](million), Template: template},
			}),
			"typo: spec.replicas: a workload may have at most 10000 pods; got 1000000",
		},
		"StatefulSet": {
			create(&appsv1.StatefulSet{
				ObjectMeta: named, Spec: appsv1.StatefulSetSpec{Replicas: ptr.To[int32](million), Template: template},
			}),
			"typo: spec.replicas: a workload may have at most 10000 pods; got 1000000",
		},
		"RayCluster": {create(&rayv1.RayCluster{ObjectMeta: named, Spec: ray}),
			"typo: a RayCluster may have at most 10000 worker pods; " +
				"worker group gpu has replicas: 1000000 and numOfHosts: 1"},
		"RayJob": {create(&rayv1.RayJob{ObjectMeta: named, Spec: rayv1.RayJobSpec{RayClusterSpec: &ray}}),
			"typo: a RayCluster may have at most 10000 worker pods; " +
				"worker group gpu has replicas: 1000000 and numOfHosts: 1"},
		"RayService": {create(&rayv1.RayService{ObjectMeta: named, Spec: rayv1.RayServiceSpec{RayClusterSpec: ray}}),
			"typo: a RayCluster may have at most 10000 worker pods; " +
				"worker group gpu has replicas: 1000000 and numOfHosts: 1"},
		"existing RayCluster": {func(w *World) error {
			w.PutRayCluster(&rayv1.RayCluster{ObjectMeta: named, Spec: ray})
			return NewForecast(w).Run(t.Context())
		}, ""},
		"many large workloads": {func(w *World) error {
			w.LimitPods(100, errors.New("too many pods"))
			for _, name := range []string{"a", "b"} {
				o := named
				o.Name = name
				err := w.Create(&batchv1.Job{
					ObjectMeta: o, Spec: batchv1.JobSpec{Parallelism: ptr.To[int32](60), Template: template},
				})
				if err != nil {
					return err
				}
			}
			return NewForecast(w).Run(t.Context())
		}, "too many pods"},
	} {
		t.Run(name, func(t *testing.T) {
			w, err := New(&v1alpha1.Config{SchedulerNames: []string{"capmgr"}}, map[string]*Group{}, start)
			if err != nil {
				t.Fatal(err)
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			err = test.do(w)
			runtime.ReadMemStats(&after)
			if got := errorText(err); got != test.want {
				t.Errorf("got  %q\nwant %q", got, test.want)
			}
			if used := (after.TotalAlloc - before.TotalAlloc) >> 20; used > 20 {
				t.Errorf("allocated %d MiB", used)
			}
		})
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// TestLargeTemplate: ten thousand copies of a megabyte are not made.
func TestLargeTemplate(t *testing.T) {
	w, err := New(&v1alpha1.Config{}, map[string]*Group{}, start)
	if err != nil {
		t.Fatal(err)
	}
	j := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Name: "large"}}
	j.Spec.Parallelism = ptr.To[int32](10_000)
	j.Spec.Template.Spec.Tolerations = slices.Repeat([]corev1.Toleration{{Key: strings.Repeat("k", 300)}}, 3500)
	if err := w.Create(j); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(errorText(w.Overload()), "more than 32 MiB of pods") || len(w.Pods()) > 32 {
		t.Errorf("created %d pods, and got the error %v", len(w.Pods()), w.Overload())
	}
}

package simulate

import (
	"bytes"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

func testScheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		clientgoscheme.AddToScheme, rayv1.AddToScheme, queuev2.AddToScheme, v1alpha1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return scheme
}

// TestSnapshotFile: a manager that starts decides the same for a cluster and for the file of it.
func TestSnapshotFile(t *testing.T) {
	w := newTestWorld(t)
	*w.Config.Queues["q"].Scaling.MaxGPUs = 2
	w.PutPod(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: "other", Labels: map[string]string{v1alpha1.QueueLabel: "q"},
		},
		Spec: corev1.PodSpec{SchedulerName: "capmgr", Containers: []corev1.Container{{Name: "main"}}},
	})
	var file bytes.Buffer
	if err := w.ClusterSnapshot().Write(&file, testScheme(t)); err != nil {
		t.Fatal(err)
	}
	read, err := ReadSnapshot(&file, testScheme(t))
	if err != nil {
		t.Fatal(err)
	}
	restored, err := read.NewWorld(read.Config, nil)
	if err != nil {
		t.Fatal(err)
	}
	w.Restart()
	got, want := planText(restored), planText(w)
	if got != want || !strings.Contains(want, "bind raycluster/ml/train") {
		t.Errorf("got the plan\n%s\nfor the file, and for the cluster\n%s", got, want)
	}
}

func planText(w *World) string {
	var text strings.Builder
	plan.Fprint(&text, w.Decide())
	return text.String()
}

// Earlier versions of capmgr had no types for these fields.
func TestSnapshotWithFieldAnnotations(t *testing.T) {
	w := newTestWorld(t)
	w.restore(&rayv1.RayCluster{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: "rc", Annotations: map[string]string{"spec.idleSuspend": "true",
				"spec.idleTerminationOptions.timeoutSeconds": "10m0s", "spec.idleTerminationOptions.policy": "Delete"},
		},
	})
	rc := store.Get[*rayv1.RayCluster](w.Objects, "ml", "rc")
	rc.Spec.EnableInTreeAutoscaling = ptr.To(true)
	want := (snapshot.IdleTermination{After: 10 * time.Minute, Deletes: true})
	if !ray.IdleSuspended(rc) || ray.IdleTerminationOf(rc) != want {
		t.Errorf("suspended %t, and %+v", ray.IdleSuspended(rc), ray.IdleTerminationOf(rc))
	}
}

func TestReadSnapshotAsSaved(t *testing.T) {
	const file = `{"apiVersion": "config.capmgr.io/v1alpha1", "kind": "ClusterSnapshot",
		"config": {"apiVersion": "config.capmgr.io/v1alpha1", "kind": "CapacityManagerConfiguration"}}`
	for _, c := range []struct{ in, want string }{
		{"\ufeff" + file + "\r\n", ""},
		{file[:50], "the file is cut short"},
		{file + file, "the file continues after the snapshot"},
		{"kind: ClusterSnapshot", "must be JSON as capmgr snapshot writes it"},
		{strings.Replace(file, "v1alpha1", "v2", 1), "apiVersion: must be config.capmgr.io/v1alpha1"},
	} {
		_, err := ReadSnapshot(strings.NewReader(c.in), testScheme(t))
		if (err == nil) != (c.want == "") || !strings.HasPrefix(errorText(err), c.want) {
			t.Errorf("%q: got %v, want %q", c.in, err, c.want)
		}
	}
}

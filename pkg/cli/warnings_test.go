package cli

import (
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func metaOf(name, status string) metav1.ObjectMeta {
	m := metav1.ObjectMeta{Namespace: "ml", Name: name, UID: types.UID(name)}
	if status != "" {
		m.Annotations = map[string]string{v1alpha1.StatusAnnotation: status}
	}
	return m
}

// warning returns an event about an object that was last seen some minutes ago.
func warning(about, source, reason, message string, minutes int) *corev1.Event {
	return &corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: "ml", Name: about + reason},
		InvolvedObject: corev1.ObjectReference{UID: types.UID(about)},
		Type:           corev1.EventTypeWarning,
		Source:         corev1.EventSource{Component: source}, Reason: reason, Message: message,
		LastTimestamp: metav1.NewTime(time.Now().Add(-time.Duration(minutes) * time.Minute)),
	}
}

// If pods could not be created, explain repeats what their controller or the API server said.
func TestExplainWithoutPods(t *testing.T) {
	const incomplete = `{"queue":"default","reason":"GangIncomplete","message":"missing pods: 1 of 1 in group headgroup","advice":"Check the events"}`
	spec := &rayv1.RayClusterSpec{}
	initializing := rayv1.RayJobStatus{
		JobDeploymentStatus: rayv1.JobDeploymentStatusInitializing, RayClusterName: "job-1",
	}
	refused := warning("rc", "raycluster-controller", "FailedToCreateHeadPod", `serviceaccount "my-ksa" not found`, 1)
	for name, test := range map[string]struct {
		what    string
		objects []client.Object
		want    string
	}{
		"missing pods": {"raycluster/rc",
			[]client.Object{&rayv1.RayCluster{ObjectMeta: metaOf("rc", incomplete)}, refused,
				warning("rc", "raycluster-controller", "Older", "something else", 5),
				warning("rc", "capmgr", "GangIncomplete", "missing pods", 0)},
			"1 of 1 in group headgroup;\n                   " +
				`FailedToCreateHeadPod: serviceaccount "my-ksa" not found.`},
		"no status": {"raycluster/rc", []client.Object{&rayv1.RayCluster{ObjectMeta: metaOf("rc", "")}, refused},
			`GangIncomplete   FailedToCreateHeadPod: serviceaccount "my-ksa" not found.`},
		"other reason": {"raycluster/rc", []client.Object{
			&rayv1.RayCluster{ObjectMeta: metaOf("rc", strings.Replace(incomplete, "GangIncomplete", "NoNodeFits", 1))},
			refused,
		},
			"NoNodeFits       missing pods: 1 of 1 in group headgroup.\n"},
		"warning about the RayCluster of a RayJob": {"rayjob/job", []client.Object{
			&rayv1.RayJob{
				ObjectMeta: metaOf("job", ""), Spec: rayv1.RayJobSpec{RayClusterSpec: spec}, Status: initializing,
			},
			&rayv1.RayCluster{ObjectMeta: metaOf("job-1", "")},
			warning("job-1", "raycluster-controller", "FailedToCreateHeadPod", "forbidden", 1),
		}, "FailedToCreateHeadPod: forbidden."},
		"selected RayCluster does not exist": {"rayjob/job", []client.Object{
			&rayv1.RayJob{
				ObjectMeta: metaOf("job", ""),
				Spec:       rayv1.RayJobSpec{ClusterSelector: map[string]string{"ray.io/cluster": "rc"}},
			},
		},
			"RayCluster rc, which it selects, does not exist."},
		"KubeRay with kai-scheduler": {"rayjob/job",
			[]client.Object{&rayv1.RayJob{ObjectMeta: metaOf("job", incomplete),
				Spec:   rayv1.RayJobSpec{RayClusterSpec: spec, SubmissionMode: rayv1.K8sJobMode},
				Status: initializing}}, "unset batchScheduler"},
		"Job that is a gang": {"job/sweep", []client.Object{
			&batchv1.Job{ObjectMeta: metaOf("sweep", incomplete)}, warning("sweep", "job-controller", "FailedCreate", "exceeded quota", 1),
		}, "FailedCreate: exceeded quota."},
		"plain Job": {"job/sweep", []client.Object{
			&batchv1.Job{ObjectMeta: metaOf("sweep", "")}, warning("sweep", "job-controller", "FailedCreate", "exceeded quota", 1),
		}, "FailedCreate: exceeded quota."},
		"invalid RayService": {"rayservice/svc", []client.Object{
			&rayv1.RayService{ObjectMeta: metaOf("svc", "")},
			warning("svc", "rayservice-controller", "InvalidRayServiceSpec", "no gateway", 1),
		},
			"InvalidRayServiceSpec: no gateway."},
	} {
		t.Run(name, func(t *testing.T) {
			out := &strings.Builder{}
			err := explain(t.Context(), Printer{Out: out}, newFakeClient(t, test.objects), "ml", targetOf(t, test.what))
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(out.String(), test.want) {
				t.Errorf("got\n%s\nwant %q", out, test.want)
			}
		})
	}
}

func newFakeClient(t *testing.T, objects []client.Object) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		clientgoscheme.AddToScheme, rayv1.AddToScheme, v1alpha1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).
		WithIndex(&corev1.Event{}, "involvedObject.uid", func(o client.Object) []string {
			return []string{string(o.(*corev1.Event).InvolvedObject.UID)}
		}).
		WithIndex(&corev1.Event{}, "type", func(o client.Object) []string { return []string{o.(*corev1.Event).Type} }).
		Build()
}

// The annotation of a RayJob that has lost its cluster still says that it runs.
func TestExplainFinishedRayJob(t *testing.T) {
	job := &rayv1.RayJob{
		ObjectMeta: metaOf("job", `{"queue":"default","reason":"Running"}`),
		Spec:       rayv1.RayJobSpec{RayClusterSpec: &rayv1.RayClusterSpec{}},
		Status:     rayv1.RayJobStatus{JobDeploymentStatus: rayv1.JobDeploymentStatusFailed, RayClusterName: "job-1"},
	}
	out, c := &strings.Builder{}, newFakeClient(t, []client.Object{job})
	err := explain(t.Context(), Printer{Out: out}, c, "ml", targetOf(t, "rayjob/job"))
	const want = "rayjob ml/job has finished: Failed. To see what it has cost, run capmgr usage --by workload"
	if err == nil || err.Error() != want {
		t.Errorf("got error %v and output %q, want the error %q", err, out, want)
	}
}

package execute

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/record"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// The annotation always has the latest status. The condition leaves out the place in the queue, and an event needs a new reason.
func TestStatusOnRayCluster(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := rayv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	rc := &rayv1.RayCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "train", UID: "u"}}
	var conditions []string
	events, now := record.NewFakeRecorder(10), time.Unix(60, 0)
	env := newEnvironment(Config{
		Events: events, Cache: state.New(&v1alpha1.Config{}), Now: func() time.Time { return now },
	})
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(rc).WithStatusSubresource(rc).
		WithInterceptorFuncs(interceptor.Funcs{
			SubResourceApply: func(
				ctx context.Context, c client.Client, _ string,
				o runtime.ApplyConfiguration, _ ...client.SubResourceApplyOption,
			) error {
				patch, _ := json.Marshal(o)
				if err := c.Status().Patch(ctx, rc, client.RawPatch(types.MergePatchType, patch)); err != nil {
					return err
				}
				conditions = append(conditions, rc.Status.Conditions[0].Message)
				return nil
			},
		}).Build()
	w := newGangStatusWriter(env, c)
	s := plan.Status{
		Gang: snapshot.ObjectRef{
			APIVersion: "ray.io/v1", Kind: "RayCluster", Namespace: "ml", Name: "train", UID: "u",
		},
		Queue:  "team-a",
		Reason: plan.WaitingForQuota, Message: message.Plain("needs 1 GPU"), Details: &plan.Details{Request: "1 GPU"},
	}
	for _, place := range []string{"Third in queue team-a", "Second in queue team-a"} {
		s.NextAction = message.Plain(place)
		if err := w.write(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(rc), rc); err != nil {
			t.Fatal(err)
		}
		got := rc.Annotations
		if got[v1alpha1.StatusAnnotation] != s.Text() || got[v1alpha1.DetailsAnnotation] != s.Details.Text() {
			t.Errorf("%s: got annotations %v", place, got)
		}
		s.LastWritten = s.Text()
	}
	if got := strings.Join(conditions, "|"); got != "needs 1 GPU." {
		t.Errorf("got conditions %q", got)
	}
	first := <-events.Events
	if first != "Warning WaitingForQuota needs 1 GPU. Third in queue team-a." || len(events.Events) > 0 {
		t.Errorf("got event %q and %d more", first, len(events.Events))
	}
	s.Reason, s.Message, s.NextAction, s.Details = plan.Running, message.Plain("its pod is scheduled"), message.Plain(""), nil
	if err := w.write(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(rc), rc); err != nil {
		t.Fatal(err)
	}
	if _, ok := rc.Annotations[v1alpha1.DetailsAnnotation]; ok || len(conditions) != 2 {
		t.Errorf("running: got annotations %v and conditions %q, want no details and a second condition",
			rc.Annotations, conditions)
	}

	scheduled := now
	s.LastWritten, now = s.Text(), now.Add(time.Hour)
	s.Message = message.Plain("its pod crashes")
	if err := w.write(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	if got := rc.Status.Conditions[0]; got.Message != "its pod crashes." || !got.LastTransitionTime.Time.Equal(scheduled) {
		t.Errorf("got condition %+v, want the new message and the old time", got)
	}
}

// The status of a single pod is its condition PodScheduled, which is written together with the details.
func TestDetailsOnPod(t *testing.T) {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: "test", UID: "u", Annotations: map[string]string{"theirs": "kept"},
		},
	}
	w := &podConditionWriter{environment: newEnvironment(Config{Now: time.Now}), kube: kubefake.NewClientset(pod)}
	table, background := &plan.Details{Request: "1 GPU"}, message.Plain("It gets Spot nodes")
	for _, status := range []plan.Status{{Details: table}, {Details: table, Background: background}, {Background: background}, {}} {
		if err := w.write(t.Context(),
			podScheduled{pod: pod, reason: "NoNodeFits", message: "needs 1 GPU", details: status.PodDetailsText()}); err != nil {
			t.Fatal(err)
		}
		var err error
		if pod, err = w.kube.CoreV1().Pods("ml").Get(t.Context(), "test", metav1.GetOptions{}); err != nil {
			t.Fatal(err)
		}
		var read plan.Status
		if err := read.ReadPodDetails(pod.Annotations[v1alpha1.DetailsAnnotation]); err != nil {
			t.Fatal(err)
		}
		if pod.Annotations["theirs"] != "kept" || read.Details.Text() != status.Details.Text() ||
			!read.Background.Equal(status.Background) || len(pod.Status.Conditions) != 1 {
			t.Errorf("got annotations %v and conditions %v", pod.Annotations, pod.Status.Conditions)
		}
	}
}

func TestMissingPodsAreAWarningUnlessOldOnesAreLeaving(t *testing.T) {
	for want, obstacle := range map[string]plan.Obstacle{
		"Warning": {NeedsAction: true},
		"Normal":  {NeedsAction: true, AwaitsOldPods: true},
	} {
		events := record.NewFakeRecorder(10)
		w := newGangStatusWriter(newEnvironment(Config{Events: events, Cache: state.New(&v1alpha1.Config{}), Now: time.Now}), nil)
		pod := snapshot.ObjectRef{APIVersion: "v1", Kind: "Pod", Namespace: "ml", Name: "leader", UID: "u"}
		if err := w.write(t.Context(), plan.Status{Gang: pod, Reason: plan.GangIncomplete, Obstacle: obstacle}); err != nil {
			t.Fatal(err)
		}
		if got := <-events.Events; !strings.HasPrefix(got, want+" GangIncomplete") {
			t.Errorf("%+v: got the event %q, want one of type %s", obstacle, got, want)
		}
	}
}

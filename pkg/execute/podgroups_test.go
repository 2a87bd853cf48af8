package execute

import (
	"testing"

	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/record"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestPodGroupConditions(t *testing.T) {
	pg := &schedulingv1beta1.PodGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "train", UID: "u"}}
	pg.Status.Conditions = []metav1.Condition{{Type: "OfAnotherClient", Status: metav1.ConditionTrue, Reason: "Kept"}}
	c := fake.NewClientBuilder().WithScheme(clientgoscheme.Scheme).WithStatusSubresource(pg).WithObjects(pg).Build()
	w := newGangStatusWriter(newEnvironment(Config{Events: &record.FakeRecorder{}, Cache: state.New(&v1alpha1.Config{})}), c)
	s := plan.Status{
		Gang: snapshot.ObjectRef{
			APIVersion: "scheduling.k8s.io/v1beta1", Kind: "PodGroup", Namespace: "ml", Name: "train", UID: "u",
		},
	}
	for _, step := range []struct {
		reason                     plan.Reason
		scheduled, initiallyReason string
	}{
		{plan.NoNodeFits, "False", "Unschedulable"},
		{plan.Running, "True", "Scheduled"},
		{plan.WaitingForQuota, "False", "Scheduled"}, // it was evicted
	} {
		s.Reason, s.Message = step.reason, message.Plain("because")
		if err := w.write(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		if err := c.Get(t.Context(), client.ObjectKeyFromObject(pg), pg); err != nil {
			t.Fatal(err)
		}
		scheduled := meta.FindStatusCondition(pg.Status.Conditions, v1alpha1.ConditionScheduled)
		initially := meta.FindStatusCondition(pg.Status.Conditions, schedulingv1beta1.PodGroupInitiallyScheduled)
		if len(pg.Status.Conditions) != 3 || string(scheduled.Status) != step.scheduled ||
			scheduled.Reason != string(step.reason) || initially.Reason != step.initiallyReason {
			t.Errorf("%s: got conditions %+v", step.reason, pg.Status.Conditions)
		}
	}
	s.Gang.UID, s.Reason = "of-deleted-group", plan.NoNodeFits
	if err := w.write(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(pg), pg); err != nil {
		t.Fatal(err)
	}
	scheduled := meta.FindStatusCondition(pg.Status.Conditions, v1alpha1.ConditionScheduled)
	if scheduled.Reason != string(plan.WaitingForQuota) {
		t.Errorf("got reason %s, which is that of a deleted PodGroup with the same name", scheduled.Reason)
	}
}

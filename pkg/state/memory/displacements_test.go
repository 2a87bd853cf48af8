package memory

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestOnlyPodsThatLeaveCountAsLost(t *testing.T) {
	victim, urgent := snapshot.ObjectRef{Name: "sweep"}, snapshot.ObjectRef{Kind: "Job", Namespace: "ml", Name: "urgent"}
	var r Gang
	r.lostPods.add(&r.LostPods, urgent, takeover)
	r.lostPods.pods = map[string]bool{"gone": true, "leaving": true, "refused": true}
	g := &snapshot.Gang{ID: victim.GangID(), Members: []*snapshot.Pod{{UID: "leaving", Terminating: true}, {UID: "refused"}, {UID: "other"}}}

	r.setRecentPreemptions(g, takeover.Before)
	if want := (snapshot.RecentPreemption{Other: "job/ml/urgent", Pods: 2, At: takeover}); g.LostPods != want {
		t.Errorf("got %+v, want %+v", g.LostPods, want)
	}
	r.setRecentPreemptions(g, takeover.Add(preemptionReportPeriod).Before)
	if g.LostPods.Other != "" || hasSavedContent(&r) {
		t.Errorf("after its expiry, got %+v and the saved %+v", g.LostPods, r)
	}
}

// The Job controller backs off before it replaces evicted pods. A Job without pods has no gang, and so loses its record.
func TestGroundOfPreemptionOutlastsAGapWithoutPods(t *testing.T) {
	m, urgent := Open(Memory{}, &v1alpha1.Config{}), snapshot.ObjectRef{Kind: "Pod", Namespace: "ml", Name: "urgent"}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{UID: "job", Controller: new(true)}}}}
	g := &snapshot.Gang{Kind: "Job", Name: "batch", UID: "job", Members: []*snapshot.Pod{{Object: pod, Created: takeover}}}
	g.ID, g.LastStatus = g.Ref().GangID(), `{"preemptedFor": "pod/ml/urgent"}`
	m.addDisplacements([]snapshot.Displacement{{Victim: g.Ref(), Beneficiary: urgent, At: takeover, Ground: snapshot.LowerPriority}})
	m.RecordPreempted(g.ID, g, urgent, takeover)
	m.ForgetGang(g.ID)

	m.CompleteGang(g, nil, &snapshot.Snapshot{Now: takeover}, takeover.Before)
	if g.LostPods.Other != g.PreemptedFor || g.LostPods.Ground != snapshot.LowerPriority {
		t.Errorf("it was preempted for %q, and is told %+v", g.PreemptedFor, g.LostPods)
	}
}

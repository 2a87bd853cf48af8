package state

import (
	"strconv"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestOnlyPodsThatLeaveCountAsLost(t *testing.T) {
	victim, urgent := snapshot.ObjectRef{Name: "sweep"}, snapshot.ObjectRef{Kind: "Job", Namespace: "ml", Name: "urgent"}
	var r gangRecord
	r.lostPods.add(&r.saved.LostPods, urgent, takeover)
	r.lostPods.pods = map[string]bool{"gone": true, "leaving": true, "refused": true}
	g := &snapshot.Gang{ID: victim.GangID(), Members: []*snapshot.Pod{{UID: "leaving", Terminating: true}, {UID: "refused"}, {UID: "other"}}}

	r.setRecentPreemptions(g, takeover.Before)
	if want := (snapshot.RecentPreemption{Other: "job/ml/urgent", Pods: 2, At: takeover}); g.LostPods != want {
		t.Errorf("got %+v, want %+v", g.LostPods, want)
	}
	r.setRecentPreemptions(g, takeover.Add(preemptionReportPeriod).Before)
	if g.LostPods.Other != "" || r.saved != (SavedGang{}) {
		t.Errorf("after its expiry, got %+v and the saved %+v", g.LostPods, r.saved)
	}
}

func TestOnlyTheLatestDisplacementsAreSaved(t *testing.T) {
	at := func(seconds int) snapshot.RecentPreemption {
		return snapshot.RecentPreemption{Other: "job/ml/urgent", At: takeover.Add(time.Duration(seconds) * time.Second)}
	}
	saved := map[string]SavedGang{"old": {Preempted: at(-1)}, "restarted": {LostPods: at(-1), Restarts: 1}}
	for k := range maxSavedDisplacements {
		saved[strconv.Itoa(k)] = SavedGang{LostPods: at(k)}
	}
	dropOldDisplacements(saved)
	if _, kept := saved["old"]; kept || saved["restarted"] != (SavedGang{Restarts: 1}) || saved["0"].LostPods != at(0) {
		t.Errorf("got old %+v, restarted %+v and recent %+v", saved["old"], saved["restarted"], saved["0"])
	}
}

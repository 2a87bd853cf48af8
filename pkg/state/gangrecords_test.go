package state

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var takeover = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// Earlier releases wrote this text and must be able to read it after a rollback.
func TestSavedGangFormat(t *testing.T) {
	const text = `{"preemptions":{"g":{"at":"2026-01-01T11:59:00Z","attempts":2}},` +
		`"gangs":{"g":{"waitingSince":"2026-01-01T11:00:00Z","belowMinimumSince":"2026-01-01T11:30:00Z",` +
		`"finishing":true,"restarts":3,"reserved":true,"admission":{"queue":"a","priority":50,"changed":1},` +
		`"partlyBound":true,"readmitted":true}}}`
	saved, err := ParseSavedState(text)
	if err != nil {
		t.Fatal(err)
	}
	records := newGangRecords(newTracker(), &lastSnapshot{gangs: []*snapshot.Gang{{ID: "g"}}})
	records.restore(saved.Gangs, saved.Preemptions)
	got, err := SavedState{Gangs: records.savedGangs(takeover), Preemptions: records.savedPreemptions(takeover)}.Encode()
	if diff := cmp.Diff(text, got); err != nil || diff != "" {
		t.Errorf("error %v, saved state (-want +got):\n%s", err, diff)
	}
}

// A finishing gang that is not saved would be evicted for being below its minimum. Forgetting how long a gang has
// waited does much less harm.
func TestFinishingGangsAreSavedFirst(t *testing.T) {
	gangs := map[string]SavedGang{"z": {Finishing: true}}
	for k := range maxSavedGangs {
		gangs[fmt.Sprint("waiting-", k)] = SavedGang{WaitingSince: takeover.Add(-time.Hour)}
	}
	records := newGangRecords(newTracker(), &lastSnapshot{})
	records.restore(gangs, nil)
	if saved := records.savedGangs(takeover); len(saved) != maxSavedGangs || !saved["z"].Finishing {
		t.Errorf("%d gangs are saved, and the finishing one as %+v", len(saved), saved["z"])
	}
}

func TestRecordsOfMissingGangsAreDropped(t *testing.T) {
	c := New(&v1alpha1.Config{})
	c.Restore(SavedState{Gangs: map[string]SavedGang{"deleted before the takeover": {PartlyBound: true}}})
	c.Advance(takeover)
	c.AwaitVolumes(snapshot.ObjectRef{Name: "deleted during its bind"}, "data", "")
	c.Advance(takeover)
	if left := c.history.records.byID; len(left) > 0 {
		t.Errorf("records are left: %v", left)
	}
}

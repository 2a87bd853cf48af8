package state

import (
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

func TestRecordsOfMissingObjectsAreDropped(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	c := New(&v1alpha1.Config{})
	c.Restore(memory.Memory{
		Gangs:       map[snapshot.GangID]*memory.Gang{"a": {PartlyBound: true}},
		Preemptions: map[snapshot.GangID]memory.Preemption{"b": {At: now, Attempts: 1}},
		Observations: memory.Observations{
			BusyHeads:  map[snapshot.GangID]time.Time{"c": now},
			IdleNodes:  map[string]time.Time{"node": now},
			UnusedGPUs: map[types.UID]time.Time{"pod": now},
		},
	})
	c.Advance(now)
	c.AwaitVolumes(snapshot.ObjectRef{Name: "deleted during its bind"}, "data", "")
	c.Advance(now)
	text, err := c.SavedState(now).Encode()
	if left := slices.Collect(c.memory.KnownGangs()); len(left) > 0 || text != "{}" {
		t.Errorf("got the records %v and the state %s, with the error %v", left, text, err)
	}
}

package replay

import (
	"errors"
	"testing"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// A trace is replayed with all instances of a block, which is as far ahead as in the snapshot.
func TestReservationsOfSnapshot(t *testing.T) {
	now := traceStart.Add(1000 * time.Hour)
	s := &simulate.ClusterSnapshot{Time: now, NodeGroups: []cloud.NodeGroup{{Name: "g", CapacityType: cloud.Reserved,
		Instances:    []cloud.Instance{{ID: "i-1", Reservation: "cr-1"}},
		Reservations: []cloud.Reservation{{ID: "cr-1", Available: 1, End: now.Add(time.Hour)}}}}}
	groups, err := TraceGroups(&v1alpha1.Config{NodeGroups: []v1alpha1.NodeGroup{{Name: "g"}}}, s, nil)
	if err != nil {
		t.Fatal(err)
	}
	if ids, _ := groups["g"].Launch(traceStart.Add(time.Hour), 1, "a", ""); len(ids) > 0 {
		t.Errorf("launched %v after the end", ids)
	}
	if ids, err := groups["g"].Launch(traceStart, 3, "b", ""); len(ids) != 2 || !errors.Is(err, cloud.ErrGroupFull) {
		t.Errorf("launched %v, %v; want two of three", ids, err)
	}
}

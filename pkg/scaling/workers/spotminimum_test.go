package workers_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
)

// TestScaleDownFollowsSpotPolicy shrinks a group whose youngest worker is the only one on an on-demand node.
func TestScaleDownFollowsSpotPolicy(t *testing.T) {
	for policy, want := range map[snapshot.SpotPolicy]string{
		snapshot.SpotAuto:          "2>1 -old",
		snapshot.SpotOnDemandFirst: "2>1 -old",
		snapshot.SpotCheapest:      "2>1 -young",
	} {
		c := newRayCluster(2, 1, 8).pods("old unknown", "young unknown")
		c.Members[0].Node = "spot"
		s := &snapshot.Snapshot{
			Now:            now,
			Gangs:          []*snapshot.Gang{c.Gang},
			Nodes:          []*snapshot.Node{{Name: "n"}, {Name: "spot", Group: "spot"}},
			NodeGroups:     []*snapshot.NodeGroup{{Name: "spot", CapacityType: "spot"}},
			Queues:         []*snapshot.Queue{{Name: "a", Parent: "parent"}, {Name: "parent"}},
			PurchaseLimits: map[string]snapshot.PurchaseLimits{"parent": {SpotPolicy: policy}},
		}
		steps, _ := workers.Steps(s, []workers.Grant{{Gang: "g", Group: "w", Replicas: 1}})
		if got := summary(steps); got != want {
			t.Errorf("%s: got %q, want %q", policy, got, want)
		}
	}
}

package write_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// A gang is told that a GPU of its node becomes unhealthy, and recovers, although nothing about the gang itself
// changes.
func TestUnhealthyGPUInStatus(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", 4, decidetest.Unlimited)
	c.AddNodes(1, 4)
	c.AddGang("train", "q", 50, 2, 2, 0, 0)
	s := scheduler.New(decidetest.AnyNodeFits{})
	healthy := c.Nodes[0]
	unhealthy := *healthy
	unhealthy.UnhealthyGPUs = []snapshot.UnhealthyGPU{{UUID: "GPU-0", Problem: "XID 79"}}
	for _, tt := range []struct {
		node *snapshot.Node
		want string
	}{{healthy, ""}, {&unhealthy, "node-00"}, {healthy, ""}} {
		next := *c.Snapshot
		next.Nodes = []*snapshot.Node{tt.node}
		if got := s.Decide(&next).Statuses[0]; decidetest.FactsIn(got.Warning) != tt.want || decidetest.FactsIn(got.Message) != tt.want {
			t.Errorf("got the message %q and the warning %q, want both to name %q", got.Message, got.Warning, tt.want)
		}
	}
}

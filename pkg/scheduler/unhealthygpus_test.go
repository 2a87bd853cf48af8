package scheduler_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

// A gang is told that a GPU of its node becomes unhealthy, and recovers, although nothing about the gang itself
// changes.
func TestUnhealthyGPUInStatus(t *testing.T) {
	c := newTestCluster(t)
	c.addQueue("q", "", 4, unlimited)
	c.addNodes(1, 4)
	c.addGang("train", "q", 50, 2, 2, 0, 0)
	s := scheduler.New(anyNodeFits{})
	healthy := c.Nodes[0]
	unhealthy := *healthy
	unhealthy.UnhealthyGPUs = []snapshot.UnhealthyGPU{{UUID: "GPU-0", Problem: "XID 79"}}
	for _, tt := range []struct {
		node *snapshot.Node
		want string
	}{{healthy, ""}, {&unhealthy, "node-00"}, {healthy, ""}} {
		next := *c.Snapshot
		next.Nodes = []*snapshot.Node{tt.node}
		if got := s.Decide(&next).Statuses[0]; factsIn(got.Warning) != tt.want || factsIn(got.Message) != tt.want {
			t.Errorf("got the message %q and the warning %q, want both to name %q", got.Message, got.Warning, tt.want)
		}
	}
}

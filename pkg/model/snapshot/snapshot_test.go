package snapshot_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestFree(t *testing.T) {
	n := &snapshot.Node{
		Allocatable: snapshot.Resources{MilliCPU: 4000, Memory: 8 << 30, MilliGPU: 1000}, MaxPods: 3,
		Pods: []*snapshot.Pod{
			{Request: snapshot.Resources{MilliCPU: 500, Memory: 1 << 30}, BelongsToNode: true},
			{Request: snapshot.Resources{MilliCPU: 1000, Memory: 1 << 30, MilliGPU: 1000}, Terminating: true},
		},
	}
	want := snapshot.Resources{MilliCPU: 2500, Memory: 6 << 30}
	if diff := cmp.Diff(want, n.Free()); diff != "" {
		t.Errorf("DaemonSet pods and terminating pods use capacity (-want +got):\n%s", diff)
	}
	if got := n.FreePods(); got != 1 {
		t.Errorf("got %d free pods, want 1", got)
	}
}

func TestLookups(t *testing.T) {
	s := &snapshot.Snapshot{
		Nodes:      []*snapshot.Node{{Name: "a"}, {Name: "b"}},
		Queues:     []*snapshot.Queue{{Name: "q"}},
		NodeGroups: []*snapshot.NodeGroup{{Name: "g"}},
	}
	if s.Node("b") != s.Nodes[1] || s.Queue("q") != s.Queues[0] || s.NodeGroup("g") != s.NodeGroups[0] {
		t.Error("an existing object was not found")
	}
	if s.Node("c") != nil || s.Queue("") != nil || s.NodeGroup("q") != nil {
		t.Error("an object was found that does not exist")
	}
}

func TestCounts(t *testing.T) {
	g := &snapshot.Gang{Groups: []snapshot.Subgroup{{Min: 1}, {Min: 0, Desired: 8}, {Min: 4}}}
	if got := g.MinMember(); got != 5 {
		t.Errorf("MinMember() = %d, want 5", got)
	}
	b := &snapshot.CapacityRequest{Nodes: []snapshot.RequestedNodes{{Count: 2, Instances: []string{"i-1"}}, {Count: 3}}}
	if got := b.NodeCount(); got != 5 {
		t.Errorf("NodeCount() = %d, want 5", got)
	}
}

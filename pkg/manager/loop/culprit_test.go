package loop

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/go-logr/logr"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// faultyFit panics when a pod is checked against a node for which a function returns true.
type faultyFit func(p *snapshot.Pod, n *snapshot.Node) bool

func (faultyFit) Begin(*snapshot.Snapshot)                       {}
func (faultyFit) FitsClass(*snapshot.Pod, *snapshot.Node) string { return "" }

func (f faultyFit) Fits(p *snapshot.Pod, n *snapshot.Node, _ []snapshot.PlannedChange, _ bool) (string, error) {
	if f(p, n) {
		panic("cannot check the pod")
	}
	return "", nil
}

// clusterOfPods returns three nodes with room for all pods, and a pending pod for each name.
func clusterOfPods(names ...string) *snapshot.Snapshot {
	unlimited := snapshot.ResourceLimit{
		MilliGPU: snapshot.Unlimited, MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited,
	}
	s := &snapshot.Snapshot{
		Now:    time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC),
		Queues: []*snapshot.Queue{{Name: "q", Quota: unlimited, Limit: unlimited}},
	}
	for k := range 3 {
		s.Nodes = append(s.Nodes, &snapshot.Node{
			Name: fmt.Sprint("node-", k), Usable: true, Allocatable: snapshot.Resources{MilliGPU: 8000}, MaxPods: 10,
		})
	}
	request := snapshot.Resources{MilliGPU: 1000}
	for _, name := range names {
		g := &snapshot.Gang{
			Kind: "Pod", Namespace: "ns", Name: name, UID: name, Queue: "q",
			Groups: []snapshot.Subgroup{{Name: "pod", Min: 1, Desired: 1, Request: request}},
		}
		g.ID = g.Ref().GangID()
		g.Members = []*snapshot.Pod{
			{Namespace: "ns", Name: name, UID: name, Gang: g.ID, Group: "pod", Request: request},
		}
		s.Gangs = append(s.Gangs, g)
	}
	return s
}

// withFaultyWorkers turns a gang into a running RayCluster with a worker group that the decision cannot read. The
// decision reaches that group only at its end, after it has tried all other gangs.
func withFaultyWorkers(g *snapshot.Gang, n *snapshot.Node) {
	g.Members[0].Node, n.Pods = n.Name, g.Members
	g.Ray = snapshot.RayWorkload{Cluster: g.Ref(), ReplicasOwner: snapshot.ReplicasOwnerRay}
	g.Groups = append(g.Groups, snapshot.Subgroup{
		Name: "workers", Workers: &snapshot.WorkerGroup{Hosts: 1, MaxReplicas: 4, UserMaxReplicas: 4},
	})
}

func TestPanicExcludesOnlyItsCause(t *testing.T) {
	never := func(*snapshot.Pod, *snapshot.Node) bool { return false }
	for name, c := range map[string]struct {
		fit      faultyFit
		change   func(*snapshot.Snapshot)
		excluded []string
		bound    int
	}{
		"while a gang is placed": {
			fit:      func(p *snapshot.Pod, _ *snapshot.Node) bool { return p.Name == "c" },
			excluded: []string{"pod/ns/c"}, bound: 4,
		},
		"after all gangs were placed": {
			fit:      never,
			change:   func(s *snapshot.Snapshot) { withFaultyWorkers(s.Gangs[0], s.Nodes[0]) },
			excluded: []string{"pod/ns/a"}, bound: 4,
		},
		"two workloads in different phases": {
			fit:      func(p *snapshot.Pod, _ *snapshot.Node) bool { return p.Name == "d" },
			change:   func(s *snapshot.Snapshot) { withFaultyWorkers(s.Gangs[1], s.Nodes[0]) },
			excluded: []string{"pod/ns/b", "pod/ns/d"}, bound: 3,
		},
		"a node, whichever pod is tried there": {
			fit:      func(_ *snapshot.Pod, n *snapshot.Node) bool { return n.Name == "node-0" },
			excluded: []string{"node/node-0"}, bound: 5,
		},
		"a CapacityBuffer": {
			fit: never,
			change: func(s *snapshot.Snapshot) {
				s.NodeGroups = []*snapshot.NodeGroup{{Name: "g5"}}
				s.Buffers = []snapshot.Buffer{{Gang: &snapshot.Gang{
					Kind: "CapacityBuffer", Namespace: "ns", Name: "without-groups", Queue: "q",
				}}}
			},
			excluded: []string{"capacitybuffer/ns/without-groups"}, bound: 5,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := clusterOfPods("a", "b", "c", "d", "e")
			if c.change != nil {
				c.change(s)
			}
			d := &decider{fit: c.fit, log: logr.Discard()}
			steps := d.decide(s).Steps
			steps = slices.DeleteFunc(steps, func(s plan.Step) bool { _, binds := s.(plan.Bind); return !binds })
			if len(steps) != c.bound {
				t.Errorf("got %v, want %d gangs to be bound", steps, c.bound)
			}
			var excluded []string
			for o := range d.excluded {
				excluded = append(excluded, fmt.Sprint(o))
			}
			slices.Sort(excluded)
			if !slices.Equal(excluded, c.excluded) {
				t.Errorf("got %q left out, want %q", excluded, c.excluded)
			}
		})
	}
}

// TestPanicWithoutCulprit checks that the manager survives a panic that no exclusion prevents, and blames nobody.
func TestPanicWithoutCulprit(t *testing.T) {
	s := clusterOfPods("a", "b")
	queues := s.Queues
	s.Queues = []*snapshot.Queue{nil}
	d := &decider{fit: panickingFit{}, log: logr.Discard()}
	if p := d.decide(s); p != nil || len(d.excluded) > 0 {
		t.Errorf("got the plan %v and %v left out, want neither", p, d.excluded)
	}
	s.Queues = queues
	if steps := d.decide(s).Steps; len(steps) != 2 {
		t.Errorf("got %v after the cause has gone, want both pods to be bound", steps)
	}
}

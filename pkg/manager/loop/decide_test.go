package loop

import (
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// panickingFit panics for the pods of one gang.
type panickingFit struct {
	gang snapshot.GangID
	node string // The check also panics for this node, as long as pods may be placed on it.
}

func (f panickingFit) Begin(s *snapshot.Snapshot) {
	if n := s.Node(f.node); n != nil && n.Usable {
		defer n.BlamePanic()
		panic("cannot read the node")
	}
}

func (f panickingFit) Fits(p *snapshot.Pod, _ *snapshot.Node, _ []snapshot.PlannedChange, _ bool) (string, error) {
	if p.Gang == f.gang {
		panic("cannot read the pod")
	}
	return "", nil
}

func (panickingFit) FitsClass(*snapshot.Pod, *snapshot.Node) string { return "" }

// TestPanic checks that a panic caused by one gang does not keep the other gangs from being scheduled, and that the
// gang is tried again later.
func TestPanic(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	request := snapshot.Resources{MilliGPU: 1000}
	unlimited := snapshot.ResourceLimit{
		MilliGPU: snapshot.Unlimited, MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited,
	}
	s := &snapshot.Snapshot{
		Now:    now,
		Queues: []*snapshot.Queue{{Name: "q", Quota: unlimited, Limit: unlimited}},
		Nodes: []*snapshot.Node{
			{Name: "n", Usable: true, Allocatable: snapshot.Resources{MilliGPU: 2000}, MaxPods: 10},
		},
	}
	for _, name := range []string{"bad", "good"} {
		p := &snapshot.Pod{
			Namespace: "ns", Name: name, UID: name, Gang: snapshot.GangID(name), Group: "pod", Request: request,
		}
		s.Gangs = append(s.Gangs, &snapshot.Gang{
			ID: p.Gang, Kind: "Pod", Namespace: "ns", Name: name, UID: name, Queue: "q",
			Groups:  []snapshot.Subgroup{{Name: "pod", Min: 1, Desired: 1, Request: request}},
			Members: []*snapshot.Pod{p},
		})
	}
	var logged []string
	log := funcr.New(func(_, text string) { logged = append(logged, text) }, funcr.Options{})
	d := &decider{fit: panickingFit{gang: "bad"}, log: log}

	reasons := func() map[string]plan.Reason {
		out := map[string]plan.Reason{}
		for _, status := range d.decide(s).Statuses {
			out[status.Gang.Name] = status.Reason
		}
		return out
	}
	for range 2 { // The second decision already knows which gang is at fault.
		if got := reasons(); got["good"] != plan.Running || got["bad"] != plan.Misconfigured {
			t.Errorf("got reasons %v", got)
		}
	}
	if len(logged) != 1 || !strings.Contains(logged[0], "pod/ns/bad") ||
		!strings.Contains(logged[0], "cannot read the pod") {
		t.Errorf("got log %q, want one entry with the gang and the cause", logged)
	}

	d.fit = panickingFit{} // as if the gang had been repaired
	d.scheduler = nil
	s.Now = now.Add(exclusionTime)
	if got := reasons(); got["bad"] != plan.Running {
		t.Errorf("after %s, got reasons %v", exclusionTime, got)
	}
}

// TestPanicAboutNode checks that a node that makes the decision panic gets no pods and is not terminated, while the
// other node is still used.
func TestPanicAboutNode(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	unlimited := snapshot.ResourceLimit{
		MilliGPU: snapshot.Unlimited, MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited,
	}
	request := snapshot.Resources{MilliGPU: 1000}
	p := &snapshot.Pod{Namespace: "ns", Name: "p", UID: "p", Gang: "g", Group: "pod", Request: request}
	s := &snapshot.Snapshot{
		Now: now, Queues: []*snapshot.Queue{{Name: "q", Quota: unlimited, Limit: unlimited}},
		Nodes: []*snapshot.Node{
			{Name: "bad", Usable: true, Allocatable: snapshot.Resources{MilliGPU: 1000}, MaxPods: 10},
			{Name: "good", Usable: true, Allocatable: snapshot.Resources{MilliGPU: 2000}, MaxPods: 10},
		},
		Gangs: []*snapshot.Gang{{ID: "g", Kind: "Pod", Namespace: "ns", Name: "p", UID: "p", Queue: "q",
			Groups:  []snapshot.Subgroup{{Name: "pod", Min: 1, Desired: 1, Request: request}},
			Members: []*snapshot.Pod{p}}},
	}
	d := &decider{fit: panickingFit{node: "bad"}, log: logr.Discard()}
	steps := d.decide(s).Steps
	if len(steps) != 1 || steps[0].String() != "bind pod/ns/p: p to good" {
		t.Errorf("got steps %v, want one bind to the other node", steps)
	}
}

package overview_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func everything() overview.Viewer {
	return overview.Viewer{Namespaces: func(string) bool { return true }, Nodes: true, Queues: true}
}

// TestWorkload: the page of a waiting workload names who is in the way, for those who may know it.
func TestWorkload(t *testing.T) {
	in := incidents.Named("queue-at-limit")
	w := overview.WorkloadOf(in, everything(), "speech", "raycluster", "conformer")
	if w == nil || w.Running || !strings.Contains(w.Background.String(), "whisper") {
		t.Fatalf("got %+v", w)
	}
	for _, want := range []message.Span{
		{Text: "speech", Object: message.Object{Kind: "Queue", Name: "speech"}},
		{Text: "whisper", Object: message.Object{Kind: "RayCluster", Namespace: "speech", Name: "whisper"}},
	} {
		if !slices.Contains(slices.Concat(w.Why, w.Background), want) {
			t.Errorf("%v and %v do not name %+v", w.Why, w.Background, want)
		}
	}
	nobody := overview.Viewer{Namespaces: func(string) bool { return false }, Nodes: true, Queues: true}
	if w := overview.WorkloadOf(in, nobody, "speech", "raycluster", "conformer"); w != nil {
		t.Errorf("a stranger sees %+v", w)
	}
}

// TestWorkloadWithoutVolumes: a workload does not run while it waits for volumes, although its capacity is held.
func TestWorkloadWithoutVolumes(t *testing.T) {
	in := incidents.Healthy()
	k := slices.IndexFunc(in.Snapshot.Gangs, func(g *snapshot.Gang) bool { return g.Name == "detector" })
	g, status := in.Snapshot.Gangs[k], *in.Plan.Statuses[k]
	status.Reason = plan.WaitingForVolumes
	in.Plan.Statuses[k] = &status
	if w := overview.WorkloadOf(in, everything(), g.Namespace, strings.ToLower(g.Kind), g.Name); w == nil || w.Running {
		t.Errorf("got %+v, want one that does not run", w)
	}
}

// TestNode: the page of a node says what it does, and what runs there.
func TestNode(t *testing.T) {
	in := incidents.Healthy()
	for _, test := range []struct{ node, headline string }{
		{"ip-10-1-0-4", "It uses 4 of 4 GPUs for detector"},
		{"ip-10-1-0-6", "Idle, to be terminated at 03:15"},
	} {
		n := overview.NodeOf(in, everything(), test.node)
		if n == nil || n.Headline.String() != test.headline || n.Cost == 0 {
			t.Errorf("%s: got %+v, want %q", test.node, n, test.headline)
		}
	}
	if overview.NodeOf(in, overview.Viewer{}, "ip-10-1-0-4") != nil {
		t.Error("a stranger sees a node")
	}
}

func TestOnlyRealTerminationsAreAnnounced(t *testing.T) {
	for name, test := range map[string]struct {
		change     func(*snapshot.NodeGroup)
		terminated bool
	}{
		"on demand": {func(*snapshot.NodeGroup) {}, true},
		"reserved": {func(g *snapshot.NodeGroup) {
			g.Reservations = []snapshot.CapacityReservation{{ID: "cr-1"}}
			for k := range g.Instances {
				g.Instances[k].Reserved = true
			}
		}, false},
		"removed by another autoscaler": {func(g *snapshot.NodeGroup) { g.RemovesNodes = true }, false},
		"at the minimum":                {func(g *snapshot.NodeGroup) { g.Min = len(g.Instances) }, false},
	} {
		const idle = "ip-10-1-0-6"
		in := incidents.Healthy()
		test.change(in.Snapshot.NodeGroup(in.Snapshot.Node(idle).Group))
		n := overview.NodeOf(in, everything(), idle)
		if strings.Contains(n.Headline.String(), "terminated") != test.terminated || len(n.Expected) > 0 != test.terminated {
			t.Errorf("%s: got the headline %q, and the expected events %v", name, n.Headline, n.Expected)
		}
	}
}

func TestFinishedWorkloadShowsItsCost(t *testing.T) {
	o := overview.Of(incidents.Named("finished-job"))
	// The workload has filled two g5.12xlarge for the two hours since it failed.
	if want := "It costs $11.34/h, and has wasted $22.69 so far"; len(o.Problems) != 1 || o.Problems[0].Effect.String() != want {
		t.Errorf("got problems %+v, want one with the effect %q", o.Problems, want)
	}
}

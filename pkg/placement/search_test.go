package placement_test

import (
	"errors"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

func TestPlaceChoosesNode(t *testing.T) {
	with := func(n *snapshot.Node, gpus int64) *snapshot.Node {
		running(n, "other-"+n.Name, gpus)
		return n
	}
	terminating := func(n *snapshot.Node) *snapshot.Node {
		running(n, "old-"+n.Name, n.Allocatable.MilliGPU/1000).Terminating = true
		return n
	}
	booting := func(name string, after time.Duration) placement.Upcoming {
		return placement.Upcoming{Node: newNode(name, 4), ReadyAt: now.Add(after)}
	}
	tainted, unusable, draining, full := newNode("a", 4), newNode("a", 4), newNode("a", 4), newNode("a", 4)
	tainted.Class, unusable.Usable, draining.Draining, full.MaxPods = "tainted", false, true, 0
	for name, test := range map[string]struct {
		nodes    []*snapshot.Node
		upcoming []placement.Upcoming
		gpus     int64
		search   placement.Search
		want     string
	}{
		"the fullest node that has enough": {
			nodes: []*snapshot.Node{newNode("a", 4), with(newNode("b", 4), 2), with(newNode("c", 4), 3)},
			gpus:  2, want: "b",
		},
		"the first of equal nodes": {
			nodes: []*snapshot.Node{newNode("a", 4), newNode("b", 4)}, gpus: 1, want: "a",
		},
		"no node has enough": {
			nodes: []*snapshot.Node{newNode("a", 1), newNode("b", 1)}, gpus: 2,
		},
		"pods without GPUs keep off nodes with GPUs": {
			nodes: []*snapshot.Node{newNode("a", 4), newNode("b", 0)}, want: "b",
		},
		"unless there are no others": {nodes: []*snapshot.Node{newNode("a", 4)}, want: "a"},
		"not a node that a predicate refuses": {
			nodes: []*snapshot.Node{tainted, newNode("b", 4)}, gpus: 1, want: "b",
		},
		"not an unusable node": {
			nodes: []*snapshot.Node{unusable, newNode("b", 4)}, gpus: 1, want: "b",
		},
		"not a node that is drained": {
			nodes: []*snapshot.Node{draining, newNode("b", 4)}, gpus: 1, want: "b",
		},
		"not a node that accepts no more pods": {
			nodes: []*snapshot.Node{full, newNode("b", 4)}, gpus: 1, want: "b",
		},
		"only free capacity by default": {
			nodes:    []*snapshot.Node{terminating(newNode("a", 1))},
			upcoming: []placement.Upcoming{booting("b", 0)}, gpus: 1,
		},
		"free capacity before that of terminating pods": {
			nodes: []*snapshot.Node{terminating(newNode("a", 1)), newNode("b", 4)},
			gpus:  1, search: placement.Search{UpTo: placement.Terminating}, want: "b",
		},
		"that of terminating pods before booting nodes": {
			nodes: []*snapshot.Node{terminating(newNode("a", 1))}, upcoming: []placement.Upcoming{booting("b", 0)},
			gpus: 1, search: placement.Search{UpTo: placement.Booting}, want: "a",
		},
		"the booting node that is ready first": {
			upcoming: []placement.Upcoming{booting("a", time.Minute), booting("b", 0)},
			gpus:     1, search: placement.Search{UpTo: placement.Booting}, want: "b",
		},
		"only accepted nodes": {
			nodes: []*snapshot.Node{newNode("a", 4), newNode("b", 4)}, gpus: 1,
			search: placement.Search{Accept: func(n *placement.Node) bool { return n.Name == "b" }}, want: "b",
		},
	} {
		t.Run(name, func(t *testing.T) {
			m, _ := newModel(test.nodes, test.upcoming...)
			got := place(m, &snapshot.Pod{Class: "ordinary", Request: resources(test.gpus, 1)}, test.search)
			if got != test.want {
				t.Errorf("got node %q, want %q", got, test.want)
			}
		})
	}
}

// TestWhereTerminatingPodsExclude: a pod of node b, which is full, keeps another one off node a, as with anti-affinity
// in a zone.
func TestWhereTerminatingPodsExclude(t *testing.T) {
	for _, test := range []struct {
		terminating bool
		upTo        placement.Availability
		want        string
	}{{false, placement.Terminating, ""}, {true, placement.Free, ""}, {true, placement.Terminating, "a"}} {
		full := newNode("b", 0)
		full.MaxPods = 0
		running(full, "old", 0).Terminating = test.terminating
		m, _ := newModel([]*snapshot.Node{newNode("a", 1), full})
		got := place(m, &snapshot.Pod{Class: "late", NeedsPerNodeCheck: true, Request: resources(1, 1)},
			placement.Search{UpTo: test.upTo})
		if got != test.want {
			t.Errorf("%+v: got node %q", test, got)
		}
	}
}

func TestPlacePlacesAllOrNone(t *testing.T) {
	m, _ := newModel([]*snapshot.Node{newNode("a", 2)})
	pods := []*snapshot.Pod{{Request: resources(1, 1)}, {Request: resources(1, 1)}, {Request: resources(1, 1)}}
	if ok, err := m.Place(pods, placement.Search{}); ok || err != nil || len(m.Changes) > 0 {
		t.Errorf("got %t, error %v and %d changes for three pods on two GPUs", ok, err, len(m.Changes))
	}
	if why, err := m.Explain(pods, placement.Search{}); err != nil || why.Pod != pods[2] || why.Placed != 2 {
		t.Errorf("got %+v and error %v, want the third pod", why, err)
	}
	if ok, err := m.Place([]*snapshot.Pod{{Class: "error"}}, placement.Search{}); ok || !errors.Is(err, errFit) {
		t.Errorf("got %t and error %v, want the fitter's error", ok, err)
	}
	if placed, err := m.PlaceSome(pods, placement.Search{}); placed != 2 || err != nil {
		t.Errorf("PlaceSome placed %d pods with error %v, want 2", placed, err)
	}
}

// TestBackfill: a node with 4 GPUs is reserved for a gang that needs 3 of them in an hour.
func TestBackfill(t *testing.T) {
	owner := &gang.Info{Gang: &snapshot.Gang{ID: "owner", Queue: "q", Priority: 75}}
	for name, test := range map[string]struct {
		gpus    int64
		start   time.Duration // 0: unknown
		delayed bool          // the owner cannot evict at any time
		gang    snapshot.Gang
		want    bool
	}{
		"the gang itself": {
			gpus: 4, start: time.Hour, gang: snapshot.Gang{ID: "owner"}, want: true,
		},
		"work that fits beside it": {gpus: 1, start: time.Hour, want: true},
		"work that does not":       {gpus: 2, start: time.Hour},
		"work that ends before it starts": {
			gpus: 2, start: time.Hour, gang: runningFor(time.Hour), want: true,
		},
		"work that ends later": {
			gpus: 2, start: time.Hour, gang: runningFor(time.Hour + 1),
		},
		"short work if the start is unknown": {gpus: 2, gang: runningFor(1)},
		"work that the gang can evict": {
			gpus: 2, start: time.Hour, gang: snapshot.Gang{Queue: "q", Priority: 50}, want: true,
		},
		"work of the same priority": {
			gpus: 2, start: time.Hour, gang: snapshot.Gang{Queue: "q", Priority: 75},
		},
		"work of another queue": {
			gpus: 2, start: time.Hour, gang: snapshot.Gang{Queue: "r", Priority: 50},
		},
		"non-preemptible work": {
			gpus: 2, start: time.Hour, gang: snapshot.Gang{Queue: "q", Priority: 50, NonPreemptible: true},
		},
		"work that is protected for some time": {
			gpus: 2, start: time.Hour, delayed: true, gang: snapshot.Gang{Queue: "q", Priority: 50},
		},
	} {
		t.Run(name, func(t *testing.T) {
			m, j := newModel([]*snapshot.Node{newNode("a", 4)})
			reservation := placement.Reservation{Gang: owner, LeftOver: resources(1, 16), Preempts: !test.delayed}
			if test.start > 0 {
				reservation.Start, reservation.LatestEnd = now.Add(test.start), now.Add(test.start)
			}
			m.Reserve(m.ByName["a"], reservation)
			p := &snapshot.Pod{Request: resources(test.gpus, 1)}
			if got := place(m, p, placement.Search{Gang: &gang.Info{Gang: &test.gang}}) != ""; got != test.want {
				t.Errorf("placed: got %v, want %v", got, test.want)
			}
			j.Rollback(0)
			if place(m, p, placement.Search{}) == "" || m.Reservations > 0 {
				t.Error("the reservation is still there after the rollback")
			}
		})
	}
}

func runningFor(runtime time.Duration) snapshot.Gang {
	return snapshot.Gang{Lifetime: snapshot.Lifetime{ExpectedRuntime: runtime}}
}

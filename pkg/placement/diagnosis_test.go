package placement_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// TestDiagnose: the first obstacle is that of the nodes which come nearest to fitting.
func TestDiagnose(t *testing.T) {
	used := func(name string, gpus, used int64) *snapshot.Node {
		n := newNode(name, gpus)
		running(n, "pod-"+name, used)
		return n
	}
	change := func(n *snapshot.Node, change func(*snapshot.Node)) *snapshot.Node {
		change(n)
		return n
	}
	tainted := func(name string) *snapshot.Node {
		return change(newNode(name, 4), func(n *snapshot.Node) { n.Class = "tainted" })
	}
	for name, test := range map[string]struct {
		nodes []*snapshot.Node
		want  []placement.Obstacle
	}{
		"no nodes": {},
		"other pods use the GPUs": {[]*snapshot.Node{used("a", 4, 3), used("b", 4, 2), used("c", 4, 2), tainted("d")},
			[]placement.Obstacle{
				{Kind: placement.Full, Nodes: 3, Nearest: "b", Most: 2000},
				{Kind: placement.Mismatch, Text: "taint not tolerated", Nodes: 1, Nearest: "d"}}},
		"no GPU is free": {[]*snapshot.Node{used("a", 4, 4), used("b", 4, 4)},
			[]placement.Obstacle{{Kind: placement.Full, Nodes: 2, Nearest: "a"}}},
		"all nodes are too small": {[]*snapshot.Node{newNode("a", 1), newNode("b", 2)},
			[]placement.Obstacle{{Kind: placement.TooSmall, Nodes: 2, Nearest: "b", Most: 2000}}},
		"a node without GPUs comes last": {[]*snapshot.Node{newNode("a", 0), newNode("b", 0), newNode("c", 2)},
			[]placement.Obstacle{
				{Kind: placement.TooSmall, Nodes: 1, Nearest: "c", Most: 2000},
				{Kind: placement.WithoutGPUs, Nodes: 2, Nearest: "a"},
			}},
		"no more pods are accepted": {
			[]*snapshot.Node{change(newNode("a", 4), func(n *snapshot.Node) { n.MaxPods = 0 })}, []placement.Obstacle{
				{
					Kind: placement.Full, Resource: snapshot.NumDimensions,
					Rule: placement.Rule{Kind: placement.TooManyPods}, Nodes: 1, Nearest: "a",
				}},
		},
		"the kubelet rejected such a pod": {[]*snapshot.Node{change(newNode("a", 4), func(n *snapshot.Node) {
			n.KubeletRejections = []snapshot.KubeletRejection{
				{Class: "ordinary", Reason: "UnexpectedAdmissionError", Until: now.Add(time.Hour)},
			}
		})}, []placement.Obstacle{
			{
				Kind: placement.RejectedByKubelet, Text: "UnexpectedAdmissionError",
				Nodes: 1, Nearest: "a", Until: now.Add(time.Hour),
			},
		}},
		"not ready": {
			[]*snapshot.Node{
				change(newNode("a", 4), func(n *snapshot.Node) {
					n.Usable, n.UnusableReason, n.NotReadySince = false, "not Ready", now
				}),
			}, []placement.Obstacle{
				{Kind: placement.Unusable, Text: "not Ready", Nodes: 1, Nearest: "a", Until: now.Add(30 * time.Second)}},
		},
		"not usable, and without GPUs": {
			[]*snapshot.Node{change(newNode("a", 0), func(n *snapshot.Node) { n.Usable = false })},
			[]placement.Obstacle{{Kind: placement.WithoutGPUs, Nodes: 1, Nearest: "a"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			m, _ := newModel(test.nodes)
			p := &snapshot.Pod{Class: "ordinary", Request: resources(3, 1)}
			d, err := m.Diagnose(p, placement.Search{})
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(test.want, d.Obstacles); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// TestDiagnosisFollowsModel: a diagnosis is kept for equal pods, and made again when the model has changed.
func TestDiagnosisFollowsModel(t *testing.T) {
	m, j := newModel([]*snapshot.Node{newNode("a", 4)})
	kinds := func() (kinds []placement.ObstacleKind) {
		d, err := m.Diagnose(&snapshot.Pod{Class: "ordinary", Request: resources(4, 1)}, placement.Search{})
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range d.Obstacles {
			kinds = append(kinds, o.Kind)
		}
		return kinds
	}
	for range 2 {
		place(m, &snapshot.Pod{Request: resources(1, 1)}, placement.Search{})
		evaluated := m.Evaluated
		if diff := cmp.Diff([]placement.ObstacleKind{placement.Full}, kinds()); diff != "" {
			t.Errorf("after a pod was placed (-want +got):\n%s", diff)
		}
		kinds()
		if m.Evaluated != evaluated+1 {
			t.Errorf("%d nodes were evaluated for equal pods, want 1", m.Evaluated-evaluated)
		}
		j.Rollback(0)
		m.Reserve(m.ByName["a"], placement.Reservation{Gang: &gang.Info{Gang: &snapshot.Gang{}}})
		if diff := cmp.Diff([]placement.ObstacleKind{placement.Reserved}, kinds()); diff != "" {
			t.Errorf("after the node was reserved (-want +got):\n%s", diff)
		}
		j.Rollback(0)
	}
	if _, err := m.Diagnose(&snapshot.Pod{Class: "error"}, placement.Search{}); !errors.Is(err, errFit) {
		t.Errorf("got error %v, want the fitter's", err)
	}
}

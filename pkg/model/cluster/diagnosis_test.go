package cluster_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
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
		want  []cluster.Obstacle
	}{
		"no nodes": {},
		"other pods use the GPUs": {[]*snapshot.Node{used("a", 4, 3), used("b", 4, 2), used("c", 4, 2), tainted("d")},
			[]cluster.Obstacle{
				{Kind: cluster.Full, Nodes: 3, Nearest: "b", Most: 2000},
				{Kind: cluster.Mismatch, Text: "taint not tolerated", Nodes: 1, Nearest: "d"}}},
		"no GPU is free": {[]*snapshot.Node{used("a", 4, 4), used("b", 4, 4)},
			[]cluster.Obstacle{{Kind: cluster.Full, Nodes: 2, Nearest: "a"}}},
		"all nodes are too small": {[]*snapshot.Node{newNode("a", 1), newNode("b", 2)},
			[]cluster.Obstacle{{Kind: cluster.TooSmall, Nodes: 2, Nearest: "b", Most: 2000}}},
		"a node without GPUs comes last": {[]*snapshot.Node{newNode("a", 0), newNode("b", 0), newNode("c", 2)},
			[]cluster.Obstacle{
				{Kind: cluster.TooSmall, Nodes: 1, Nearest: "c", Most: 2000},
				{Kind: cluster.WithoutGPUs, Nodes: 2, Nearest: "a"},
			}},
		"no more pods are accepted": {
			[]*snapshot.Node{change(newNode("a", 4), func(n *snapshot.Node) { n.MaxPods = 0 })}, []cluster.Obstacle{
				{
					Kind: cluster.Full, Resource: snapshot.NumDimensions,
					Rule: cluster.Rule{Kind: cluster.TooManyPods}, Nodes: 1, Nearest: "a",
				}},
		},
		"the kubelet rejected such a pod": {[]*snapshot.Node{change(newNode("a", 4), func(n *snapshot.Node) {
			n.KubeletRejections = []snapshot.KubeletRejection{
				{Class: "ordinary", Reason: "UnexpectedAdmissionError", Until: now.Add(time.Hour)},
			}
		})}, []cluster.Obstacle{
			{
				Kind: cluster.RejectedByKubelet, Text: "UnexpectedAdmissionError",
				Nodes: 1, Nearest: "a", Until: now.Add(time.Hour),
			},
		}},
		"not ready": {
			[]*snapshot.Node{
				change(newNode("a", 4), func(n *snapshot.Node) {
					n.Usable, n.UnusableReason, n.NotReadySince = false, "not Ready", now
				}),
			}, []cluster.Obstacle{
				{Kind: cluster.Unusable, Text: "not Ready", Nodes: 1, Nearest: "a", Until: now.Add(30 * time.Second)}},
		},
		"not usable, and without GPUs": {
			[]*snapshot.Node{change(newNode("a", 0), func(n *snapshot.Node) { n.Usable = false })},
			[]cluster.Obstacle{{Kind: cluster.WithoutGPUs, Nodes: 1, Nearest: "a"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			m, _ := newModel(test.nodes)
			p := &snapshot.Pod{Class: "ordinary", Request: resources(3, 1)}
			d, err := m.Diagnose(p, cluster.Search{})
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
	kinds := func() (kinds []cluster.ObstacleKind) {
		d, err := m.Diagnose(&snapshot.Pod{Class: "ordinary", Request: resources(4, 1)}, cluster.Search{})
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range d.Obstacles {
			kinds = append(kinds, o.Kind)
		}
		return kinds
	}
	for range 2 {
		place(m, &snapshot.Pod{Request: resources(1, 1)}, cluster.Search{})
		evaluated := m.Evaluated
		if diff := cmp.Diff([]cluster.ObstacleKind{cluster.Full}, kinds()); diff != "" {
			t.Errorf("after a pod was placed (-want +got):\n%s", diff)
		}
		kinds()
		if m.Evaluated != evaluated+1 {
			t.Errorf("%d nodes were evaluated for equal pods, want 1", m.Evaluated-evaluated)
		}
		j.Rollback(0)
		m.Reserve(m.ByName["a"], cluster.Reservation{Gang: &gang.Info{Gang: &snapshot.Gang{}}})
		if diff := cmp.Diff([]cluster.ObstacleKind{cluster.Reserved}, kinds()); diff != "" {
			t.Errorf("after the node was reserved (-want +got):\n%s", diff)
		}
		j.Rollback(0)
	}
	if _, err := m.Diagnose(&snapshot.Pod{Class: "error"}, cluster.Search{}); !errors.Is(err, errFit) {
		t.Errorf("got error %v, want the fitter's", err)
	}
}

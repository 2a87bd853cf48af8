package placement_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// TestPlaceFindsAPlacementIfThereIsOne compares the search with trying every assignment, for small gangs whose pods
// compete for nodes by their sizes, by a taint and by anti-affinity.
func TestPlaceFindsAPlacementIfThereIsOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var nodes []*snapshot.Node
		for k := range rapid.IntRange(1, 4).Draw(t, "nodes") {
			n := newNode(fmt.Sprint("node-", k), rapid.Int64Range(1, 8).Draw(t, "GPUs of a node"))
			n.Class = rapid.SampledFrom([]string{"plain", "tainted"}).Draw(t, "class of a node")
			n.Zone = rapid.SampledFrom([]string{"a", "b"}).Draw(t, "zone")
			nodes = append(nodes, n)
		}
		g := &snapshot.Gang{ID: "gang", SingleZone: rapid.Bool().Draw(t, "single zone")}
		var pods []*snapshot.Pod
		for range rapid.IntRange(1, 5).Draw(t, "pods") {
			class := rapid.SampledFrom([]string{"ordinary", "tolerant", "spread"}).Draw(t, "class of a pod")
			pods = append(pods, &snapshot.Pod{
				Gang: g.ID, Group: class, Class: class, NeedsPerNodeCheck: class == "spread",
				Request: resources(rapid.Int64Range(1, 4).Draw(t, "GPUs of a pod"), 1),
			})
		}

		m, _ := newModel(nodes)
		got, err := m.Place(pods, placement.Search{Gang: &gang.Info{Gang: g}})
		if want := canBeCompleted(g, nil, pods, nodes); got != want || err != nil {
			t.Fatalf("got %t and error %v, want %t", got, err, want)
		}
		if got && len(m.Changes) != len(pods) || !got && len(m.Changes) > 0 {
			t.Fatalf("got %t with %d changes for %d pods", got, len(m.Changes), len(pods))
		}
		for k := range m.Changes {
			if !mayFollow(g, m.Changes[:k], m.Changes[k]) {
				t.Fatalf("pod %+v must not be on %s", m.Changes[k].Pod, m.Changes[k].Node.Name)
			}
		}
	})
}

// canBeCompleted reports whether there is any way to add some pods to a placement.
func canBeCompleted(g *snapshot.Gang, placed []snapshot.PlannedChange, pods []*snapshot.Pod, nodes []*snapshot.Node) bool {
	return len(pods) == 0 || slices.ContainsFunc(nodes, func(n *snapshot.Node) bool {
		next := snapshot.PlannedChange{Pod: pods[0], Node: n}
		return mayFollow(g, placed, next) && canBeCompleted(g, append(placed, next), pods[1:], nodes)
	})
}

// mayFollow reports whether a pod may go to a node after some others have been placed.
func mayFollow(g *snapshot.Gang, placed []snapshot.PlannedChange, next snapshot.PlannedChange) bool {
	used := next.Pod.Request
	for _, c := range placed {
		if g.SingleZone && c.Node.Zone != next.Node.Zone {
			return false
		}
		if c.Node == next.Node {
			used = used.Add(c.Pod.Request)
		}
	}
	reason, _ := fitter{}.Fits(next.Pod, next.Node, placed, false)
	return reason == "" && used.FitsIn(next.Node.Allocatable)
}

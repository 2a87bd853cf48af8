package placement_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// BenchmarkPlaceByEnd updates a model of 5,000 partly used nodes and places 8 pods, without and with a known runtime.
func BenchmarkPlaceByEnd(b *testing.B) {
	group := &snapshot.NodeGroup{Name: "p4d", Price: 22e6, Instances: make([]snapshot.Instance, 5000)}
	s := &snapshot.Snapshot{Now: now, NodeGroups: []*snapshot.NodeGroup{group}}
	for k := range group.Instances {
		n := newNode(fmt.Sprintf("%04d", k), 8)
		g := &snapshot.Gang{ID: snapshot.GangID(n.Name)}
		g.ExpectedRuntime = time.Duration(1+k*37%1000) * time.Minute
		n.Group, running(n, n.Name, int64(1+k%7)).Gang = group.Name, g.ID
		s.Nodes, s.Gangs = append(s.Nodes, n), append(s.Gangs, g)
	}
	pods := slices.Repeat([]*snapshot.Pod{{Request: resources(1, 1)}}, 8)
	for _, runtime := range []time.Duration{0, 5 * time.Hour} {
		b.Run(runtime.String(), func(b *testing.B) {
			j := &journal.Journal{}
			m := placement.New(fitter{}, j)
			g := gang.New(&snapshot.Gang{Lifetime: snapshot.Lifetime{ExpectedRuntime: runtime}})
			search := placement.Search{Gang: g}
			m.Update(s, nil)
			for b.Loop() {
				m.Update(s, nil)
				if ok, err := m.Place(pods, search); !ok {
					b.Fatalf("a pod was not placed: %v", err)
				}
				j.Rollback(0)
			}
		})
	}
}

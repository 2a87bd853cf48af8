package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

func drawNode(t *rapid.T, name string) *snapshot.Node {
	n := newNode(name, rapid.Int64Range(0, 4).Draw(t, "GPUs"))
	n.Class = rapid.SampledFrom([]string{"plain", "tainted", ""}).Draw(t, "class")
	n.Zone = rapid.SampledFrom([]string{"", "z1", "z2"}).Draw(t, "zone")
	n.Allocatable.Memory -= rapid.Int64Range(0, 2).Draw(t, "less memory")
	n.MaxPods = rapid.IntRange(1, 6).Draw(t, "maxPods")
	for k := range rapid.IntRange(0, 3).Draw(t, "pods") {
		p := running(n, fmt.Sprintf("%s-%d", name, k), rapid.Int64Range(0, 2).Draw(t, "GPUs of a pod"))
		p.Terminating = rapid.Bool().Draw(t, "terminating")
	}
	return n
}

func drawPod(t *rapid.T) *snapshot.Pod {
	p := &snapshot.Pod{Class: rapid.SampledFrom([]string{"", "plain", "ordinary", "spread"}).Draw(t, "class of a pod"),
		Request: resources(rapid.Int64Range(0, 3).Draw(t, "requested GPUs"),
			rapid.Int64Range(0, 6).Draw(t, "requested CPUs"))}
	p.Request.Memory = rapid.SampledFrom([]int64{1 << 30, 2 << 30, 64<<30 - 1, 65 << 30}).Draw(t, "requested memory")
	p.NeedsPerNodeCheck = p.Class == "spread"
	return p
}

func drawSearch(t *rapid.T) placement.Search {
	g := &gang.Info{Gang: &snapshot.Gang{ID: rapid.SampledFrom([]snapshot.GangID{"", "owner"}).Draw(t, "gang")}}
	g.SingleZone = rapid.Bool().Draw(t, "single zone")
	return placement.Search{
		Gang: g, UpTo: placement.Availability(rapid.IntRange(0, 3).Draw(t, "availability")),
	}
}

// changeModel draws one change and makes it in all models.
func changeModel(t *rapid.T, models []*placement.Model, nodes []*snapshot.Node) {
	n := rapid.SampledFrom(nodes).Draw(t, "node")
	switch change := rapid.IntRange(0, 9).Draw(t, "change"); {
	case change < 6:
		p, s := drawPod(t), drawSearch(t)
		want := place(models[0], p, s)
		for _, m := range models[1:] {
			if got := place(m, p, s); got != want {
				t.Fatalf("%+v is placed on node %q with the index and on %q without", p, want, got)
			}
			a, _ := models[0].Diagnose(p, s)
			b, _ := m.Diagnose(p, s)
			if diff := cmp.Diff(a.Obstacles, b.Obstacles); diff != "" {
				t.Fatalf("obstacles with (-) and without the index (+):\n%s", diff)
			}
		}
	case change < 8:
		k := slices.IndexFunc(n.Pods, func(p *snapshot.Pod) bool { return !p.Terminating })
		if k < 0 {
			return
		}
		for _, m := range models {
			m.Evict(n.Pods[k], 1)
			if change == 7 {
				m.Evict(n.Pods[k], -1)
			}
		}
	case change == 8:
		for _, m := range models {
			if m.ByName[n.Name].Reservation == nil {
				m.Reserve(m.ByName[n.Name], placement.Reservation{Gang: &gang.Info{Gang: &snapshot.Gang{ID: "owner"}}})
			}
		}
	default:
		bought := newNode("bought", 4).Named(fmt.Sprintf("bought-%d", len(models[0].Upcoming)), "")
		for _, m := range models {
			m.AddPurchased(bought)
		}
	}
}

// state is what can be seen of a model.
type state struct {
	Free, FreeSoon map[string]snapshot.Resources
	Reserved       []string
	FreeGPUs       int64
	Changes        []snapshot.PlannedChange
	Total          snapshot.Resources
}

func stateOf(m *placement.Model, nodes []*snapshot.Node) state {
	s := state{
		Free: map[string]snapshot.Resources{}, FreeSoon: map[string]snapshot.Resources{},
		FreeGPUs: m.GPUsFreeSoon, Changes: slices.Clone(m.Changes), Total: m.Total,
	}
	all := slices.Clone(m.Upcoming)
	for _, n := range nodes {
		all = append(all, m.ByName[n.Name])
	}
	for _, n := range all {
		s.Free[n.Name], s.FreeSoon[n.Name] = n.Free(), n.FreeSoon()
		if n.Reservation != nil {
			s.Reserved = append(s.Reserved, n.Name)
		}
	}
	return s
}

// TestIndexAndRollback changes random models. The index finds the same nodes as a search through all of them, and a
// rollback restores everything.
func TestIndexAndRollback(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var nodes []*snapshot.Node
		for k := range rapid.IntRange(1, 8).Draw(t, "nodes") {
			nodes = append(nodes, drawNode(t, fmt.Sprintf("n%d", k)))
		}
		upcoming := []placement.Upcoming{{Node: newNode("booting", 2), ReadyAt: now.Add(time.Minute)}}
		indexed, j := newModel(nodes, upcoming...)
		distinct := make([]*snapshot.Node, len(nodes))
		for k, n := range nodes {
			distinct[k] = new(*n)
			distinct[k].Class += "/" + n.Name // the model skips only nodes of the same class
		}
		linear, k := newModel(distinct, upcoming...)
		models, journals := []*placement.Model{indexed, linear}, []*journal.Journal{j, k}

		type checkpoint struct {
			at    [2]int
			state state
		}
		checkpoints := []checkpoint{{state: stateOf(indexed, nodes)}}
		for range rapid.IntRange(1, 20).Draw(t, "changes") {
			switch rapid.IntRange(0, 5).Draw(t, "journal") {
			case 0:
				checkpoints = append(checkpoints, checkpoint{
					[2]int{j.Checkpoint(), k.Checkpoint()},
					stateOf(indexed, nodes),
				})
			case 1:
				last := checkpoints[len(checkpoints)-1]
				for i, at := range last.at {
					journals[i].Rollback(at)
				}
				if diff := cmp.Diff(last.state, stateOf(indexed, nodes), cmpopts.EquateEmpty()); diff != "" {
					t.Fatalf("the rollback restores another state (-want +got):\n%s", diff)
				}
				if len(checkpoints) > 1 {
					checkpoints = checkpoints[:len(checkpoints)-1]
				}
			default:
				changeModel(t, models, nodes)
			}
		}
		j.Rollback(0)
		fresh, _ := newModel(nodes, upcoming...)
		for range 5 {
			changeModel(t, []*placement.Model{indexed, fresh}, nodes)
		}
	})
}

// TestUpdateFollowsSnapshots: a model that has seen other snapshots is like a new one.
func TestUpdateFollowsSnapshots(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		j := &journal.Journal{}
		m := placement.New(fitter{}, j)
		var nodes []*snapshot.Node
		for range 4 {
			nodes = slices.DeleteFunc(slices.Clone(nodes), func(*snapshot.Node) bool {
				return rapid.IntRange(0, 2).Draw(t, "removed") == 0
			})
			for k := range 5 {
				name := fmt.Sprintf("n%d", k)
				at, exists := slices.BinarySearchFunc(nodes, name, func(n *snapshot.Node, name string) int {
					return strings.Compare(n.Name, name)
				})
				switch changed := rapid.Bool().Draw(t, "changed"); {
				case exists && changed:
					nodes[at] = drawNode(t, name)
				case changed:
					nodes = slices.Insert(nodes, at, drawNode(t, name))
				}
			}
			s := &snapshot.Snapshot{Now: now, Nodes: nodes}
			m.Update(s, nil)
			fresh, _ := newModel(nodes)
			if len(nodes) > 0 {
				for range 5 {
					changeModel(t, []*placement.Model{m, fresh}, nodes)
				}
			}
			j.Rollback(0)
		}
	})
}

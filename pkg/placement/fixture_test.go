package placement_test

import (
	"errors"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

var now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

var errFit = errors.New("volume not found")

// fitter refuses nodes of class "tainted" for pods of class "ordinary", and a second pod of class "spread" on a node.
// It accepts pods of class "late" only when the terminating pods have gone, and fails for class "error".
type fitter struct{}

func (f fitter) Fits(p *snapshot.Pod, n *snapshot.Node, changes []snapshot.PlannedChange, soon bool) (string, error) {
	switch {
	case p.Class == "error":
		return "", errFit
	case p.Class == "late" && !soon:
		return "pod anti-affinity", nil
	}
	if reason := f.FitsClass(p, n); reason != "" {
		return reason, nil
	}
	there := false
	for _, c := range changes {
		if p.Class == "spread" && c.Pod.Class == p.Class && c.Node != nil {
			there = there || c.Node.Name == n.Name
		}
	}
	if there {
		return "pod anti-affinity", nil
	}
	return "", nil
}

func (fitter) FitsClass(p *snapshot.Pod, n *snapshot.Node) string {
	if p.Class == "ordinary" && strings.HasPrefix(n.Class, "tainted") {
		return "taint not tolerated"
	}
	return ""
}

func resources(gpus, cpus int64) snapshot.Resources {
	return snapshot.Resources{MilliGPU: gpus * 1000, MilliCPU: cpus * 1000, Memory: 1 << 30}
}

func newNode(name string, gpus int64) *snapshot.Node {
	return &snapshot.Node{
		Name: name, Class: "plain", Usable: true, MaxPods: 10,
		Allocatable: snapshot.Resources{MilliGPU: gpus * 1000, MilliCPU: 16_000, Memory: 64 << 30},
	}
}

// running returns a pod that it adds to a node.
func running(n *snapshot.Node, name string, gpus int64) *snapshot.Pod {
	p := &snapshot.Pod{UID: name, Name: name, Request: resources(gpus, 1), Node: n.Name}
	n.Pods = append(n.Pods, p)
	return p
}

func newModel(nodes []*snapshot.Node, upcoming ...placement.Upcoming) (*placement.Model, *journal.Journal) {
	j := &journal.Journal{}
	m := placement.New(fitter{}, j)
	m.Update(&snapshot.Snapshot{Now: now, Nodes: nodes}, upcoming)
	return m, j
}

// place places a pod and returns the name of its node, "" if it fits none.
func place(m *placement.Model, p *snapshot.Pod, s placement.Search) string {
	if ok, _ := m.Place([]*snapshot.Pod{p}, s); !ok {
		return ""
	}
	changes := m.Changes
	return changes[len(changes)-1].Node.Name
}

package memory

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// NodeLoss counts the pods that a workload has lost with their nodes, and that have no successor on a node yet.
type NodeLoss struct {
	Pods int `json:"pods"`
	// Until is when the loss is forgotten, unless the workload awaits its restart or has pending pods at that time.
	Until      time.Time  `json:"until"`
	Successors successors `json:"successors,omitzero"`
	// assumed counts the successors whose binds are not confirmed yet.
	assumed int `unsaved:"a new leader sees only confirmed binds"`
}

const (
	// nodeLossRetention is longer than a controller takes to create a successor.
	nodeLossRetention = 30 * time.Minute
	// maxNodeLosses limits the size of the saved state.
	maxNodeLosses = 1000
)

// nodeLosses is keyed by snapshot.Gang.ReplacedBy. A spent budget lets a workload replace what it has lost, but nothing on a pod tells
// whether it is a successor or additional work. If a node disappears while no manager runs, the successor of a single pod therefore counts
// as new work, and waits until the budget is raised or the month ends.
type nodeLosses map[string]NodeLoss

// AddTo records what has happened since the previous snapshot, which may be nil.
func (all nodeLosses) AddTo(s, previous *snapshot.Snapshot) {
	if !s.HasMonthlyBudget() {
		clear(all)
		return
	}
	if previous != nil {
		all.observe(s, previous)
	} else {
		for workload, pods := range unseenSuccessors(s, func(workload string) successors { return all[workload].Successors }) {
			all.fill(workload, pods)
		}
	}
	all.expire(s)
	if len(all) == 0 {
		return
	}
	s.LostPods = make(map[string]int, len(all))
	for workload, loss := range all {
		if loss.Pods > loss.assumed {
			s.LostPods[workload] = loss.Pods - loss.assumed
		}
	}
}

func (all nodeLosses) observe(s, previous *snapshot.Snapshot) {
	var before, after []*snapshot.Gang
	snapshot.Diff(previous.Gangs, s.Gangs, func(g *snapshot.Gang) string { return string(g.ID) },
		func(g *snapshot.Gang) { before = append(before, g) }, func(g *snapshot.Gang) { after = append(after, g) })
	for _, g := range before {
		all.assume(g, -1)
		for _, p := range confirmedOnlyIn(g, s.Gang(g.ID)) {
			loss, isKnown := all[g.ReplacedBy()]
			hasRoom := isKnown || len(all) < maxNodeLosses
			if hasRoom && isGoing(s.Node(p.Node)) {
				all[g.ReplacedBy()] = NodeLoss{loss.Pods + 1, s.Now.Add(nodeLossRetention), successors{Since: s.Now}, loss.assumed}
			}
		}
	}
	for _, g := range after {
		if _, isKnown := all[g.ReplacedBy()]; isKnown {
			all.assume(g, 1)
			all.fill(g.ReplacedBy(), len(confirmedOnlyIn(g, previous.Gang(g.ID))))
		}
	}
}

// assume adds the assumed pods of a gang to its workload, or subtracts them if sign is -1.
func (all nodeLosses) assume(g *snapshot.Gang, sign int) {
	if loss, isKnown := all[g.ReplacedBy()]; isKnown {
		loss.assumed = max(0, loss.assumed+sign*assumedPods(g))
		all[g.ReplacedBy()] = loss
	}
}

func (all nodeLosses) fill(workload string, pods int) {
	loss := all[workload]
	loss.Pods -= pods
	loss.Successors.Seen += pods
	all[workload] = loss
}

func (all nodeLosses) expire(s *snapshot.Snapshot) {
	for workload, loss := range all {
		waits := func(g *snapshot.Gang) bool {
			isPending := func(p *snapshot.Pod) bool { return p.Node == "" }
			return g.ReplacedBy() == workload && (g.AwaitsRestart() || slices.ContainsFunc(g.Members, isPending))
		}
		switch {
		case loss.Pods <= 0:
			delete(all, workload)
		case s.Now.Before(loss.Until):
		case slices.ContainsFunc(s.Gangs, waits):
			loss.Until = s.Now.Add(nodeLossRetention)
			all[workload] = loss
		default:
			delete(all, workload)
		}
	}
}

// runningOnlyIn returns the pods that run in one version of a gang, and not in another one, which may be nil.
func runningOnlyIn(g, other *snapshot.Gang) []*snapshot.Pod { return onlyIn(g, other, isRunning) }

func isRunning(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating }

func onlyIn(g, other *snapshot.Gang, runs func(*snapshot.Pod) bool) (pods []*snapshot.Pod) {
	runsInOther := map[string]bool{}
	if other != nil {
		for _, p := range other.Members {
			runsInOther[p.UID] = runs(p)
		}
	}
	for _, p := range g.Members {
		if runs(p) && !runsInOther[p.UID] {
			pods = append(pods, p)
		}
	}
	return pods
}

// isGoing reports whether a node is gone, is being drained, or has failed in whole or in part.
func isGoing(n *snapshot.Node) bool {
	return n == nil || n.Cordoned || !n.NotReadySince.IsZero() || n.Interruption != "" || n.DriverError != "" || len(n.UnhealthyGPUs) > 0
}

package memory

import (
	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A workload can lose pods while no manager is watching. Each leader therefore tells the next one how many pods were working.

// Working counts the running pods of a workload that has worked.
type Working struct {
	Pods int `json:"pods"`
	// NodeGroup is where its pods with GPUs run.
	NodeGroup string `json:"nodeGroup,omitempty"`
}

// WorkingIn returns the value for Memory.Working, which covers at most maxLosses workloads.
func WorkingIn(s *snapshot.Snapshot) (all map[string]Working) {
	for _, g := range s.Gangs {
		w, isKnown := all[g.ReplacedBy()]
		if (!isKnown && len(all) == maxLosses) || g.IsBarePod() || !hasWorked(g) || g.Health == snapshot.Failing {
			continue
		}
		for _, p := range confirmedOnlyIn(g, nil) {
			if n := s.Node(p.Node); n != nil && p.Request.MilliGPU > 0 {
				w.NodeGroup = n.Group
			}
			if w.Pods++; all == nil {
				all = map[string]Working{}
			}
			all[g.ReplacedBy()] = w
		}
	}
	return all
}

// takeOverLosses catches up with what has happened since the last leader saved its state.
func (m *Memory) takeOverLosses(s *snapshot.Snapshot, intentOf func(string) Intent) {
	m.readFormerLosses(s)
	for workload, gangs := range m.gangsWithLosses(s, func(*Loss) bool { return true }) {
		l := m.Losses[workload]
		l.fill(l.Successors.unseen(gangs))
		for _, g := range gangs {
			l.forgetSurvivors(g)
			l.endPlaceIfWhole(g)
		}
	}
	found, tariff := map[string]int{}, billing.NewTariff(s)
	for _, g := range s.Gangs {
		found[g.ReplacedBy()] += len(runningOnlyIn(g, nil))
	}
	for _, g := range s.Gangs {
		before := m.Working[g.ReplacedBy()]
		gone := before.Pods - found[g.ReplacedBy()]
		if gone <= 0 || !missesPods(g) {
			continue
		}
		if isOrphan := g.IsSinglePod() && intentOf(g.ReplacedBy()) == UnknownOwner; isOrphan || hasStopped(g) || g.PreemptedFor != "" {
			continue
		}
		pods := unseenLostPods(s, g, tariff, s.NodeGroup(before.NodeGroup))
		pods = pods[:min(gone, len(pods))]
		for k := range pods { // After a crash, it is unknown whether other work has got their room.
			pods[k].LostAt, pods[k].GoneAt, pods[k].KeepsPlace, pods[k].IsTaken = s.Now, s.Now, true, m.followsOutage()
		}
		found[g.ReplacedBy()] += len(pods)
		m.addLostPods(s, g, s.Now, pods).DisturbedAt = s.Now
	}
	m.Working = nil
}

// forgetSurvivors drops the lost pods that still run in a gang, because the last leader has planned their eviction but never sent it.
func (l *Loss) forgetSurvivors(g *snapshot.Gang) {
	l.Loss = l.Only(func(lost snapshot.LostPod) bool {
		p := memberOf(g, lost.UID)
		return p == nil || !isRunning(p)
	})
}

// unseenLostPods returns the terminating pods of a gang. The other pods that it lacks are taken to have run in a group, which may be nil.
func unseenLostPods(s *snapshot.Snapshot, g *snapshot.Gang, tariff *billing.Tariff, in *snapshot.NodeGroup) (pods []snapshot.LostPod) {
	terminating := map[string]int{}
	for _, p := range g.Members {
		if p.Terminating && p.Node != "" {
			lost := tariff.Lose(p)
			lost.WithNode = isGoing(s.Node(p.Node))
			pods = append(pods, lost)
			terminating[p.Group]++
		}
	}
	for _, p := range gang.New(g).Lacking() {
		if terminating[p.Group]--; terminating[p.Group] >= 0 {
			continue
		}
		lost := snapshot.LostPod{Subgroup: p.Group, Request: p.Request}
		if lost.Share = shareOfGPUs(p.Request, in); lost.Share > 0 {
			lost.NodeGroup, lost.Hourly = in.Name, snapshot.Dollars(billing.Scale(int64(in.Price), lost.Share, snapshot.WholeNode))
		}
		pods = append(pods, lost)
	}
	return pods
}

// shareOfGPUs returns the part of a node that the GPUs of a request take up. It is 0 if the group is nil or has no GPUs.
func shareOfGPUs(request snapshot.Resources, g *snapshot.NodeGroup) int64 {
	if g == nil || g.Template == nil || g.Template.Allocatable.MilliGPU == 0 {
		return 0
	}
	return snapshot.WholeNode * request.MilliGPU / g.Template.Allocatable.MilliGPU
}

package ledger

import (
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	// maxLoss is how far back work is written off. Each hour of it is an entry of the current day.
	maxLoss = 7 * Day
	// evictionTime is for how long after a planned eviction the end of a gang is put down to it.
	evictionTime = 15 * time.Minute
)

// noteEvictions remembers which pods a plan evicts. They lose their work only when a snapshot shows that their gang has
// stopped, because an eviction may be refused. Their successors are other pods, so the end of these is not put down to the eviction.
func (a *Accountant) noteEvictions(steps []plan.Step) {
	evicted := a.fleet.evicted
	maps.DeleteFunc(evicted, func(_ string, at time.Time) bool { return a.now.Sub(at) > evictionTime })
	for _, step := range steps {
		if evict, isEviction := step.(plan.Evict); isEviction && !evict.Whole {
			for _, p := range evict.Pods {
				evicted[p.UID] = a.now
			}
		} else if g := a.fleet.snapshot.Gang(evictedBy(step)); g != nil {
			for _, p := range g.Members {
				if p.Node != "" {
					evicted[p.UID] = a.now
				}
			}
		}
	}
}

func (f *fleet) isEvicted(p *snapshot.Pod) bool { return !f.evicted[p.UID].IsZero() }

// evictedBy returns the gang whose pods a step evicts, or the empty ID.
func evictedBy(step plan.Step) snapshot.GangID {
	switch s := step.(type) {
	case plan.Evict:
		return s.Gang.GangID()
	case plan.Suspend:
		if s.Mode != snapshot.SuspendedUntilAdmitted {
			return s.Gang.GangID()
		}
	}
	return ""
}

// bookLosses writes off the work of the gangs that an eviction or the loss of a node has stopped since the last snapshot. A
// gang that keeps its minimum loses nothing.
func (a *Accountant) bookLosses(s *snapshot.Snapshot) {
	f, stopped := a.fleet, map[*payer][]*snapshot.Gang{}
	wasStopped := func(p *snapshot.Pod) bool {
		return p.Node != "" && !isLeaving(p) && (f.isEvicted(p) || wasLostWithNode(p, s))
	}
	snapshot.Diff(f.snapshot.Gangs, s.Gangs, gangID, func(g *snapshot.Gang) {
		after := s.Gang(g.ID)
		keepsWork := after != nil && (isWorking(after) || after.End != nil)
		if keepsWork || !isWorking(g) || !slices.ContainsFunc(g.Members, wasStopped) {
			return
		}
		if p := a.books.payers[ownerOfGang(g)]; p != nil && p.record != nil {
			stopped[p] = append(stopped[p], g)
		}
	}, func(*snapshot.Gang) {})
	for p, gangs := range stopped {
		a.restart(p, gangs, s)
	}
}

// restart books that some gangs of one workload have been stopped.
func (a *Accountant) restart(p *payer, gangs []*snapshot.Gang, s *snapshot.Snapshot) {
	a.books.book(p, a.now)
	r, longest, stillRunning := p.record, time.Duration(0), p.runningPods
	for _, g := range gangs {
		longest = max(longest, a.writeOff(p, g, s))
		for _, pod := range g.Members {
			if a.fleet.chargeOf(pod).isRunning {
				stillRunning--
			}
		}
	}
	if r.stoppedAt == 0 {
		r.Restarts++
	}
	r.stoppedAt = a.now.Unix()
	if stillRunning <= 0 { // Otherwise, other gangs of the workload keep their work.
		r.Runtime, r.WorkingSince = max(0, r.Runtime-longest), a.now
	}
}

// writeOff books the work of a gang since its last checkpoint as lost, and returns how long that work took.
func (a *Accountant) writeOff(p *payer, g *snapshot.Gang, s *snapshot.Snapshot) (longest time.Duration) {
	lostSpotNode := slices.ContainsFunc(g.Members, func(pod *snapshot.Pod) bool {
		m := a.fleet.machines[pod.Node]
		return m != nil && m.price.isSpot && isLost(s.Node(pod.Node))
	})
	for _, pod := range g.Members {
		c := a.fleet.chargeOf(pod)
		if c.payer != p || c.terms.Value().category != Used || savesWork(g, pod) {
			continue
		}
		ran := a.now.Sub(later(wholeSecond(pod.Started), p.record.WorkingSince))
		if g.CheckpointInterval > 0 {
			ran %= g.CheckpointInterval
		}
		ran = min(ran, maxLoss).Truncate(time.Second)
		t, marks := c.terms.Value(), Marks{}
		if lostSpotNode {
			marks[SpotLoss] = int64(t.rate.Hourly+t.free.Hourly) + t.marks[SpotDiscount]
		}
		a.books.writeOff(p, t, marks, span{a.now.Add(-ran), a.now})
		longest = max(longest, ran)
	}
	return longest
}

// WorkAtRisk returns how much work a gang would have to repeat if it were stopped now, and what that work has cost. The time of the last
// checkpoint is not known, so it assumes a whole interval.
func WorkAtRisk(s *snapshot.Snapshot, g *snapshot.Gang) (longest time.Duration, cost snapshot.Dollars) {
	tariff := billing.NewTariff(s)
	for _, p := range g.Members {
		if p.Node == "" || p.Started.IsZero() || useOf(p, g) == snapshot.NotInUse || savesWork(g, p) {
			continue
		}
		ran := s.Now.Sub(p.Started)
		if g.CheckpointInterval > 0 {
			ran = min(ran, g.CheckpointInterval)
		}
		longest, cost = max(longest, ran), cost+snapshot.Dollars(float64(tariff.HourlyCharge(p))*ran.Hours())
	}
	return longest, cost
}

// chargeOf returns the zero value if a pod is not charged.
func (f *fleet) chargeOf(p *snapshot.Pod) charge {
	if m := f.machines[p.Node]; m != nil {
		for _, c := range m.charges {
			if c.pod != nil && c.pod.UID == p.UID {
				return c
			}
		}
	}
	return charge{}
}

func isWorking(g *snapshot.Gang) bool {
	pods := 0
	for _, p := range g.Members {
		if p.Node != "" && !isLeaving(p) {
			pods++
		}
	}
	return g.End == nil && pods >= max(1, g.MinMember())
}

// isLeaving reports whether a pod has been told to stop. A pod whose eviction has only been requested still works.
func isLeaving(p *snapshot.Pod) bool { return p.Terminating && !p.EvictionRequested }

// wasLostWithNode reports whether the node of a pod has ended its work. If the whole gang has gone while the node is still up, it has
// finished in time, whatever has been announced for that node.
func wasLostWithNode(p *snapshot.Pod, s *snapshot.Snapshot) bool {
	n := s.Node(p.Node)
	isUp := n != nil && n.NotReadySince.IsZero()
	return isLost(n) && (!isUp || s.Gang(p.Gang) != nil)
}

// isLost reports whether a node takes the work of its pods with it. An outdated node is terminated only after its work has ended.
func isLost(n *snapshot.Node) bool {
	return n == nil || (n.Interruption != "" && n.Interruption != snapshot.Outdated) || !n.NotReadySince.IsZero()
}

// savesWork reports whether an eviction destroys nothing that a pod has done: it serves requests, or has time for a checkpoint.
func savesWork(g *snapshot.Gang, p *snapshot.Pod) bool {
	return slices.Contains([]string{"Deployment", "StatefulSet", "RayService", "LeaderWorkerSet"}, g.RootOwner.Kind) ||
		g.CheckpointTime > 0 && g.CheckpointTime <= p.TerminationGracePeriod()
}

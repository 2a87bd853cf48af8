package memory

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A pause lets running work continue. Once pods have been lost or replaced, nothing in the cluster shows what was running when it began.

// ObservePauses records what was running when each pause began. It must follow AddLosses, and has the same arguments.
func (m *Memory) ObservePauses(s, previous *snapshot.Snapshot, intentOf func(uid string) Intent) {
	m.PausedWhileRunning, m.PausedServices = m.pausedWhileRunning(s, previous, intentOf), m.pausedServices(s)
	s.PausedWhileRunning, s.PausedServices = m.PausedWhileRunning, m.PausedServices
}

func (m *Memory) pausedWhileRunning(s, previous *snapshot.Snapshot, intentOf func(string) Intent) map[string]bool {
	workloads := map[string]bool{}
	for workload := range m.PausedWhileRunning { // Most workloads have no gang between two stages or attempts.
		if owner := intentOf(workload); owner == MayReplace || owner == WillReplace {
			workloads[workload] = true
		}
	}
	hasJustRun := func(g *snapshot.Gang) bool { // The annotation may arrive in the same snapshot in which the pods go away.
		return previous != nil && previous.Gang(g.ID) != nil && previous.Gang(g.ID).HasRunningPods()
	}
	for _, g := range s.Gangs {
		switch workload := g.ReplacedBy(); {
		case g.Pause == nil:
			delete(workloads, workload)
		case m.PausedWhileRunning[workload] || g.HasRunningPods() || hasJustRun(g):
			workloads[workload] = true
		}
	}
	if len(workloads) == 0 {
		return nil
	}
	return workloads
}

// pausedServices counts the pods that a service runs or has lost, unless its size is already known.
func (m *Memory) pausedServices(s *snapshot.Snapshot) map[string]snapshot.ServiceSize {
	sizes, isLossCounted := map[string]snapshot.ServiceSize{}, map[string]bool{}
	for _, g := range s.Gangs {
		if !g.IsReplica() || (g.Pause == nil && s.PausedBy(g.Queue) == nil) {
			continue
		}
		service := g.RootOwner.UID
		size, isKnown := m.PausedServices[service]
		if !isKnown {
			size = sizes[service]
			for _, p := range runningOnlyIn(g, nil) {
				size = size.With(p.Request)
			}
			if workload := g.ReplacedBy(); !isLossCounted[workload] {
				isLossCounted[workload] = true
				for _, p := range s.Losses[workload].Pods {
					size = size.With(p.Request)
				}
			}
		}
		sizes[service] = size
	}
	if len(sizes) == 0 {
		return nil
	}
	return sizes
}

package memory

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A pause lets running work continue. Once pods have been lost or replaced, nothing in the cluster shows what was running when it began.

// ObservePauses records what was running when each pause began. It must follow AddLosses. intentOf takes the UID of an owner.
func (m *Memory) ObservePauses(s *snapshot.Snapshot, intentOf func(uid string) Intent) {
	m.PausedWhileRunning = m.pausedWhileRunning(s, intentOf)
	s.PausedWhileRunning = m.PausedWhileRunning
}

func (m *Memory) pausedWhileRunning(s *snapshot.Snapshot, intentOf func(string) Intent) map[string]bool {
	workloads := map[string]bool{}
	for workload := range m.PausedWhileRunning { // Most workloads have no gang between two stages or attempts.
		if owner := intentOf(workload); owner == MayReplace || owner == WillReplace {
			workloads[workload] = true
		}
	}
	for _, g := range s.Gangs {
		switch workload := g.ReplacedBy(); {
		case g.Pause == nil:
			delete(workloads, workload)
		case m.PausedWhileRunning[workload] || g.HasRunningPods():
			workloads[workload] = true
		}
	}
	if len(workloads) == 0 {
		return nil
	}
	return workloads
}

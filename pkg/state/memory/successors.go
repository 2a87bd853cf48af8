package memory

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// successors counts the pods of a workload that have started since it last lost a pod.
type successors struct {
	Since time.Time `json:"since"`
	Seen  int       `json:"seen,omitempty"`
}

// unseenSuccessors returns, for each workload with a loss, how many more pods have started than the last leader had counted when it saved
// its state. Without them, a loss would excuse a second set of pods from the limits.
func unseenSuccessors(s *snapshot.Snapshot, counted func(workload string) successors) map[string]int {
	unseen := map[string]int{}
	for _, g := range s.Gangs {
		since := counted(g.ReplacedBy()).Since
		if since.IsZero() {
			continue
		}
		for _, p := range confirmedOnlyIn(g, nil) {
			if p.Started.After(since) {
				unseen[g.ReplacedBy()]++
			}
		}
	}
	for workload, started := range unseen {
		unseen[workload] = max(0, started-counted(workload).Seen)
	}
	return unseen
}

// confirmedOnlyIn is like runningOnlyIn, but ignores the binds that the API server has not confirmed. Otherwise, a refused bind would look
// like a lost pod, and excuse a workload that has never run from the limits.
func confirmedOnlyIn(g, other *snapshot.Gang) []*snapshot.Pod {
	return onlyIn(g, other, func(p *snapshot.Pod) bool { return isRunning(p) && p.IsBound() })
}

// assumedPods counts the pods of a gang whose binds are not confirmed yet.
func assumedPods(g *snapshot.Gang) int {
	return len(onlyIn(g, nil, func(p *snapshot.Pod) bool { return isRunning(p) && !p.IsBound() }))
}

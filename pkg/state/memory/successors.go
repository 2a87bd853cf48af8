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
		for _, p := range runningOnlyIn(g, nil) {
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

package memory

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// successors counts the running pods of a workload that have started since shortly before it last lost a pod.
type successors struct {
	Since time.Time `json:"since"`
	Seen  int       `json:"seen,omitempty"`
}

// successorsOfLossAt begins the count a second early, because pods record their start in whole seconds. Only the count can then tell a
// successor from a pod that started just before the loss.
func successorsOfLossAt(at time.Time) successors {
	return successors{Since: at.Truncate(time.Second).Add(-time.Second)}
}

// among returns the pods of a workload's gangs that count, the oldest first.
func (s successors) among(gangs []*snapshot.Gang) (pods []*snapshot.Pod) {
	for _, g := range gangs {
		pods = append(pods, confirmedOnlyIn(g, nil)...)
	}
	pods = slices.DeleteFunc(pods, func(p *snapshot.Pod) bool { return s.Since.IsZero() || !p.Started.After(s.Since) })
	slices.SortStableFunc(pods, func(a, b *snapshot.Pod) int { return a.Started.Compare(b.Started) })
	return pods
}

// unseen returns the pods that have started since the last leader saved its state. Without them, a loss would excuse a second set of pods
// from the limits.
func (s successors) unseen(gangs []*snapshot.Gang) []*snapshot.Pod {
	pods := s.among(gangs)
	return pods[min(max(0, s.Seen), len(pods)):]
}

// confirmedOnlyIn is like runningOnlyIn, but ignores the binds that the API server has not confirmed. Otherwise, a refused bind would look
// like a lost pod, and excuse a workload that has never run from the limits.
func confirmedOnlyIn(g, other *snapshot.Gang) []*snapshot.Pod {
	return onlyIn(g, other, func(p *snapshot.Pod) bool { return isRunning(p) && p.IsBound() })
}

// assumedPods returns the pods of some gangs whose binds are not confirmed yet.
func assumedPods(gangs []*snapshot.Gang) (pods []*snapshot.Pod) {
	for _, g := range gangs {
		pods = append(pods, onlyIn(g, nil, func(p *snapshot.Pod) bool { return isRunning(p) && !p.IsBound() })...)
	}
	return pods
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

package cluster

import "github.com/capmgr/capmgr/pkg/model/snapshot"

// maxAnswers limits the memory for a decision that checks many pods on many nodes.
const maxAnswers = 1 << 16

// answers remembers what the Fitter has said during one decision. The explorer repeats the beginning of each attempt, and
// every way to find capacity starts with the same placements, so most questions come up many times.
type answers struct {
	reasons map[question]string
	// histories numbers the sequences of changes, and path has the number after each of the model's current changes.
	histories map[transition]int
	path      []numberedChange
}

type question struct {
	transition
	soon bool
}

// transition is a pod that goes to a node after a sequence of changes.
type transition struct {
	history int
	pod     *snapshot.Pod
	node    *snapshot.Node
}

type numberedChange struct {
	version uint64
	history int
}

// historyOf returns a number that is equal for two lists only if they have the same changes in the same order.
func (a *answers) historyOf(changes []snapshot.PlannedChange) (history int) {
	known := min(len(a.path), len(changes))
	for known > 0 && a.path[known-1].version != changes[known-1].Version {
		known--
	}
	if a.path = a.path[:known]; known > 0 {
		history = a.path[known-1].history
	}
	for _, c := range changes[known:] {
		next := transition{history, c.Pod, c.Node}
		if history = a.histories[next]; history == 0 {
			history = len(a.histories) + 1
			a.histories[next] = history
		}
		a.path = append(a.path, numberedChange{c.Version, history})
	}
	return history
}

// ask returns what the Fitter says about a pod beside the pods that the decision has placed.
func (m *Model) ask(p *snapshot.Pod, n *snapshot.Node, soon bool) (reason string, err error) {
	if !p.NeedsPerNodeCheck { // The Fitter has a faster cache for the others.
		return m.fit.Fits(p, n, m.Changes, soon)
	}
	a := &m.answers
	if a.reasons == nil || len(a.reasons) >= maxAnswers {
		*a = answers{reasons: map[question]string{}, histories: map[transition]int{}}
	}
	q := question{transition{a.historyOf(m.Changes), p, n}, soon}
	reason, known := a.reasons[q]
	if !known {
		if reason, err = m.fit.Fits(p, n, m.Changes, soon); err == nil {
			a.reasons[q] = reason
		}
	}
	return reason, err
}

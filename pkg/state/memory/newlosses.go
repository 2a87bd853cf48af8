package memory

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// NewLoss describes the pods that a workload has lost between two snapshots.
type NewLoss struct {
	Workload snapshot.ObjectRef
	Pods     int
	// Nodes has the failed nodes on which they ran, or all their nodes if none is known to have failed.
	Nodes      []string
	KeepsPlace bool
}

// TakeNewLosses returns the losses that have been noticed since the last call.
func (m *Memory) TakeNewLosses() (losses []NewLoss) {
	losses, m.newLosses = m.newLosses, nil
	return losses
}

func (c *gangChange) noteNewLoss(pods []*snapshot.Pod, keepsPlace bool) {
	if len(c.newLosses) >= maxLosses { // Nobody takes them in a simulation.
		return
	}
	l := NewLoss{Workload: cmp.Or(c.before.RootOwner, c.before.Workload()), Pods: len(pods), KeepsPlace: keepsPlace}
	hasFailedNode := slices.ContainsFunc(pods, c.losesNode)
	for _, p := range pods {
		if !hasFailedNode || c.losesNode(p) {
			l.Nodes = append(l.Nodes, p.Node)
		}
	}
	slices.Sort(l.Nodes)
	l.Nodes = slices.Compact(l.Nodes)
	c.newLosses = append(c.newLosses, l)
}

package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// DrainedNodesToTerminate returns the cordoned, empty nodes that count against a limit for which work waits. They go
// before their idle time is over, so that they can be replaced. planned are the other terminations.
func DrainedNodesToTerminate(s *snapshot.Snapshot, reached []*ExceededLimit, planned []plan.Step) (steps []plan.Step) {
	if !slices.ContainsFunc(s.Nodes, func(n *snapshot.Node) bool { return n.Cordoned }) {
		return nil
	}
	for _, g := range s.NodeGroups {
		inTheWay := func(l *ExceededLimit) bool {
			return l.Group == g && l.Kind != MaxNewNodesPerHour && l.Kind != NotConfigured && l.Allowed > 0
		}
		if g.ObservationError != "" || g.RemovesNodes || g.Updating || !slices.ContainsFunc(reached, inTheWay) {
			continue
		}
		left := slices.DeleteFunc(slices.Clone(g.Instances), func(i snapshot.Instance) bool {
			return i.IsGoing() || slices.ContainsFunc(planned, func(step plan.Step) bool {
				t, ok := step.(plan.TerminateNode)
				return ok && t.Instance == i.ID
			})
		})
		removable := len(left) - g.Min
		for _, i := range left {
			n := s.Node(i.Node)
			if removable > 0 && n != nil && n.Cordoned && isRemovable(n) && !isRequested(s, i.ID) {
				removable--
				steps = append(steps, plan.TerminateNode{
					Group:    g.Name,
					Instance: i.ID,
					Node:     i.Node,
					Unusable: true,
					Cause:    plan.NodeCordoned,
				})
			}
		}
	}
	return steps
}

package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// NodesToTerminateEarly returns the steps that terminate empty nodes before their idle time is over, because they count against a limit
// that keeps work waiting. These are the nodes that a Room frees, and the cordoned or hung nodes in groups that have reached a limit.
// planned has the other terminations of the decision.
func (m *Market) NodesToTerminateEarly(room Room, reached []*limits.Exceeded, planned []plan.Step) (steps []plan.Step) {
	s := m.Snapshot
	isUnusable := func(n *snapshot.Node) bool { return n.Cordoned || !n.NotReadySince.IsZero() }
	if len(room.Freed) == 0 && !slices.ContainsFunc(m.Nodes.Notable, isUnusable) {
		return nil
	}
	hung := FindHungNodes(s, m.Nodes.Notable)
	isPlanned := map[string]bool{} // The key is the instance ID.
	for _, step := range planned {
		if t, ok := step.(plan.TerminateNode); ok {
			isPlanned[t.Instance] = true
		}
	}
	for _, g := range s.NodeGroups {
		if !MayShrink(g) {
			continue
		}
		isAtLimit := slices.ContainsFunc(reached, func(l *limits.Exceeded) bool {
			return l.Group != nil && l.Group.Name == g.Name && l.CountsExistingNodes()
		})
		left := slices.DeleteFunc(slices.Clone(g.Instances), func(i snapshot.Instance) bool { return !countsForMinimum(i) || isPlanned[i.ID] })
		removable := len(left) - g.Min
		for _, i := range left {
			n := s.Node(i.Node)
			if removable <= 0 || n == nil {
				continue
			}
			step := plan.TerminateNode{Group: g.Name, Instance: i.ID, Node: i.Node, Unusable: n.Cordoned || !n.Usable}
			switch {
			case isAtLimit && n.Cordoned && isRemovable(n) && !isRequested(s, i.ID):
				step.Cause = plan.NodeCordoned
			case isAtLimit && hung.hasOnlyLostPods(n):
				step.Cause = plan.NodeHung
			case room.Freed[i.ID]:
				step.Cause = plan.NodeGivesWay
			default:
				continue
			}
			removable--
			steps = append(steps, step)
		}
	}
	return steps
}

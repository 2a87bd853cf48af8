package fleet

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// obstacleOfNodePools applies the disruption budgets of all NodePools in which a renewal empties nodes.
func (rn *renewer) obstacleOfNodePools(r *renewal, others []*renewal) plan.NodeObstacle {
	isChecked := map[string]bool{}
	for _, n := range slices.Concat([]*snapshot.Node{r.node}, r.emptied) {
		policy := rn.policyOf(n)
		if policy == nil || isChecked[policy.NodePool] {
			continue
		}
		isChecked[policy.NodePool] = true
		allowed, forJob := policy.Outdated, policy.OutdatedJob
		if r.saving > 0 {
			allowed, forJob = policy.Expensive, policy.ExpensiveJob
		}
		own, underWay := rn.emptiedNodesIn(policy.NodePool, r), rn.emptiedNodesIn(policy.NodePool, others...)
		switch unready := rn.unreadyNodesIn(policy.NodePool); {
		case unready >= allowed:
			return plan.NodePoolForbids
		case unready+own > max(allowed, forJob):
			return plan.ExceedsNodeBudget
		case underWay > 0 && unready+underWay+own > allowed:
			return plan.AwaitsTurn
		}
	}
	return ""
}

func (rn *renewer) policyOf(n *snapshot.Node) *snapshot.DisruptionPolicy {
	if g := rn.Snapshot.NodeGroup(n.Group); g != nil {
		return g.Disruption
	}
	return nil
}

func (rn *renewer) emptiedNodesIn(pool string, renewals ...*renewal) (nodes int) {
	for _, r := range renewals {
		for _, n := range r.emptied {
			isReplaced := r.saving > 0 || r.leavesSpot || n.IsOutdated() // A job returns to its other nodes.
			if policy := rn.policyOf(n); isReplaced && policy != nil && policy.NodePool == pool {
				nodes++
			}
		}
	}
	return nodes
}

// unreadyNodesIn includes the nodes that Karpenter has bought. Those that are being deleted have already been subtracted from the policy.
func (rn *renewer) unreadyNodesIn(pool string) (nodes int) {
	for _, n := range rn.Nodes.Notable {
		if !n.NotReadySince.IsZero() && n.NodePool() == pool && n.Object.DeletionTimestamp == nil {
			nodes++
		}
	}
	return nodes
}

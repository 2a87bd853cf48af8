package scheduler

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
		allowed := policy.Outdated
		if r.saving > 0 {
			allowed = policy.Expensive
		}
		allowed -= rn.unreadyNodesIn(policy.NodePool)
		switch own := rn.emptiedNodesIn(policy.NodePool, r); {
		case allowed <= 0:
			return plan.NodePoolForbids
		case own > allowed:
			return plan.ExceedsNodeBudget
		case own+rn.emptiedNodesIn(policy.NodePool, others...) > allowed:
			return plan.AwaitsTurn
		}
	}
	return ""
}

func (rn *renewer) policyOf(n *snapshot.Node) *snapshot.DisruptionPolicy {
	if g := rn.snapshot.NodeGroup(n.Group); g != nil {
		return g.Disruption
	}
	return nil
}

func (rn *renewer) emptiedNodesIn(pool string, renewals ...*renewal) (nodes int) {
	for _, r := range renewals {
		for _, n := range r.emptied {
			if policy := rn.policyOf(n); policy != nil && policy.NodePool == pool {
				nodes++
			}
		}
	}
	return nodes
}

// unreadyNodesIn includes the nodes that Karpenter has bought. Those that are being deleted have already been subtracted from the policy.
func (rn *renewer) unreadyNodesIn(pool string) (nodes int) {
	for _, n := range rn.nodes.Notable {
		if !n.NotReadySince.IsZero() && n.NodePool() == pool && n.Object.DeletionTimestamp == nil {
			nodes++
		}
	}
	return nodes
}

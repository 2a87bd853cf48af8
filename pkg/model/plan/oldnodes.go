package plan

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// OldNode is a node that is outdated, about to go, needlessly expensive, or too unreliable for a service.
type OldNode struct {
	Name string
	// Saving is how much less other nodes would cost per hour. It is 0 unless that is the reason to replace the node.
	Saving snapshot.Dollars
	// LeavesSpot is true if the reason is a service that has taken this Spot node without asking for one.
	LeavesSpot bool
	// Obstacle is empty while the node is being replaced.
	Obstacle NodeObstacle
	// Limit says which limit is meant if the obstacle is LimitForbids. It may be empty.
	Limit message.Text
}

// NodeObstacle is what keeps capmgr from replacing a node. It completes the sentence "The node stays, because".
type NodeObstacle string

// These are the obstacles.
const (
	AwaitsTurn        NodeObstacle = "nodes are replaced a few at a time"
	JustStarted       NodeObstacle = "its pods have only recently started"
	JustMoved         NodeObstacle = "a replica moves at most once a day to save money"
	IsSettling        NodeObstacle = "a workload on it has new pods that must first run for a while"
	JustBought        NodeObstacle = "capmgr pauses for a few minutes before it buys another successor"
	NotSettled        NodeObstacle = "a workload on it has other pods that are not ready"
	WouldNotSurvive   NodeObstacle = "its work might not survive a move"
	GetsNoNewPods     NodeObstacle = "a workload on it could not get new pods"
	LosesTooMuch      NodeObstacle = "a move would lose more than it gains"
	HasLastReplica    NodeObstacle = "a service has no other replica that would keep serving"
	HasRayHead        NodeObstacle = "a Ray head cannot be moved by itself"
	HasOtherPods      NodeObstacle = "capmgr moves only the pods that it schedules"
	IsProtected       NodeObstacle = "an annotation protects the node or one of its pods"
	PodBudgetForbids  NodeObstacle = "a PodDisruptionBudget allows no eviction"
	NodePoolForbids   NodeObstacle = "the disruption settings of its NodePool allow no replacement now"
	ExceedsNodeBudget NodeObstacle = "its job would leave more nodes at once than its NodePool allows"
	LimitForbids      NodeObstacle = "the scaling limits and budgets leave no room for its successor"
	NoSuccessor       NodeObstacle = "no successor that suits its pods can be bought now"
)

// PassesByItself reports whether nobody has to act for the node to be replaced.
func (o NodeObstacle) PassesByItself() bool {
	return slices.Contains([]NodeObstacle{"", AwaitsTurn, JustStarted, JustMoved, IsSettling, JustBought}, o)
}

package overview

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
)

// This file finds the nodes that are due to be replaced, and says what keeps them.

// checkOldNode reports a node that should be replaced, and says what keeps it.
func (f *finder) checkOldNode(n *snapshot.Node) {
	k, isKnown := slices.BinarySearchFunc(f.Plan.OldNodes, n.Name, func(o plan.OldNode, name string) int { return cmp.Compare(o.Name, name) })
	if !isKnown && (n.OutdatedSince.IsZero() || n.Interruption != "" || !n.RunsWork()) {
		return
	}
	var old plan.OldNode
	p := finding{Class: ResolvesItself, Since: n.OutdatedSince, Action: message.Plain("capmgr terminates it when it is empty")}
	if isKnown {
		old, p.Action = f.Plan.OldNodes[k], message.Plain("capmgr is replacing it")
	}
	if old.Obstacle != "" {
		p.Action = message.Plain("It stays for now, because " + string(old.Obstacle))
	}
	id, node := "outdated/", message.Node(n.Name).Capitalized()
	switch {
	case old.Saving > 0:
		id, p.Cause = "expensive/", message.Format("%s costs about %s/h more than necessary", node, old.Saving)
	case n.AwaitsSuccessor:
		p.Cause = message.Format("%s is being deleted, and counts against the disruption budget of its NodePool meanwhile", node)
	case n.OutdatedSince.IsZero():
		p.Cause = message.Format("%s is about to be drained", node)
	default:
		p.Cause = message.Format("%s is outdated", node)
	}
	if p.Effect = message.Plain("It is kept warm"); n.RunsWork() {
		p.Effect = message.Format("It is held by %s", f.workloadsOf(n.Pods))
	}
	neverEnds := func(p *snapshot.Pod) bool {
		g := f.Snapshot.Gang(p.Gang)
		return !p.BelongsToNode && !p.Terminating && (g == nil || g.IsReplica() || g.Kind == "RayCluster")
	}
	if (!isKnown || !old.Obstacle.PassesByItself()) && (!n.RunsWork() || slices.ContainsFunc(n.Pods, neverEnds)) {
		p.Class, p.Help = Wastes, message.Plain(cmp.Or(remedies[old.Obstacle], "Roll out or restart the workloads that do not end by themselves"))
	}
	f.add(id+n.Name, p)
}

// remedies has the advice for the obstacles against which a restart does not help, or is not needed.
var remedies = map[plan.NodeObstacle]string{
	plan.NotSettled:       "If this lasts, check the newest pods of that workload",
	plan.HasLastReplica:   "Add a replica, or roll out the service",
	plan.PodBudgetForbids: "Let the PodDisruptionBudget allow one unavailable pod",
	plan.NodePoolForbids:  "Check spec.disruption of the NodePool",
	plan.LimitForbids:     "Leave room for one more node in the limits",
	plan.NoSuccessor:      "If this lasts, check whether the node groups can launch nodes",
}

// checkBlockedDrain reports a node that Karpenter cannot delete because capmgr protects some of its pods.
func (f *finder) checkBlockedDrain(n *snapshot.Node) {
	d := n.BlockedDrain
	if d == nil {
		return
	}
	p := finding{
		Class: Wastes,
		Since: d.Since,
		Cause: message.Format("Karpenter cannot delete %s", message.Node(n.Name)),
		Effect: message.Format("It waits for %s. The node counts against the disruption budget of its NodePool, so even empty nodes may stay",
			f.workloadsOf(d.Pods)),
		Help: message.Plain("Delete these pods when their users have saved their work"),
	}
	if g := f.Snapshot.Gang(d.Pods[0].Gang); g != nil {
		p.Action = message.Private(g.Namespace,
			message.Format("capmgr protects %s %s", workload(g.Ref()), explain.EndOfProtection(f.Snapshot, g, d)))
	}
	f.add("protected/"+n.Name, p)
}

// workloadsOf names the workloads of some pods on a node.
func (f *finder) workloadsOf(pods []*snapshot.Pod) message.Text {
	var names []message.Text
	isNamed := map[snapshot.ObjectRef]bool{}
	for _, p := range pods {
		owner := snapshot.ObjectRef{Kind: "Pod", Namespace: p.Namespace, Name: p.Name}
		if g := f.Snapshot.Gang(p.Gang); g != nil {
			owner = cmp.Or(g.RootOwner, g.Workload())
		}
		if !p.BelongsToNode && !isNamed[owner] {
			names, isNamed[owner] = append(names, workload(owner)), true
		}
	}
	return message.Join(", ", names...)
}

// hungNodesAction says what capmgr does about nodes that are not ready and still have pods. It is empty for other nodes.
func (f *finder) hungNodesAction(nodes []*snapshot.Node) message.Text {
	hung := scaling.FindHungNodes(f.Snapshot, f.Snapshot.Nodes)
	for _, n := range nodes {
		if at := hung.TerminationOf(n); !at.IsZero() {
			return message.Format("capmgr terminates %s at %s unless it recovers", message.Node(n.Name), Clock(at, f.Snapshot.Now))
		}
		if hung.AreTooMany && n.Group != "" && !n.NotReadySince.IsZero() {
			return message.Plain("capmgr terminates no node with pods while so many nodes are not ready, because the network may be at fault")
		}
	}
	return message.Text{}
}

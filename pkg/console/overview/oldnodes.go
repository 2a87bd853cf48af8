package overview

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// This file finds the nodes that are due to be replaced, and says what keeps them.

// findOldNodes reports the nodes that should be replaced. Those that stay for the same reason share a problem, so that an upgrade of many
// nodes does not crowd out other problems.
func (f *finder) findOldNodes() {
	const maxNodesPerProblem = 10
	type likeness struct {
		state, action string
		class         Class
		runsWork      bool
	}
	alike := map[likeness][]*oldNode{}
	for _, n := range f.Snapshot.Nodes {
		if old := f.describeOldNode(n); old != nil {
			key := likeness{old.state.String(), old.Action.String(), old.Class, n.RunsWork()}
			alike[key] = append(alike[key], old)
		}
	}
	for _, all := range alike {
		for nodes := range slices.Chunk(all, maxNodesPerProblem) {
			f.addOldNodes(nodes[0], nodes[1:])
		}
	}
}

func (f *finder) addOldNodes(first *oldNode, others []*oldNode) {
	p, pods, subject := first.finding, slices.Clone(first.node.Pods), "It is"
	p.Cause = message.Format("%s %s", message.Node(first.node.Name).Capitalized(), first.state)
	var names []message.Text
	for _, o := range others {
		names, pods, subject = append(names, message.NodeName(o.node.Name)), append(pods, o.node.Pods...), "They are"
	}
	if p.Effect = message.Format("%s kept warm", subject); first.node.RunsWork() {
		p.Effect = message.Format("%s held by %s", subject, f.workloadsOf(pods))
	}
	if len(others) > 0 {
		list := message.ForOperators(message.List(names...)).Or(message.Plain("other nodes"))
		p.Effect = message.Sentences(message.Format("The same is true of %s", list), p.Effect)
	}
	f.add(p.ID, p)
}

// oldNode is the problem of one node. state completes a sentence that begins with the node.
type oldNode struct {
	finding
	node  *snapshot.Node
	state message.Text
}

// describeOldNode says why a node should be replaced, and what keeps it. It returns nil for other nodes.
func (f *finder) describeOldNode(n *snapshot.Node) *oldNode {
	k, isKnown := slices.BinarySearchFunc(f.Plan.OldNodes, n.Name, func(o plan.OldNode, name string) int { return cmp.Compare(o.Name, name) })
	if !isKnown && (n.OutdatedSince.IsZero() || n.Interruption != "" || !n.RunsWork()) {
		return nil
	}
	var old plan.OldNode
	p := finding{Class: ResolvesItself, Since: n.OutdatedSince, Action: message.Plain("capmgr terminates it when it is empty")}
	if isKnown {
		old, p.Action = f.Plan.OldNodes[k], message.Plain("capmgr is replacing it")
	}
	if old.Saving > 0 && (old.Obstacle == plan.NotSettled || old.Obstacle != "" && old.Obstacle.PassesByItself()) { // A cheaper node may not be on sale.
		return nil
	}
	if old.Obstacle != "" {
		p.Action = message.Sentences(message.Plain("The node stays for now, because "+string(old.Obstacle)), message.ForOperators(old.Limit))
	}
	id, state := "outdated/", message.Plain("is outdated")
	switch {
	case old.Saving > 0:
		id, state = "expensive/", message.Format("costs about %s/h more than necessary", old.Saving)
	case old.LeavesSpot:
		id, state = "spot/", message.Plain("is a Spot node, and runs a service that has not asked for one")
	case n.AwaitsSuccessor:
		state = message.Plain("is being deleted, and counts against the disruption budget of its NodePool meanwhile")
	case n.OutdatedSince.IsZero():
		state = message.Plain("is about to be drained")
	}
	neverEnds := func(p *snapshot.Pod) bool {
		g := f.Snapshot.Gang(p.Gang)
		return !p.BelongsToNode && !p.Terminating && (g == nil || g.NeverEnds())
	}
	passes := old.Obstacle.PassesByItself() || old.Obstacle == plan.NotSettled && f.hasChangingWorkload(n)
	staysForGood := (!isKnown || !passes) && (!n.RunsWork() || slices.ContainsFunc(n.Pods, neverEnds))
	if staysForGood || old.Obstacle == plan.ExceedsNodeBudget {
		p.Class, p.Help = Wastes, message.Plain(cmp.Or(remedies[old.Obstacle], "Roll out or restart the workloads that do not end by themselves"))
	}
	p.ID = id + n.Name
	return &oldNode{p, n, state}
}

// hasChangingWorkload reports whether a workload on a node has pods that have come or gone so recently that they may still be loading
// or terminating.
func (f *finder) hasChangingWorkload(n *snapshot.Node) bool {
	ownerOf := func(g *snapshot.Gang) snapshot.ObjectRef { return cmp.Or(g.RootOwner, g.Workload()) }
	if f.changing == nil {
		f.changing = map[snapshot.ObjectRef]bool{}
		for _, g := range f.Snapshot.Gangs {
			changed := g.BelowMinimumSince
			for _, p := range g.Members {
				changed = times.Latest(changed, times.Latest(cmp.Or(p.Started, p.Created), p.TerminatesBy))
			}
			if f.Snapshot.Now.Sub(changed) < f.Snapshot.Patience {
				f.changing[ownerOf(g)] = true
			}
		}
	}
	return slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool {
		g := f.Snapshot.Gang(p.Gang)
		return g != nil && f.changing[ownerOf(g)]
	})
}

// remedies has the advice for the obstacles against which a restart does not help, or is not needed.
var remedies = map[plan.NodeObstacle]string{
	plan.NotSettled:        "If this lasts, check the newest pods of that workload",
	plan.GetsNoNewPods:     "Correct what the status of that workload names",
	plan.HasLastReplica:    "Add a replica, or roll out the service",
	plan.PodBudgetForbids:  "Let the PodDisruptionBudget allow one unavailable pod",
	plan.NodePoolForbids:   "Check spec.disruption of the NodePool, and whether its template has karpenter.sh/do-not-disrupt",
	plan.ExceedsNodeBudget: "Raise spec.disruption.budgets of the NodePool",
	plan.LimitForbids:      "Leave room for one more node in the scaling limits and the monthly budget",
	plan.NoSuccessor:       "If this lasts, check whether the node groups can launch nodes",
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
	if !d.Deadline.IsZero() {
		p.Class, p.Help = ResolvesItself, message.Text{}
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

package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// autoscalerCause says for which pods the cluster's autoscaler is expected to add nodes, or that it has not done so.
func (x *Explainer) autoscalerCause(r *facts.Result) cause {
	a, name := r.Autoscaler, x.Snapshot.Autoscaler.Name
	if n := a.FaultyNode; n != nil {
		return cause{text: message.Format("%s sees room for it on %s, which capmgr does not use, because %s",
			name, message.Node(n.Name), n.UnusableReason)}
	}
	if a.TimedOut {
		text := message.Format("%s did not add the nodes that it needs by %s", name, x.clock(a.Deadline))
		if r.Nodes != nil {
			return cause{text, x.NodesText(r).Capitalized()}
		}
		return cause{text: text}
	}
	if r.Item.Unit != nil {
		return cause{text: message.Format("%s is expected to add a node for it", name)}
	}
	pods := podsText(r.Item.Gang.Gang, func(group string) int { return countOf(a.Unplaced, group) })
	text := message.Format("%s is expected to add nodes for %s", name, pods)
	if len(a.Unplaced) == 1 {
		text = message.Format("%s is expected to add a node for %s", name, pods)
	}
	if r.Purchase != nil || r.Progress != nil {
		return cause{text, message.Plain("capmgr buys the nodes for its other pods")}
	}
	return cause{text: text}
}

// autoscalerSteps says when a wait for the autoscaler ends or begins again.
func (x *Explainer) autoscalerSteps(a *facts.Autoscaler) (action, advice message.Text) {
	name := x.Snapshot.Autoscaler.Name
	if n := a.FaultyNode; n != nil {
		return message.Plain("It starts when capacity is free"),
			message.Format("Ask an administrator to cordon or replace %s, so that %s adds another", message.Node(n.Name), name)
	}
	if a.HasFailed() {
		advice = message.Format("Check the events of its pods to see why %s adds no nodes for them", name)
	}
	if a.TimedOut {
		return message.Format("It starts when capacity is free. capmgr asks %s again at %s", name, x.clock(a.RetryAt)), advice
	}
	return message.Format("It starts when the nodes are usable. If that takes until %s, capmgr tries other ways", x.clock(a.Deadline)), advice
}

// ToResume says why a suspended gang is resumed.
func ToResume(r *facts.Result) message.Text {
	if r.AwaitsAutoscaler() {
		return message.Plain("the cluster's autoscaler adds nodes only for pods that exist")
	}
	return capacityAvailable
}

// addFaultyNode names a node that keeps the autoscaler of a node group from adding the nodes that capmgr asks for.
func (x *Explainer) addFaultyNode(r *facts.Result, s *plan.Status) {
	needsNodes := r.Reason == plan.WaitingForNodes || r.Unavailable != nil
	if !needsNodes || r.Autoscaler != nil || r.Item == nil || len(r.Item.Pods) == 0 {
		return
	}
	if n := x.Nodes.FaultyNodeFor(r.Item.Pods[0]); n != nil && x.Snapshot.IsOfAutoscaledGroup(n) {
		s.Message = s.Message.Then("The autoscaler sees room for it on %s, which capmgr does not use, because %s",
			message.Node(n.Name), n.UnusableReason)
		s.Advice = message.Format("Ask an administrator to cordon or replace %s, so that the autoscaler adds another", message.Node(n.Name))
	}
}

package explain

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// This file has the texts for pods with a required topology level.

const relaxAdvice = "Require a wider level, or only prefer this one"

// requirementText describes a constraint, as in "the pods of subgroup gpu must share one example.com/rack".
func requirementText(c *snapshot.TopologyConstraint) string {
	pods := "its pods"
	if c.Subgroup != "" {
		pods = "the pods of subgroup " + c.Subgroup
	}
	return pods + " must share one " + c.RequiredLabel()
}

// shortageText says why no domain has room for some pods.
func shortageText(s *placement.DomainShortage) message.Text {
	return message.Format("%s, but %s", requirementText(s.Constraint), lackOfRoomText(s))
}

func lackOfRoomText(s *placement.DomainShortage) message.Text {
	need, best := plan.Count(s.Need, "pod"), domainName(s.Constraint, s.Best)
	switch {
	case s.Best == "":
		return message.Plain("no node has the labels down to that level")
	case s.Joins && s.Room < s.Need:
		if s.Constraint.RequiredLabel() == corev1.LabelHostname {
			best = message.Node(s.Best)
		}
		return message.Format("they are in %s, which has room for %d of %d more", best, s.Room, s.Need)
	case s.Largest < s.Need:
		return message.Format("the largest holds %d of %s even when it is empty", s.Largest, need)
	case s.Room < s.Need:
		return message.Format("the best%s has room for %d of %s", aside(best), s.Room, need)
	}
	return message.Plain("none has room for all of them together with the other constraints of the gang")
}

// topologyText says why neither existing nor new nodes provide a domain.
func topologyText(r *facts.Result) message.Text {
	var refusal *scaling.DomainRefusal
	if r.Unavailable != nil {
		refusal = r.Unavailable.Domain
	}
	switch {
	case r.Nodes == nil || r.Nodes.Domain == nil:
		return message.Format("%s, but %s", requirementText(refusal.Constraint), domainRefusalText(refusal))
	case refusal == nil:
		return shortageText(r.Nodes.Domain)
	}
	return followedBy(shortageText(r.Nodes.Domain), message.Plain(domainRefusalText(refusal)))
}

func domainRefusalText(r *scaling.DomainRefusal) string {
	nodes := "new nodes of node group " + r.Offer.Group.Name
	switch {
	case r.MissingLabel != "":
		return nodes + " would not have the label " + r.MissingLabel
	case r.Constraint.RequiredLabel() == corev1.LabelHostname:
		return nodes + " would not help"
	case r.ChosenAtLaunch && r.Home != "":
		return "the cloud cannot promise " + nodes + " in " + r.Home
	case r.ChosenAtLaunch && r.Offer.Group.PlacementGroup == "":
		return "the cloud cannot promise that for " + nodes + ", which has no placement group"
	case r.Home != "":
		return nodes + " would not be in " + r.Home
	}
	return nodes + " would not be in one with the other pods"
}

// topologySteps returns what helps pods that lack a domain.
func topologySteps(r *facts.Result) (action, advice string) {
	if r.WaitsForCapacity() {
		action = "It starts when enough other workloads end"
	}
	if r.Unavailable == nil || r.Unavailable.Domain == nil {
		if r.Nodes.Domain.Best == "" {
			return action, "Label the nodes, or require another level"
		}
		return action, relaxAdvice
	}
	switch refusal := r.Unavailable.Domain; {
	case refusal.MissingLabel != "":
		return action, relaxAdvice + ". If its nodes do get the label, add it to the labels of the node group"
	case refusal.ChosenAtLaunch && refusal.Home == "" && refusal.Offer.Group.PlacementGroup == "" &&
		refusal.Constraint.RequiredLabel() != corev1.LabelHostname:
		return action, relaxAdvice + ", or ask an administrator for a node group with a cluster placement group"
	}
	return action, relaxAdvice
}

// addTopology says what a required level means for a purchase that is open or has failed.
func (x *Explainer) addTopology(r *facts.Result, t *resultTexts) {
	switch u := r.Unavailable; {
	case r.Reason == plan.WaitingForNodes:
		t.message = followedBy(t.message, message.Plain(x.unpromisedText(r)))
	case r.Reason == plan.BackingOff && u != nil && u.Failed != nil && !u.Failed.TimedOut && u.Pod.Requirement() != nil:
		t.message = message.Plain("it did not fit the nodes that were last bought for it, because " + requirementText(u.Pod.Requirement()))
		t.advice = message.Plain("The CapacityRequest says why. " + relaxAdvice)
	}
}

// unpromisedText says that pods wait for several nodes whose domain is not known yet. It is empty if they do not.
func (x *Explainer) unpromisedText(r *facts.Result) string {
	first := map[*snapshot.TopologyConstraint]*snapshot.Node{}
	for _, placed := range r.Placed {
		for c := placed.Pod.Topology; c != nil; c = c.Parent {
			switch n := placed.Node; {
			case first[c] == nil:
				first[c] = n
			case first[c] != n && (x.Nodes.IsChosenAtLaunch(n, c) || x.Nodes.IsChosenAtLaunch(first[c], c)):
				return fmt.Sprintf("%s, which a placement group makes likely but the cloud does not promise",
					requirementText(c))
			}
		}
	}
	return ""
}

// domainName names a domain of a constraint. At the lowest level, a domain is a node.
func domainName(c *snapshot.TopologyConstraint, name string) message.Text {
	if c.RequiredLabel() == corev1.LabelHostname {
		return message.NodeName(name)
	}
	return message.Plain(name)
}

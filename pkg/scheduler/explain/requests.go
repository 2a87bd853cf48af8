package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// Condition returns the reason and the message for a condition of a CapacityRequest.
func (x *Explainer) Condition(cause facts.RequestCause, p *scaling.Progress, r *facts.Result) (reason string, text message.Text) {
	switch cause {
	case facts.KeptWarm:
		return "NodesUsable", message.Format("%s, and kept warm", usableText(p))
	case facts.ReplacesNode:
		return "NodesUsable", message.Format("%s, and can take over from the old node", usableText(p))
	case facts.GangRuns:
		return "GangPlaced", message.Plain("the gang was placed")
	case facts.GangGone:
		return "NotNeeded", message.Plain("the workload no longer exists")
	case facts.GangBlocked:
		return "NotNeeded", message.Format("the gang does not start: %s", x.Text(r))
	case facts.GangPreempted:
		return "NotNeeded", message.Plain("the gang was preempted, and has to queue again")
	case facts.NodesUnused:
		return "NotNeeded", message.Plain("the gang did not use its nodes in time")
	case facts.OwnerNeedsNodes:
		return "NotNeeded", message.Plain("the gang would borrow GPUs that another queue needs for its quota")
	case facts.RestTaken:
		return "NotNeeded", message.Plain("the rest of the gang no longer fits")
	case facts.RestIsFreed:
		return "NotNeeded", message.Format("%s, and other pods make room for the rest of the gang", usableText(p))
	case facts.RestNotAdded:
		return "NotNeeded", message.Format("%s has added no node for the rest of the gang", x.Snapshot.Autoscaler.Name)
	case facts.NodesLost:
		return "NodeLost", message.Format("lost %d of %s", len(p.Lost), plan.Count(p.Requested, "instance"))
	case facts.DriverFailed:
		return "NodeFailed",
			message.Format("NVIDIA's driver does not work on a new node of node group %s: %s", p.DriverFailed.Group, p.DriverFailed.DriverError)
	case facts.TimedOut:
		return "ProvisionTimeout", timedOutText(p)
	case facts.NodesDoNotFit:
		return "NodeDidNotFit", message.Format("the purchased nodes are up, but the gang still does not fit: %s", x.NodesText(r))
	}
	return "NodesUsable", usableText(p)
}

// timedOutText says what was wrong with the nodes when their time was up. Later statuses quote it, when the nodes are gone.
func timedOutText(p *scaling.Progress) message.Text {
	nodes := "the node"
	if p.Requested > 1 {
		nodes = fmt.Sprintf("%d of the %d nodes", p.Requested-p.Usable, p.Requested)
	}
	text := message.Format("%s did not become usable within the provision timeout of node group %s", nodes, p.TimedOut)
	if n := p.Unusable; n != nil && n.UnusableReason != "" {
		return message.Format("%s (%s)", text, n.UnusableReason)
	}
	return text
}

// usableText describes the progress of a purchase, as in "2 of 4 nodes are usable".
func usableText(p *scaling.Progress) message.Text {
	switch {
	case p.Requested != 1:
		return partText(plan.FactUsableNodes, "", p.Usable, p.Requested, "nodes are usable")
	case p.Complete():
		return message.Plain("its node is usable")
	}
	return message.Plain("its node is not usable yet")
}

// awaitedText says why a node that has registered is not usable, and until when its gang waits. It is empty if there is
// no such node.
func awaitedText(p *scaling.Progress) message.Text {
	n := p.Unusable
	if n == nil || n.UnusableReason == "" {
		return message.Text{}
	}
	return message.Format("capmgr waits until %s UTC for %s: %s",
		p.AwaitedUntil().UTC().Format(time.TimeOnly), message.Node(n.Name), n.UnusableReason)
}

// addNodeGroups says from which node groups a gang has bought the nodes that it waits for.
func (x *Explainer) addNodeGroups(g *gang.Info, r *facts.Result, s *plan.Status) {
	if r.Progress == nil {
		return
	}
	switch groups := x.groupsOfRequests()[g.ID]; {
	case len(groups) == 1:
		remark(s, "The purchase is from node group %s", groups[0])
	case len(groups) > 1:
		remark(s, "The purchase is from the node groups %s", strings.Join(groups, ", "))
	}
}

// groupsOfRequests returns the node groups in the open CapacityRequests of each gang.
func (x *Explainer) groupsOfRequests() map[snapshot.GangID][]string {
	if x.requestedGroups == nil {
		x.requestedGroups = map[snapshot.GangID][]string{}
		for _, request := range x.Snapshot.CapacityRequests {
			for _, nodes := range request.Nodes {
				if groups := x.requestedGroups[request.Gang]; !slices.Contains(groups, nodes.Group) {
					x.requestedGroups[request.Gang] = append(groups, nodes.Group)
				}
			}
		}
	}
	return x.requestedGroups
}

package explain

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// addRefusal names the shortage behind a wait for a limit. Raising the limit would not end that wait.
func (x *Explainer) addRefusal(g *gang.Info, r *facts.Result, s *plan.Status) {
	if r.Awaited != nil {
		if refusal := x.Snapshot.RefusalOf(r.Awaited.Gang); refusal != nil {
			remark(s, "When %s last had its turn, %s", r.Awaited.Ref().Mention(), x.refusedNodesText(refusal))
		}
		return
	}
	refusal := x.Snapshot.RefusalOf(g.Gang)
	waitsForLimit := r.Limit != nil || (r.Unavailable != nil && r.Unavailable.Limit != nil && r.Unavailable.Failing == nil)
	if refusal == nil || r.Holds || !waitsForLimit || !r.WaitsForCapacity() {
		return
	}
	s.Message = s.Message.Then("When it last had room, %s", x.refusedNodesText(refusal))
	s.Advice = message.Plain("To start sooner, let it use other nodes")
	if refusal.Cause == snapshot.QuotaExceeded {
		s.Advice = message.Plain(raiseQuotaAdvice)
	}
	if next := refusal.NextHold(); x.Snapshot.Now.Before(next) {
		s.NextAction = message.Format("capmgr asks again whenever there is room, and holds room for it from %s", x.clock(next))
	}
}

// refusedNodesText says why a gang has had its turn in vain.
func (x *Explainer) refusedNodesText(r *snapshot.Refusal) message.Text {
	g := cmp.Or(x.Snapshot.NodeGroup(r.Group), &snapshot.NodeGroup{})
	instances := cmp.Or(g.InstanceType, "node group "+r.Group)
	switch {
	case r.VCPUs > 0:
		return message.Format(`the EC2 quota "%s" had no room for its %d vCPUs`, g.Quota.Name, r.VCPUs)
	case r.Cause == snapshot.InsufficientCapacity:
		return message.Format("the cloud had insufficient capacity for %s", instances)
	case r.Cause == "":
		return message.Format("new nodes of node group %s did not work", r.Group)
	}
	return message.Format("the cloud did not launch the nodes of node group %s", r.Group)
}

package explain

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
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
	if x.Snapshot.Now.Before(r.NextHold) {
		s.NextAction = message.Format("capmgr asks again whenever there is room, and gives it another turn at %s", x.clock(r.NextHold))
	}
}

// longPauseSteps is for a gang whose partial launches have become rare. capmgr would not notice for hours that their cause has gone.
func longPauseSteps(o *scaling.Offer) (action, advice message.Text) {
	resubmit := "To try at once, delete and resubmit the workload"
	if o.Backoff.Cause == snapshot.QuotaExceeded {
		resubmit = raiseQuotaAdvice + ". Once that is done, delete and resubmit the workload to try at once"
	}
	pause := "Earlier launches got only some of its nodes, so capmgr does not ask for all of them again before " + clock(o.Until)
	return plainSteps(pause, resubmit)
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

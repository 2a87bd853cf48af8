package explain

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file says what happens next to a gang that waits, when, and what its user can do.

// nextSteps returns what capmgr does about a result, and what the user can do.
func (x *Explainer) nextSteps(g *snapshot.Gang, r *facts.Result) (action, advice message.Text) {
	switch {
	case r.Reason == plan.Paused:
		return x.pausedSteps(r)
	case r.Cause != 0:
		t := causeTexts(r)
		return t.nextAction, t.advice
	case r.OverBudget != nil:
		return overBudgetSteps(r.OverBudget)
	case r.Autoscaler != nil:
		return x.autoscalerSteps(r.Autoscaler)
	case r.MaxGPUs > 0 && x.Market == nil:
		return plainSteps("", "Request fewer GPUs, add nodes, or configure a node group")
	case r.MaxGPUs > 0:
		return plainSteps("", "Request fewer GPUs, add nodes, or raise maxNodes of a node group")
	case r.Terminating:
		return plainSteps("It starts when they have terminated"+x.untilTerminated(r.Limit.Queue), "")
	case g.Topology != nil && r.Reason == plan.TopologyPlacementFailed:
		return plainSteps(topologySteps(r))
	}
	switch r.Reason {
	case plan.ExceedsLimit:
		return action, x.exceedsLimitAdvice(g, r.Limit)
	case plan.WaitingForQuota:
		return x.untilWithinLimit(r), message.Format("An administrator can raise %s", queueSetting(r.Limit))
	case plan.NonPreemptibleOverQuota:
		return action, message.Format("Use a priority class below 100, or ask an administrator to raise %s", queueSetting(r.Limit))
	case plan.WaitingForPreemption:
		return plainSteps("It starts when the capacity is free"+x.untilGivenUp(r.Placed), "")
	case plan.WaitingForNodes:
		if r.Purchase != nil {
			return buyingText(r.Purchase), advice
		}
		return plainSteps(waitingForNodesSteps(r))
	case plan.NoNodeFits:
		return plainSteps(noNodeFitsSteps(r))
	case plan.NoMatchingNodeGroup:
		return plainSteps("", noMatchingGroupAdvice(r.Unavailable))
	case plan.PurchasesDisabled:
		action, _ = plainSteps(noNodeFitsSteps(r))
		return action, x.allowPurchasesAdvice(r.Unavailable.Limit)
	case plan.ScalingLimitReached, plan.BudgetExceeded:
		if l := r.Unavailable.Limit; l.Kind == limits.MaxMonthlyCost {
			return buyAfterResetSteps(l)
		}
		advice = x.raiseAdvice(r.Unavailable.Limit)
		if l := r.Unavailable.Limit; l.Kind == limits.MaxNewNodesPerHour && int64(l.Count+l.OtherNodes) <= l.Allowed {
			return message.Plain("capmgr buys the nodes when the hourly limit allows it"), advice
		}
		return message.Plain("It starts when capacity is free or the limit is raised"), advice
	case plan.CapacityUnavailable:
		return unavailableSteps(r.Unavailable)
	case plan.BackingOff:
		return plainSteps(backOffSteps(r))
	}
	return action, advice
}

func unavailableSteps(u *scaling.Unavailable) (action, advice message.Text) {
	if s := u.Shortage; s != nil {
		return plainSteps("capmgr keeps trying the cheaper nodes, and buys the others at "+clock(s.Until),
			"To start at once, add the node selector node.kubernetes.io/instance-type: "+s.OnSale.Template.InstanceType())
	}
	if !u.Offer.Begins.IsZero() {
		return plainSteps("It starts when the reserved nodes are usable", "")
	}
	if u.Offer.HasLongPause {
		return longPauseSteps(u.Offer)
	}
	return plainSteps("It starts when capacity is free or the node group can launch nodes again", refusalAdvice(u.Offer))
}

// untilWithinLimit says what ends a wait for the limit of a queue. The end of other workloads does not help elastic pods if their own
// gang leaves too little of the limit.
func (x *Explainer) untilWithinLimit(r *facts.Result) message.Text {
	l := r.Limit
	if r.Item != nil && r.Item.Unit != nil && x.useOfLimit(l, r.Item.Gang)+l.Requested > l.Allowed {
		return message.Plain("It starts when the limit is raised, because the workload would exceed it even if no other ran")
	}
	return message.Format("It starts when other workloads of %s end", message.Queue(l.Queue.Name))
}

// plainSteps is for next steps that name no workload, queue or node.
func plainSteps(action, advice string) (message.Text, message.Text) {
	return message.Plain(action), message.Plain(advice)
}

func waitingForNodesSteps(r *facts.Result) (action, advice string) {
	if r.Progress != nil && r.Progress.NotAccepted {
		advice = "Check that Cluster Autoscaler runs and processes ProvisioningRequests. " +
			"The status of the CapacityRequest has the details"
	}
	if r.Progress != nil && r.Progress.Requested == 1 {
		return "It starts when the node is usable", advice
	}
	return "It starts when the nodes are usable", advice
}

func noMatchingGroupAdvice(u *scaling.Unavailable) string {
	if u.Outlasts {
		return "Set the annotation capmgr.io/expected-runtime, or capmgr.io/checkpoint-time if it saves its work"
	}
	if u.Zone != nil {
		return "Configure a node group in the same zone, or remove the annotation capmgr.io/zones"
	}
	if u.Ambiguous[0] != "" {
		return "Select the labels of one node group in the pod template"
	}
	return "Change the pod template, or ask an administrator for a suitable node group"
}

func backOffSteps(r *facts.Result) (action, advice string) {
	switch {
	case r.Unavailable == nil && !r.ETA.IsZero():
		return "It starts when other capacity is free or capmgr tries those nodes again",
			"Check the events of the failed pods, and the kubelet and device plugin of their nodes"
	case r.Unavailable == nil:
		return "capmgr tries again in the next scheduling cycle", ""
	case r.Unavailable.Rejected != nil:
		return "It starts when other capacity is free or capmgr buys such nodes again",
			"Check the events of the failed pods, and the kubelet and device plugin of their nodes"
	case r.Unavailable.Failed.AwaitsCanary:
		return "capmgr tries a single node about once an hour, and buys the others when one works or the node class changes",
			"Check why the nodes of " + failedNodes(r.Unavailable.Failed.FailedPodSet) + " do not become usable"
	case r.Unavailable.Failed.TimedOut:
		return "capmgr does not buy such nodes again before " + clock(r.Unavailable.Failed.Until),
			"Check why the nodes of " + failedNodes(r.Unavailable.Failed.FailedPodSet) + " do not become usable"
	}
	return "capmgr does not buy such nodes again before " + clock(r.Unavailable.Failed.Until),
		"Compare the pod's request with what the nodes offer"
}

// noNodeFitsSteps returns what helps pods that fit no node. More nodes of the same kind help only if the existing ones
// are merely full.
func noNodeFitsSteps(r *facts.Result) (action, advice string) {
	if r.Nodes == nil || len(r.Nodes.Obstacles) == 0 {
		return "", "Add nodes, or configure a node group"
	}
	switch r.Nodes.Obstacles[0].Kind {
	case placement.Mismatch:
		return "", "Change the constraints of the pod, or add nodes that satisfy them"
	case placement.TooSmall:
		return "", "Request less per pod, or add larger nodes"
	case placement.WithoutGPUs:
		return "", "Add nodes with GPUs, or configure a node group"
	case placement.Unusable:
		return "It starts when the nodes can be used again", "Check the nodes with kubectl describe node"
	}
	return "It starts when enough other workloads end", "An administrator can add nodes, or configure a node group"
}

// maxPlaces is how many waiting gangs of a queue are told their place. Without this limit, every start would change the
// statuses of all gangs behind it.
const maxPlaces = 10

// placeOf returns the place of a gang among the waiting gangs of its queue, from 1 on, or maxPlaces+1 for all others.
func (x *Explainer) placeOf(g *gang.Info) int {
	places, known := x.places[g.Queue]
	if !known {
		places = make([]*gang.Info, 0, maxPlaces)
		for waiting := range x.Queues.Of(g.Queue).InTurn().Places(x.waitOf) {
			if places = append(places, waiting); len(places) == maxPlaces {
				break
			}
		}
		x.places[g.Queue] = places
	}
	if k := slices.Index(places, g); k >= 0 {
		return k + 1
	}
	return maxPlaces + 1
}

// waitOf says how a waiting gang counts for the places in its queue.
func (x *Explainer) waitOf(g *gang.Info) plan.Wait {
	o := x.Outcomes[g]
	if o == nil || o.Result.Reason == "" { // A claim that has failed leaves no result.
		o = x.OutcomeOfEqual(g)
	}
	if o == nil {
		return plan.InLine
	}
	return o.Result.Wait()
}

// addStart says what is known about when a gang starts: how many gangs of its queue come first, and which workload has to
// end. The outcome may belong to an equal gang.
func (x *Explainer) addStart(o *facts.Outcome, g *gang.Info, place int, s *plan.Status) {
	protected := o.Result.Protected
	if protected != nil && !protected.LosesMore && !protected.Until.IsZero() { // The usual advice to add nodes does not apply.
		s.NextAction, s.Advice = x.afterProtection(o, g)
		if hasOtherCause(&o.Result) { // The protection is no longer background, because its end is what happens next.
			addNext(s, x.protectedText(protected))
			s.Background = x.resultTexts[o].background
		}
		return
	}
	x.addPlace(o, g, place, s)
	x.addPreemptionPause(g, &o.Result, s)
	if place <= maxPlaces {
		x.addReclaimTimeout(g, protected, s)
	}
}

// addPlace says which place a gang has in its queue, and for the first one what has to end. A gang with a reservation is told of that
// instead, because the gangs before it cannot take its capacity.
func (x *Explainer) addPlace(o *facts.Outcome, g *gang.Info, place int, s *plan.Status) {
	isEstimated := x.addEstimate(o, g, place, s)
	switch {
	case o.Reservation != nil && o.Info == g && o.Result.Reason != plan.WaitingForQuota:
		x.addReservation(o, s)
	case o.StartsAfter != nil && o.Info == g && o.Result.Reason != plan.WaitingForQuota && o.StartsAfter.ExpectedEnd.After(x.Snapshot.Now):
		s.NextAction, s.ETA = message.Format("It fits within the limit when %s", plan.EndOf(o.StartsAfter.Gang)), o.StartsAfter.ExpectedEnd
	case place > 1:
		s.NextAction = x.Phrases.withPlace(o.Queue, place, s.NextAction)
	case isEstimated:
	case o.Result.Reason == plan.WaitingForQuota:
		if g := x.quotaFreedBy(o.Result.Limit); g != nil && g.ExpectedEnd.After(x.Snapshot.Now) {
			s.NextAction, s.ETA = message.Format("It fits within the limit when %s", plan.EndOf(g.Gang)), g.ExpectedEnd
			return
		}
		fallthrough
	default:
		s.NextAction = followedBy(s.NextAction, x.unknownEndText(o))
	}
}

// unknownEndText names the largest user of what a gang lacks, if the end of that user is unknown. It needs no forecast.
func (x *Explainer) unknownEndText(o *facts.Outcome) message.Text {
	var largest *gang.Info
	var where message.Text
	switch r := &o.Result; r.Reason {
	case plan.WaitingForQuota:
		if users := x.largestUsersOf(r.Limit); len(users) > 0 {
			largest = users[0].gang
		}
	case plan.NoNodeFits:
		if nearest := &r.Nodes.Obstacles[0]; nearest.Kind == placement.Full {
			largest, where = x.largestOn(nearest, o.Info), message.Format(" on node %s", message.NodeName(nearest.Nearest))
		}
	}
	if largest == nil || !largest.ExpectedEnd.IsZero() {
		return message.Text{}
	}
	return endText(largest, where)
}

// addEstimate says when a gang starts according to the last forecast, or that this depends on work with an unknown end.
// It returns false if there is no estimate.
func (x *Explainer) addEstimate(o *facts.Outcome, g *gang.Info, place int, s *plan.Status) bool {
	e := x.Snapshot.StartEstimates[g.ID]
	switch {
	case o.Result.Reason == plan.CapacityUnavailable && !o.Result.Unavailable.Offer.Group.OnlyReserved():
		return false // The forecast cannot know when the cloud will have capacity.
	case e.At.After(x.Snapshot.Now):
		s.ETA = e.At
		if place <= maxPlaces && !e.After.IsZero() {
			s.NextAction = startsWhen(e)
		}
		return true
	case e.UnknownEnd != "" && place <= maxPlaces:
		text := x.unknownEndText(o) // The first gang keeps the sentence that it had before the forecast arrived.
		if place > 1 || text.IsZero() {
			text = plan.UnknownEndOf(snapshot.Mention(e.UnknownEnd), message.Text{})
		}
		if place > 1 { // It waits for the gangs before it.
			addBackground(s, text)
		} else {
			s.NextAction = followedBy(s.NextAction, text)
		}
		return true
	}
	return false
}

// estimatedStart returns when the last forecast expects a gang to start. If there is no such estimate, it returns otherwise.
func (x *Explainer) estimatedStart(g *gang.Info, otherwise time.Time) time.Time {
	if e := x.Snapshot.StartEstimates[g.ID]; e.At.After(x.Snapshot.Now) {
		return e.At
	}
	return otherwise
}

// largestOn returns the gang that uses most of the missing resource on the node that comes nearest to fitting. It returns
// nil if no other gang uses any.
func (x *Explainer) largestOn(full *placement.Obstacle, except *gang.Info) (largest *gang.Info) {
	n, used, most, resource := x.Snapshot.Node(full.Nearest), map[snapshot.GangID]int64{}, int64(0), full.Resource
	if n == nil || resource == snapshot.NumDimensions {
		return nil
	}
	for _, p := range n.Pods {
		g := x.Gangs[p.Gang]
		if g == nil || g == except || p.Terminating || x.Victims.IsEvicted(p) {
			continue
		}
		used[g.ID] += resource.Of(p.Request)
		if used[g.ID] > most {
			largest, most = g, used[g.ID]
		}
	}
	return largest
}

// addNext puts a sentence in front of what happens next.
func addNext(s *plan.Status, sentence message.Text) {
	s.NextAction = message.Sentences(sentence, s.NextAction)
}

// quotaFreedBy returns the running gang after whose end enough of a limit is free. It returns nil if that is not known.
func (x *Explainer) quotaFreedBy(l *queue.Exceeded) *gang.Info {
	excess := l.Used + l.Requested - l.Allowed
	for _, g := range x.EndingGangs() {
		if q := x.Queues.ByName[g.Queue]; q == nil || !q.IsBelow(l.Queue) || (l.Quota && !g.NonPreemptible) {
			continue
		}
		excess -= l.Of(g.Running)
		if excess <= 0 {
			return g
		}
	}
	return nil
}

// addReservation says that capacity is reserved for a gang.
func (x *Explainer) addReservation(o *facts.Outcome, s *plan.Status) {
	r, nodes := o.Reservation, nodesText(o.Reservation.Nodes)
	if r.Start.IsZero() {
		addTimed(s, message.Format(
			"It has waited for more than %s, so free capacity on %s is reserved for it until it fits, or until %s",
			x.Queues.ByName[o.Queue].ReserveAfter, nodes, x.clock(r.Until)))
		return
	}
	if !r.Until.IsZero() {
		s.ETA, s.NextAction = time.Time{}, message.Format("It starts when %s ends, which is overdue. Capacity on %s stays reserved until %s",
			o.StartsAfter.Ref().Mention(), nodes, x.clock(r.Until))
		return
	}
	if s.ETA.IsZero() || r.Start.Before(s.ETA) {
		s.NextAction = message.Format("Capacity on %s is reserved for it. It starts when %s", nodes, plan.EndOf(o.StartsAfter.Gang))
		s.ETA = r.Start
	} else {
		remark(s, "Capacity on %s is reserved for it", nodes)
	}
}

// nodesText names a few nodes. It counts them if there are more, or if the reader may not see one of them.
func nodesText(names []string) message.Text {
	count := message.Plain(plan.Count(len(names), "node"))
	switch len(names) {
	case 1:
		return message.Format("node %s", message.NodeName(names[0])).Or(count)
	case 2:
		return message.Format("nodes %s and %s", message.NodeName(names[0]), message.NodeName(names[1])).Or(count)
	}
	return count
}

func startsWhen(e snapshot.StartEstimate) message.Text {
	return message.Format("It starts when %s", e.After)
}

package explain

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// unavailableCause says why no nodes are bought. What keeps the other node groups from helping is background.
func (x *Explainer) unavailableCause(r *facts.Result) (c cause) {
	switch u := r.Unavailable; {
	case u.Limit != nil:
		return x.scalingLimitCause(r)
	case u.Shortage != nil:
		c.text = message.Format("node group %s is sold out, and node group %s would cost %.1f times as much for as long as the workload runs",
			u.Offer.Group.Name, u.Shortage.OnSale.Group.Name, float64(u.Shortage.Price)/float64(u.Shortage.Usual))
		if needed := vcpusText(x.refusals(r, nil)); !needed.IsZero() {
			c.text = message.Sentences(c.text.Then("Other nodes have exceeded the quota of the cloud account"), needed)
		}
	case u.Offer != nil:
		c = refusalsCause(u, x.refusals(r, nil))
		if c.text.IsZero() {
			c = cause{text: refusalsText(x.refusals(r, nil))}
		}
		c.background = message.Sentences(unplacedText(r), c.background)
	case u.Rejected != nil || u.Failed != nil:
		c.text = x.failedNodesText(r)
	case u.Zone != nil:
		c.text = message.Plain("its GPU pods must share a zone").
			Then("Node group %s would fit, but is in zone %s", u.Zone.Group.Name, u.Zone.Group.Zone)
	case u.Ambiguous[0] != "":
		c.text = message.Format("its pods fit the node groups %s and %s, "+
			"and the autoscalers of both could add nodes for them", u.Ambiguous[0], u.Ambiguous[1])
	default:
		c.text = x.noGroupFitsText(r)
	}
	return c
}

// scalingLimitCause names the limit on purchases. That limit may matter only because a cheaper node group provides no nodes, which
// is then a part of the cause.
func (x *Explainer) scalingLimitCause(r *facts.Result) cause {
	u, c := r.Unavailable, x.exceededLimitCause(r)
	var others cause
	switch {
	case u.NodesFail():
		c.text = followedBy(c.text, x.failedNodesText(r))
	case u.Limit.Kind == limits.MaxNodesOfGroup || u.Limit.Kind == limits.MaxNodesOfQueue:
		others = refusalsCause(u, x.refusals(r, u.Limit.Group))
	case u.Limit.Kind == limits.NotConfigured && r.Nodes != nil: // The existing nodes are all that the queue can use.
		return cause{text: followedBy(x.NodesText(r), c.text)}
	case u.Offer != nil:
		isAvailable := func(f scaling.Refusal) bool { return f.Offer.Unavailable == scaling.Available }
		others = refusalsCause(u, slices.DeleteFunc(x.refusals(r, u.Limit.Group), isAvailable))
	}
	return cause{followedBy(c.text, others.text), message.Sentences(c.background, unplacedText(r), others.background)}
}

// refusalsCause gives one reason why node groups that would suit the pods provide no nodes now, preferably for the offer that the advice is
// about. Other zones and groups are background.
func refusalsCause(u *scaling.Unavailable, all []scaling.Refusal) cause {
	isRefused := func(r scaling.Refusal) bool { return suits(&r) && r.Offer.Unavailable != scaling.Available }
	k := slices.IndexFunc(all, func(r scaling.Refusal) bool { return isRefused(r) && r.Offer == u.Offer })
	if k < 0 {
		k = slices.IndexFunc(all, isRefused)
	}
	if k < 0 {
		return cause{background: refusalsText(all).Capitalized()}
	}
	var same, others []scaling.Refusal
	reason := refusalText(&all[k])
	for _, r := range all {
		if isRefused(r) && refusalText(&r).Equal(reason) {
			same = append(same, r)
		} else {
			others = append(others, r)
		}
	}
	return cause{message.Sentences(refusalsText(same), vcpusText(all)), refusalsText(others).Capitalized()}
}

func suits(r *scaling.Refusal) bool {
	return r.Resource == snapshot.NumDimensions && r.Mismatch == "" && !r.Outlasts
}

// unplacedText says how many pods fit without new nodes, and for which pods the nodes are missing.
func unplacedText(r *facts.Result) message.Text {
	u, fit := r.Unavailable, fitText(r)
	if r.Item != nil && r.Item.Gang.SingleZone && snapshot.OneZone.Covers(u.Pod) { // That is why other zones do not help.
		fit = followedBy(fit, message.Plain("its GPU pods must share a zone"))
	}
	if !fit.IsZero() && r.Nodes != nil && r.Nodes.Pod.Group != u.Pod.Group { // The rest of the status is about other pods.
		one, several := nounOf(r.Item.Gang.Gang, u.Pod.Group)
		if countOf(r.Item.Pods, u.Pod.Group) > 1 {
			one = several
		}
		fit = fit.Then("capmgr cannot buy nodes for the %s", one)
	}
	return fit.Capitalized()
}

// failedNodesText says how earlier nodes have failed such pods.
func (x *Explainer) failedNodesText(r *facts.Result) message.Text {
	switch u := r.Unavailable; {
	case u.Rejected != nil:
		return message.Format("the kubelets of node group %s rejected similar pods (%s)",
			u.Rejected.Group.Name, u.Rejected.Group.RejectionOf(u.Pod.Class).Reason)
	case u.Failed.TimedOut:
		return failedPurchaseText(u.Failed.FailedPodSet)
	case r.Nodes == nil:
		return message.Plain("it did not fit the nodes that were last bought for it")
	default:
		return message.Format("it did not fit the nodes that were last bought for it: %s", x.NodesText(r))
	}
}

// failedPurchaseText says why the nodes that were last bought for such pods did not become usable. These nodes are gone, so
// only their CapacityRequest still knows.
func failedPurchaseText(f snapshot.FailedPodSet) message.Text {
	text := message.Format("purchased nodes of %s did not become usable", failedNodes(f))
	if f.Said.Text == "" {
		return text
	}
	return quotation(f.Said, "the last purchase failed, because %s", text)
}

// failedNodes names the node group of a failure, and its zone unless there were several.
func failedNodes(f snapshot.FailedPodSet) string {
	if f.Zone == "" {
		return "node group " + f.Group
	}
	return "node group " + f.Group + " in " + f.Zone
}

// addFailedZone says why a gang that waits for nodes gets them later than expected, and in another zone.
func (x *Explainer) addFailedZone(g *snapshot.Gang, s *plan.Status) {
	for _, group := range x.Snapshot.NodeGroups {
		for _, f := range group.FailedPodSets {
			if f.PodSetHash == g.PodSetHash && f.Last.After(g.Created) && !group.FailedZones[f.Zone].IsZero() {
				remark(s, "Earlier nodes in %s did not become usable", f.Zone)
				return
			}
		}
	}
}

// quotation puts the message of a CapacityRequest into a format, for the namespace of that request and for operators. All
// other readers get the alternative.
func quotation(q snapshot.Quotation, format string, otherwise message.Text) message.Text {
	text := message.Format(format, q.Text)
	return message.Private(q.Namespace, text).Or(message.ForOperators(text).Or(otherwise))
}

// noGroupFitsText says why the nodes of no node group fit.
func (x *Explainer) noGroupFitsText(r *facts.Result) message.Text {
	if r.Item != nil && x.Market != nil {
		if offers, isListed := x.Market.OffersOf(x.Queues.Path(r.Item.Gang.Queue)); isListed && len(offers) == 0 {
			return message.Plain("scaling.nodeGroups of its queue and its ancestors leave no node group to buy from")
		}
	}
	one, refusals := "pod", x.refusals(r, nil)
	if r.Item != nil {
		one, _ = nounOf(r.Item.Gang.Gang, r.Unavailable.Pod.Group)
	}
	pod := message.Plain(one)
	if len(refusals) == 0 ||
		slices.ContainsFunc(refusals, func(f scaling.Refusal) bool { return f.Resource != snapshot.NumDimensions }) {
		request := r.Unavailable.Pod.Request
		d := request.Dominant()
		pod = plan.Fact{Kind: plan.FactPodRequest, Resource: d, Amount: d.Of(request)}.In(message.Format("%s (%s)", one, request))
	}
	return followedBy(message.Format("a %s fits no node group of its queue", pod), refusalsText(refusals))
}

// refusals returns why each node group provides no nodes for the pods that do not fit. It skips the group except, which may be nil.
func (x *Explainer) refusals(r *facts.Result, except *snapshot.NodeGroup) []scaling.Refusal {
	if r.Item == nil || x.Outcomes[r.Item.Gang] == nil || x.Outcomes[r.Item.Gang].Purchase == nil {
		if u := r.Unavailable; u.Offer != nil && (except == nil || u.Offer.Group.Name != except.Name) {
			return []scaling.Refusal{{Offer: u.Offer, Resource: snapshot.NumDimensions}}
		}
		return nil
	}
	pods := slices.DeleteFunc(slices.Clone(r.Item.Pods[r.Fit:]), func(p *snapshot.Pod) bool {
		return p.Class != r.Unavailable.Pod.Class
	})
	if len(pods) == 0 {
		pods = []*snapshot.Pod{r.Unavailable.Pod}
	}
	return x.Outcomes[r.Item.Gang].Purchase.Refusals(pods, except)
}

// maxRefusals limits how many different reasons a status gives for the node groups that cannot help.
const maxRefusals = 3

// maxRefusingGroups limits how many node groups a status names for one reason.
const maxRefusingGroups = 5

// largestSizes returns one reason for all node groups that are too small in a resource, because only the largest has a useful number. The
// text is empty for a resource in which they do not differ.
func largestSizes(all []scaling.Refusal) (texts [snapshot.NumDimensions]message.Text) {
	var sizes [snapshot.NumDimensions][]int64
	for k := range all {
		if r := &all[k]; isTooSmall(r) {
			sizes[r.Resource] = append(sizes[r.Resource], r.Resource.Of(r.Offer.Template.Free()))
		}
	}
	for d := range snapshot.NumDimensions {
		if len(sizes[d]) > 0 && slices.Min(sizes[d]) < slices.Max(sizes[d]) {
			texts[d] = message.Format("the largest node has only %s", d.Format(slices.Max(sizes[d])))
		}
	}
	return texts
}

func isTooSmall(r *scaling.Refusal) bool {
	return r.Resource != snapshot.NumDimensions && r.Resource.Of(r.Offer.Template.Free()) > 0
}

// refusalsText lists the reasons of node groups, the most common reason first. Each one is a sentence, such as
// "node groups g5 (1 GPU), g6 (4 GPUs) cannot help: taint a is not tolerated".
func refusalsText(refusals []scaling.Refusal) message.Text {
	type reason struct {
		text   message.Text
		groups []*scaling.Refusal
		// isOfCloud is true if the groups would suit the pods, but the cloud has refused them.
		isOfCloud bool
	}
	type mention struct {
		reason int
		group  string
	}
	var reasons []reason
	named := map[mention]bool{}
	largest := largestSizes(refusals)
	for at := range refusals {
		r := &refusals[at]
		text := refusalText(r)
		if isTooSmall(r) && !largest[r.Resource].IsZero() {
			text = largest[r.Resource]
		}
		k := slices.IndexFunc(reasons, func(known reason) bool { return known.text.Equal(text) })
		if k < 0 {
			k, reasons = len(reasons), append(reasons, reason{text: text, isOfCloud: suits(r) && r.Offer.Unavailable == scaling.BackingOff})
		}
		if key := (mention{k, r.Offer.Group.Name}); !named[key] { // A group has an offer for each zone.
			reasons[k].groups, named[key] = append(reasons[k].groups, r), true
		}
	}
	slices.SortStableFunc(reasons, func(a, b reason) int { return cmp.Compare(len(b.groups), len(a.groups)) })
	// The many groups of a NodePool that never suited the pods must not crowd out the cloud's answer.
	if k := slices.IndexFunc(reasons, func(r reason) bool { return r.isOfCloud }); k >= maxRefusals {
		reasons = slices.Concat(reasons[k:k+1], reasons[:k], reasons[k+1:])
	}
	var text message.Text
	for _, r := range reasons[:min(len(reasons), maxRefusals)] {
		text = followedBy(text, message.Format("%s cannot help: %s", refusingGroupsText(r.groups), r.text))
	}
	if len(reasons) > maxRefusals {
		text = text.Then("The other node groups cannot help either")
	}
	return text
}

// refusingGroupsText names the first of some node groups, with their GPUs unless those are the reason, and counts the rest.
func refusingGroupsText(all []*scaling.Refusal) message.Text {
	var names []message.Text
	for _, r := range all[:min(len(all), maxRefusingGroups)] {
		name := message.Plain(r.Offer.Group.Name)
		if t := r.Offer.Template; t != nil && t.Allocatable.MilliGPU > 0 && r.Resource != snapshot.GPU {
			name = message.Format("%s (%s)", name, amountText(plan.FactGPUsOfGroup, r.Offer.Group.Name, snapshot.GPU, t.Allocatable.MilliGPU))
		}
		names = append(names, name)
	}
	switch list := message.Join(", ", names...); {
	case len(all) == 1:
		return message.Format("node group %s", list)
	case len(all) > maxRefusingGroups:
		return message.Format("node groups %s and %d more", list, len(all)-maxRefusingGroups)
	default:
		return message.Format("node groups %s", list)
	}
}

// vcpusText says how much of the account's quota the pods need at least. It is empty unless that quota has refused their nodes.
func vcpusText(refusals []scaling.Refusal) message.Text {
	refusals = slices.DeleteFunc(slices.Clone(refusals), func(r scaling.Refusal) bool { return r.VCPUs == 0 })
	if len(refusals) == 0 {
		return message.Text{}
	}
	least := slices.MinFunc(refusals, func(a, b scaling.Refusal) int { return cmp.Compare(a.VCPUs, b.VCPUs) })
	return message.Format(`The new nodes need %d vCPUs of the EC2 quota "%s"`, least.VCPUs, least.Offer.Group.Quota.Name)
}

func refusalText(r *scaling.Refusal) message.Text {
	switch {
	case r.Resource == snapshot.GPU && r.Offer.Template.Allocatable.MilliGPU == 0:
		return message.Plain("the nodes have no GPUs")
	case r.Resource != snapshot.NumDimensions:
		return message.Format("each node has only %s", r.Resource.Format(r.Resource.Of(r.Offer.Template.Free())))
	case r.Mismatch != "":
		return message.Plain(groupMismatchText(r.Offer.Group, r.Mismatch))
	case r.Outlasts:
		return message.Plain(outlastsText(r.Offer.Template.DrainAt))
	case r.Offer.Unavailable != scaling.Available:
		if said := r.Offer.Backoff.Said; r.Offer.Unavailable == scaling.BackingOff && said.Text != "" {
			return message.Format("%s%s", Unavailability(r.Offer), quotation(said, " (%s)", message.Text{}))
		}
		return message.Plain(Unavailability(r.Offer))
	case r.WastesGPUs:
		return message.Plain("GPU nodes are not bought for pods without GPUs")
	case r.Limit.Kind == limits.MaxNodesOfGroup, r.Limit.Kind == limits.MaxNodesOfQueue:
		return tooFewNodesText(r.Limit)
	case r.Limit.Kind == limits.NotConfigured:
		return message.Plain("the queue is not configured to buy nodes")
	case r.Limit.Kind == limits.MaxMonthlyCost:
		return message.Plain("the monthly budget is spent")
	case r.Limit.Kind == limits.MaxHourlyCost:
		return message.Format("at %s/h per node, the purchase would exceed %s", r.Limit.Group.Price, Setting(r.Limit))
	}
	return message.Format("the purchase would exceed %s", Setting(r.Limit))
}

// tooFewNodesText says why a limit on the number of nodes in a group does not allow a purchase.
func tooFewNodesText(l *limits.Exceeded) message.Text {
	limit := "the limit"
	if l.Kind == limits.MaxNodesOfQueue {
		limit = "the queue's limit"
	}
	switch {
	case l.Used == 0:
		return message.Format("the pods need %s, but %s is %d", plan.Count(l.Count, "node"), limit, l.Allowed)
	case l.Used >= l.Allowed:
		return message.Format("%s of %s is reached", limit, plan.Count(int(l.Allowed), "node"))
	}
	return message.Format("the pods need %s, but %s of %d leaves room for only %d",
		plan.Count(l.Count, "more node"), limit, l.Allowed, l.Allowed-l.Used)
}

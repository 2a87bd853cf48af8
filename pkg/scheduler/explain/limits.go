package explain

import (
	"fmt"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// QueueSetting returns the field of a Queue that has a limit or quota.
func QueueSetting(l plan.QueueLimit) message.Text {
	if l.GPUModel != "" {
		return message.Format("the %s for %s in the annotation capmgr.io/gpu-models of %s", l.Field(), l.GPUModel, message.Queue(l.Queue))
	}
	return message.Format("spec.resources.%s.%s of %s", l.Resource, l.Field(), message.Queue(l.Queue))
}

func queueSetting(l *queue.Exceeded) message.Text {
	return QueueSetting(plan.QueueLimit{Queue: l.Queue.Name, Resource: l.Resource, IsQuota: l.Quota, GPUModel: l.Model})
}

// exceedsLimitAdvice names the limit that a gang exceeds, and the limits on purchases that would stop it next.
func (x *Explainer) exceedsLimitAdvice(g *snapshot.Gang, l *queue.Exceeded) message.Text {
	var next []message.Text
	request := l.Resource.Only(snapshot.Resources{MilliGPU: l.Requested, MilliCPU: l.Requested, Memory: l.Requested})
	for settings := range limits.SettingsOf(x.Snapshot, x.Queues.Path(g.Queue)) {
		for _, kind := range settings.TooLowFor(request) {
			next = append(next, settingIn(settings.Source, settings.Queue, kind.Field()))
		}
	}
	advice := message.Format("Request less, or ask an administrator to raise %s", queueSetting(l))
	if len(next) > 0 {
		return advice.Then("To buy nodes for it, they also have to raise %s", message.Join(" and ", next...))
	}
	return advice
}

// allowPurchasesAdvice says how to let a queue buy nodes.
func (x *Explainer) allowPurchasesAdvice(l *limits.Exceeded) message.Text {
	annotation := message.Format("the annotation capmgr.io/scaling of %s", message.Queue(l.Queue))
	if l.Source == limits.InAnnotation {
		return message.Format("Correct %s: %s", annotation, x.Snapshot.Queue(l.Queue).Scaling.Invalid)
	}
	if l.Source == limits.InBudgetAnnotation {
		return message.Format("Correct %s: %s", Setting(l), x.Snapshot.Queue(l.Queue).MonthlyBudget.Invalid)
	}
	return message.Format("To let it buy nodes, set %s, or give the queue scaling limits in the configuration", annotation)
}

// limitText says which limit of a queue is in the way. alone is true if the gang exceeds it without any other work.
func limitText(l *queue.Exceeded, alone bool) message.Text {
	amount, used := l.Resource.FormatAmount(l.Used), message.Text{}
	if l.Resource == snapshot.CPU { // The limit may be printed in thousandths, so a bare number would be ambiguous.
		amount = l.Format(l.Used)
	}
	switch {
	case alone:
	case l.Quota:
		used = limitFact(l, plan.FactUseOfQuota, l.Queue.Name, l.Used, ", and already use "+amount)
	default:
		used = limitFact(l, plan.FactUseOfLimit, l.Queue.Name, l.Used, " and already uses "+amount)
	}
	return message.Format("it needs %s, but %s%s", limitedAmount(l, plan.FactGangRequest, "", l.Requested), queueAllowanceText(l), used)
}

// limitedAmount prints an amount of what a limit of a queue restricts.
func limitedAmount(l *queue.Exceeded, kind plan.FactKind, of string, amount int64) message.Text {
	return limitFact(l, kind, of, amount, l.Format(amount))
}

// limitFact marks a text as a fact about a limit. Facts are about totals, so the text for a GPU model stays plain.
func limitFact(l *queue.Exceeded, kind plan.FactKind, of string, amount int64, text string) message.Text {
	if l.Model != "" {
		return message.Plain(text)
	}
	return plan.Fact{Kind: kind, Of: of, Resource: l.Resource, Amount: amount}.In(message.Plain(text))
}

// queueAllowanceText says how much the limit or the quota of a queue allows.
func queueAllowanceText(l *queue.Exceeded) message.Text {
	whose := message.Queue(l.Queue.Name)
	if l.Quota {
		allowed := limitedAmount(l, plan.FactQuota, l.Queue.Name, l.Allowed)
		return message.Format("non-preemptible workloads may use at most the quota of %s, which is %s", whose, allowed)
	}
	return message.Format("%s is limited to %s", whose, limitedAmount(l, plan.FactLimit, l.Queue.Name, l.Allowed))
}

// exceededLimitCause describes the limit that keeps nodes from being bought. Finding its users reads all nodes, which is worth the
// time for a waiting gang, but not for spare capacity.
func (x *Explainer) exceededLimitCause(r *facts.Result) cause {
	l := r.Unavailable.Limit
	if r.Item == nil {
		return cause{text: purchaseLimitText(l)}
	}
	c, isKnown := x.limitTexts[*l]
	if !isKnown { // In a full cluster, the first gangs of all queues wait for the same limit.
		c = cause{purchaseLimitText(l), x.purchaseUsersText(l)}
		x.limitTexts[*l] = c
	}
	if l.Queue != "" && r.Unavailable.WaitsForRoom() && x.isSurge(r.Item.Gang) {
		c.text = c.text.Then("The rolling update waits for itself, unless maxSurge: 0 and maxUnavailable: 1 let it stop an old replica first")
	}
	return c
}

// isSurge reports whether a gang is a replica of a Deployment of which an earlier version still runs.
func (x *Explainer) isSurge(g *gang.Info) bool {
	return g.RootOwner.Kind == "Deployment" && slices.ContainsFunc(x.Ordered, func(old *gang.Info) bool {
		return old.RootOwner.UID == g.RootOwner.UID && len(old.Running) > 0 && !old.Created.After(g.Created) && old.Revision() != g.Revision()
	})
}

// raiseAdvice says which setting would have to be raised. Many gangs usually get the same advice.
func (x *Explainer) raiseAdvice(l *limits.Exceeded) message.Text {
	text, isKnown := x.raiseTexts[*l]
	if !isKnown {
		text = message.Format("An administrator can raise %s", Setting(l))
		x.raiseTexts[*l] = text
	}
	return text
}

// purchaseLimitText says how many nodes are needed, and which limit on purchases is in the way.
func purchaseLimitText(l *limits.Exceeded) message.Text {
	more, used := moreNodesText(l), ""
	switch {
	case l.Kind == limits.NotConfigured:
		return message.Format("%s is not configured to buy nodes", payer(l.Queue))
	case l.Kind == limits.MaxGPUsOfQueue && l.Allowed == 0:
		return message.Format("no GPUs may be purchased for %s", payer(l.Queue))
	case l.Kind == limits.MaxMonthlyCost:
		return message.Format("it needs %s, but %s", more, spentText(l))
	case l.Kind == limits.MaxHourlyCost:
		more += fmt.Sprintf(" at %s/h per node", l.Group.Price)
	}
	switch {
	case l.Used == 0:
	case l.Kind == limits.MaxHourlyCost:
		used = fmt.Sprintf(" and already spends %s/h", snapshot.Dollars(l.Used))
	case l.Kind.Unit() == limits.GPUs:
		used = " and already uses " + snapshot.FormatMilli(l.Used)
	case l.Kind == limits.MaxNewNodesPerHour:
		used = fmt.Sprintf(" and has already bought %d", l.Used)
	case l.Kind.Unit() == limits.Nodes:
		used = fmt.Sprintf(" and already has %d", l.Used)
	default:
		used = " and already uses " + l.Kind.Unit().Format(l.Used)
	}
	text := message.Format("it needs %s%s, but %s%s", more, otherNodesText(l), allowanceText(l), used)
	return withLimitFacts(l, text)
}

// otherNodesText counts the nodes that the gang also needs from other node groups. It is empty if they make no difference.
func otherNodesText(l *limits.Exceeded) string {
	nodes, unit := ", as well as "+plan.Count(l.OtherNodes, "other node"), l.Kind.Unit()
	switch {
	case l.OtherNodes == 0:
		return ""
	case unit == limits.Nodes, unit == limits.NodesPerHour:
		return nodes
	case unit == limits.DollarsPerHour:
		return fmt.Sprintf("%s for %s in total", nodes, unit.Format(l.OfOthers))
	}
	return fmt.Sprintf("%s with %s in total", nodes, unit.Format(l.OfOthers))
}

// allowanceText says how much a limit on purchases allows.
func allowanceText(l *limits.Exceeded) message.Text {
	whose, nodes := payer(l.Queue), plan.Count(int(l.Allowed), "node")
	switch l.Kind {
	case limits.MaxNodesOfGroup:
		if l.ProviderLimit != "" { // Nobody has written this number of nodes anywhere.
			return message.Format("node group %s may have at most %s under %s", l.Group.Name, nodes, l.ProviderLimit)
		}
		return message.Format("node group %s may have at most %s", l.Group.Name, nodes)
	case limits.MaxNodesOfQueue:
		return message.Format("%s may have at most %s of %s", whose, nodes, l.Group.Name)
	case limits.MaxNewNodesPerHour:
		return message.Format("%s may buy at most %s per hour", whose, nodes)
	case limits.MaxHourlyCost:
		return message.Format("%s may spend at most %s/h", whose, snapshot.Dollars(l.Allowed))
	case limits.MaxMonthlyCost:
		return spentText(l)
	case limits.MaxGPUsOfQueue:
		return message.Format("%s may use at most %s of purchased nodes", whose, snapshot.GPU.Format(l.Allowed))
	case limits.MaxNodesOfCluster:
		return message.Format("%s may have at most %s", whose, plan.Count(int(l.Allowed), "purchased node"))
	}
	return message.Format("%s allows at most %s", Setting(l), l.Kind.Unit().Format(l.Allowed))
}

// moreNodesText counts the nodes that are needed, as in "2 more nodes with 4 GPUs each".
func moreNodesText(l *limits.Exceeded) string {
	nodes := plan.Count(l.Count, "more node")
	switch t := l.Group.Template; {
	case t == nil || t.Allocatable.MilliGPU == 0:
		return nodes
	case l.Count == 1:
		return nodes + " with " + snapshot.GPU.Format(t.Allocatable.MilliGPU)
	default:
		return nodes + " with " + snapshot.GPU.Format(t.Allocatable.MilliGPU) + " each"
	}
}

// AboveLimit is for the status of a queue that uses more than its limit, because the limit was lowered or pods were resized in place.
func AboveLimit(q *queue.Queue, d snapshot.Dimension) string {
	return fmt.Sprintf("it uses %s of at most %s. Running workloads continue, and new ones wait",
		d.Format(d.Of(q.Allocated())), d.Format(q.Limit.Of(d)))
}

// takeoverText says why pods wait beside free capacity. It is empty if there is none.
func takeoverText(r *facts.Result) message.Text {
	if r.Nodes.WithheldNodes() == 0 {
		return message.Text{}
	}
	if r.Reason != plan.PurchasesDisabled {
		return message.Plain("The scaling settings of its queue also keep it off the free capacity of existing nodes")
	}
	return message.Plain("Starting on an empty node counts like buying it, because the GPU quota of its queue does not cover these pods")
}

// exceedsAlone reports whether no node group would provide the missing nodes even if all other workloads ended.
func (x *Explainer) exceedsAlone(r *facts.Result) bool {
	u := r.Unavailable
	if u == nil || u.Limit == nil || u.Failing != nil || r.Item == nil || x.Market == nil {
		return false
	}
	isFinal := func(l *limits.Exceeded) bool {
		return (l.OtherNodes > 0 && l.IsExceededAlone()) || x.Market.Limits.NeverAllow(r.Item.Gang.Queue, l.Group, l.Count)
	}
	mayHelpLater := func(other scaling.Refusal) bool {
		if other.Limit != nil {
			return !isFinal(other.Limit)
		}
		suits := other.Resource == snapshot.NumDimensions && other.Mismatch == "" && !other.WastesGPUs
		return suits && !x.Market.Limits.NeverAllow(r.Item.Gang.Queue, other.Offer.Group, 1)
	}
	return isFinal(u.Limit) && !slices.ContainsFunc(x.refusals(r, u.Limit.Group), mayHelpLater)
}

// reservedLimitTexts says for whom a gang has to leave room within a limit.
func reservedLimitTexts(r *facts.Result) resultTexts {
	if r.Awaited == nil {
		return resultTexts{
			message:    message.Plain("the room that it needs is reserved for the replacement of a pod that has just stopped"),
			nextAction: message.Plain("It gets that room if no replacement is created"),
		}
	}
	if r.Awaited.Place.IsHeld {
		return resultTexts{
			message:    message.Format("the room that it needs is reserved for %s, which has lost pods", r.Awaited.Ref().Mention()),
			nextAction: message.Plain("It gets that room if those pods cannot be replaced within 30 minutes"),
		}
	}
	return resultTexts{
		message:    message.Format("what is left of its queue's limit is reserved for %s, which is ahead of it", r.Awaited.Ref().Mention()),
		nextAction: message.Plain("It starts after that workload, or when the room is no longer held for it"),
		advice:     message.Plain("To start sooner, give it a higher priority than that workload"),
	}
}

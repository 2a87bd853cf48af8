package explain

import (
	"fmt"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// queueSetting returns the field of a Queue that has a limit or quota.
func queueSetting(l *queue.Exceeded) message.Text {
	field := "limit"
	if l.Quota {
		field = "quota"
	}
	return message.Format("spec.resources.%s.%s of %s", l.Resource, field, message.Queue(l.Queue.Name))
}

// exceedsLimitAdvice names the limit that a gang exceeds, and the limits on purchases that would stop it next.
func (x *Explainer) exceedsLimitAdvice(g *snapshot.Gang, l *queue.Exceeded) message.Text {
	var next []message.Text
	for limits := range scaling.AllLimitsOf(x.Snapshot, x.Queues.ByName[g.Queue].Path) {
		if l.Resource == snapshot.GPU && limits.MaxGPUs != nil && *limits.MaxGPUs*1000 < l.Requested {
			next = append(next, settingIn(limits.Source, limits.Queue, "maxGPUs"))
		}
	}
	advice := message.Format("Request less, or ask an administrator to raise %s", queueSetting(l))
	if len(next) > 0 {
		return advice.And("to buy its nodes, also %s", message.Join(" and ", next...))
	}
	return advice
}

// allowPurchasesAdvice says how nodes are bought for a queue for which none are.
func (x *Explainer) allowPurchasesAdvice(l *scaling.ExceededLimit) message.Text {
	annotation := message.Format("the annotation capmgr.io/scaling of %s", message.Queue(l.Queue))
	if l.Source == scaling.InAnnotation {
		return message.Format("Correct %s: %s", annotation, x.Snapshot.Queue(l.Queue).Scaling.Invalid)
	}
	if l.Source == scaling.InBudgetAnnotation {
		return message.Format("Correct %s: %s", Setting(l), x.Snapshot.Queue(l.Queue).MonthlyBudget.Invalid)
	}
	return message.Format("To have nodes bought, set %s, or its scaling in the configuration", annotation)
}

// limitText says which limit of a queue is in the way. alone is true if the gang exceeds it without any other work.
func limitText(l *queue.Exceeded, alone bool) message.Text {
	d, whose := l.Resource, message.Queue(l.Queue.Name)
	needs := message.Plain("needs " + d.Format(l.Requested))
	switch {
	case alone && l.Quota:
		return needs.And("non-preemptible work may use at most the quota of %s, %s", whose, d.Format(l.Allowed))
	case alone:
		return needs.And("%s is limited to %s", whose, d.Format(l.Allowed))
	case l.Quota:
		return needs.And("non-preemptible work uses %s of the quota of %s", d.FormatOf(l.Used, l.Allowed), whose)
	}
	return needs.And("%s uses %s", whose, d.FormatOf(l.Used, l.Allowed))
}

// exceededLimitText describes the limit that keeps nodes from being bought. Finding its users reads all nodes, which is worth the
// time for a waiting gang, but not for spare capacity.
func (x *Explainer) exceededLimitText(r *facts.Result) message.Text {
	l := r.Unavailable.Limit
	if r.Item == nil {
		return purchaseLimitText(l, message.Text{})
	}
	return purchaseLimitText(l, x.purchaseUsersText(l))
}

// purchaseLimitText says which limit on purchases is in the way, who uses it, and how many nodes are needed.
func purchaseLimitText(l *scaling.ExceededLimit, users message.Text) message.Text {
	whose, more := message.Plain("the cluster"), moreNodesText(l)
	if l.Queue != "" {
		whose = message.Queue(l.Queue)
	}
	var use message.Text
	switch l.Kind {
	case scaling.MaxNodesOfGroup:
		use = message.Format("node group %s has %d of at most %s", l.Group.Name, l.Used, plan.Count(int(l.Allowed), "node"))
	case scaling.MaxNodesOfCluster:
		use = message.Format("the cluster has %d of at most %s", l.Used, plan.Count(int(l.Allowed), "purchased node"))
	case scaling.MaxNewNodesPerHour:
		use = message.Format("%d of at most %s were purchased for %s within an hour",
			l.Used, plan.Count(int(l.Allowed), "node"), whose)
	case scaling.MaxHourlyCost:
		use = message.Format("%s costs %s/h of at most %s/h", whose, snapshot.Dollars(l.Used), snapshot.Dollars(l.Allowed))
		more += fmt.Sprintf(", at %s/h each", l.Group.Price)
	case scaling.MaxMonthlyCost:
		return spentText(l).And("%s", more)
	case scaling.MaxGPUsOfQueue:
		if l.Allowed == 0 {
			return message.Format("no GPUs may be purchased for %s", whose)
		}
		use = message.Format("%s uses %s of purchased nodes", whose, snapshot.GPU.FormatOf(l.Used, l.Allowed))
	case scaling.MaxNodesOfQueue:
		use = message.Format("%s has %d of at most %s of %s", whose, l.Used, plan.Count(int(l.Allowed), "node"), l.Group.Name)
	default:
		return message.Format("%s is not configured to buy nodes", whose)
	}
	return message.Format("%s%s", use, users).And("%s", more)
}

// moreNodesText says how many nodes are needed, and how many GPUs each of them has.
func moreNodesText(l *scaling.ExceededLimit) string {
	gpus := ""
	if t := l.Group.Template; t != nil && t.Allocatable.MilliGPU > 0 {
		gpus = " with " + snapshot.GPU.Format(t.Allocatable.MilliGPU)
	}
	if l.Count == 1 {
		return fmt.Sprintf("1 more node%s is needed", gpus)
	}
	if gpus != "" {
		gpus += " each"
	}
	return fmt.Sprintf("%d more nodes%s are needed", l.Count, gpus)
}

// StaysOverLimit is for the status of a queue that uses more than its limit.
func StaysOverLimit(q *queue.Queue, d snapshot.Dimension) string {
	return fmt.Sprintf("it uses %s of at most %s, and the rest cannot be evicted",
		d.Format(d.Of(q.Allocated)), d.Format(q.Limit.Of(d)))
}

// GrownOverLimit is for the status of a queue whose pods have been resized beyond its limit.
func GrownOverLimit(q *queue.Queue, d snapshot.Dimension) string {
	return fmt.Sprintf("it uses %s of at most %s, because pods were resized in place; nothing is evicted for that",
		d.Format(d.Of(q.Allocated)), d.Format(q.Limit.Of(d)))
}

package explain

import (
	"fmt"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// queueSetting returns the field of a Queue that has a limit or quota.
func queueSetting(l *queue.Exceeded) string {
	field := ".limit"
	if l.Quota {
		field = ".quota"
	}
	return "spec.resources." + l.Resource.String() + field + " of queue " + l.Queue.Name
}

// exceedsLimitAdvice names the limit that a gang exceeds, and the limits on purchases that would stop it next.
func (x *Explainer) exceedsLimitAdvice(g *snapshot.Gang, l *queue.Exceeded) string {
	var next []string
	for limits := range scaling.AllLimitsOf(x.Snapshot, x.Queues.ByName[g.Queue].Path) {
		if l.Resource == snapshot.GPU && limits.MaxGPUs != nil && *limits.MaxGPUs*1000 < l.Requested {
			next = append(next, settingIn(limits.Source, limits.Queue, "maxGPUs"))
		}
	}
	advice := "Request less, or have " + queueSetting(l) + " raised"
	if len(next) > 0 {
		advice += "; to buy its nodes, also " + strings.Join(next, " and ")
	}
	return advice
}

// allowPurchasesAdvice says how nodes are bought for a queue for which none are.
func (x *Explainer) allowPurchasesAdvice(l *scaling.ExceededLimit) string {
	annotation := "the annotation capmgr.io/scaling of queue " + l.Queue
	if l.Source == scaling.InAnnotation {
		return "Correct " + annotation + ": " + x.Snapshot.Queue(l.Queue).Scaling.Invalid
	}
	return "To have nodes bought, set " + annotation + ", or its scaling in the configuration"
}

// limitText says which limit of a queue is in the way.
func limitText(l *queue.Exceeded, alone bool) string {
	d, whose := l.Resource, "queue "+l.Queue.Name
	switch {
	case alone && l.Quota:
		return fmt.Sprintf("needs %s; non-preemptible work may use at most the quota of %s, %s",
			d.Format(l.Requested), whose, d.Format(l.Allowed))
	case alone:
		return fmt.Sprintf("needs %s; %s is limited to %s", d.Format(l.Requested), whose, d.Format(l.Allowed))
	case l.Quota:
		return fmt.Sprintf("needs %s; non-preemptible work uses %s of the quota of %s",
			d.Format(l.Requested), d.FormatOf(l.Used, l.Allowed), whose)
	}
	return fmt.Sprintf("needs %s; %s uses %s", d.Format(l.Requested), whose, d.FormatOf(l.Used, l.Allowed))
}

// purchaseLimitText says which limit on purchases is in the way. users names who uses it, see purchaseUsersText.
func purchaseLimitText(l *scaling.ExceededLimit, users string) string {
	whose, more := "the cluster", "; "+moreNodesText(l)
	if l.Queue != "" {
		whose = "queue " + l.Queue
	}
	switch l.Kind {
	case scaling.MaxNodesOfGroup:
		return fmt.Sprintf("node group %s has %d of at most %s",
			l.Group.Name, l.Used, plan.Count(int(l.Allowed), "node")) + users + more
	case scaling.MaxNodesOfCluster:
		return fmt.Sprintf("the cluster has %d of at most %s",
			l.Used, plan.Count(int(l.Allowed), "purchased node")) + users + more
	case scaling.MaxNewNodesPerHour:
		return fmt.Sprintf("%d of at most %s were purchased for %s within an hour",
			l.Used, plan.Count(int(l.Allowed), "node"), whose) + users + more
	case scaling.MaxHourlyCost:
		return fmt.Sprintf("%s costs %s/h of at most %s/h",
			whose, snapshot.Dollars(l.Used), snapshot.Dollars(l.Allowed)) + users + more +
			fmt.Sprintf(", at %s/h each", l.Group.Price)
	case scaling.MaxGPUsOfQueue:
		if l.Allowed == 0 {
			return fmt.Sprintf("no GPUs may be purchased for %s", whose)
		}
		return fmt.Sprintf("%s uses %s of purchased nodes", whose, snapshot.GPU.FormatOf(l.Used, l.Allowed)) +
			users + more
	case scaling.MaxNodesOfQueue:
		return fmt.Sprintf("%s has %d of at most %s of %s",
			whose, l.Used, plan.Count(int(l.Allowed), "node"), l.Group.Name) + users + more
	default:
		return whose + " is not configured to buy nodes"
	}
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

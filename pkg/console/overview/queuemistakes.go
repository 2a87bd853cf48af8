package overview

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// queueMistake is the prefix of the IDs of the problems in this file.
const queueMistake = "queue-mistake/"

// findQueueMistakes reports what is wrong with the definition of a queue, even if no workload waits because of it yet.
// It must run after the gangs have been checked.
func (f *finder) findQueueMistakes() {
	f.checkQuotas()
	for _, q := range f.Snapshot.Queues {
		f.checkQueueSpec(q)
		f.checkNamespaces(q)
		f.checkLimitAnnotation(q, v1alpha1.ScalingAnnotation, q.Scaling)
		f.checkLimitAnnotation(q, v1alpha1.MaxMonthlyCostAnnotation, q.MonthlyBudget)
		f.checkHourlyLimit(q)
		f.checkAboveLimit(q)
		f.checkGPUModels(q)
		for _, warning := range q.Warnings {
			f.add(queueMistake+"key/"+q.Name+"/"+warning, finding{
				Class:   Wastes,
				Cause:   message.Format("A setting of %s has no effect", message.Queue(q.Name)),
				Help:    message.Plain(warning),
				Command: editQueue(q.Name),
			})
		}
	}
}

func (f *finder) checkQueueSpec(q *snapshot.Queue) {
	if parent := f.Snapshot.Queue(q.Parent); q.Invalid == "" || parent != nil && parent != q && parent.Invalid == q.Invalid {
		return // A mistake that the queue inherits is reported for the ancestor.
	}
	isSibling := func(other *snapshot.Queue) bool { return other != q && other.Parent == q.Parent }
	if q.Parent != "" && f.Snapshot.Queue(q.Parent) == nil && slices.ContainsFunc(f.Snapshot.Queues, isSibling) {
		f.addQueueMistake(queueMistake+"parent/"+q.Parent, q, plan.Misconfigured, finding{
			Cause:  message.Format("%s and other queues have a parent that does not exist", message.Queue(q.Name).Capitalized()),
			Effect: message.Plain("No workload can start in them"),
			Help:   message.Format("Create the parent, or correct spec.parentQueue of each of them: for %s, %s", message.Queue(q.Name), q.Invalid).Optional(),
		})
		return
	}
	f.addQueueMistake(queueMistake+"spec/"+q.Name, q, plan.Misconfigured, finding{
		Cause:  message.Format("%s is invalid", message.Queue(q.Name).Capitalized()),
		Effect: message.Plain("No workload can start in it"),
		Help:   message.Format("Correct %s: %s", message.Queue(q.Name), q.Invalid).Optional(),
	})
}

func (f *finder) checkNamespaces(q *snapshot.Queue) {
	if len(q.UnscheduledNamespaces) == 0 {
		return
	}
	effect, remedy := lint.UnscheduledTexts(q.UnscheduledNamespaces)
	f.add(queueMistake+"namespaces/"+q.Name, finding{
		Class:  KeepsWaiting,
		Cause:  message.Format("%s has a namespace that is missing from ray.namespaces", message.Queue(q.Name).Capitalized()),
		Effect: forOperators("%s", effect),
		Help:   forOperators("%s", remedy),
	})
}

func (f *finder) checkLimitAnnotation(q *snapshot.Queue, key string, limits *snapshot.PurchaseLimits) {
	if limits == nil || limits.Invalid == "" {
		return
	}
	f.addQueueMistake(queueMistake+"limits/"+q.Name+"/"+key, q, plan.PurchasesDisabled, finding{
		Cause:  message.Format("The annotation %s of %s is invalid", key, message.Queue(q.Name)),
		Effect: message.Plain("No nodes are bought for the queue"),
		Help:   message.Format("Correct the annotation of %s: %s", message.Queue(q.Name), limits.Invalid).Optional(),
	})
}

// checkHourlyLimit reports an annotation that allows less per hour than any node for the queue costs. A limit of zero is taken to
// be intentional.
func (f *finder) checkHourlyLimit(q *snapshot.Queue) {
	if q.Scaling == nil || q.Scaling.MaxHourlyCost == nil {
		return
	}
	mayUse := func(g *snapshot.NodeGroup) bool { return limits.MayBuyFrom(f.Snapshot, q.Name, g.Name) }
	groups := slices.DeleteFunc(slices.Clone(f.Snapshot.NodeGroups), func(g *snapshot.NodeGroup) bool { return g.Max == 0 || !mayUse(g) })
	if len(groups) == 0 {
		return
	}
	cheapest := slices.MinFunc(groups, func(a, b *snapshot.NodeGroup) int { return cmp.Compare(a.Price, b.Price) })
	if limit := *q.Scaling.MaxHourlyCost; limit == 0 || limit >= cheapest.Price {
		return
	}
	f.addQueueMistake(queueMistake+"hourly/"+q.Name, q, plan.BudgetExceeded, finding{
		Cause:  message.Format("%s cannot afford any node", message.Queue(q.Name).Capitalized()),
		Effect: message.Plain("No nodes are bought for the queue"),
		Help: message.Sentences(
			message.Format("Raise maxHourlyCost in the annotation %s of %s", v1alpha1.ScalingAnnotation, message.Queue(q.Name)).Optional(),
			forOperators("Its cheapest node, from node group %s, costs %s dollars per hour",
				cheapest.Name, v1alpha1.Dollars(cheapest.Price))),
	})
}

// checkAboveLimit reports a queue that uses more than its limit. No work is stopped for that, so a mistyped limit would otherwise go
// unnoticed until the next workload arrives.
func (f *finder) checkAboveLimit(q *snapshot.Queue) {
	if status := f.Plan.Queue(q.Name); status != nil && status.OverLimit != "" {
		f.add(queueMistake+"above-limit/"+q.Name, finding{
			Class:   Wastes,
			Cause:   message.Format("%s is above its limit", message.Queue(q.Name).Capitalized()),
			Help:    message.Format("Check the limits of %s: %s", message.Queue(q.Name), status.OverLimit).Optional(),
			Command: editQueue(q.Name),
		})
	}
}

// checkQuotas reports the quotas for which the limit of an ancestor is too low. If only the sum of several quotas is too large, that can be
// intentional and need not keep any workload waiting, so it is only a warning.
func (f *finder) checkQuotas() {
	quotas, isReported := quotasOf(f.Snapshot), map[string]bool{}
	format := func(gpus float64) string { return snapshot.FormatGPUs(int64(math.Round(gpus * 1000))) }
	for _, q := range f.Snapshot.Queues {
		if c := quotas.Check(q.Name); c != nil && !c.IsSum {
			isReported[c.Ancestor] = true
			f.add(queueMistake+"quota/"+q.Name, finding{
				Class: KeepsWaiting,
				Cause: message.Format("%s cannot get its quota of %s", message.Queue(q.Name).Capitalized(), format(c.Quota)),
				Help: message.Format("Lower the quota, or raise the limit of %s, which is %s",
					message.Queue(c.Ancestor), format(c.Limit)).Optional(),
				Command: editQueue(q.Name),
			})
		}
	}
	for _, q := range f.Snapshot.Queues {
		if c := quotas.CheckChildren(q.Name); c != nil && !isReported[q.Name] {
			f.add(queueMistake+"children/"+c.Ancestor, finding{
				Class: Wastes,
				Cause: message.Format("The children of %s cannot all get their quota at once", message.Queue(c.Ancestor)),
				Help: message.Format("Lower their quotas, or raise the limit of %s from %s to %s",
					message.Queue(c.Ancestor), format(c.Limit), format(c.Quota)).Optional(),
				Command: editQueue(c.Ancestor),
			})
		}
	}
}

// quotasOf leaves out the invalid queues, which are reported anyway.
func quotasOf(s *snapshot.Snapshot) lint.Quotas {
	queues := make(map[string]lint.QueueGPUs, len(s.Queues))
	for _, q := range s.Queues {
		if q.Invalid == "" {
			queues[q.Name] = lint.QueueGPUs{Parent: q.Parent, Quota: float64(q.Quota.MilliGPU) / 1000, Limit: float64(q.Limit.MilliGPU) / 1000}
		}
	}
	return lint.NewQuotas(queues)
}

// addQueueMistake adds a problem, and moves to it the gangs in the queue's subtree whose wait the mistake explains. These gangs
// would otherwise appear under a second problem that suggests the wrong remedy.
func (f *finder) addQueueMistake(id string, q *snapshot.Queue, reason plan.Reason, p finding) {
	p.Class, p.Command, p.isMistake = KeepsWaiting, editQueue(q.Name), true
	isAffected := func(w waiter) bool {
		return f.reasonOf(w) == reason && w.Invalid == "" && slices.Contains(f.Snapshot.Path(w.Queue), q.Name)
	}
	var affected []waiter
	if known := f.causes[id]; known != nil { // Several queues may share a mistake.
		affected = known.waiters
	}
	for otherID, other := range f.causes {
		if strings.HasPrefix(otherID, queueMistake) || len(other.waiters) == 0 {
			continue
		}
		var others []waiter
		for _, w := range other.waiters {
			if isAffected(w) {
				affected = append(affected, w)
			} else {
				others = append(others, w)
			}
		}
		if other.waiters = others; len(others) == 0 {
			delete(f.causes, otherID)
		}
	}
	f.add(id, p)
	f.causes[id].waiters = affected
}

func editQueue(name string) suggestion {
	return suggest(Command("kubectl", "edit", "queue", name), queueObject(name), QueuePermission("patch", name))
}

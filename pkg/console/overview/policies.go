package overview

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// findPolicyProblems reports monthly budgets that are spent or forecast to run out, and idle policies that are invalid.
func (f *finder) findPolicyProblems() {
	f.checkBudget("", f.Plan.Budget)
	for _, q := range f.Plan.Queues {
		f.checkBudget(q.Name, q.Budget)
		if q.InvalidIdlePolicy != "" {
			f.add("idle-policy/"+q.Name, finding{
				Class:  Wastes,
				Cause:  message.Format("The idle policy of %s is invalid", message.Queue(q.Name)),
				Effect: message.Plain("Its idle GPUs are only reported"),
				Help: message.Format("Correct the annotation capmgr.io/idle-policy of %s: %s", message.Queue(q.Name), q.InvalidIdlePolicy).
					Optional(),
			})
		}
	}
}

func (f *finder) checkBudget(queue string, b *plan.BudgetStatus) {
	if b == nil || b.Warning.IsZero() {
		return
	}
	// A viewer who may not see the queue's name must not see its spending either.
	cause := b.Warning.Capitalized().Or(message.Plain("Another queue has reached its monthly budget, or is expected to"))
	p := finding{Class: Wastes, Cause: cause, Help: b.Advice, quotesStatus: true}
	if b.IsSpent() {
		p.Class, p.Effect = KeepsWaiting, message.Plain("No nodes are bought for it, and no preemptible workloads start")
	}
	f.add("budget/"+queue, p)
}

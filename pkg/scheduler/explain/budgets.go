package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// This file explains monthly budgets. Spending grows all the time, and each change of a text is written to the API
// server, so the texts have no exact amounts apart from the budget itself.

// BudgetStatus returns the status of a budget, with a warning if it is spent or the forecast exceeds it.
func BudgetStatus(b limits.Budget, forecast snapshot.Dollars) *plan.BudgetStatus {
	s := &plan.BudgetStatus{Allowed: b.Allowed, Spent: b.Spent, Forecast: forecast, Resets: b.Resets}
	switch {
	case b.IsSpent():
		s.Warning = spentText(b.Limit())
	case forecast > b.Allowed:
		s.Warning = message.Format("%s is expected to spend about %s this month, which exceeds its budget of %s",
			payer(b.Queue), roughly(forecast), b.Allowed)
	default:
		return s
	}
	s.Warning = s.Warning.Then("The budget resets on %s", date(b.Resets))
	s.Advice = raiseBudgetAdvice(b.Limit())
	return s
}

func payer(queue string) message.Text {
	if queue == "" {
		return message.Plain("the cluster")
	}
	return message.Queue(queue)
}

func spentText(l *limits.Exceeded) message.Text {
	return message.Format("%s has spent its monthly budget of %s", payer(l.Queue), snapshot.Dollars(l.Allowed))
}

func overBudgetCause(o *facts.OverBudget) cause {
	if o.Cost == 0 {
		return cause{text: spentText(o.Limit())}
	}
	costs := message.Format("it would cost about %s in its declared runtime", roughly(o.Cost))
	cheaper := message.Plain("With a shorter declared runtime or a smaller request, it would need less of the budget")
	if !o.EndsWithMonth() {
		return cause{message.Format("%s, but the whole monthly budget of %s is %s", costs, payer(o.Queue), o.Allowed), cheaper}
	}
	text := message.Format("%s, but %s has only about %s left of its monthly budget of %s",
		costs, payer(o.Queue), roughly(max(0, o.Allowed-o.Spent-o.Committed)), o.Allowed)
	if o.Committed > 0 {
		return cause{text, message.Sentences(message.Plain("What is left excludes what other workloads need to finish"), cheaper)}
	}
	return cause{text, cheaper}
}

func overBudgetSteps(o *facts.OverBudget) (action, advice message.Text) {
	advice = raiseBudgetAdvice(o.Limit())
	if o.EndsWithMonth() {
		action = message.Format("It can start when the budget resets on %s", date(o.Resets))
	}
	return action, advice
}

// buyAfterResetSteps is for non-preemptible work, which may still use existing nodes when a budget is spent.
func buyAfterResetSteps(l *limits.Exceeded) (action, advice message.Text) {
	action = message.Plain("It starts when capacity is free")
	if !l.Until.IsZero() {
		action = message.Format("%s, or buys nodes when the budget resets on %s", action, date(l.Until))
	}
	return action, raiseBudgetAdvice(l)
}

// raiseBudgetAdvice says who can raise a budget, and where.
func raiseBudgetAdvice(l *limits.Exceeded) message.Text {
	if l.Source == limits.InBudgetAnnotation {
		return message.Format("Anybody who may edit the Queue can raise %s", Setting(l))
	}
	return message.Format("The administrator of capmgr can raise %s", Setting(l))
}

// roughly rounds an amount to two significant digits, or to a cent if that is coarser.
func roughly(d snapshot.Dollars) snapshot.Dollars {
	unit := snapshot.Dollars(10_000)
	for d/unit >= 100 {
		unit *= 10
	}
	return (d + unit/2) / unit * unit
}

package judge

import (
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// monthlyBudget is the dollars that a queue may spend in a calendar month.
type monthlyBudget struct {
	queue   string
	dollars v1alpha1.Dollars
}

// monthlyBudgetsOf returns the budgets of a queue and its ancestors. It leaves out the default one, which other settings replace in part.
func (v *view) monthlyBudgetsOf(queue string) (all []monthlyBudget) {
	for _, q := range v.path(queue) {
		if s := v.Config.Queues[q.Name].Scaling; s != nil && s.MaxMonthlyCost != nil {
			all = append(all, monthlyBudget{q.Name, *s.MaxMonthlyCost})
		}
		if text, isSet := q.Annotations[v1alpha1.MaxMonthlyCostAnnotation]; isSet {
			amount, _ := v1alpha1.ParseDollars(text) // An invalid budget allows no purchase.
			all = append(all, monthlyBudget{q.Name, amount})
		}
	}
	return all
}

// checkMonthlyBudgets objects if a queue that has spent its budget buys nodes for a workload that has never started.
func (j *Guarantees) checkMonthlyBudgets(steps []*step) {
	j.addSpending()
	for _, s := range steps {
		isWaiting := func(w *workload) bool { return w.GetUID() == s.workload && !w.hasStarted }
		if len(s.requests) == 0 || !slices.ContainsFunc(j.workloads, isWaiting) {
			continue
		}
		for _, b := range j.now.monthlyBudgetsOf(s.queue) {
			if spent := j.spent[b.queue]; spent >= b.amount() {
				j.violated(LimitsHold, "a spent budget buys nodes", "capmgr buys nodes for %s, although queue %s has spent $%.0f of $%s",
					s.name, b.queue, spent, b.dollars)
			}
		}
	}
}

// addSpending charges the GPUs that pods hold. Queues also pay for booting and empty nodes, so they have spent at least this much.
func (j *Guarantees) addSpending() {
	if j.spent == nil || j.before.Now.Month() != j.now.Now.Month() {
		j.spent, j.highestRate = map[string]float64{}, map[string]float64{}
		return
	}
	hours, rates := j.since(j.before.Now).Hours(), map[string]float64{}
	for _, p := range j.before.pods {
		if hours == 0 || p.machine == nil || p.MilliGPU == 0 {
			continue
		}
		whole := p.machine.whole()
		for _, q := range j.before.path(p.queue) {
			rates[q.Name] += dollars(whole) * gpusOf(p) / max(1, gpus(whole))
		}
	}
	for queue, rate := range rates {
		j.spent[queue], j.highestRate[queue] = j.spent[queue]+hours*rate, max(j.highestRate[queue], rate)
	}
}

// unseenShare is how much of a queue's spending may go to booting and empty nodes, which addSpending leaves out.
const unseenShare = 0.3

// mayLackBudget reports whether a monthly budget of a workload may be spent.
func (j *Guarantees) mayLackBudget(w *workload) bool {
	return slices.ContainsFunc(j.now.monthlyBudgetsOf(w.queue), func(b monthlyBudget) bool { return j.spent[b.queue] >= (1-unseenShare)*b.amount() })
}

// mayExceedBudget reports whether a queue would spend its budget within a month at the rate of its most expensive hour so far.
func (j *Guarantees) mayExceedBudget(queue string) bool {
	const hoursOfMonth = 31 * 24
	return slices.ContainsFunc(j.now.monthlyBudgetsOf(queue), func(b monthlyBudget) bool {
		return b.queue == queue && j.highestRate[queue]*hoursOfMonth >= (1-unseenShare)*b.amount()
	})
}

func (b monthlyBudget) amount() float64 { return float64(b.dollars.Micros()) / 1e6 }

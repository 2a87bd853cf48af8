package limits

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Budget is a limit on the monthly cost of a queue and its descendants, or of the whole cluster. It also says how much has been spent.
type Budget struct {
	// Queue is empty for the cluster's budget.
	Queue          string
	Source         Source
	Allowed, Spent snapshot.Dollars
	Resets         time.Time
}

// IsSpent reports whether nothing is left of the budget.
func (b Budget) IsSpent() bool { return b.Spent >= b.Allowed }

// Limit describes the budget as a limit that blocks a purchase.
func (b Budget) Limit() *Exceeded {
	e := &Exceeded{Kind: MaxMonthlyCost, Queue: b.Queue, Source: b.Source, Used: int64(b.Spent), Allowed: int64(b.Allowed)}
	if b.Allowed > 0 {
		e.Until = b.Resets
	}
	return e
}

// Budgets has the monthly budgets of one snapshot. A nil value is valid, and has no budgets.
type Budgets struct {
	snapshot *snapshot.Snapshot
	// spent and forecast include each queue's descendants. The empty name has the whole cluster.
	spent, forecast map[string]snapshot.Dollars
	// ofQueue caches the results of Of.
	ofQueue map[string][]Budget
	// replacing has the queues in which a gang lacks pods that it has lost. It is nil until it is needed.
	replacing map[string]bool
}

// NewBudgets returns the budgets of a snapshot, or nil if neither the cluster nor any queue has a monthly budget.
func NewBudgets(s *snapshot.Snapshot) *Budgets {
	if !s.HasMonthlyBudget() {
		return nil
	}
	past := s.PastUsage
	b := &Budgets{snapshot: s, spent: s.WithDescendants(past.SpentBy(s.Now)), ofQueue: map[string][]Budget{}}
	if month, _ := snapshot.MonthOf(s.Now); past == nil || past.AsOf.Before(month) {
		return b
	}
	b.forecast = s.WithDescendants(past.Forecast)
	if past.DescendantCost == nil {
		return b
	}
	// The present tree applies only to what the ledger has not counted yet. The rest stays with the ancestors that it was spent under.
	byPresentTree := s.WithDescendants(past.MonthlyCost)
	for _, q := range s.Queues {
		correction := past.MonthlyCost[q.Name] + past.DescendantCost[q.Name] - byPresentTree[q.Name]
		b.spent[q.Name] += correction
		b.forecast[q.Name] += correction
	}
	return b
}

// Of returns the budgets that apply to the work in a queue, starting with the queue's own budget and ending with the cluster's. For the
// empty name, it returns only the cluster's budget.
func (b *Budgets) Of(queue string) []Budget {
	if b == nil {
		return nil
	}
	budgets, known := b.ofQueue[queue]
	if known {
		return budgets
	}
	_, resets := snapshot.MonthOf(b.snapshot.Now)
	add := func(queue string, source Source, allowed *snapshot.Dollars) {
		if allowed != nil {
			budgets = append(budgets, Budget{queue, source, *allowed, b.spent[queue], resets})
		}
	}
	for limits := range SettingsOf(b.snapshot, b.snapshot.Path(queue)) {
		add(limits.Queue, limits.Source, limits.MaxMonthlyCost)
	}
	add("", InConfiguration, b.snapshot.Limits.MaxMonthlyCost)
	b.ofQueue[queue] = budgets
	return budgets
}

// Spent returns a budget that applies to a queue and is used up, or nil if there is none.
func (b *Budgets) Spent(queue string) *Budget {
	budgets := b.Of(queue)
	if k := slices.IndexFunc(budgets, Budget.IsSpent); k >= 0 {
		return &budgets[k]
	}
	return nil
}

// Forecast returns how much of a budget will have been spent by the end of the month, according to the ledger.
func (b *Budgets) Forecast(of Budget) snapshot.Dollars { return max(of.Spent, b.forecast[of.Queue]) }

// BlocksPurchases is like Spent, but returns nil while a gang in the queue may have to replace a lost node. The scheduler then refuses
// the purchases of the queue's other gangs, because only it knows which pods a purchase is for.
func (b *Budgets) BlocksPurchases(queue string) *Budget {
	spent := b.Spent(queue)
	if spent == nil || queue == "" {
		return spent
	}
	if b.replacing == nil {
		b.replacing = map[string]bool{}
		for _, g := range b.snapshot.Gangs {
			if !g.BelowMinimumSince.IsZero() || b.snapshot.Losses[g.ReplacedBy()].WithNodes() > 0 {
				b.replacing[g.Queue] = true
			}
		}
	}
	if b.replacing[queue] {
		return nil
	}
	return spent
}

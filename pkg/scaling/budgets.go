package scaling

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
func (b Budget) Limit() *ExceededLimit {
	e := &ExceededLimit{Kind: MaxMonthlyCost, Queue: b.Queue, Source: b.Source, Used: int64(b.Spent), Allowed: int64(b.Allowed)}
	if b.Allowed > 0 {
		e.Until = b.Resets
	}
	return e
}

// Budgets has the monthly budgets of one snapshot. A nil value is valid, and has no budgets.
type Budgets struct {
	snapshot *snapshot.Snapshot
	// spent and forecast include each queue's descendants. See withDescendants.
	spent, forecast map[string]snapshot.Dollars
	// ofQueue caches the results of Of.
	ofQueue map[string][]Budget
}

// NewBudgets returns the budgets of a snapshot, or nil if neither the cluster nor any queue has a monthly budget.
func NewBudgets(s *snapshot.Snapshot) *Budgets {
	if !s.HasMonthlyBudget() {
		return nil
	}
	b := &Budgets{snapshot: s, spent: withDescendants(s, s.PastUsage.SpentBy(s.Now)), ofQueue: map[string][]Budget{}}
	if month, _ := snapshot.MonthOf(s.Now); s.PastUsage != nil && !s.PastUsage.AsOf.Before(month) {
		b.forecast = withDescendants(s, s.PastUsage.Forecast)
	}
	return b
}

// withDescendants adds the cost of each queue to its ancestors. The empty name gets the cost of the whole cluster.
func withDescendants(s *snapshot.Snapshot, own map[string]snapshot.Dollars) map[string]snapshot.Dollars {
	sums := make(map[string]snapshot.Dollars, len(own))
	for queue, cost := range own {
		sums[""] += cost
		for q := range s.Ancestry(queue) {
			sums[q.Name] += cost
		}
	}
	return sums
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
	for limits := range AllLimitsOf(b.snapshot, b.snapshot.Path(queue)) {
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

// HourlyPrice returns what the ledger charges for a whole node, which may not exist yet.
func HourlyPrice(s *snapshot.Snapshot, n *snapshot.Node) snapshot.Dollars {
	if g := s.NodeGroup(n.Group); g != nil {
		return g.Price
	}
	return n.Price
}

// HourlyCharge returns the part of a node's HourlyPrice that the ledger charges for a pod.
func HourlyCharge(s *snapshot.Snapshot, p *snapshot.Pod, n *snapshot.Node) snapshot.Dollars {
	return HourlyPrice(s, n) * snapshot.Dollars(shareOf(p.RequestOn(n), n.Allocatable)) / 1000
}

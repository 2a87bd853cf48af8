package whatif

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
)

const dollar = 1_000_000

// BudgetRaises returns the monthly budgets that apply to a queue and are spent. Each is raised beyond its forecast, to a
// multiple of $100, so that it lasts until the end of the month.
func BudgetRaises(s *snapshot.Snapshot, queue string) (raises []scaling.Raise) {
	const step = 100 * dollar
	budgets := scaling.NewBudgets(s)
	for _, b := range budgets.Of(queue) {
		if b.IsSpent() {
			raises = append(raises, scaling.Raise{ExceededLimit: *b.Limit(), To: int64(budgets.Forecast(b)/step+1) * step})
		}
	}
	return raises
}

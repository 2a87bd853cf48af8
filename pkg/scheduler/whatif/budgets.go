package whatif

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

const dollar = 1_000_000

// BudgetRaises returns the monthly budgets that apply to a queue and are spent. Each is raised beyond its forecast, to a
// multiple of $100, so that it lasts until the end of the month. Late in a month, what running work needs to finish can be
// more than the forecast.
func BudgetRaises(s *snapshot.Snapshot, queue string) (raises []limits.Raise) {
	const step = 100 * dollar
	budgets := limits.NewBudgets(s)
	for _, b := range budgets.Of(queue) {
		if b.IsSpent() {
			needed := max(budgets.Forecast(b), b.Spent+limits.NewCommitments(s, nil).Of(b))
			raises = append(raises, limits.Raise{Exceeded: *b.Limit(), To: int64(needed/step+1) * step})
		}
	}
	return raises
}

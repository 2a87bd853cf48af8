package cli

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
)

// budgets returns the monthly budgets that the user may see, with their spending. It returns nil if the manager cannot be reached.
func (t *leaderTransport) budgets(ctx context.Context) (all []usage.Budget) {
	ctx, cancel := context.WithTimeout(ctx, fullerStatusTimeout)
	defer cancel()
	if t.ask(ctx, http.MethodGet, usage.BudgetsPath, nil, &all) != nil {
		return nil
	}
	return all
}

// addSpending adds the budgets of the queue, its ancestors and the cluster, in this order. If a monthly budget applies but nothing is known
// about its spending, it adds a note instead.
func (e *queueExplanation) addSpending(budgets func() []usage.Budget) {
	isBudget := func(l queueLimit) bool { return strings.HasSuffix(l.Field, "maxMonthlyCost") }
	hasBudget := slices.ContainsFunc(e.Limits, isBudget)
	if !hasBudget && e.hasAllLimits {
		return
	}
	all := budgets()
	for _, name := range append(slices.Clone(e.path), "") {
		if k := slices.IndexFunc(all, func(b usage.Budget) bool { return b.Queue == name }); k >= 0 {
			e.Budgets = append(e.Budgets, all[k])
		}
	}
	if hasBudget && len(e.Budgets) == 0 {
		e.Notes = append(e.Notes, "Its spending in this month could not be read: see capmgr usage")
	}
}

func spendingText(b usage.Budget) string {
	payer := "the cluster"
	if b.Queue != "" {
		payer = "queue " + b.Queue
	}
	return fmt.Sprintf("This month, %s has spent %s of %s. The forecast for the whole month is %s",
		payer, overview.Hourly(b.Spent), overview.Hourly(b.Allowed), overview.Sum(b.Forecast))
}

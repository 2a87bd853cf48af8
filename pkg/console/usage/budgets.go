package usage

import "github.com/capmgr/capmgr/pkg/model/snapshot"

// BudgetsPath is where the manager serves the result of Statement.Budgets.
const BudgetsPath = "/ui/budgets.json"

// Budget compares what a queue and its descendants have spent in this month with their monthly budget.
type Budget struct {
	// Queue is empty for the budget of the cluster.
	Queue   string           `json:"queue,omitempty"`
	Allowed snapshot.Dollars `json:"allowedMicroDollars"`
	Spent   snapshot.Dollars `json:"spentMicroDollars"`
	// Forecast is the expected cost of the whole month.
	Forecast snapshot.Dollars `json:"forecastMicroDollars"`
}

// Budgets returns the budgets that the viewer may see.
func (m *Statement) Budgets() []Budget {
	budgets := []Budget{}
	add := func(queue string, s Spending) {
		if s.Budget != nil {
			budgets = append(budgets, Budget{queue, *s.Budget, s.Total().Cost, s.Forecast})
		}
	}
	for _, t := range m.Teams {
		add(t.Queue, t.Spending)
	}
	add("", m.Total)
	return budgets
}

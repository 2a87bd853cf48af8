package usage

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/ledger"
)

// Sheet is a table of a Statement that can be downloaded.
type Sheet string

// These are the sheets.
const (
	QueueSheet     Sheet = "queues"
	NamespaceSheet Sheet = "namespaces"
	WasterSheet    Sheet = "workloads"
)

// totalName is the name of the line with the viewer's total, which is the only place for the budget of the cluster.
const totalName = "(total)"

// Lines returns the header and the lines of a sheet, with the columns of `capmgr usage -o csv`. It returns nil for an unknown sheet.
func (m *Statement) Lines(sheet Sheet) [][]string {
	switch sheet {
	case QueueSheet:
		return m.queueLines()
	case NamespaceSheet:
		return m.reportOf(ledger.ByNamespace, m.Namespaces).csvLines()
	case WasterSheet:
		return m.reportOf(ledger.ByWorkload, m.Wasters).csvLines()
	}
	return nil
}

func (m *Statement) reportOf(by ledger.Grouping, rows []ledger.Row) *Report {
	r := &Report{From: m.From, To: m.To, By: by, Caveats: m.Caveats}
	for _, row := range rows {
		r.Rows = append(r.Rows, rowOf(row))
	}
	return r
}

func (m *Statement) queueLines() [][]string {
	teams := append([]Team{{Queue: totalName, Spending: m.Total}}, m.Teams...)
	var rows []ledger.Row
	added := [][]string{{"parent", "budget_dollars", "budget_as_of", "forecast_dollars"}}
	for _, t := range teams {
		var budget, asOf, forecast string
		if t.Budget != nil {
			budget, asOf = csvDollars(*t.Budget), csvTime(m.BudgetsAsOf)
		}
		if m.HasForecast {
			forecast = csvDollars(t.Forecast)
		}
		rows = append(rows, ledger.Row{Account: ledger.Account{Queue: t.Queue}, Usage: t.Usage})
		added = append(added, []string{csvText(t.Parent), budget, asOf, forecast})
	}
	lines := m.reportOf(ledger.ByQueue, rows).csvLines()
	afterQueue := slices.Index(lines[0], "queue") + 1
	for k := range lines {
		lines[k] = slices.Insert(lines[k], afterQueue, added[k]...)
	}
	return lines
}

package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
)

const usageTimeLayout = "2006-01-02 15:04"

func emptyUsageText(r *usage.Report) string {
	began := "The ledger began at " + r.LedgerBegan.UTC().Format(usageTimeLayout) + " UTC."
	switch {
	case !r.ExpiredBefore.IsZero():
		return "The ledger has no charges for this period."
	case r.Queue != "":
		return fmt.Sprintf("Nothing that you may see was charged to a queue named %q during this period. %s", r.Queue, began)
	}
	return "Nothing was charged during this period. " + began
}

// printUsageTable prints a report for people. Rows for workloads show their history instead of the categories, to keep the lines short.
func printUsageTable(out io.Writer, r *usage.Report) {
	if len(r.Rows) == 0 {
		fmt.Fprintln(out, emptyUsageText(r))
		return
	}
	names, details := table.Row{r.By}, table.Row{"Wasted"}
	for c := range ledger.NumCategories {
		details = append(details, strings.ReplaceAll(c.String(), "_", "-"))
	}
	if r.By == ledger.ByWorkload {
		names, details = table.Row{"Workload", "Namespace", "Queue"}, table.Row{"Wasted", "Wait", "Ran", "Restarts", "Ended"}
	}
	if r.Daily {
		names = append(table.Row{"Day"}, names...)
	}
	if r.Total.Utilization != nil {
		details = append(details, "Utilization")
	}
	header := slices.Concat(names, table.Row{"GPU-hours", "Cost"})
	if hasReclaimable(r) {
		header = append(header, "Reclaimable")
	}
	header = append(header, details...)
	t := NewTable(header...)
	var numbers []table.ColumnConfig
	for k := len(names); k < len(header); k++ {
		numbers = append(numbers, table.ColumnConfig{Number: k + 1, Align: text.AlignRight, AlignHeader: text.AlignRight})
	}
	t.SetColumnConfigs(numbers)
	for _, row := range r.Rows {
		cells := nameCells(r.By, &row)
		if r.Daily {
			cells = append(table.Row{row.Date.UTC().Format(time.DateOnly)}, cells...)
		}
		t.AppendRow(append(cells, amountCells(r, &row)...))
	}
	total := table.Row{"TOTAL", "", "", ""}[:len(names)]
	t.AppendRow(append(total, amountCells(r, &usage.Row{Amounts: r.Total})...))
	fmt.Fprintf(out, "From %s to %s UTC\n\n%s\n", r.From.UTC().Format(usageTimeLayout), r.To.UTC().Format(usageTimeLayout), t.Render())
}

func nameCells(by ledger.Grouping, row *usage.Row) table.Row {
	cell := func(name string) string { return cmp.Or(printableName(name), "(none)") }
	switch by {
	case ledger.ByQueue, usage.ByDepartment:
		return table.Row{cell(row.Queue)}
	case usage.ByUser:
		return table.Row{cell(row.User)}
	case ledger.ByModel:
		return table.Row{cell(row.GPUModel)}
	case ledger.ByNamespace:
		return table.Row{cell(row.Namespace)}
	}
	workload := ""
	switch {
	case row.Name != "":
		workload = strings.ToLower(row.Kind) + "/" + row.Name
	case row.Namespace == usage.Hidden:
		workload = usage.Hidden
	}
	return table.Row{cell(workload), cell(row.Namespace), cell(row.Queue)}
}

// hasReclaimable reports whether the table needs a column for what an idle policy would have saved. In most clusters, it would be empty.
func hasReclaimable(r *usage.Report) bool { return r.Total.Reclaimable != usage.Amount{} }

func amountCells(r *usage.Report, row *usage.Row) table.Row {
	money := func(a usage.Amount, dependsOnUse bool) string {
		if row.IsCostUnknown() || (dependsOnUse && row.IsIdleUnknown()) {
			return usage.Unknown
		}
		return overview.Hourly(a.Cost)
	}
	cost := money(row.Amount, false)
	if row.Estimated != (usage.Amount{}) && !row.IsCostUnknown() {
		cost = "~" + cost
	}
	cells := table.Row{fmt.Sprintf("%.1f", row.GPUHours), cost}
	if hasReclaimable(r) {
		cells = append(cells, money(row.Reclaimable, true))
	}
	cells = append(cells, money(row.Wasted, false))
	if r.By == ledger.ByWorkload {
		cells = append(cells, historyCells(row)...)
	} else {
		for c := range ledger.NumCategories {
			cells = append(cells, money(row.Categories[c.String()], c == ledger.Idle))
		}
	}
	if r.Total.Utilization != nil {
		cells = append(cells, row.Utilization.String())
	}
	return cells
}

func historyCells(row *usage.Row) table.Row {
	if len(row.Runs) == 0 {
		return table.Row{"", "", "", ""}
	}
	duration := func(seconds int64) string { return overview.Duration(time.Duration(seconds) * time.Second) }
	h, ended := row.History(), "not yet"
	if !h.Ended.IsZero() {
		ended = h.Ended.UTC().Format("Jan 2 15:04")
	}
	return table.Row{duration(h.WaitSeconds), duration(h.RuntimeSeconds), h.Restarts, ended}
}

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

// printUsageTable prints a report for people. Rows for workloads show their history instead of the categories, to keep the lines short.
func printUsageTable(out io.Writer, r *usage.Report) {
	const minutes = "2006-01-02 15:04"
	if len(r.Rows) == 0 {
		fmt.Fprintf(out, "Nothing was charged during this period. The ledger began at %s UTC.\n", r.LedgerBegan.UTC().Format(minutes))
		return
	}
	names, details := table.Row{r.By}, table.Row{"Wasted"}
	for c := range ledger.NumCategories {
		details = append(details, strings.ReplaceAll(c.String(), "_", "-"))
	}
	if r.By == ledger.ByWorkload {
		names, details = table.Row{"Workload", "Namespace", "Queue"}, table.Row{"Wasted", "Wait", "Ran", "Restarts", "Ended"}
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
		t.AppendRow(append(nameCells(r.By, &row), amountCells(r, &row)...))
	}
	total := table.Row{"TOTAL", "", ""}[:len(names)]
	t.AppendRow(append(total, amountCells(r, &usage.Row{Amounts: r.Total})...))
	fmt.Fprintf(out, "From %s to %s UTC\n\n%s\n", r.From.UTC().Format(minutes), r.To.UTC().Format(minutes), t.Render())
}

func nameCells(by ledger.Grouping, row *usage.Row) table.Row {
	cell := func(name string) string { return cmp.Or(printableName(name), "(none)") }
	switch by {
	case ledger.ByQueue:
		return table.Row{cell(row.Queue)}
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
	cost := overview.Hourly(row.Cost)
	if row.Estimated != (usage.Amount{}) {
		cost = "~" + cost
	}
	cells := table.Row{fmt.Sprintf("%.1f", row.GPUHours), cost}
	if hasReclaimable(r) {
		cells = append(cells, overview.Hourly(row.Reclaimable.Cost))
	}
	cells = append(cells, overview.Hourly(row.Wasted.Cost))
	if r.By != ledger.ByWorkload {
		for c := range ledger.NumCategories {
			cells = append(cells, overview.Hourly(row.Categories[c.String()].Cost))
		}
		return cells
	}
	if len(row.Runs) == 0 {
		return cells
	}
	duration := func(seconds int64) string { return overview.Duration(time.Duration(seconds) * time.Second) }
	h, ended := row.History(), "not yet"
	if !h.Ended.IsZero() {
		ended = h.Ended.UTC().Format("Jan 2 15:04")
	}
	return append(cells, duration(h.WaitSeconds), duration(h.RuntimeSeconds), h.Restarts, ended)
}

// printableName is like printable, but also keeps a name from starting a new line or column. The name of a workload may come
// from an owner reference, in which the API server allows any text.
func printableName(name string) string { return nameEscapes.Replace(printable(name)) }

var nameEscapes = strings.NewReplacer("\n", `\n`, "\t", `\t`, ";", `\x3b`)

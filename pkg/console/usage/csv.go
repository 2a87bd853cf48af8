package usage

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"time"

	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/terminal"
)

// csvColumn is a column of a report.
type csvColumn struct {
	name string
	cell func(*Row) string
}

// WriteCSV writes the report for a spreadsheet. It has no row of totals, because a sum over a column would count that row too.
func (r *Report) WriteCSV(out io.Writer) error { return csv.NewWriter(out).WriteAll(r.csvLines()) }

// csvLines returns the header, followed by a line for each row.
func (r *Report) csvLines() [][]string {
	columns := []csvColumn{
		{"from", func(row *Row) string {
			from, _ := r.PeriodOf(row)
			return csvTime(from)
		}},
		{"to", func(row *Row) string {
			_, to := r.PeriodOf(row)
			return csvTime(to)
		}},
	}
	switch {
	case r.By == ByUser:
		columns = append(columns, csvColumn{"user", func(row *Row) string { return csvText(row.User) }})
	case r.By == ledger.ByModel:
		columns = append(columns, csvColumn{"gpu_model", func(row *Row) string { return csvText(row.GPUModel) }})
	case r.By != ledger.ByNamespace:
		columns = append(columns, csvColumn{"queue", func(row *Row) string { return csvText(row.Queue) }})
	}
	if r.By == ledger.ByNamespace || r.By == ledger.ByWorkload {
		columns = append(columns, csvColumn{"namespace", func(row *Row) string { return csvText(row.Namespace) }})
	}
	if r.By == ledger.ByWorkload {
		columns = append(columns, workloadColumns()...)
	}
	columns = append(columns, amountColumns("", func(row *Row) Amount { return row.Amount })...)
	for c := range ledger.NumCategories {
		columns = append(columns, amountColumns(c.String()+"_", func(row *Row) Amount { return row.Categories[c.String()] })...)
	}
	columns = append(columns, amountColumns("wasted_", func(row *Row) Amount { return row.Wasted })...)
	columns = append(columns, amountColumns("estimated_", func(row *Row) Amount { return row.Estimated })...)
	columns = append(columns, amountColumns("reclaimable_", func(row *Row) Amount { return row.Reclaimable })...)
	columns = append(columns, csvColumn{"ledger_damaged", func(*Row) string { return fmt.Sprint(len(r.Damaged) > 0) }})
	columns = append(columns, csvColumn{"expired_before", func(*Row) string { return csvTime(r.ExpiredBefore) }})
	columns = append(columns, markColumns()...)

	lines := make([][]string, 1+len(r.Rows))
	for _, c := range columns {
		lines[0] = append(lines[0], c.name)
		for k := range r.Rows {
			lines[1+k] = append(lines[1+k], c.cell(&r.Rows[k]))
		}
	}
	return lines
}

func workloadColumns() []csvColumn {
	history := func(name string, cell func(Run) string) csvColumn {
		return csvColumn{name, func(row *Row) string {
			if len(row.Runs) == 0 {
				return ""
			}
			return cell(row.History())
		}}
	}
	return []csvColumn{
		{"kind", func(row *Row) string { return csvText(row.Kind) }},
		{"name", func(row *Row) string { return csvText(row.Name) }},
		history("submitted", func(h Run) string { return csvTime(h.Submitted) }),
		history("ended", func(h Run) string { return csvTime(h.Ended) }),
		history("wait_s", func(h Run) string { return fmt.Sprint(h.WaitSeconds) }),
		history("runtime_s", func(h Run) string { return fmt.Sprint(h.RuntimeSeconds) }),
		history("restarts", func(h Run) string { return fmt.Sprint(h.Restarts) }),
	}
}

// markColumns returns the columns for what is uncertain, measured and saved. A cell is empty if its value is unknown.
func markColumns() []csvColumn {
	utilization := func(row *Row) *Utilization { return row.Utilization }
	spot := func(row *Row) *Spot { return row.Spot }
	saved := func(row *Row) *snapshot.Dollars { return cmp.Or(row.Spot, &Spot{}).Saved }
	return []csvColumn{
		{"no_price_gpu_hours", func(row *Row) string { return csvHours(row.Uncertain.NoPrice) }},
		{"assumed_price_gpu_hours", func(row *Row) string { return csvHours(row.Uncertain.AssumedPrice) }},
		{"unmeasured_gpu_hours", func(row *Row) string { return csvHours(row.Uncertain.Unmeasured) }},
		{"unclassified_gpu_hours", func(row *Row) string { return csvHours(row.Uncertain.Unclassified) }},
		optionalColumn("utilization_percent", utilization, func(u Utilization) string { return fmt.Sprintf("%.1f", u.Percent) }),
		optionalColumn("utilization_gpu_hours", utilization, func(u Utilization) string { return csvHours(u.GPUHours) }),
		{"reclaimable_is_upper_bound", func(row *Row) string { return fmt.Sprint(row.ReclaimableIsUpperBound) }},
		optionalColumn("spot_gpu_hours", spot, func(s Spot) string { return csvHours(s.GPUHours) }),
		optionalColumn("spot_saved_dollars", saved, csvDollars),
		optionalColumn("spot_destroyed_dollars", spot, func(s Spot) string { return csvDollars(s.Destroyed) }),
	}
}

func optionalColumn[T any](name string, valueOf func(*Row) *T, format func(T) string) csvColumn {
	return csvColumn{name, func(row *Row) string {
		if value := valueOf(row); value != nil {
			return format(*value)
		}
		return ""
	}}
}

func csvHours(hours float64) string { return fmt.Sprintf("%.4f", hours) }

func csvDollars(d snapshot.Dollars) string { return fmt.Sprintf("%.6f", float64(d)/1e6) }

func amountColumns(prefix string, amount func(*Row) Amount) []csvColumn {
	return []csvColumn{
		{prefix + "gpu_hours", func(row *Row) string { return csvHours(amount(row).GPUHours) }},
		{prefix + "dollars", func(row *Row) string { return csvDollars(amount(row).Cost) }},
	}
}

func csvTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// notTextInSpreadsheets matches names that a spreadsheet might interpret as a formula, a number, a Boolean or a date.
var notTextInSpreadsheets = regexp.MustCompile(`(?i)^([^a-z(]|\([^a-z]|(true|false)$|` +
	`(jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|nov(ember)?|dec(ember)?)[-./ \d]+$)`)

// csvText escapes a name so that a spreadsheet treats it as text. CSV quotes would not be enough, because they are removed
// before a cell is interpreted.
func csvText(name string) string {
	name = terminal.EscapeName(name)
	if notTextInSpreadsheets.MatchString(name) {
		return "'" + name
	}
	return name
}

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
)

// NewUsageCommand returns the command that reports where the money went.
func NewUsageCommand() *cobra.Command {
	var at managerFlags
	var request usage.Request
	var by, month, output string
	cmd := &cobra.Command{
		Use:   "usage",
		Short: "Show what queues, users or workloads have cost, and how much of that was wasted",
		Long: `Reports GPU-hours and dollars from capmgr's ledger, for whole days in UTC. It shows only what you may see. With
-o trace, it exports the workloads as a trace for capmgr simulate. See docs/admin/spending.md.`,
		Example: `  capmgr usage
  capmgr usage --since 7d --by workload --sort-by wasted
  capmgr usage --month 2026-11 --by department -o csv
  capmgr usage --queue research --daily
  capmgr usage -o trace >month.csv`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			request.By = ledger.Grouping(by)
			if cmd.Flags().Changed("month") {
				if err := request.SetMonth(month); err != nil {
					return err
				}
			}
			if output == "trace" {
				if request.Daily {
					return errors.New("a trace lists each workload once: remove --daily")
				}
				if cmd.Flags().Changed("by") && request.By != ledger.ByWorkload {
					return errors.New("a trace lists workloads: remove --by")
				}
				request.By = ledger.ByWorkload
			}
			leader, err := at.transportToLeader()
			if err != nil {
				return err
			}
			var answer json.RawMessage
			if err := leader.ask(cmd.Context(), http.MethodGet, request.URL(), nil, &answer); err != nil {
				return err
			}
			return printUsage(cmd, answer, output)
		},
	}
	at.add(cmd.Flags())
	cmd.Flags().StringVar(&request.Since, "since", "30d", "first day: a duration before now such as 7d, or a date such as 2026-11-01")
	cmd.Flags().StringVar(&request.Until, "until", "", "end of the period, written like --since; a date is not included (default: now)")
	cmd.Flags().Var(NewChoice(&by, string(ledger.ByQueue), string(ledger.ByNamespace), string(ledger.ByWorkload), string(usage.ByDepartment),
		string(usage.ByUser), string(ledger.ByModel)), "by", "what the rows are; a department is a top-level queue with its descendants")
	cmd.Flags().StringVar(&month, "month", "", "report a calendar month, such as 2026-10")
	cmd.MarkFlagsMutuallyExclusive("month", "since")
	cmd.MarkFlagsMutuallyExclusive("month", "until")
	cmd.Flags().StringVar(&request.Queue, "queue", "", "report only this queue and its descendants")
	cmd.Flags().BoolVar(&request.Daily, "daily", false, "print separate rows for each day")
	cmd.Flags().Var(NewChoice(&request.SortBy, usage.SortByCost, usage.SortByWasted), "sort-by", "the amount that orders the rows, highest first")
	AddOutputFlag(cmd, &output, "", "csv", "json", "trace")
	return cmd
}

// printUsage prints the manager's report. With CSV and trace output, the notes go to standard error, so that a person still
// sees them when the output is redirected to a file.
func printUsage(cmd *cobra.Command, answer json.RawMessage, output string) (err error) {
	report := &usage.Report{}
	if err := json.Unmarshal(answer, report); err != nil {
		return fmt.Errorf("read the answer of capmgr: %w", err)
	}
	out, notes := cmd.OutOrStdout(), cmd.ErrOrStderr()
	switch output {
	case "json":
		return printRawJSON(out, answer)
	case "csv":
		err = report.WriteCSV(out)
	case "trace":
		err = report.WriteTrace(out)
	default:
		printUsageTable(out, report)
		notes = out
	}
	for _, note := range report.Notes(report.Total.Estimated.Cost) {
		fmt.Fprintln(notes, printable(note))
	}
	return err
}

// printRawJSON prints a response without decoding it, which preserves fields that only a newer manager knows. It also escapes
// the control characters that JSON allows in strings.
func printRawJSON(out io.Writer, answer json.RawMessage) error {
	var indented, escaped strings.Builder
	if err := PrintJSON(&indented, answer); err != nil {
		return err
	}
	for _, r := range indented.String() {
		if unicode.IsControl(r) && r != '\n' || unicode.Is(unicode.Bidi_Control, r) {
			fmt.Fprintf(&escaped, `\u%04x`, r)
		} else {
			escaped.WriteRune(r)
		}
	}
	_, err := io.WriteString(out, escaped.String())
	return err
}

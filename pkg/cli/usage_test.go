package cli

import (
	"encoding/csv"
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
)

func TestUsageOutput(t *testing.T) {
	amounts := usage.Amounts{Amount: usage.Amount{GPUHours: 2, Cost: 3_000_000}, Estimated: usage.Amount{Cost: 1_000_000}}
	amounts.Reclaimable = usage.Amount{GPUHours: 0.5, Cost: 750_000}
	amounts.Wasted = usage.Amount{GPUHours: 1, Cost: 1_250_000}
	answer, err := json.Marshal(usage.Report{
		By: ledger.ByWorkload, Total: amounts, Caveats: usage.Caveats{Damaged: []string{"ledger-day-3"}},
		Rows: []usage.Row{{
			Queue: "q", Namespace: "n", Kind: "Job", Name: "=a\x1b[2J\nTOTAL\u202e", Amounts: amounts,
			Runs: []usage.Run{{WaitSeconds: 60, Restarts: 1}, {WaitSeconds: 120, Restarts: 2}},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	printAs := func(output string) (out, notes *strings.Builder) {
		cmd, out, notes := &cobra.Command{}, &strings.Builder{}, &strings.Builder{}
		cmd.SetOut(out)
		cmd.SetErr(notes)
		if err := printUsage(cmd, answer, output); err != nil {
			t.Fatal(err)
		}
		if strings.ContainsAny(out.String(), "\x1b\u202e") {
			t.Errorf("-o %s has control characters: %q", output, out)
		}
		return out, notes
	}
	printAs("json")

	out, _ := printAs("")
	for _, want := range []string{
		`job/=a\x1b[2J\nTOTAL\u202e`, "~$3.00", "3 min", "not yet", "$1.00 of the total", "ledger-day-3",
		"$1.25", "RECLAIMABLE", "0.5 GPU-hours, worth $0.75",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the table lacks %q:\n%s", want, out)
		}
	}

	out, notes := printAs("csv")
	lines, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
	if err != nil || len(lines) != 2 || !strings.Contains(notes.String(), "ledger-day-3") {
		t.Fatalf("got %q with the notes %q: %v", out, notes, err)
	}
	cells := map[string]string{}
	for k, column := range lines[0] {
		cells[column] = lines[1][k]
	}
	for column, want := range map[string]string{
		"name": `'=a\x1b[2J\nTOTAL\u202e`, "dollars": "3.000000", "estimated_dollars": "1.000000",
		"wait_s": "180", "restarts": "3", "ledger_damaged": "true", "reclaimable_dollars": "0.750000",
		"wasted_dollars": "1.250000", "wasted_gpu_hours": "1.0000",
	} {
		if cells[column] != want {
			t.Errorf("%s is %q, want %q", column, cells[column], want)
		}
	}
}

func TestUnknownUsageIsNotZero(t *testing.T) {
	const hour = 3_600_000
	u := ledger.Usage{Marks: ledger.Marks{ledger.Marked: hour, ledger.Unpriced: hour, ledger.Unmeasured: hour}}
	u.Parts[ledger.Used].MilliGPUSeconds = hour
	report := &usage.Report{By: ledger.ByQueue, Total: usage.AmountsOf(u), Rows: []usage.Row{{Queue: "q", Amounts: usage.AmountsOf(u)}}}
	var table, sheet strings.Builder
	printUsageTable(&table, report)
	if strings.Contains(table.String(), "$") {
		t.Errorf("the table has a cost:\n%s", &table)
	}
	if err := report.WriteCSV(&sheet); err != nil {
		t.Fatal(err)
	}
	header, row, _ := strings.Cut(sheet.String(), "\n")
	if strings.Split(header, ",")[23] != "ledger_damaged" || !strings.HasSuffix(row, ",false,,1.0000,0.0000,1.0000,0.0000,,,false,,,\n") {
		t.Errorf("got the CSV\n%s", &sheet)
	}
}

func TestUsageByUser(t *testing.T) {
	report := &usage.Report{By: usage.ByUser, Rows: []usage.Row{{User: "100200300"}, {}}}
	var table, sheet strings.Builder
	printUsageTable(&table, report)
	if text := table.String(); !strings.Contains(text, " USER ") || !strings.Contains(text, " 100200300 ") || !strings.Contains(text, "(none)") {
		t.Errorf("got the table\n%s", text)
	}
	if err := report.WriteCSV(&sheet); err != nil {
		t.Fatal(err)
	}
	if text := sheet.String(); !strings.HasPrefix(text, "from,to,user,gpu_hours,") || !strings.Contains(text, "\n,,'100200300,") {
		t.Errorf("got the CSV\n%s", text)
	}
}

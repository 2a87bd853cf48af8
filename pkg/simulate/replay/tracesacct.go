package replay

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// sacctCommand prints all that a trace needs.
const sacctCommand = "sacct -P --allusers --starttime now-30days --format JobID,Account,Submit,Elapsed,AllocTRES"

// sacctColumns are the columns of a trace that sacctRow.cells fills.
var sacctColumns = []string{"job", "submit_s", "duration_s", "gpus", "gpus_per_pod", "queue", "expected_s"}

// sacctFields splits a line. sacct never quotes a field.
func sacctFields(line string) []string { return strings.Split(strings.TrimSpace(line), "|") }

func isSacctHeader(line string) bool {
	names := sacctFields(strings.ToLower(line))
	isJob := func(name string) bool { return name == "jobid" || name == "jobidraw" || name == "jobname" }
	return len(names) > 1 && slices.ContainsFunc(names, isJob) && !slices.Contains(names, "submit_s")
}

// openSacct translates the output of Slurm's sacct -P. Each line stays in its place, so that errors have the right line numbers.
func openSacct(header string, headerLine int, text string) (*table, error) {
	names := sacctFields(strings.ToLower(header))
	for _, choices := range [][]string{{"JobID", "JobIDRaw"}, {"Submit"}, {"Elapsed", "ElapsedRaw"}, {"AllocTRES", "ReqTRES"}} {
		if !slices.ContainsFunc(choices, func(name string) bool { return slices.Contains(names, strings.ToLower(name)) }) {
			return nil, fmt.Errorf("line %d: the output of sacct lacks the field %s; run %s", headerLine, choices[0], sacctCommand)
		}
	}
	var translated strings.Builder
	var notRun []int
	out, number := csv.NewWriter(&translated), headerLine
	for line := range strings.Lines(text) {
		number++
		var cells []string
		switch row := (sacctRow{names, sacctFields(line)}); {
		case strings.TrimSpace(line) == "":
		case len(row.values) != len(names):
			return nil, fmt.Errorf("line %d: has %d fields, and the header %d; leave out the fields that may contain |, such as JobName",
				number, len(row.values), len(names))
		case row.isStep():
		case row.hasNotRun():
			notRun = append(notRun, number)
		default:
			cells = row.cells()
		}
		_ = out.Write(cells) // A strings.Builder never fails.
	}
	out.Flush()
	rows := newCSVReader(translated.String(), ',')
	return &table{header: sacctColumns, headerLine: headerLine, rows: rows, isFromSlurm: true, notRun: notRun}, nil
}

type sacctRow struct{ names, values []string }

// field returns the first of some fields that the output has.
func (r sacctRow) field(choices ...string) string {
	for _, name := range choices {
		if k := slices.Index(r.names, name); k >= 0 {
			return r.values[k]
		}
	}
	return ""
}

// isStep reports whether the row is a step such as 17.batch, which repeats the GPUs of its job.
func (r sacctRow) isStep() bool { return strings.Contains(r.field("jobid", "jobidraw"), ".") }

// hasNotRun reports whether the job is pending, or was canceled before it started.
func (r sacctRow) hasNotRun() bool {
	elapsed := r.field("elapsed", "elapsedraw")
	return elapsed != "" && strings.Trim(elapsed, "0:") == ""
}

func (r sacctRow) cells() []string {
	elapsed, limit, perPod := withHours(r.field("elapsed", "elapsedraw")), withHours(r.field("timelimit")), 1
	gpus, nodes := parseTRES(r.field("alloctres", "reqtres"))
	if nodes > 0 && gpus%nodes == 0 {
		perPod = gpus / nodes
	}
	if !clockDuration.MatchString(limit) { // It may be UNLIMITED or Partition_Limit.
		limit = ""
	}
	return []string{r.field("jobid", "jobidraw"), r.field("submit"), elapsed, strconv.Itoa(gpus), strconv.Itoa(perPod), r.field("account"), limit}
}

// withHours completes a duration that Slurm has written as minutes and seconds.
func withHours(duration string) string {
	if strings.Count(duration, ":") == 1 {
		return "0:" + duration
	}
	return duration
}

// parseTRES reads a list such as cpu=8,gres/gpu:a100=2,gres/gpu=2,node=1. Clusters record the total of the GPUs, each model, or both.
func parseTRES(list string) (gpus, nodes int) {
	ofModels := 0
	for item := range strings.SplitSeq(list, ",") {
		name, value, _ := strings.Cut(item, "=")
		count, err := strconv.Atoi(value)
		if err != nil {
			count = -1 // The trace refuses this number of GPUs.
		}
		switch {
		case name == "node":
			nodes = count
		case name == "gres/gpu":
			gpus = count
		case strings.HasPrefix(name, "gres/gpu:"):
			ofModels += count
		}
	}
	return cmp.Or(gpus, ofModels), nodes
}

package replay

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/util/input"
)

// maxFormerTraceSize is enough for several million jobs. Earlier versions had no limit, but could not simulate that many.
const maxFormerTraceSize input.MiB = 256

// ReadTraceWithWarnings is like ReadTrace, but also accepts traces in the original format that ReadTrace rejects. It reads such a
// trace as earlier versions did, and returns ReadTrace's error as a warning.
func ReadTraceWithWarnings(in io.Reader) (jobs []Job, warnings []string, err error) {
	in = input.Limit(in, maxFormerTraceSize)
	var seen bytes.Buffer // The input may be a pipe, which cannot be read twice.
	t, refusal := readTrace(io.TeeReader(in, &seen))
	if refusal == nil {
		return t.jobs, t.warnings, nil
	}
	// Look for the header in what was read so far, so that a large file that is not a trace is not read to its end.
	if _, ok := formerColumns(csv.NewReader(bytes.NewReader(seen.Bytes()))); !ok {
		return nil, nil, refusal
	}
	jobs, ok := readFormerTrace(io.MultiReader(&seen, in))
	if !ok {
		return nil, nil, refusal
	}
	return jobs, []string{fmt.Sprintf("%v. The trace is read as plain CSV instead: "+
		"every row is a job, and names are taken exactly as written.", refusal)}, nil
}

// readFormerTrace reads the original trace format: plain comma-separated CSV with the header in the first line. Existing traces
// may depend on any detail of this function, so it must not change when ReadTrace does.
func readFormerTrace(in io.Reader) (jobs []Job, ok bool) {
	rows := csv.NewReader(in)
	columns, ok := formerColumns(rows)
	if !ok {
		return nil, false
	}
	names := map[string]bool{}
	for {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			sortBySubmission(jobs)
			return jobs, len(jobs) > 0
		}
		if err != nil {
			return nil, false
		}
		j, valid := parseFormerJob(row, columns)
		if !valid || names[j.Name] {
			return nil, false
		}
		jobs, names[j.Name] = append(jobs, j), true
	}
}

// laterColumns did not exist in the original format. Ignoring them would change the result for every job of a trace.
var laterColumns = []string{"gpus_per_pod", "checkpoint_s", "checkpoint_interval_s"}

// formerColumns reads the header and returns the index of each column, or false if the trace is not in the original format. If two
// columns have the same name, the last one wins.
func formerColumns(rows *csv.Reader) (columns map[string]int, ok bool) {
	header, err := rows.Read()
	if err != nil {
		return nil, false
	}
	columns = map[string]int{}
	for k, name := range header {
		if slices.Contains(laterColumns, strings.ToLower(strings.TrimSpace(name))) {
			return nil, false
		}
		columns[name] = k
	}
	for _, name := range []string{"job", "submit_s", "duration_s", "gpus"} {
		if _, found := columns[name]; !found {
			return nil, false
		}
	}
	return columns, true
}

func parseFormerJob(row []string, columns map[string]int) (j Job, valid bool) {
	valid = true
	number := func(column string, least int) int {
		k, found := columns[column]
		if !found {
			return 0
		}
		n, err := strconv.Atoi(row[k])
		valid = valid && err == nil && n >= least && n <= 1<<30
		return n
	}
	j = Job{
		Name:     row[columns["job"]],
		GPUs:     number("gpus", 1),
		Submit:   time.Duration(number("submit_s", 0)) * time.Second,
		Duration: time.Duration(number("duration_s", 0)) * time.Second,
		Expected: time.Duration(number("expected_s", 0)) * time.Second,
	}
	for _, column := range []string{"vc", "queue"} {
		if k, found := columns[column]; found {
			j.Queue = row[k]
		}
	}
	return j, valid
}

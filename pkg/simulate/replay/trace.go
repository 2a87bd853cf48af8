package replay

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// Job is one job of a trace: a gang of equal pods, which all run for the same time.
type Job struct {
	Name  string
	Queue string

	// GPUs is the size of the whole gang. It is a multiple of GPUsPerPod, for which zero means one.
	GPUs, GPUsPerPod int

	// Submit is the time since the start of the trace.
	Submit   time.Duration
	Duration time.Duration
	// Expected is the runtime that its user declares, or zero.
	Expected time.Duration

	// CheckpointTime is how long it needs to save its work when it is evicted. It is zero if the job cannot do that.
	CheckpointTime time.Duration
	// CheckpointInterval is how often it saves its work anyway. It is zero if the job does not do that.
	CheckpointInterval time.Duration
}

// podSize returns the GPUs of each pod.
func (j Job) podSize() int { return max(1, j.GPUsPerPod) }

func (j Job) pods() int { return j.GPUs / j.podSize() }

// Limits of a trace. A year of a large cluster has some hundred thousand jobs.
const (
	maxTraceMiB   = 64
	maxTraceJobs  = 1_000_000
	maxTitleLines = 100 // above the header
)

var (
	requiredColumns = []string{"job", "submit_s", "duration_s", "gpus"}
	optionalColumns = []string{"queue", "vc", "gpus_per_pod", "expected_s", "checkpoint_s", "checkpoint_interval_s"}
)

// ReadTrace reads jobs from CSV as spreadsheets and scripts save it, and refuses rows that look like mistakes. The jobs
// are sorted by submission.
func ReadTrace(in io.Reader) ([]Job, error) {
	t, err := readTrace(in)
	if err != nil {
		return nil, err
	}
	return t.jobs, nil
}

func readTrace(in io.Reader) (*trace, error) {
	data, err := io.ReadAll(io.LimitReader(asUTF8(in), maxTraceMiB<<20+1))
	if err != nil {
		return nil, fmt.Errorf("read the trace: %w", err)
	}
	if len(data) > maxTraceMiB<<20 {
		return nil, fmt.Errorf("a trace may have at most %d MiB; simulate a shorter time", maxTraceMiB)
	}
	rows, err := openTable(string(data))
	if err != nil {
		return nil, err
	}
	t := &trace{names: map[string]bool{}, queues: map[string]string{}}
	for {
		err := rows.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = t.add(rows)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", rows.line, err)
		}
	}
	if len(t.jobs) == 0 {
		return nil, errors.New("the trace has no jobs")
	}
	if t.sumsIn > 0 {
		return nil, fmt.Errorf("line %d: its numbers are the totals of the lines above; remove it unless it is a job",
			t.sumsIn)
	}
	sortBySubmission(t.jobs)
	return t, nil
}

func sortBySubmission(jobs []Job) {
	slices.SortStableFunc(jobs, func(a, b Job) int { return cmp.Compare(a.Submit, b.Submit) })
}

// trace has the rows that were read so far.
type trace struct {
	jobs   []Job
	names  map[string]bool
	queues map[string]string // as they are spelled, by their names in lower case

	seconds, gpus int // of all jobs
	sumsIn        int // line of the last job if it has the sums of the others; otherwise 0

	warnings []string
}

var totalsLabel = regexp.MustCompile(`(?i)^(grand |sub)?totals?:?$`)

func (t *trace) add(row *table) error {
	name := row.cell("job")
	hasSum := func(column string, sum int) bool {
		n, err := parseWhole(row.cell(column))
		return row.cell(column) == "" || err == nil && n == sum
	}
	hasSums, isTotal := hasSum("duration_s", t.seconds) && hasSum("gpus", t.gpus), totalsLabel.MatchString(name)
	switch {
	case isTotal && hasSums:
		t.warnings = append(t.warnings,
			fmt.Sprintf("line %d: %q is skipped as a row of totals; rename it if it is a job", row.line, name))
		return nil
	case isTotal:
		return fmt.Errorf("job: %q looks like a row of totals; remove it, or rename the job", name)
	case name == "":
		return errors.New("job: must not be empty; name the job, or remove the line")
	case t.names[name]:
		return fmt.Errorf("job: %s is on another line, too", name)
	case len(t.jobs) == maxTraceJobs:
		return fmt.Errorf("a trace may have at most %d jobs; simulate a shorter time", maxTraceJobs)
	}
	j, err := parseJob(row)
	if err != nil {
		return err
	}
	if other, ok := t.queues[strings.ToLower(j.Queue)]; ok && other != j.Queue {
		return fmt.Errorf("queue: %q is spelled %q above; use one spelling", j.Queue, other)
	}
	t.sumsIn = 0
	if hasSums && len(t.jobs) >= 3 { // with fewer, it may be chance
		t.sumsIn = row.line
	}
	t.jobs, t.names[name], t.queues[strings.ToLower(j.Queue)] = append(t.jobs, j), true, j.Queue
	t.seconds += int(j.Duration / time.Second)
	t.gpus += j.GPUs
	return nil
}

func parseJob(row *table) (j Job, err error) {
	number := func(column string, least, most int) int {
		n, invalid := parseWhole(row.cell(column))
		if err == nil && (invalid != nil || n < least || n > most) {
			err = fmt.Errorf("%s: must be an integer from %d to %d; got %q", column, least, most, row.cell(column))
		}
		return n
	}
	seconds := func(column string) time.Duration {
		valid := err == nil
		n := number(column, 0, 1<<30)
		if valid && err != nil {
			err = fmt.Errorf("%w; write %s", err, unitOf(column))
		}
		return time.Duration(n) * time.Second
	}
	j = Job{
		Name:     row.cell("job"),
		Queue:    cmp.Or(row.cell("queue"), row.cell("vc")),
		GPUs:     number("gpus", 1, ray.MaxPods),
		Submit:   seconds("submit_s"),
		Duration: seconds("duration_s"),
	}
	optional := func(column string) time.Duration {
		if row.cell(column) == "" {
			return 0
		}
		return seconds(column)
	}
	j.Expected = optional("expected_s")
	j.CheckpointTime, j.CheckpointInterval = optional("checkpoint_s"), optional("checkpoint_interval_s")
	if row.cell("gpus_per_pod") != "" {
		j.GPUsPerPod = number("gpus_per_pod", 1, ray.MaxPods)
	}
	if err == nil && j.GPUs%j.podSize() != 0 {
		err = fmt.Errorf("gpus_per_pod: must divide gpus, which counts all pods of the job; got %d and %d", j.GPUsPerPod, j.GPUs)
	}
	return j, err
}

func unitOf(column string) string {
	if column == "submit_s" {
		return "the seconds since the first job, not a date or Unix time"
	}
	return "seconds, without a unit or separators"
}

// exponent matches numbers as R and spreadsheets write them, such as 1e+05.
var exponent = regexp.MustCompile(`^\d(\.\d+)?[eE]\+?\d\d?$`)

// zeroDecimals does not match three zeros, because 1,000 and 1.000 are one or a thousand, depending on the country.
var zeroDecimals = regexp.MustCompile(`[.,]00?$`)

func parseWhole(cell string) (int, error) {
	if exponent.MatchString(cell) {
		number, _ := strconv.ParseFloat(cell, 64) // the pattern is valid
		cell = strconv.FormatFloat(number, 'f', -1, 64)
	}
	return strconv.Atoi(zeroDecimals.ReplaceAllString(cell, ""))
}

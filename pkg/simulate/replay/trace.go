package replay

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/util/input"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// Job is one job in a trace. It is a gang of identical pods that all run for the same time.
type Job struct {
	Name  string
	Queue string

	// GPUs is the size of the whole gang, and is a multiple of GPUsPerPod. A GPUsPerPod of zero means one.
	GPUs, GPUsPerPod int
	// GPUModel is empty if any model will do.
	GPUModel string

	// Submit is the time since the start of the trace.
	Submit   time.Duration
	Duration time.Duration
	// Expected is the runtime that the user has declared, or zero.
	Expected time.Duration

	// CheckpointTime is how long the job needs to save its work when it is evicted. It is zero if the job cannot do that.
	CheckpointTime time.Duration
	// CheckpointInterval is the time between the job's periodic checkpoints. It is zero if the job writes none.
	CheckpointInterval time.Duration
}

// podSize returns the GPUs of each pod.
func (j Job) podSize() int { return max(1, j.GPUsPerPod) }

func (j Job) pods() int { return j.GPUs / j.podSize() }

// These constants limit the size of a trace. For comparison, a large cluster runs a few hundred thousand jobs in a year.
const (
	maxTraceSize input.MiB = 64

	maxTraceJobs = 1_000_000
	// maxTitleLines is how many lines may come before the header.
	maxTitleLines = 100
)

var (
	requiredColumns = []string{"job", "submit_s", "duration_s", "gpus"}
	optionalColumns = []string{"queue", "vc", "gpus_per_pod", "gpu_model", "expected_s", "checkpoint_s", "checkpoint_interval_s"}
)

// LoadTrace reads the trace in a file, and prints its warnings to out.
func LoadTrace(name string, out io.Writer) ([]Job, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("read the trace: %w", err)
	}
	defer file.Close()
	jobs, warnings, err := ReadTrace(file)
	if err != nil {
		return nil, fmt.Errorf("trace %s: %w", name, err)
	}
	for _, warning := range warnings {
		fmt.Fprintf(out, "Warning: trace %s: %s\n", name, warning)
	}
	return jobs, nil
}

// ReadTrace reads jobs from CSV, in the variants that spreadsheets and scripts produce, and sorts them by submission time. It
// refuses a cell that could mean two things. The warnings say what it has left out or renamed.
func ReadTrace(in io.Reader) (jobs []Job, warnings []string, err error) {
	data, err := input.ReadText(in, maxTraceSize)
	if err != nil {
		return nil, nil, err
	}
	rows, err := openTable(string(data))
	if err != nil {
		return nil, nil, err
	}
	t := &trace{times: newTimeReader(), uses: map[string]int{}, queues: map[string]string{}, warnings: rows.headerWarnings()}
	for {
		err := rows.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = t.add(rows)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("line %d: %w", rows.line, err)
		}
	}
	if err := t.finish(rows); err != nil {
		return nil, nil, err
	}
	return t.jobs, t.warnings, nil
}

// trace has the rows that were read so far.
type trace struct {
	jobs  []Job
	times *timeReader
	// uses counts how often each job name has occurred.
	uses map[string]int
	// queues maps the lowercase name of each queue to its spelling in the trace.
	queues map[string]string

	// seconds and gpus are the running sums of their columns. They are used to recognize a row of totals.
	seconds, gpus float64
	// sumsIn is the line of the most recent job if its numbers equal the sums of all earlier rows. Otherwise it is 0.
	sumsIn int

	// withoutGPUs has the lines of the jobs that were left out, and renamed has the lines of the jobs that were given another name.
	withoutGPUs, renamed []int
	warnings             []string
}

var totalsLabel = regexp.MustCompile(`(?i)^(grand |sub)?totals?:?$`)

func (t *trace) add(row *table) error {
	name, hasSums := row.cell("job"), t.addToSums(row)
	switch isTotal := totalsLabel.MatchString(name); {
	case isTotal && hasSums:
		t.warnings = append(t.warnings, fmt.Sprintf("line %d: %q is skipped as a row of totals; rename it if it is a job", row.line, name))
		return nil
	case isTotal:
		return fmt.Errorf("job: %q looks like a row of totals; remove it, or rename the job", name)
	case name == "":
		return errors.New("job: must not be empty; name the job, or remove the line")
	case len(t.jobs) == maxTraceJobs:
		return fmt.Errorf("a trace may have at most %d jobs; simulate a shorter time", maxTraceJobs)
	}
	j, err := t.parseJob(row)
	if err != nil {
		return err
	}
	if j.GPUs == 0 {
		t.withoutGPUs = append(t.withoutGPUs, row.line)
		return nil
	}
	if other, ok := t.queues[strings.ToLower(j.Queue)]; ok && other != j.Queue {
		return fmt.Errorf("queue: %q is spelled %q above; use one spelling", j.Queue, other)
	}
	if j.Name = t.uniqueName(name); j.Name != name {
		t.renamed = append(t.renamed, row.line)
	}
	t.sumsIn = 0
	mayBeCoincidence := len(t.jobs) < 3 && !strings.EqualFold(name, "sum")
	if hasSums && !mayBeCoincidence {
		t.sumsIn = row.line
	}
	t.jobs, t.queues[strings.ToLower(j.Queue)] = append(t.jobs, j), j.Queue
	return nil
}

// addToSums reports whether the numbers in a row equal the sums of the rows above it. It then adds them to the sums, unless the
// row is labeled as a total.
func (t *trace) addToSums(row *table) (hasSums bool) {
	hasSums = true
	for column, sum := range map[string]*float64{"duration_s": &t.seconds, "gpus": &t.gpus} {
		value, err := strconv.ParseFloat(strings.Replace(row.cell(column), ",", ".", 1), 64)
		hasSums = hasSums && (row.cell(column) == "" || err == nil && math.Abs(value-*sum) < 1)
		if !totalsLabel.MatchString(row.cell("job")) {
			*sum += value
		}
	}
	return hasSums
}

// uniqueName adds a number to a name that has occurred before. Recurring jobs have the same name in most exports.
func (t *trace) uniqueName(name string) string {
	unique := name
	for t.uses[unique] > 0 {
		t.uses[name]++
		unique = fmt.Sprintf("%s-%d", name, t.uses[name])
	}
	t.uses[unique] = 1
	return unique
}

// finish runs the checks that need all rows, and sorts the jobs.
func (t *trace) finish(rows *table) error {
	switch {
	case len(t.jobs) == 0 && len(t.withoutGPUs) > 0 && rows.isFromSlurm:
		return errors.New("the trace has no jobs with GPUs; Slurm records them only if AccountingStorageTRES in slurm.conf includes gres/gpu")
	case len(t.jobs) == 0 && len(t.withoutGPUs) > 0:
		return errors.New("the trace has no jobs with GPUs")
	case len(t.jobs) == 0 && len(rows.notRun) > 0:
		return errors.New("no job in the trace has run")
	case len(t.jobs) == 0:
		return errors.New("the trace has no jobs")
	case t.sumsIn > 0:
		return fmt.Errorf("line %d: job: the numbers of %.60q are the totals of the lines above; remove the line, or move it up if it is a job",
			t.sumsIn, t.jobs[len(t.jobs)-1].Name)
	}
	t.warnAbout(t.withoutGPUs, "the job has no GPUs, so it is left out")
	t.warnAbout(rows.notRun, "the job has not run, so it is left out")
	t.warnAbout(t.renamed, "an earlier job has the same name, so a number is added to it")
	slices.SortStableFunc(t.jobs, func(a, b Job) int { return cmp.Compare(a.Submit, b.Submit) })
	return t.times.finish(t.jobs)
}

// warnAbout adds one warning for any number of lines.
func (t *trace) warnAbout(lines []int, what string) {
	switch {
	case len(lines) == 1:
		t.warnings = append(t.warnings, fmt.Sprintf("line %d: %s", lines[0], what))
	case len(lines) > 1:
		t.warnings = append(t.warnings, fmt.Sprintf("line %d and %d more: %s", lines[0], len(lines)-1, what))
	}
}

// parseJob reads all cells of a row except the name. It returns the first error.
func (t *trace) parseJob(row *table) (j Job, err error) {
	count := func(column string, least int) int {
		n, invalid := parseWhole(cmp.Or(row.cell(column), "0"))
		if err == nil && row.cell(column) != "" && (invalid != nil || n < least || n > ray.MaxPods) {
			err = fmt.Errorf("%s: must be an integer from %d to %d; got %.60q", column, least, ray.MaxPods, row.cell(column))
		}
		return n
	}
	read := func(column string, parse func(string) (time.Duration, error)) time.Duration {
		if row.cell(column) == "" && !slices.Contains(requiredColumns, column) {
			return 0
		}
		t.times.line, t.times.column = row.line, column
		d, invalid := parse(row.cell(column))
		if err == nil && invalid != nil {
			err = fmt.Errorf("%s: %w", column, invalid)
		}
		return d
	}
	gpus, duration := count("gpus", 0), t.times.duration
	if gpus == 0 { // The submission time is still checked, so that a line that is not a job at all is noticed.
		duration = t.times.unusedDuration
	}
	j = Job{
		Queue:              cmp.Or(row.cell("queue"), row.cell("vc")),
		GPUs:               gpus,
		Submit:             read("submit_s", t.times.submission),
		Duration:           read("duration_s", duration),
		Expected:           read("expected_s", duration),
		CheckpointTime:     read("checkpoint_s", duration),
		CheckpointInterval: read("checkpoint_interval_s", duration),
	}
	j.GPUsPerPod = count("gpus_per_pod", min(1, j.GPUs))
	if err == nil && j.GPUs%j.podSize() != 0 {
		err = fmt.Errorf("gpus_per_pod: must divide gpus, which counts all pods of the job; got %d and %d", j.GPUsPerPod, j.GPUs)
	}
	if name := row.cell("gpu_model"); err == nil && name != "" && j.GPUs > 0 {
		if j.GPUModel, err = models.Lookup(fmt.Sprintf("%.60s", name)); err != nil {
			err = fmt.Errorf("gpu_model: %w", err)
		}
	}
	return j, err
}

// exponent matches numbers as R and spreadsheets write them, such as 1e+05.
var exponent = regexp.MustCompile(`^\d(\.\d+)?[eE]\+?\d\d?$`)

// zeroDecimals matches a fraction of one or two zeros. It does not match three, because 1,000 and 1.000 can mean one or a
// thousand, depending on the country.
var zeroDecimals = regexp.MustCompile(`[.,]00?$`)

func parseWhole(cell string) (int, error) {
	if exponent.MatchString(cell) {
		number, _ := strconv.ParseFloat(cell, 64) // The pattern matches only valid numbers.
		cell = strconv.FormatFloat(number, 'f', -1, 64)
	}
	return strconv.Atoi(zeroDecimals.ReplaceAllString(cell, ""))
}

package replay

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// Each of these traces ran with commit 0ba2030, which read these jobs from it.
func TestFormerTracesAreAccepted(t *testing.T) {
	job := func(name, queue string, minutes, gpus int) Job {
		return Job{Name: name, Queue: queue, Duration: time.Duration(minutes) * time.Minute, GPUs: gpus}
	}
	a := job("a", "nlp", 1, 1)
	const columns, first = "job,submit_s,duration_s,gpus,queue", traceHeader + "a,0,60,1,nlp\n"
	for name, c := range map[string]struct {
		in, warning string
		want        []Job
	}{
		"the last job has the sums of the others": {first + "b,0,60,1,\nc,0,120,2,\nd,0,240,4,\n",
			"line 5: its numbers are the totals",
			[]Job{a, job("b", "", 1, 1), job("c", "", 2, 2), job("d", "", 4, 4)}},
		"two spellings of a queue": {first + "b,0,60,1,NLP\n", `line 3: queue: "NLP" is spelled "nlp"`,
			[]Job{a, job("b", "NLP", 1, 1)}},
		"a job named total": {first + "total,0,120,1,\n", `line 3: job: "total" looks like a row of totals`,
			[]Job{a, job("total", "", 2, 1)}},
		"a job without a name": {first + ",0,60,1,\n", "line 3: job: must not be empty",
			[]Job{a, job("", "", 1, 1)}},
		"names that differ in spaces": {first + "a ,0,60,1,\n", "line 3: an earlier job has the same name",
			[]Job{a, job("a-2", "", 1, 1)}},
		"a column twice": {"gpus," + columns + "\n8,a,0,60,1,nlp\n", "line 1: there are two columns gpus", []Job{a}},
		"a column in another case": {columns + ",Queue\na,0,60,1,nlp,other\n",
			"line 1: there are two columns queue", []Job{a}},
		"a column without a name":       {columns + ",\na,0,60,1,nlp,note\n", "line 2: has 6 cells", []Job{a}},
		"a line break in the header":    {"\"my\nnote\"," + columns + "\n,a,0,60,1,nlp\n", "line ", []Job{a}},
		"a carriage return in a cell":   {columns + ",note\na,0,60,1,nlp,x\ry\n", "line 3: ", []Job{a}},
		"empty lines before the header": {strings.Repeat("\n", maxTitleLines+1) + first, "line 1: column", []Job{a}},
		"an empty queue beside vc": {"vc," + columns + "\nx,a,0,60,1,nlp\nx,,0,60,1,\n", "line 3: job: must not",
			[]Job{a, job("", "", 1, 1)}},
		"more than the largest size": {columns + ",note\na,0,60,1,nlp," + strings.Repeat("x", int(maxTraceSize)<<20+8192) +
			"\nb,0,60,1,,\n", "it is larger than the limit", []Job{a, job("b", "", 1, 1)}},
	} {
		got, warnings, err := ReadTraceWithWarnings(strings.NewReader(c.in))
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
		if len(warnings) != 1 || !strings.HasPrefix(warnings[0], c.warning) {
			t.Errorf("%s: got the warnings %q, want one that starts with %q", name, warnings, c.warning)
		}
	}
}

func TestWrongCellBesideLaterColumnsIsAnError(t *testing.T) {
	for in, want := range map[string]string{
		"gpus_per_pod\na,0,60,8,4\nb,0,60,4,8\n":         "line 3: gpus_per_pod: must divide gpus",
		"GPUs_per_Pod \na,0,60,8,4\nb,0,60,4,8\n":        "line 3: gpus_per_pod: must divide gpus",
		"checkpoint_s\na,0,60,1,never\n":                 "line 2: checkpoint_s: must be seconds",
		"checkpoint_interval_s\na,0,60,1,5\n,0,60,1,5\n": "line 3: job: must not be empty",
	} {
		jobs, _, err := ReadTraceWithWarnings(strings.NewReader("job,submit_s,duration_s,gpus," + in))
		if !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%q: got %d jobs and the error %v, want %q", in, len(jobs), err, want)
		}
	}
}

func TestTraceWarnings(t *testing.T) {
	for _, c := range []struct {
		in, warning, err string
		jobs             int
	}{
		{in: cleanTrace, jobs: 3},
		{in: cleanTrace + "Total,14,780,7,\n", jobs: 3,
			warning: `line 5: "Total" is skipped as a row of totals; rename it if it is a job`},
		{in: cleanTrace + "a,0,1,2,\n", jobs: 4, warning: "line 5: an earlier job has the same name, so a number is added to it"},
		{in: cleanTrace + "d,0,1,0,\ne,0,1,,\n", jobs: 3, warning: "line 5 and 1 more: the job has no GPUs, so it is left out"},
		{in: traceHeader + "a,46035.39,60,1\nb,46036.04,60,1\n", jobs: 2, warning: "submit_s is read as seconds, but its numbers look " +
			"like the dates of a spreadsheet; if they are, format the column like 2026-01-31 14:30:00"},
		{in: traceHeader + "a,20260131,60,1\nb,20260201,60,1\n", jobs: 2,
			warning: "line 2 and 1 more: submit_s is read as seconds, but looks like a date; if it is one, write it like 2026-01-31"},
		{in: cleanTrace + "d,20260131,60,1\n", jobs: 4,
			warning: "line 5: submit_s is read as seconds, but looks like a date; if it is one, write it like 2026-01-31"},
		{in: traceHeader + "a,2026013114,60,1\n", jobs: 1,
			warning: "line 2: submit_s is read as seconds, but looks like a date; if it is one, write it like 2026-01-31"},
		{in: cleanTrace + "d,20260131,60,1\ne,20267700,60,1\n", jobs: 5},
		{in: "job,submit_s,duration_s,gpus,qeue,gpu_per_pod,dc,gpu\na,0,60,2,nlp,2,x,a10\n", jobs: 1,
			warning: "line 1: the column \"qeue\" is ignored; did you mean queue?\n" +
				`line 1: the column "gpu_per_pod" is ignored; did you mean gpus_per_pod?`},
		{in: "job,submit_s,duration_s,gpus,queue,queued\na,0,60,2,nlp,5\n", jobs: 1},
		// No version accepted these.
		{in: traceHeader, err: "the trace has no jobs"},
		{in: strings.ReplaceAll(cleanTrace+"Total,14,999,7,\n", ",", ";"), err: `line 5: job: "Total" looks like`},
	} {
		jobs, warnings, err := ReadTraceWithWarnings(strings.NewReader(c.in))
		if len(jobs) != c.jobs || strings.Join(warnings, "\n") != c.warning ||
			!strings.HasPrefix(fmt.Sprint(err), c.err) {
			t.Errorf("%q: got %d jobs, the warnings %q and the error %v", c.in, len(jobs), warnings, err)
		}
	}
}

// Commit 0ba2030 had no limit on the GPUs of a job, or on the pods that wait at once.
func TestLargeFormerTraceRuns(t *testing.T) {
	jobs, _, err := ReadTraceWithWarnings(strings.NewReader(
		traceHeader + "a,0,60,10001,\nb,0,60,10000,\nc,0,60,1,\n"))
	if err != nil {
		t.Fatal(err)
	}
	r := &Replay{
		Config: &v1alpha1.Config{SchedulerNames: []string{"capmgr"}},
		Groups: func() map[string]*simulate.Group { return map[string]*simulate.Group{} },
		Jobs:   jobs, WithoutForecasts: true,
	}
	result, _, err := r.Capmgr(t.Context())
	if err != nil || result.Unfinished != len(jobs) {
		t.Errorf("got %+v and the error %v, want that all jobs wait, because there are no nodes", result, err)
	}
}

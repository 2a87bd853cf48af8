package replay

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const (
	traceHeader = "job,submit_s,duration_s,gpus,queue\n"
	cleanTrace  = traceHeader + "a,0,60,1,nlp\nb,5,120,2,\nc,9,600,4,nlp\n"
)

func TestReadTraceAsSaved(t *testing.T) {
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(cleanTrace) }
	want := []Job{
		{Name: "a", Queue: "nlp", GPUs: 1, Duration: time.Minute},
		{Name: "b", GPUs: 2, Submit: 5 * time.Second, Duration: 2 * time.Minute},
		{Name: "c", Queue: "nlp", GPUs: 4, Submit: 9 * time.Second, Duration: 10 * time.Minute},
	}
	for name, in := range map[string]string{
		"clean":               cleanTrace,
		"byte order mark":     "\ufeff" + with("\n", "\r\n"),
		"UTF-16":              "\xff\xfe" + strings.Join(strings.Split(cleanTrace, ""), "\x00") + "\x00",
		"carriage returns":    with("\n", "\r"),
		"semicolons":          "sep=;\n" + with(",", ";", "120", "120,00"),
		"tabs":                with(",", "\t"),
		"spaces and quotes":   with(",", " , ", "nlp", `"nlp"`),
		"upper case":          with(traceHeader, strings.ToUpper(traceHeader)),
		"title":               "The \"big\" week,,,,\n,,,,\n" + cleanTrace,
		"comments":            "# exported\n" + cleanTrace + "# end\n",
		"empty rows":          with("\n", "\n,,,,\n\n"),
		"totals":              cleanTrace + "Total,14,780,7,\n",
		"one total":           cleanTrace + "GRAND TOTAL,,,7,\n",
		"decimals":            with("120", "120.0"),
		"exponents":           with("120", "1.2E+02", "600", "6e+02"),
		"empty expected_s":    with("queue", "queue,expected_s"),
		"empty queue with vc": with("queue", "vc,queue"),
	} {
		got, err := ReadTrace(strings.NewReader(in))
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
}

func TestReadTraceErrors(t *testing.T) {
	for _, c := range []struct{ in, want string }{
		{"", "the trace is empty"},
		{traceHeader, "the trace has no jobs"},
		{"Report\njob;gpus\na;1\n", "line 2: column submit_s is missing"},
		{"gpus," + traceHeader, "line 1: there are two columns gpus"},
		{"Report\n\n" + traceHeader + "\na,0,1,0\n", `line 5: gpus: must be an integer from 1 to 10000; got "0"`},
		{traceHeader + "a,0,60,1000000\n", `line 2: gpus: must be an integer from 1 to 10000; got "1000000"`},
		{cleanTrace + "a,0,1,2", "line 5: job: a is on another line, too"},
		{cleanTrace + "d,x,1,1", `line 5: submit_s: must be an integer from 0 to 1073741824; got "x"`},
		{cleanTrace + "d,1762387200,1,1",
			`line 5: submit_s: must be an integer from 0 to 1073741824; got "1762387200"; write the seconds since`},
		{cleanTrace + "d,0,1.25e+01,1", "line 5: duration_s: must be an integer"},
		{cleanTrace + "d,0,1.000,1", "line 5: duration_s: must be an integer"},
		{cleanTrace + "d,0,1,200,1,nlp", "line 5: has 6 cells, and the header 5"},
		{cleanTrace + "d,0,1", `line 5: gpus: must be an integer from 1 to 10000; got ""`},
		{cleanTrace + "\"d,0,1,1\ne,0,1,1\n", `line 5: extraneous or missing "`},
		{"job,submit_s,duration_s,gpus,gpus_per_pod\na,0,1,8,0", "line 2: gpus_per_pod: must be an integer from 1"},
		{"job,submit_s,duration_s,gpus,gpus_per_pod\na,0,1,2,8", "line 2: gpus_per_pod: must divide gpus"},
		{cleanTrace + ",0,1,1", "line 5: job: must not be empty"},
		{cleanTrace + "d,0,1,1,NLP", `line 5: queue: "NLP" is spelled "nlp" above`},
		{cleanTrace + "Total,14,999,7", `line 5: job: "Total" looks like a row of totals`},
		{cleanTrace + "Summe,14,780,7\n,,,\n", "line 5: its numbers are the totals of the lines above"},
		{strings.Repeat("\n", maxTraceMiB<<20+1), "a trace may have at most 64 MiB"},
	} {
		if _, err := ReadTrace(strings.NewReader(c.in)); !strings.HasPrefix(fmt.Sprint(err), c.want) {
			t.Errorf("%.100q: got %v, want %s", c.in, err, c.want)
		}
	}
}

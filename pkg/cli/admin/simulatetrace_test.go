package admin

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// Commit 0ba2030 ran these traces. Scripts that read the JSON must not see the warning.
func TestSimulateWarnsAboutFormerTraces(t *testing.T) {
	for name, rows := range map[string]string{
		"the last job has the sums of the others": "a,0,600,1,\nb,0,600,1,\nc,0,1200,2,\nd,0,2400,4,\n",
		"two spellings of a queue":                "a,0,600,1,Vision\nb,0,600,1,vision\n",
		"a job named total":                       "a,0,600,1,\ntotal,0,900,1,\n",
		"a job without a name":                    "a,0,600,1,\n,0,900,1,\n",
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "trace.csv")
			if err := os.WriteFile(path, []byte("job,submit_s,duration_s,gpus,queue\n"+rows), 0o600); err != nil {
				t.Fatal(err)
			}
			var stdout, stderr bytes.Buffer
			cmd := newSimulateCommand()
			cmd.SetOut(&stdout)
			cmd.SetErr(&stderr)
			cmd.SetArgs([]string{"--trace=" + path, "--config=../../../docs/simulate/larger.yaml", "--output=json"})
			if err := cmd.ExecuteContext(t.Context()); err != nil {
				t.Fatal(err)
			}
			if !strings.HasPrefix(stderr.String(), "Warning: trace "+path+": line ") {
				t.Errorf("got %q on stderr, want a warning with the line", &stderr)
			}
			var c replay.Comparison
			if err := json.Unmarshal(stdout.Bytes(), &c); err != nil {
				t.Fatalf("%v in the output:\n%s", err, &stdout)
			}
			if want := strings.Count(rows, "\n"); c.Jobs != want || c.Caveat() != "" {
				t.Errorf("got %d jobs and the caveat %q, want %d jobs that all finish", c.Jobs, c.Caveat(), want)
			}
		})
	}
}

func TestSimulationProgress(t *testing.T) {
	for _, test := range []struct {
		finished int
		elapsed  time.Duration
		want     string
	}{
		{20, 5 * time.Second, "20 of 30000 jobs have finished"},
		{0, time.Minute, "0 of 30000 jobs have finished"},
		{200, time.Minute, "200 of 30000 jobs have finished (2 h 29 min left at this rate)"},
		{30000, time.Hour, "30000 of 30000 jobs have finished"},
	} {
		if got := simulationProgress(test.finished, 30000, test.elapsed); got != test.want {
			t.Errorf("got %q after %s, want %q", got, test.elapsed, test.want)
		}
	}
}

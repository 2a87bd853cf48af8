package main

import (
	"encoding/xml"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

func TestWasteAt(t *testing.T) {
	// The point at 30 seconds is worse than a mix of its neighbors.
	f := frontier{{wait: 40, waste: 100}, {wait: 30, waste: 290}, {wait: 20, waste: 300}}
	for wait, want := range map[float64]float64{50: 100, 40: 100, 30: 200, 25: 250, 20: 300, 5: 300} {
		if got := f.wasteAt(wait); got != want {
			t.Errorf("at %g s: got $%g, want $%g", wait, got, want)
		}
	}
}

func TestCut(t *testing.T) {
	jobs := make([]replay.Job, 2*workloadJobs+5)
	for k := range jobs {
		jobs[k] = replay.Job{GPUs: 8, Submit: time.Duration(k+1) * time.Minute, Duration: 30 * time.Minute}
	}
	parts := cut("week", jobs)
	if len(parts) != 2 {
		t.Fatalf("got %d workloads, want 2", len(parts))
	}
	for _, w := range parts {
		if w.jobs[0].Submit != time.Minute || w.scarceNodes != 20 {
			t.Errorf("%s starts after %s on %d scarce nodes, want 1m0s and 20", w.name, w.jobs[0].Submit, w.scarceNodes)
		}
	}
}

// TestAllExperiments runs a small trace, on which capmgr need not reach its goals.
func TestAllExperiments(t *testing.T) {
	workloads, err := readWorkloads([]string{"../../../docs/simulate/trace.csv"})
	if err != nil {
		t.Fatal(err)
	}
	all, err := measure(t.Context(), experiments, workloads)
	if err != nil {
		t.Fatal(err)
	}
	var results strings.Builder
	missed := printResults(&results, all)
	if strings.Contains(results.String(), "MISSED") != (missed != nil) || strings.Contains(results.String(), "Inf") {
		t.Errorf("got the error %v for these results:\n%s", missed, &results)
	}
	for picture := xml.NewDecoder(strings.NewReader(draw(all))); err == nil; {
		_, err = picture.Token()
	}
	if !errors.Is(err, io.EOF) {
		t.Errorf("the picture is not valid XML: %v", err)
	}
}

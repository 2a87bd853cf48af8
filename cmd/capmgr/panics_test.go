package main

import (
	"strings"
	"testing"

	"github.com/go-logr/logr/funcr"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/capmgr/capmgr/pkg/guard"
)

func countedPanics(t *testing.T) float64 {
	t.Helper()
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == "capmgr_scheduling_panics_total" {
			return f.GetMetric()[0].GetCounter().GetValue()
		}
	}
	return 0
}

func TestReportPanics(t *testing.T) {
	logged, before := "", countedPanics(t)
	reportPanics(funcr.New(func(_, line string) { logged += line }, funcr.Options{}))
	t.Cleanup(func() { guard.SetReporter(nil) })
	guard.Do("bind pod", func() { panic("broken") })
	for _, want := range []string{"bind pod", "broken", "panics_test.go"} {
		if !strings.Contains(logged, want) {
			t.Errorf("the log does not contain %q: %s", want, logged)
		}
	}
	if got := countedPanics(t) - before; got != 1 {
		t.Errorf("%v panics were counted, want 1", got)
	}
}

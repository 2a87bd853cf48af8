package web

import (
	"testing"
	"time"

	"github.com/go-logr/logr/testr"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// The scheduling loop can record a cycle while a page computes its summary, and the next page shows that cycle.
func TestSummaryDoesNotDelayCycles(t *testing.T) {
	s := &Server{
		Log: testr.New(t), Now: func() time.Time { return incidents.Now }, WebhookError: func() string { return "" },
	}
	first, second := incidents.Healthy(), incidents.Healthy()
	s.Record(first.Snapshot, first.Plan)
	summaries := 0
	t.Cleanup(func() { summarize = overview.Of })
	summarize = func(in overview.Input) *overview.Overview {
		if !s.mu.TryLock() {
			t.Fatal("the summary is computed with the lock that the scheduling loop needs")
		}
		s.mu.Unlock()
		summaries++
		if summaries == 1 {
			s.Record(second.Snapshot, second.Plan)
		}
		return overview.Of(in)
	}
	for k, want := range []overview.Input{first, second, second} {
		if got, err := s.read(); err != nil || got.input.Plan != want.Plan {
			t.Errorf("page %d shows the wrong cycle (error %v)", k, err)
		}
	}
	if summaries != 2 {
		t.Errorf("%d summaries were computed for 2 cycles", summaries)
	}
}

package overview

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
)

func TestRetryIsAnnouncedOnce(t *testing.T) {
	now := time.Date(2026, 7, 20, 12, 0, 0, 0, time.UTC)
	status := &plan.Status{NextAction: message.Plain(explain.RetriesAfterPause), ETA: now.Add(time.Hour), ETAIsRetry: true}
	got := Input{Snapshot: &snapshot.Snapshot{Now: now}}.whenOf(status, Workload{}).String()
	if !strings.HasPrefix(got, "capmgr tries again at 13:00") {
		t.Errorf("got %q", got)
	}
}

package plan_test

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

func TestClock(t *testing.T) {
	now := time.Date(2026, 1, 6, 1, 0, 0, 0, time.FixedZone("east", 3*60*60)) // It is still January 5 in UTC.
	for after, want := range map[time.Duration]string{
		time.Hour:       "23:00 UTC",
		3 * time.Hour:   "01:00 UTC on Jan 6",
		48 * time.Hour:  "22:00 UTC on Jan 7",
		-24 * time.Hour: "22:00 UTC on Jan 4",
	} {
		if got := plan.Clock(now.Add(after), now, "15:04"); got != want {
			t.Errorf("after %s: got %q, want %q", after, got, want)
		}
	}
}

package backoff_test

import (
	"math"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/util/backoff"
)

func TestDoubling(t *testing.T) {
	d := backoff.Doubling{First: 15 * time.Second, Max: 5 * time.Minute}
	for failures, want := range map[int]time.Duration{
		-1:          0,
		0:           0,
		1:           15 * time.Second,
		2:           30 * time.Second,
		5:           4 * time.Minute,
		6:           5 * time.Minute,
		64:          5 * time.Minute,
		math.MaxInt: 5 * time.Minute,
	} {
		if got := d.After(failures); got != want {
			t.Errorf("After(%d) = %s, want %s", failures, got, want)
		}
	}
}

func TestMaxAppliesToTheFirstFailure(t *testing.T) {
	if got := (backoff.Doubling{First: time.Hour, Max: time.Minute}).After(1); got != time.Minute {
		t.Errorf("After(1) = %s, want 1m0s", got)
	}
}

package message

import (
	"testing"
	"time"
)

func TestDurationsHaveNoTrailingZeros(t *testing.T) {
	for want, d := range map[string]time.Duration{
		"0s": 0, "30s": 30 * time.Second, "10m": 10 * time.Minute, "1m30s": 90 * time.Second,
		"10h": 10 * time.Hour, "4h20m": 260 * time.Minute, "-5m": -5 * time.Minute,
	} {
		if got := Format("idle for %s", d).String(); got != "idle for "+want {
			t.Errorf("got %q for %s, want %s", got, d, want)
		}
	}
}

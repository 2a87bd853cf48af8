package v1alpha1_test

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "90m": 90 * time.Minute, "2d": 48 * time.Hour, "1.5d": 36 * time.Hour, "1d12h": 36 * time.Hour, "-1d1h": -25 * time.Hour,
	} {
		if got, err := v1alpha1.ParseDuration(text); got != want || err != nil {
			t.Errorf("%s: got %s and the error %v, want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", "30", "d", ".d", "2 d", "2days", "1d2", "1d-1h", "1h1d", "1d1d", "200000d", "1d2562047h"} {
		if got, err := v1alpha1.ParseDuration(text); err == nil {
			t.Errorf("%q: got %s, want an error", text, got)
		}
	}
}

func TestSettingsAcceptDays(t *testing.T) {
	config, _, err := v1alpha1.ParseConfig([]byte(
		"apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\ndefaults: {reclaimTimeout: 7d}"))
	if err != nil || config.Defaults.ReclaimTimeout.Duration != 7*24*time.Hour {
		t.Errorf("got the configuration %+v and the error %v", config, err)
	}
	policy, err := v1alpha1.ParseIdlePolicyAnnotation("{action: Reclaim, maxRuntime: 2d}")
	if err != nil || policy.Action != v1alpha1.IdleReclaim || policy.MaxRuntime.Duration != 48*time.Hour {
		t.Errorf("got the policy %+v and the error %v", policy, err)
	}
}

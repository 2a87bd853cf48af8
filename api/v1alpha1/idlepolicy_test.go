package v1alpha1_test

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func TestParseIdlePolicyAnnotation(t *testing.T) {
	for text, want := range map[string]string{
		"{action: Reclaim, after: 1h, maxRuntime: 0s}": "",
		"{action: Delete}":  "action: must be Report, ReclaimWhenNeeded or Reclaim",
		"{after: 0s}":       "after: must be longer than 0s",
		"{maxRuntime: -1h}": "maxRuntime: must be 0s or longer",
		"{timeout: 1h}":     "timeout: unknown field; known fields: action, after, maxRuntime",
		"Reclaim":           "must be like",
	} {
		_, err := v1alpha1.ParseIdlePolicyAnnotation(text)
		if (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", text, err, want)
		}
	}
}

func TestPoliciesAreValidated(t *testing.T) {
	const header = "apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\n"
	for text, want := range map[string]string{
		"defaults: {idlePolicy: {action: Delete}}":                "defaults.idlePolicy.action",
		"queues: {a: {idlePolicy: {after: -1m}}}":                 "queues.a.idlePolicy.after",
		"limits: {maxMonthlyCost: -5}":                            "limits.maxMonthlyCost",
		"scheduling: {timeBasedFairShare: {kValue: -1}}":          "scheduling.timeBasedFairShare.kValue",
		"scheduling: {timeBasedFairShare: {windowSize: 1000h}}":   "scheduling.timeBasedFairShare.windowSize",
		"scheduling: {timeBasedFairShare: {halfLifePeriod: -1h}}": "scheduling.timeBasedFairShare.halfLifePeriod",
	} {
		if _, _, err := v1alpha1.ParseConfig([]byte(header + text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got error %v, want one about %s", text, err, want)
		}
	}
}

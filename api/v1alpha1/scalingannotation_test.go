package v1alpha1

import (
	"strings"
	"testing"
)

func TestParseScalingAnnotation(t *testing.T) {
	for _, text := range []string{
		`{maxGPUs: 8, maxHourlyCost: 1234.567891}`,
		`{"maxGPUs": 8, "maxHourlyCost": "1234.567891"}`,
		"maxGPUs: 8\nmaxHourlyCost: 1234.567891\n",
	} {
		if s, err := ParseScalingAnnotation(text); err != nil || *s.MaxGPUs != 8 || *s.MaxHourlyCost != 1234_567891 {
			t.Errorf("%s: got %+v, %v", text, s, err)
		}
	}
	for text, want := range map[string]string{
		"":                         "must have maxGPUs",
		"{maxGPUs: }":              "must have maxGPUs",
		"8":                        "must be like",
		"{maxGPU: 8}":              "did you mean maxGPUs?",
		"{maxGPUs: 8, maxGPUs: 9}": "already defined",
		"{maxGPUs: -1}":            "maxGPUs: must be 0 or more",
		"{maxNodes: {g5: -1}}":     "maxNodes.g5: must be 0 or more",
		"{maxHourlyCost: $20}":     "dollar sign",
		"{maxHourlyCost: 1,200}":   "remove the comma, as in 1200",
		"{maxGPUs: 8, minGPUs: 1}": "only be set in the configuration",
		strings.Repeat(" ", 5000):  "at most 4096 bytes",
	} {
		if _, err := ParseScalingAnnotation(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}

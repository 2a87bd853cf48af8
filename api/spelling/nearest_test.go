package spelling

import "testing"

func TestNearest(t *testing.T) {
	known := []string{"idleTimeout", "maxNodes", "minNodes", "maxHourlyCost", "train"}
	for in, want := range map[string]string{
		"maxNode": "maxNodes", "MAXNODES": "maxNodes", "idletimeout": "idleTimeout", "idle_timeout": "idleTimeout",
		"trian": "train", "maxHourlyCosts": "maxHourlyCost",
		"": "", "x": "", "provider": "",
		"maxDailyCost": "", "maxWeeklyCost": "", "maxYearlyCost": "",
	} {
		if got := Nearest(in, known); got != want {
			t.Errorf("Nearest(%q) = %q, want %q", in, got, want)
		}
	}
}

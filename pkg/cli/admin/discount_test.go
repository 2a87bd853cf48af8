package admin

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"testing"
)

func TestAllSimulatedSystemsGetTheDiscount(t *testing.T) {
	dir := t.TempDir()
	config, err := os.ReadFile("testdata/plan.yaml")
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	trace := write("trace.csv", "job,submit_s,duration_s,gpus\na,0,3600,1\n")
	var results [2]struct{ Systems []struct{ Dollars float64 } }
	for k, pricing := range []string{"", "pricing: {discountFactor: 0.5}"} {
		out := prints(t, "simulate -o json --trace "+trace+" --config "+write("config.yaml", string(config)+pricing))
		if err := json.Unmarshal([]byte(out), &results[k]); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	for k, full := range results[0].Systems {
		if got := results[1].Systems[k].Dollars; got == 0 || math.Abs(got-full.Dollars/2) > 0.01 {
			t.Errorf("system %d costs $%.2f with the discount, and $%.2f without", k, got, full.Dollars)
		}
	}
}

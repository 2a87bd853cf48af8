package main

import (
	"testing"

	"github.com/capmgr/capmgr/test/bench/scaleup"
)

func TestCompareWithOptimum(t *testing.T) {
	gap, err := scaleup.Compare(60, 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d gangs: %.4f of the optimal cost, %.4f of its nodes", gap.Cases, gap.Dollars, gap.Nodes)
	if gap.Dollars < 1-1e-9 || gap.Dollars > 1.05 || gap.Nodes > 1.05 {
		t.Errorf("got %+v, want at most 5 %% more than the optimum", gap)
	}
}

package main

import (
	"os"
	"testing"

	"github.com/capmgr/capmgr/test/bench/decision"
)

func TestRatiosAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../" + recordedPage)
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range decision.Families {
		if ratio, err := recordedRatio(page, family.Name); err != nil || ratio <= 0 {
			t.Errorf("%s: got ratio %v and error %v", family.Name, ratio, err)
		}
	}
}

func TestSizesAreChecked(t *testing.T) {
	if err := checkSizes(map[string]int{"cycle": 1000}); err != nil {
		t.Error(err)
	}
	for _, bad := range []map[string]int{{"typo": 100}, {"cycle": 0}, {"cycle": 101}, {"cycle": 1_000_000}} {
		if checkSizes(bad) == nil {
			t.Errorf("%v is accepted", bad)
		}
	}
}

package ledger

import (
	"testing"
	"time"
)

// The ledger begins on March 10, and the job costs $4 an hour.
func TestForecastOfANewLedger(t *testing.T) {
	const budget = 1500 * dollar // This pays for $2.88 an hour in the rest of the month.
	for runtime, warnsAfter := range map[time.Duration]time.Duration{8 * time.Hour: 0, 7 * Day: 3 * Day} {
		c := newCluster(t)
		c.addNode("n")
		c.run("job", "a", 4, "n")
		var warned time.Duration
		for age := time.Hour; age <= runtime && warned == 0; age += time.Hour {
			if c.pass(time.Hour); c.Ledger().Month().Forecast["a"] > budget {
				warned = age
			}
		}
		if (warned == 0) != (warnsAfter == 0) || warned > warnsAfter {
			t.Errorf("with a job of %s, the forecast exceeds the budget after %s", runtime, warned)
		}
	}
}

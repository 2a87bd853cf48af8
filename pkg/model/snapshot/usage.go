package snapshot

import (
	"maps"
	"time"
)

// PastUsage is what the ledger has recorded about the queues, as far as decisions depend on it.
type PastUsage struct {
	// AsOf is the time up to which the ledger has counted.
	AsOf time.Time
	// MonthlyCost is what each queue has been charged in the calendar month of AsOf, in UTC, without its descendants.
	// The cost that has no owner is under the empty name.
	MonthlyCost map[string]Dollars
	// DescendantCost is what other queues have been charged in that month while they were below each queue. It is nil if the ledger
	// was last written by a release that did not record ancestors.
	DescendantCost map[string]Dollars
	// HourlyCost is the rate at which MonthlyCost was growing at AsOf.
	HourlyCost map[string]Dollars
	// Forecast is what MonthlyCost is expected to be at the end of the month.
	Forecast map[string]Dollars
	// Allocation is the share of the cluster that each queue has had in the window of the time-based fair share, without
	// its descendants. It is nil if that feature is off.
	Allocation map[string]Shares
}

// Shares holds a number from 0 to 1 for each Dimension.
type Shares [NumDimensions]float64

// SpentBy returns what each queue has been charged from the start of the calendar month until now. The ledger counts only about once a
// minute, so the time since its last count is charged at its latest rates.
func (u *PastUsage) SpentBy(now time.Time) map[string]Dollars {
	spent := map[string]Dollars{}
	if u == nil {
		return spent
	}
	month, _ := MonthOf(now)
	uncounted := now.Sub(month)
	if !u.AsOf.Before(month) {
		uncounted = max(0, now.Sub(u.AsOf))
		maps.Copy(spent, u.MonthlyCost)
	}
	for queue, hourly := range u.HourlyCost {
		spent[queue] += hourly.For(uncounted)
	}
	return spent
}

// WithDescendants adds the cost of each queue to its present ancestors. The empty name gets the cost of the whole cluster.
func (s *Snapshot) WithDescendants(own map[string]Dollars) map[string]Dollars {
	sums := make(map[string]Dollars, len(own))
	for queue, cost := range own {
		sums[""] += cost
		for q := range s.Ancestry(queue) {
			sums[q.Name] += cost
		}
	}
	return sums
}

// MonthOf returns the start and the end of the calendar month of a time, in UTC.
func MonthOf(at time.Time) (start, end time.Time) {
	year, month, _ := at.UTC().Date()
	start = time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
	return start, start.AddDate(0, 1, 0)
}

// maxAmount is far above any budget, and low enough that the costs of many workloads can be added up.
const maxAmount = 100_000_000 * 1e6

// For returns what an hourly price adds up to over a duration.
func (d Dollars) For(duration time.Duration) Dollars {
	return Dollars(min(float64(d)*duration.Hours(), maxAmount))
}

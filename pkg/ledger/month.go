package ledger

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Month is the spending in the calendar month of a ledger's AsOf. The maps are by queue, without descendants. The cost
// that has no queue is under the empty name.
type Month struct {
	Start, End time.Time
	// ToDate is what has been spent.
	ToDate map[string]snapshot.Dollars
	// OfDescendants is what other queues have spent while they were below each queue.
	OfDescendants map[string]snapshot.Dollars
	// Forecast is what will have been spent at the end, if the average of the last week continues.
	Forecast map[string]snapshot.Dollars
}

// shortestAverage is the least time over which the spending of a new ledger is averaged. A job of a few hours then does not pass for the
// rate of a whole month, and a team that keeps spending too fast is still warned within its first days.
const shortestAverage = 3 * Day

// Month returns the spending in the current month. The call is cheap.
func (l *Ledger) Month() Month {
	start := startOfMonth(l.AsOf)
	m := Month{Start: start, End: start.AddDate(0, 1, 0), ToDate: map[string]snapshot.Dollars{}, Forecast: map[string]snapshot.Dollars{}}
	m.OfDescendants = map[string]snapshot.Dollars{}

	// A whole week evens out weekends.
	week, recent := l.today.Start.Add(-7*Day), map[string]snapshot.Dollars{}
	ahead := m.End.Sub(l.AsOf).Hours() / max(shortestAverage, l.AsOf.Sub(later(week, l.Since))).Hours()

	for _, d := range l.recentDays() {
		for queue, sums := range d.queues {
			for _, below := range sums.cost {
				cost := below.dollars
				if cost != 0 && !d.start.Before(start) {
					m.add(queue, l.ancestorsOf(queue, below.ancestors), cost)
				}
				if cost != 0 && !d.start.Before(week) {
					recent[queue] += cost
				}
			}
		}
	}
	for queue, cost := range recent {
		m.Forecast[queue] += snapshot.Dollars(float64(cost) * ahead)
	}
	return m
}

func (m Month) add(queue string, ancestors Ancestors, cost snapshot.Dollars) {
	m.ToDate[queue] += cost
	m.Forecast[queue] += cost
	for _, name := range ancestors.Names() {
		m.OfDescendants[name] += cost
	}
}

// recentDays returns the sums of the last five weeks and of the current day, the oldest first.
func (l *Ledger) recentDays() []daySums {
	return append(slices.Clone(l.archive.recent), sumsOf(&l.today))
}

// PastUsage returns what decisions need to know of the ledger. fairShare is nil if the time-based fair share is off.
func (l *Ledger) PastUsage(fairShare *v1alpha1.TimeBasedFairShare) *snapshot.PastUsage {
	month := l.Month()
	usage := &snapshot.PastUsage{AsOf: l.AsOf, MonthlyCost: month.ToDate, HourlyCost: l.hourly, Forecast: month.Forecast}
	if l.treeAtUpgrade != nil {
		usage.DescendantCost = month.OfDescendants
	}
	if fairShare != nil {
		usage.Allocation = allocation(l.Hours(), l.AsOf, fairShare)
	}
	return usage
}

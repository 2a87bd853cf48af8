package ledger

import (
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// archive has the days that have ended. It is never changed: adding a day makes a new one.
type archive struct {
	files map[string]*file
	// recent has the sums that decisions need every minute, the oldest day first.
	recent []daySums
	// month has the summaries of the latest month, so that they are not decoded again for each new day. It is empty after loading.
	month []*day
}

// recentTime is longer than a month, and than the longest window of the time-based fair share.
const recentTime = 35 * Day

// daySums has the sums of one day by queue.
type daySums struct {
	start    time.Time
	capacity [24]ResourceTime
	queues   map[string]*queueSums
}

type queueSums struct {
	cost      []costBelow
	allocated [24]ResourceTime
	// lastAncestors comes from the latest entry that has any, which begins at lastStart.
	lastAncestors Ancestors
	lastStart     time.Time
}

// costBelow is what a queue has spent while it had the same ancestors.
type costBelow struct {
	ancestors Ancestors
	dollars   snapshot.Dollars
}

func (q *queueSums) addCost(e *entry) {
	k := slices.IndexFunc(q.cost, func(c costBelow) bool { return c.ancestors == e.Ancestors })
	if k < 0 {
		k, q.cost = len(q.cost), append(q.cost, costBelow{ancestors: e.Ancestors})
	}
	q.cost[k].dollars += e.Usage.Total().Cost
}

func sumsOf(d *day) daySums {
	sums := daySums{start: d.Start, queues: map[string]*queueSums{}}
	for k := range d.Entries {
		e := &d.Entries[k]
		if sums.queues[e.Queue] == nil {
			sums.queues[e.Queue] = &queueSums{}
		}
		q, hour := sums.queues[e.Queue], e.Start.UTC().Hour()
		q.addCost(e)
		if e.Ancestors != "" && !e.Start.Before(q.lastStart) {
			q.lastAncestors, q.lastStart = e.Ancestors, e.Start
		}
		q.allocated[hour], sums.capacity[hour] = q.allocated[hour].Add(e.Allocated), sums.capacity[hour].Add(e.Capacity)
	}
	return sums
}

// newArchive returns the archive with the days of some files that are before the current day.
func newArchive(files map[string]*file, today time.Time) archive {
	a := archive{files: files}
	for d := range a.days(span{today.Add(-recentTime), today}, withDetails) {
		a.recent = append(a.recent, sumsOf(d))
	}
	slices.SortFunc(a.recent, func(x, y daySums) int { return x.start.Compare(y.start) })
	return a
}

// Each day may be in both rings. These are the two orders in which to look for it.
var (
	withDetails    = slices.Concat(dayNames, monthNames)
	withoutDetails = slices.Concat(monthNames, dayNames)
)

// days yields each day that starts within a span once, from the first of some files that has it.
func (a archive) days(s span, names []string) iter.Seq[*day] {
	return func(yield func(*day) bool) {
		seen := map[int64]bool{}
		isWanted := func(start time.Time) bool { return !start.Before(s.from) && start.Before(s.to) && !seen[start.Unix()] }
		for _, name := range names {
			f := a.files[name]
			if f == nil || !slices.ContainsFunc(f.days, isWanted) {
				continue
			}
			doc, _ := decode(f.data) // The data was checked when it was loaded.
			for _, d := range doc.Days {
				if isWanted(d.Start) && !yield(d) {
					return
				}
				seen[d.Start.Unix()] = true
			}
		}
	}
}

// monthBefore returns the summaries of the days of a month that are before a day. After loading, they are put together from both rings,
// which repairs the month after damage, and after an earlier release has dropped the fields that it does not know.
func (a archive) monthBefore(start time.Time) (month []*day) {
	if len(a.month) > 0 && a.month[len(a.month)-1].Start.Before(start) && startOfMonth(a.month[0].Start).Equal(startOfMonth(start)) {
		return slices.Clone(a.month)
	}
	for before := range a.days(span{startOfMonth(start), start}, withDetails) {
		month = append(month, before.summary())
	}
	slices.SortFunc(month, func(x, y *day) int { return x.Start.Compare(y.Start) })
	return month
}

// with returns the archive with another day.
func (a archive) with(d *day, since time.Time) archive {
	month := append(a.monthBefore(d.Start), d.summary())
	end := d.Start.Add(Day)
	files := map[string]*file{}
	maps.Copy(files, a.files)
	for name, days := range map[string][]*day{dayName(d.Start): {d}, monthName(d.Start): month} {
		files[name] = newFile(document{Since: since, AsOf: end, Days: days}.encode(gzip.DefaultCompression), days)
	}
	isOld := func(sums daySums) bool { return end.Sub(sums.start) > recentTime }
	return archive{files, slices.DeleteFunc(append(slices.Clone(a.recent), sumsOf(d)), isOld), month}
}

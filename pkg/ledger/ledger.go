package ledger

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Ledger is what has been recorded up to some time. It is immutable, and safe for concurrent use. The zero value is empty.
//
// Rows, Series and Workloads decode stored days, which takes up to some seconds in a very large cluster. A Ledger is
// replaced once a minute, so callers that ask often can keep their results until then.
type Ledger struct {
	// Since is when the ledger began to count, and AsOf is the time up to which it has counted.
	Since, AsOf time.Time
	// Damage lists the objects that cannot be read. The answers lack what only these objects had.
	Damage []Damage

	archive archive
	today   day
	rate    rate
	// These are the fields of the same names in document.
	treeAtUpgrade tree
	users         map[string][]user
	// hourly is what each queue costs at AsOf. It is not stored.
	hourly map[string]snapshot.Dollars
}

// Query selects a part of the ledger.
type Query struct {
	// From and To are the period. A zero time leaves that end open.
	From, To time.Time
	// Includes selects accounts, for example the ones that a user may see. If it is nil, all are selected.
	Includes func(Account) bool
	// Subtree selects a queue, and what was spent while other queues were below it. It may be empty, and Workloads ignores it.
	Subtree string
	// These make Rows return separate rows for each Row.Date, Row.Ancestors and Row.User. Only rows by workload have a user.
	SplitsDates, SplitsAncestors, SplitsUsers bool
}

// Rounded returns the query with its period extended to multiples of a step.
func (q Query) Rounded(step time.Duration) Query {
	q.From, q.To = q.From.UTC().Truncate(step), q.To.UTC().Add(step-1).Truncate(step)
	return q
}

func (q Query) selects(at time.Time, a Account) bool {
	return !at.Before(q.From) && (q.To.IsZero() || at.Before(q.To)) && (q.Includes == nil || q.Includes(a))
}

func (l *Ledger) selects(q Query, at time.Time, a Account, stored Ancestors) bool {
	isInSubtree := q.Subtree == "" || q.Subtree == a.Queue || slices.Contains(l.ancestorsOf(a.Queue, stored).Names(), q.Subtree)
	return isInSubtree && q.selects(at, a)
}

// days yields the days that may have something for a query. Days after its end may have corrections for lost work.
func (l *Ledger) days(q Query, names []string) iter.Seq[*day] {
	return func(yield func(*day) bool) {
		end := l.today.Start
		if !q.To.IsZero() {
			end = earlier(end, q.To.Add(maxLoss))
		}
		for d := range l.archive.days(span{q.From.Truncate(Day), end}, names) {
			if !yield(d) {
				return
			}
		}
		yield(&l.today)
	}
}

// Grouping says what the rows of a report are.
type Grouping string

// The groupings. Queues do not include their descendants.
const (
	ByQueue     Grouping = "queue"
	ByNamespace Grouping = "namespace"
	ByWorkload  Grouping = "workload"
	// ByModel has a row for each account and GPU model.
	ByModel Grouping = "model"
)

// Row is one row of a report. It has only the names that its grouping asks for, and the row without any name has the
// cost that has no such owner.
//
// With ByWorkload, a row has all names. Each account also has a row without a workload for the rest of its usage: nodes
// that waited for scale-down, and workloads that the ledger no longer keeps.
type Row struct {
	Account

	Workload snapshot.ObjectRef
	// Date, Ancestors and User are zero unless the query asks for them.
	Date      time.Time
	Ancestors Ancestors
	User      string
	// GPUModel is set only with ByModel. It is empty if the model is unknown, and may be NoGPUs.
	GPUModel string
	Usage    Usage
}

// Rows returns the usage during the whole days that a query touches, the costliest row first. All groupings have the same total.
func (l *Ledger) Rows(q Query, by Grouping) []Row {
	q, names, sums := q.Rounded(Day), withoutDetails, map[rowKey]Usage{}
	if by == ByWorkload {
		names = withDetails
	}
	for d := range l.days(q, names) {
		for _, e := range d.Entries {
			if l.selects(q, e.Start, e.Account, e.Ancestors) {
				key := l.keyOf(q, by.of(e.Account), e.Start, e.Ancestors)
				if by == ByModel {
					key.gpuModel = e.GPUModel
				}
				sums[key] = sums[key].Add(e.Usage)
			}
		}
		if by == ByWorkload {
			l.moveToWorkloads(sums, d.Records, q)
		}
	}
	var rows []Row
	for key, u := range sums {
		if u != (Usage{}) {
			rows = append(rows, Row{key.Account, key.workload, key.date, key.ancestors, key.user, key.gpuModel, u.settled()})
		}
	}
	slices.SortFunc(rows, func(a, b Row) int {
		return cmp.Or(b.Usage.Total().Compare(a.Usage.Total()), a.compare(b.Account), compareRefs(a.Workload, b.Workload),
			a.Date.Compare(b.Date), cmp.Compare(a.Ancestors, b.Ancestors), cmp.Compare(a.User, b.User), cmp.Compare(a.GPUModel, b.GPUModel))
	})
	return rows
}

// rowKey is what tells rows apart.
type rowKey struct {
	owner
	date      time.Time
	ancestors Ancestors
	user      string
	gpuModel  string
}

func (l *Ledger) keyOf(q Query, a Account, at time.Time, stored Ancestors) rowKey {
	key := rowKey{owner: owner{Account: a}}
	if q.SplitsDates {
		key.date = at.UTC().Truncate(Day)
	}
	if q.SplitsAncestors {
		key.ancestors = l.ancestorsOf(a.Queue, stored)
	}
	return key
}

// KeptSince returns the time before which totals have expired.
func (l *Ledger) KeptSince() time.Time { return startOfMonth(l.AsOf).AddDate(0, -Months, 0) }

// WorkloadsKeptSince returns the time before which the amounts of single workloads have expired.
func (l *Ledger) WorkloadsKeptSince() time.Time { return l.today.Start.Add(-DetailDays * Day) }

func (by Grouping) of(a Account) Account {
	switch by {
	case ByQueue:
		return Account{Queue: a.Queue}
	case ByNamespace:
		return Account{Namespace: a.Namespace}
	}
	return a
}

// moveToWorkloads takes the usage of workloads out of the sums of their accounts.
func (l *Ledger) moveToWorkloads(sums map[rowKey]Usage, records []*record, q Query) {
	for _, r := range records {
		for _, booked := range r.Booked {
			if l.selects(q, booked.Date, r.Account(), booked.Ancestors) {
				rest := l.keyOf(q, r.Account(), booked.Date, booked.Ancestors)
				own := rest
				own.workload = r.Ref
				if q.SplitsUsers {
					own.user = r.User
				}
				sums[rest], sums[own] = sums[rest].plus(-1, booked.Usage), sums[own].Add(booked.Usage)
			}
		}
	}
}

// Point is the usage during one step of a series.
type Point struct {
	Start time.Time
	Usage Usage
}

// Series returns a point for each step in which the query and the ledger overlap. The step is a Day, or a number of hours
// that divides it. Beyond DetailDays, the usage of a whole day is in its first step.
func (l *Ledger) Series(q Query, step time.Duration) (points []Point) {
	q, names := q.Rounded(step), withoutDetails
	if step < Day {
		names = withDetails
	}
	sums := map[int64]Usage{}
	for d := range l.days(q, names) {
		for _, e := range d.Entries {
			if start := e.Start.Truncate(step).Unix(); l.selects(q, e.Start, e.Account, e.Ancestors) {
				sums[start] = sums[start].Add(e.Usage)
			}
		}
	}
	oldest := later(l.Since.Truncate(step), l.KeptSince())
	for start := range sums {
		oldest = earlier(oldest, time.Unix(start, 0).UTC())
	}
	for at := later(q.From, oldest); at.Before(earlier(l.AsOf, cmp.Or(q.To, l.AsOf))); at = at.Add(step) {
		points = append(points, Point{at, sums[at.Unix()].settled()})
	}
	return points
}

// Workloads returns the workloads that finished during the period of a query, and the unfinished ones that were submitted
// before its end. They are sorted by submission. Finished workloads are kept for DetailDays.
func (l *Ledger) Workloads(q Query) (workloads []Workload) {
	for d := range l.days(Query{From: q.From}, dayNames) {
		for _, r := range d.Records {
			// An unfinished workload is in each day on which it ran, and only the current day has its latest state.
			at, isLatest := r.Ended, r.Finished || d == &l.today
			if !r.Finished {
				at = later(r.Submitted, q.From)
			}
			if isLatest && q.selects(at, r.Account()) {
				w := r.Workload
				w.Usage = w.Usage.settled()
				workloads = append(workloads, w)
			}
		}
	}
	slices.SortFunc(workloads, func(a, b Workload) int { return cmp.Or(a.Submitted.Compare(b.Submitted), compareRefs(a.Ref, b.Ref)) })
	return workloads
}

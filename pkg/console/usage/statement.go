package usage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Statement is what a viewer may see of the spending in a period.
type Statement struct {
	// Start and End are the period, and From and To are the part of it that the ledger covers.
	Start, End, From, To time.Time
	// BudgetsAsOf is when the budgets were read. The ledger keeps none, so even a past month gets the present ones. It is zero for a
	// period that is no calendar month, and therefore has no budgets.
	BudgetsAsOf time.Time
	// HasForecast is true for the current month.
	HasForecast bool

	Total Spending
	// Teams has each parent before its children, and the costliest siblings first.
	Teams []Team
	// Series has a point for each Step that the ledger covers.
	Series []ledger.Point
	Step   time.Duration
	// Wasters are the workloads that have wasted most.
	Wasters []ledger.Row
	// Namespaces has the viewer's namespaces, the costliest first.
	Namespaces []ledger.Row
	Caveats

	byPlace []ledger.Row
}

// Notes returns the sentences that go with the statement, given how much of its total is an estimate.
func (m *Statement) Notes(estimated snapshot.Dollars) []string {
	return m.notes(estimated, AmountsOf(m.Total.Usage))
}

// Spending compares a cost with its monthly budget.
type Spending struct {
	ledger.Usage
	// Forecast is the expected cost of the whole month.
	Forecast snapshot.Dollars
	// Budget is nil if there is none, or if the viewer may not see it.
	Budget *snapshot.Dollars
}

// Team is the spending of a queue. It includes the descendants if the viewer may see all queues and their costs.
type Team struct {
	// Queue is empty for the cost that has no queue.
	Queue string
	// Parent is empty if Depth is 0.
	Parent string
	Depth  int
	// HasPage is true if the queue exists, and the viewer may open its page.
	HasPage bool
	Spending
}

const (
	maxWasters = 10
	// hourlyUpTo is the longest time that a series shows by the hour. By the day, a new ledger would be a single bar.
	hourlyUpTo = 3 * ledger.Day
)

// Month returns the spending in the current month.
func (r *Reporter) Month(l *ledger.Ledger, in overview.Input, v overview.Viewer) *Statement {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.decode(l)
	s := scopeOf(v, in, d.monthAccounts)
	key := s.key(d.monthAccounts)
	if d.monthViews[key] == nil {
		d.monthViews[key] = statementOf(l, s, d.month.Start, d.month.End, d.monthRows)
	}
	// Queues and budgets may change between two ledgers, so the teams are not kept.
	m := *d.monthViews[key]
	m.Caveats, m.From, m.To = caveatsOf(l, v), latest(m.Start, l.Since), l.AsOf
	m.BudgetsAsOf, m.HasForecast = in.Snapshot.Now, true
	m.addTeams(s, in, d.month)
	return &m
}

// LastMonth is the period of Past that stands for the previous calendar month.
const LastMonth = "last-month"

// Past returns the spending in LastMonth, or since a time that is written like Request.Since. An error means that the period is invalid.
func (r *Reporter) Past(l *ledger.Ledger, in overview.Input, v overview.Viewer, period string) (*Statement, error) {
	request := Request{By: ledger.ByWorkload, Since: period}
	if period == LastMonth {
		start, _ := snapshot.MonthOf(in.Now)
		request.Since, request.Until = start.AddDate(0, -1, 0).Format(time.DateOnly), start.Format(time.DateOnly)
	}
	q, err := request.query(in.Now)
	if err != nil {
		return nil, fmt.Errorf("period must be %s, or a duration such as 7d", LastMonth)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s := scopeOf(v, in, r.decode(l).monthAccounts)
	covered := Report{By: request.By, Caveats: caveatsOf(l, v)}
	covered.setPeriod(l, q)
	q.From, q.SplitsAncestors = latest(q.From, covered.ExpiredBefore), true

	m := statementOf(l, s, q.From, cmp.Or(q.To, in.Now.Truncate(ledger.Day).Add(ledger.Day)), l.Rows(q, ledger.ByWorkload))
	m.Caveats, m.From, m.To = covered.Caveats, covered.From, covered.To
	if period == LastMonth {
		m.BudgetsAsOf = in.Snapshot.Now
	}
	m.addTeams(s, in, ledger.Month{})
	return m, nil
}

// key is equal for scopes that show the same of some accounts.
func (s scope) key(accounts []ledger.Account) string {
	var key strings.Builder
	fmt.Fprint(&key, s.Nodes)
	for _, a := range accounts {
		fmt.Fprint(&key, s.includes(a), s.seesNamespace(a.Namespace), s.masked(a).Queue == a.Queue, ",")
	}
	return key.String()
}

// statementOf returns the parts of a statement that depend only on the ledger, given the rows of its period by workload.
func statementOf(l *ledger.Ledger, s scope, start, end time.Time, rows []ledger.Row) *Statement {
	m := &Statement{Start: start, End: end, Step: ledger.Day, byPlace: s.group(rows, byPlace)}
	if earliest(end, l.AsOf).Sub(latest(start, l.Since)) <= hourlyUpTo {
		m.Step = time.Hour
	}
	m.Series = l.Series(ledger.Query{From: start, To: end, Includes: s.includes}, m.Step)
	m.Namespaces = slices.DeleteFunc(s.group(rows, ledger.ByNamespace), func(r ledger.Row) bool {
		return r.Namespace == Hidden || r.Namespace == "" && !s.Nodes
	})

	wasters := slices.DeleteFunc(s.group(rows, ledger.ByWorkload), func(r ledger.Row) bool {
		return r.Workload.Name == "" || r.Usage.Wasted() == ledger.Amount{}
	})
	slices.SortStableFunc(wasters, mostWastedFirst)
	m.Wasters = slices.Clone(wasters[:min(len(wasters), maxWasters)])
	return m
}

// addTeams sets Teams and Total. month is empty for a statement without a forecast.
func (m *Statement) addTeams(s scope, in overview.Input, month ledger.Month) {
	isTree := s.Nodes && s.Queues
	teams, parents := map[string]Spending{}, map[string]string{}
	if isTree {
		parents = parentsOf(m.byPlace, in.Snapshot, !m.HasForecast)
	}
	add := func(path []string, u ledger.Usage, forecast snapshot.Dollars) {
		m.Total.Usage, m.Total.Forecast = m.Total.Add(u), m.Total.Forecast+forecast
		for _, name := range path {
			teams[name] = Spending{Usage: teams[name].Add(u), Forecast: teams[name].Forecast + forecast}
		}
	}
	for _, row := range m.byPlace {
		path := []string{row.Queue}
		if isTree {
			path = append(row.Ancestors.Names(), row.Queue)
		}
		add(path, row.Usage, row.Usage.Total().Cost)
	}
	for queue, forecast := range month.Forecast {
		if s.seesWhole(queue) {
			add(pathOf(s.masked(ledger.Account{Queue: queue}).Queue, parents), ledger.Usage{}, forecast-month.ToDate[queue])
		}
	}
	hasBudgets := !m.BudgetsAsOf.IsZero()
	showsBudget := func(queue string) bool { return hasBudgets && (isTree || s.ownQueues[queue]) }
	for _, q := range in.Plan.Queues {
		if q.Budget != nil && showsBudget(q.Name) {
			add(pathOf(q.Name, parents), ledger.Usage{}, 0) // A queue with a budget is listed even if it has spent nothing.
		}
	}
	if s.Nodes && hasBudgets {
		m.Total.Budget = allowed(in.Plan.Budget)
	}

	open := s.OwnQueues(in)
	paths := pathsOf(teams, parents)
	for _, name := range slices.SortedFunc(maps.Keys(teams), func(a, b string) int {
		return slices.CompareFunc(paths[a], paths[b], func(a, b string) int {
			return cmp.Or(teams[b].Total().Compare(teams[a].Total()), cmp.Compare(a, b))
		})
	}) {
		t := Team{Queue: name, Depth: len(paths[name]) - 1, Spending: teams[name]}
		if t.Depth > 0 {
			t.Parent = paths[name][t.Depth-1]
		}
		t.HasPage = in.Snapshot.Queue(name) != nil && (s.Queues || open[name])
		if q := in.Plan.Queue(name); q != nil && showsBudget(name) {
			t.Budget = allowed(q.Budget)
		}
		m.Teams = append(m.Teams, t)
	}
	m.byPlace = nil // It has ancestors that the viewer may not see.
}

// parentsOf returns the parent of each queue. A deleted queue stays where it has spent most. In a past period, so does a queue that has
// moved since, because its costs count for the parent that it had.
func parentsOf(byPlace []ledger.Row, s *snapshot.Snapshot, isPast bool) map[string]string {
	parents := map[string]string{}
	for _, row := range slices.Backward(byPlace) {
		parent := ""
		for _, name := range append(row.Ancestors.Names(), row.Queue) {
			parents[name], parent = parent, name
		}
	}
	for _, q := range s.Queues {
		if _, hasSpent := parents[q.Name]; !hasSpent || !isPast {
			parents[q.Name] = q.Parent
		}
	}
	return parents
}

// pathOf returns the names from the top of the tree down to a queue. It ends even if the parents form a cycle.
func pathOf(queue string, parents map[string]string) []string {
	path := []string{queue}
	for above := parents[queue]; above != "" && !slices.Contains(path, above); above = parents[above] {
		path = append(path, above)
	}
	slices.Reverse(path)
	return path
}

func pathsOf(teams map[string]Spending, parents map[string]string) map[string][]string {
	paths := map[string][]string{}
	for name := range teams {
		paths[name] = pathOf(name, parents)
	}
	return paths
}

func allowed(b *plan.BudgetStatus) *snapshot.Dollars {
	if b == nil {
		return nil
	}
	return &b.Allowed
}

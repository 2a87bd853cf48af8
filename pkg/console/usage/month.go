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

// Month is what a viewer may see of the spending in the current calendar month.
type Month struct {
	Start, End time.Time
	Total      Spending
	// Teams has each parent before its children, and the costliest siblings first.
	Teams []Team
	// Series has a point for each Step since the start of the month or of the ledger.
	Series []ledger.Point
	Step   time.Duration
	// Wasters are the workloads that have wasted most.
	Wasters []ledger.Row
	Caveats

	byPlace []ledger.Row
}

// Notes returns the sentences that go with the month, given how much of its total is an estimate.
func (m *Month) Notes(estimated snapshot.Dollars) []string {
	return m.notes(estimated, AmountsOf(m.Total.Usage))
}

// Spending compares the cost of a month with its budget.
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
	Depth int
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
func (r *Reporter) Month(l *ledger.Ledger, in overview.Input, v overview.Viewer) *Month {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := r.decode(l)
	s := scopeOf(v, in, d.monthAccounts)
	key := s.key(d.monthAccounts)
	if d.monthViews[key] == nil {
		d.monthViews[key] = d.monthFor(s)
	}
	// Queues and budgets may change between two ledgers, so the teams are not kept.
	m := *d.monthViews[key]
	m.Caveats = caveatsOf(l, v)
	m.addTeams(s, in, d.month)
	m.byPlace = nil // It has ancestors that the viewer may not see.
	return &m
}

// key is equal for scopes that show the same of some accounts.
func (s scope) key(accounts []ledger.Account) string {
	var key strings.Builder
	for _, a := range accounts {
		fmt.Fprint(&key, s.includes(a), s.seesNamespace(a.Namespace), s.masked(a).Queue == a.Queue, ",")
	}
	return key.String()
}

func (d *decoded) monthFor(s scope) *Month {
	m := &Month{Start: d.month.Start, End: d.month.End, Step: ledger.Day, byPlace: s.group(d.monthRows, byPlace)}
	if d.AsOf.Sub(latest(m.Start, d.Since)) <= hourlyUpTo {
		m.Step = time.Hour
	}
	m.Series = d.Series(ledger.Query{From: m.Start, Includes: s.includes}, m.Step)

	wasters := slices.DeleteFunc(s.group(d.monthRows, ledger.ByWorkload), func(r ledger.Row) bool {
		return r.Workload.Name == "" || r.Usage.Wasted() == ledger.Amount{}
	})
	slices.SortStableFunc(wasters, mostWastedFirst)
	m.Wasters = slices.Clone(wasters[:min(len(wasters), maxWasters)])
	return m
}

// addTeams sets Teams and Total.
func (m *Month) addTeams(s scope, in overview.Input, month ledger.Month) {
	isTree := s.Nodes && s.Queues
	teams, parents := map[string]Spending{}, map[string]string{}
	if isTree {
		parents = parentsOf(m.byPlace, in.Snapshot)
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
	for _, q := range in.Plan.Queues {
		if q.Budget != nil && (isTree || s.ownQueues[q.Name]) {
			add(pathOf(q.Name, parents), ledger.Usage{}, 0) // A queue with a budget is listed even if it has spent nothing.
		}
	}
	if s.Nodes {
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
		t.HasPage = in.Snapshot.Queue(name) != nil && (s.Queues || open[name])
		if q := in.Plan.Queue(name); q != nil && (isTree || s.ownQueues[name]) {
			t.Budget = allowed(q.Budget)
		}
		m.Teams = append(m.Teams, t)
	}
}

// parentsOf returns the parent of each queue. A deleted queue stays where it has spent most.
func parentsOf(byPlace []ledger.Row, s *snapshot.Snapshot) map[string]string {
	parents := map[string]string{}
	for _, row := range slices.Backward(byPlace) {
		parent := ""
		for _, name := range append(row.Ancestors.Names(), row.Queue) {
			parents[name], parent = parent, name
		}
	}
	for _, q := range s.Queues {
		parents[q.Name] = q.Parent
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

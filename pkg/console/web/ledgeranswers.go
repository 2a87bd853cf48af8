package web

import (
	"sync"
	"time"

	"github.com/capmgr/capmgr/pkg/ledger"
)

// ledgerAnswers caches the results of queries to the latest ledger. Each query decodes stored days, which is too slow to repeat
// for every update of a page. The results are not filtered for a viewer.
type ledgerAnswers struct {
	mu                             sync.Mutex
	ledger                         *ledger.Ledger
	byQueue                        map[string][]ledger.Point
	recentWorkloads, keptWorkloads func() []ledger.Workload
}

// finishedPeriod is how long finished workloads are listed. A search finds older ones too.
const finishedPeriod = 7 * ledger.Day

// use discards the cached results if they came from a different ledger. The caller must hold mu.
func (a *ledgerAnswers) use(l *ledger.Ledger) {
	if a.ledger == l {
		return
	}
	a.ledger, a.byQueue = l, map[string][]ledger.Point{}
	a.keptWorkloads = sync.OnceValue(func() []ledger.Workload { return l.Workloads(ledger.Query{From: l.WorkloadsKeptSince()}) })
	a.recentWorkloads = sync.OnceValue(func() []ledger.Workload { return l.Workloads(ledger.Query{From: l.AsOf.Add(-finishedPeriod)}) })
}

// series returns the cost of a queue and its descendants over time. start and step are not part of the cache key, so they must be the
// same in all calls for one ledger.
func (a *ledgerAnswers) series(l *ledger.Ledger, start time.Time, step time.Duration, queue string) []ledger.Point {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.use(l)
	if a.byQueue[queue] == nil {
		a.byQueue[queue] = l.Series(ledger.Query{From: start, Subtree: queue}, step)
	}
	return a.byQueue[queue]
}

// recent returns the workloads that have finished within finishedPeriod, and those that are still being charged.
func (a *ledgerAnswers) recent(l *ledger.Ledger) []ledger.Workload {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.use(l)
	return a.recentWorkloads()
}

// kept is like recent, but goes back as far as the ledger keeps workloads.
func (a *ledgerAnswers) kept(l *ledger.Ledger) []ledger.Workload {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.use(l)
	return a.keptWorkloads()
}

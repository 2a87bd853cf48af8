package web

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/capmgr/capmgr/pkg/ledger"
)

// ledgerAnswers keeps what pages have asked of the latest ledger. Each answer decodes stored days, which is too slow to repeat for
// every update of a page. The answers are not filtered for a viewer.
type ledgerAnswers struct {
	mu     sync.Mutex
	ledger *ledger.Ledger
	// byQueues has the joined names of the queues as its key.
	byQueues map[string][]ledger.Point
	ended    func() []ledger.Workload
}

// finishedPeriod is how long finished workloads are listed.
const finishedPeriod = 7 * ledger.Day

// use discards the answers if they are from another ledger. The caller holds mu.
func (a *ledgerAnswers) use(l *ledger.Ledger) {
	if a.ledger == l {
		return
	}
	a.ledger, a.byQueues = l, map[string][]ledger.Point{}
	a.ended = sync.OnceValue(func() []ledger.Workload {
		recent := l.Workloads(ledger.Query{From: l.AsOf.Add(-finishedPeriod)})
		return slices.DeleteFunc(recent, func(w ledger.Workload) bool { return !w.Finished })
	})
}

// series returns the cost of some queues, whose names are sorted. The start and the step must be the same for one ledger.
func (a *ledgerAnswers) series(l *ledger.Ledger, start time.Time, step time.Duration, queues []string) []ledger.Point {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.use(l)
	key := strings.Join(queues, " ")
	if a.byQueues[key] == nil {
		a.byQueues[key] = l.Series(ledger.Query{From: start, Includes: func(account ledger.Account) bool {
			_, found := slices.BinarySearch(queues, account.Queue)
			return found
		}}, step)
	}
	return a.byQueues[key]
}

// finished returns the workloads that have finished within finishedPeriod.
func (a *ledgerAnswers) finished(l *ledger.Ledger) []ledger.Workload {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.use(l)
	return a.ended()
}

package usage

import (
	"slices"
	"sync"

	"github.com/capmgr/capmgr/pkg/ledger"
)

// Reporter answers questions about the latest ledger. The zero value is ready, and safe for concurrent use.
//
// Decoding a large ledger takes seconds, and an open page asks several times a second. A Reporter therefore keeps what it has
// decoded until it gets another ledger. It answers one question at a time, which limits the memory that requests can use.
type Reporter struct {
	mu      sync.Mutex
	decoded *decoded
}

// decoded is what a Reporter keeps of one ledger.
type decoded struct {
	*ledger.Ledger
	namespaces []string

	month         ledger.Month
	monthRows     []ledger.Row // These are by workload.
	monthAccounts []ledger.Account
	// monthViews are shared by all viewers who see the same. See scope.key.
	monthViews map[string]*Statement
}

// decode returns what is kept of a ledger. The caller holds mu.
func (r *Reporter) decode(l *ledger.Ledger) *decoded {
	if r.decoded != nil && r.decoded.Ledger == l {
		return r.decoded
	}
	d := &decoded{Ledger: l, month: l.Month(), monthViews: map[string]*Statement{}}
	for _, row := range l.Rows(ledger.Query{}, ledger.ByNamespace) {
		if row.Namespace != "" && row.Namespace != ledger.Other {
			d.namespaces = append(d.namespaces, row.Namespace)
		}
	}
	d.monthRows = l.Rows(ledger.Query{From: d.month.Start, SplitsAncestors: true}, ledger.ByWorkload)
	seen := map[ledger.Account]bool{}
	for _, row := range d.monthRows {
		if !seen[row.Account] {
			seen[row.Account], d.monthAccounts = true, append(d.monthAccounts, row.Account)
		}
	}
	r.decoded = d
	return d
}

// Namespaces returns the namespaces that a ledger has charged, and some others, sorted. The access of a viewer has to be
// reviewed for all of them, because a namespace keeps its costs after its last workload has gone.
func (r *Reporter) Namespaces(l *ledger.Ledger, others []string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := slices.Concat(r.decode(l).namespaces, others)
	slices.Sort(all)
	return slices.Compact(all)
}

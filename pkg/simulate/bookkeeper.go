package simulate

import (
	"context"
	"fmt"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// bookkeeper stands in for ledger.Recorder. It runs the real accountant and writer in virtual time, but saves only when it
// is told to, because nothing else reads the store.
type bookkeeper struct {
	store ledger.MemoryStore
	// inherited is the past usage of the cluster from which a World was restored. It may be nil.
	inherited *snapshot.PastUsage

	// These fields are lost when the manager restarts.
	accountant *ledger.Accountant
	writer     *ledger.Writer
	fairShare  *v1alpha1.TimeBasedFairShare
	reportedAt time.Time
}

// open loads the ledger as it was last saved.
//
//nolint:contextcheck // A store in memory has nothing to cancel.
func (b *bookkeeper) open(config *v1alpha1.Config) {
	if b.store == nil {
		b.store = ledger.MemoryStore{}
	}
	l, writer, err := ledger.Open(context.Background(), b.store)
	mustSucceed(err)
	b.fairShare = config.Scheduling.TimeBasedFairShare
	b.accountant, b.writer, b.reportedAt = ledger.NewAccountant(l, config.Pricing.Nodes), writer, time.Time{}
}

// mustSucceed panics on an error from the MemoryStore, which cannot fail as long as it has only one writer.
func mustSucceed(err error) {
	if err != nil {
		panic(fmt.Errorf("keep the ledger in memory: %w", err))
	}
}

// report gives the past usage to a cache, at most as often as the real manager does.
func (b *bookkeeper) report(cache *state.Cache, now time.Time) {
	if now.Sub(b.reportedAt) >= ledger.SaveInterval {
		b.reportedAt = now
		cache.SetPastUsage(b.pastUsage(now))
	}
}

// pastUsage returns the usage that the ledger has recorded, including the inherited usage. It returns nil while nothing is known.
func (b *bookkeeper) pastUsage(now time.Time) *snapshot.PastUsage {
	b.accountant.Advance(now)
	usage := b.accountant.PastUsage(b.fairShare)
	if usage.AsOf.IsZero() {
		return b.inherited
	}
	if b.inherited == nil {
		return usage
	}
	month, _ := snapshot.MonthOf(now)
	if !b.inherited.AsOf.Before(month) {
		for queue, cost := range b.inherited.MonthlyCost {
			usage.MonthlyCost[queue] += cost
		}
		for queue, cost := range b.inherited.DescendantCost {
			usage.DescendantCost[queue] += cost
		}
		if b.inherited.DescendantCost == nil {
			usage.DescendantCost = nil
		}
		usage.Forecast = b.inherited.Forecast
	}
	// The inherited shares are kept as they are. The hours behind them are unknown, and a simulation is short compared with their window.
	usage.Allocation = b.inherited.Allocation
	return usage
}

// Ledger returns what the manager has recorded until now.
func (w *World) Ledger() *ledger.Ledger {
	w.manager.books.accountant.Advance(w.Now)
	return w.manager.books.accountant.Ledger()
}

// SaveLedger stores the ledger, as the real manager does once a minute. See Crash.
//
//nolint:contextcheck // A store in memory has nothing to cancel.
func (w *World) SaveLedger() {
	mustSucceed(w.manager.books.writer.Save(context.Background(), w.Ledger()))
}

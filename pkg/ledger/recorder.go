package ledger

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// Recorder keeps the ledger of a running manager. It must run on the leader only. It counts and saves in its own goroutine,
// so that neither can delay a scheduling cycle.
type Recorder struct {
	Store  Store
	Prices []v1alpha1.NodePrice
	Log    logr.Logger

	// IdlePolicy is the policy for workloads without a Queue. It may be nil.
	IdlePolicy *v1alpha1.IdlePolicy
	// Updated is called about once a minute with the latest ledger, even if that cannot be saved. It may be nil.
	Updated func(*Ledger)
	// Saved is called after each attempt to save. The counts are nil after an error, and are then part of the next ones. It
	// may be nil.
	Saved func(counts map[Account]*Counts, damage []Damage, err error)

	mu    sync.Mutex
	inbox []observation

	latest atomic.Pointer[Ledger]

	// These fields belong to Start. The accountant is nil until the ledger has been opened.
	accountant *Accountant
	writer     *Writer
	// due is when the ledger is next opened or saved.
	due time.Time
}

type observation struct {
	snapshot *snapshot.Snapshot
	steps    []plan.Step
	keptFor  map[string]string
}

const (
	// SaveInterval is the time between two writes of the ledger.
	SaveInterval = time.Minute
	// openInterval is the time between two attempts to open it.
	openInterval = 10 * time.Second
	// maxInbox limits the snapshots that wait while the API server is slow.
	maxInbox = 30

	requestTimeout = 30 * time.Second
	// shutdownTimeout is short, because the next leader waits for the last write.
	shutdownTimeout = 2 * time.Second
)

// Observe takes note of a scheduling cycle, and returns at once. The plan may be nil.
func (r *Recorder) Observe(s *snapshot.Snapshot, p *plan.Plan) {
	o := observation{snapshot: s}
	if p != nil {
		o.keptFor = p.KeptFor
		o.steps = slices.DeleteFunc(slices.Clone(p.Steps), func(step plan.Step) bool { return evictedBy(step) == "" })
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	// The ledger counts whole seconds, so only the last snapshot of each second matters. One with evictions stays, because
	// these must be known before the snapshot that shows their effect.
	last := len(r.inbox) - 1
	if last >= 0 && (len(r.inbox) == maxInbox || len(r.inbox[last].steps) == 0 && r.inbox[last].snapshot.Now.Unix() == s.Now.Unix()) {
		r.inbox = r.inbox[:last]
	}
	r.inbox = append(r.inbox, o)
}

// Ledger returns the latest ledger, or nil if it has not been read yet. It is at most a minute old.
func (r *Recorder) Ledger() *Ledger { return r.latest.Load() }

// Preload passes the stored ledger to Updated. A new leader calls it before its first cycle, which would otherwise take all
// budgets for unspent. After an error, budgets apply as soon as Start has read the ledger.
func (r *Recorder) Preload(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, openInterval)
	defer cancel()
	switch l, err := Load(ctx, r.Store); {
	case err != nil:
		r.Log.Error(err, "Failed to read the ledger before the first cycle")
	case r.Updated != nil && !l.AsOf.IsZero():
		r.Updated(l)
	}
}

// Start keeps the ledger until ctx is done, and then saves it once more.
func (r *Recorder) Start(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		r.step(ctx, requestTimeout)
		select {
		case <-tick.C:
		case <-ctx.Done():
			if r.accountant != nil {
				r.due = time.Time{}
				r.step(context.WithoutCancel(ctx), shutdownTimeout)
			}
			return nil
		}
	}
}

// step counts the snapshots that have arrived, and saves the ledger if that is due. After a panic, the accountant may be
// half way through a change, so the next step starts again from what is stored.
func (r *Recorder) step(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if !guard.Do("keep the ledger", func() { r.count(ctx) }) {
		r.accountant, r.due = nil, time.Now().Add(SaveInterval)
	}
}

func (r *Recorder) count(ctx context.Context) {
	if r.accountant == nil && !r.open(ctx) {
		return
	}
	r.mu.Lock()
	inbox := r.inbox
	r.inbox = nil
	r.mu.Unlock()
	for _, o := range inbox {
		r.accountant.SetKeptNodes(o.keptFor)
		r.accountant.Observe(o.snapshot, o.steps)
	}
	if r.accountant.hasStarted && !time.Now().Before(r.due) {
		r.due = time.Now().Add(SaveInterval)
		r.save(ctx)
	}
}

func (r *Recorder) open(ctx context.Context) bool {
	if time.Now().Before(r.due) {
		return false
	}
	l, writer, err := Open(ctx, r.Store)
	if err != nil {
		r.due = time.Now().Add(openInterval)
		r.Log.Error(err, "Failed to read the ledger; will retry")
		r.report(nil, nil, err)
		return false
	}
	r.accountant, r.writer = NewAccountant(l, r.Prices), writer
	if p := r.IdlePolicy; p != nil && p.After != nil {
		r.accountant.fleet.idleAfter = p.After.Duration
	}
	r.logDamage(nil, l.Damage)
	if !l.AsOf.IsZero() {
		r.publish(l)
	}
	return true
}

func (r *Recorder) publish(l *Ledger) {
	r.latest.Store(l)
	if r.Updated != nil {
		r.Updated(l)
	}
}

func (r *Recorder) save(ctx context.Context) {
	l, known := r.accountant.Ledger(), r.writer.Damage()
	l.Damage = known
	r.publish(l)

	var counts map[Account]*Counts
	err := r.writer.Save(ctx, l)
	switch {
	case err == nil:
		counts = r.accountant.TakeCounts()
	case errors.Is(err, context.Canceled): // The process is shutting down, and saves once more.
		return
	case errors.Is(err, ErrConflict):
		r.Log.Info("Another process has written the ledger; continuing from its state")
		r.accountant, r.due = nil, time.Now().Add(openInterval)
	default:
		r.Log.Error(err, "Failed to save the ledger; will retry")
	}
	r.logDamage(known, r.writer.Damage())
	r.report(counts, r.writer.Damage(), err)
}

func (r *Recorder) report(counts map[Account]*Counts, damage []Damage, err error) {
	if r.Saved != nil {
		r.Saved(counts, damage, err)
	}
}

func (r *Recorder) logDamage(known, damage []Damage) {
	for _, d := range damage {
		if !slices.Contains(known, d) {
			r.Log.Error(errors.New(d.Problem), "A part of the ledger is damaged; its data is kept", "object", d.Object)
		}
	}
}

package web

import (
	"context"
	"sync"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// adviceAge is how long simulated changes count as current. They are simulated again only while a user is looking at them.
const adviceAge = time.Minute

// advice has the simulated changes for the workloads whose pages are open.
type advice struct {
	mu      sync.Mutex
	changes map[snapshot.GangID]simulated
	// running keeps a second simulation from starting before the first one has ended.
	running bool
	// closed keeps requests that outlast the server from starting a simulation.
	closed      bool
	simulations sync.WaitGroup
	// cancel ends the latest simulation. It is nil before the first one.
	cancel context.CancelFunc
}

// Close ends the simulation that a page has started, waits for it, and lets no page start another one.
func (s *Server) Close() {
	a := &s.advice
	a.mu.Lock()
	a.closed = true
	if a.cancel != nil {
		a.cancel()
	}
	a.mu.Unlock()
	a.simulations.Wait()
}

type simulated struct {
	at      time.Time
	changes []overview.Change
}

// changesFor returns the most recently simulated changes that would start a gang sooner, and starts a new simulation if they
// are missing or old. The first entry is the forecast without a change. The result is empty until the first simulation has
// finished.
//
//nolint:contextcheck // A simulation outlasts the request that starts it, and ends with Close.
func (s *Server) changesFor(in overview.Input, id snapshot.GangID) []overview.Change {
	if in.IsPodless(id) { // A simulation would create the pods that the real cluster refuses.
		return nil
	}
	a := &s.advice
	a.mu.Lock()
	defer a.mu.Unlock()
	last, known := a.changes[id]
	if !a.running && !a.closed && (!known || in.Now.Sub(last.at) > adviceAge) {
		ctx, cancel := context.WithCancel(context.Background())
		a.running, a.cancel = true, cancel
		a.simulations.Go(func() {
			defer cancel()
			s.simulate(ctx, in, id)
		})
	}
	return last.changes
}

// simulate calls Advise and then updates the open pages. It recovers from panics, because a page must never stop the scheduler.
func (s *Server) simulate(ctx context.Context, in overview.Input, id snapshot.GangID) {
	changes, err := guard.Get("simulate changes", func() ([]overview.Change, error) { return s.Advise(ctx, in, id) })
	if err != nil {
		s.Log.Error(err, "Failed to simulate changes", "gang", id)
	}
	a := &s.advice
	a.mu.Lock()
	for old, known := range a.changes {
		if in.Now.Sub(known.at) > 2*adviceAge { // No page shows it any more.
			delete(a.changes, old)
		}
	}
	if a.changes == nil {
		a.changes = map[snapshot.GangID]simulated{}
	}
	a.changes[id], a.running = simulated{in.Now, changes}, false
	a.mu.Unlock()
	s.mu.Lock()
	s.wake()
	s.mu.Unlock()
}

package loop

import (
	"context"
	"time"

	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// Standby keeps the cache of a replica small and up to date until that replica becomes the leader. It has no client, so
// it cannot write anything.
type Standby struct {
	Cache *state.Cache
	Now   func() time.Time
	// Synced waits until the cache has the initial list of every informer.
	Synced func(ctx context.Context) bool
}

// pruneInterval is the time between two updates of the cache. A standby therefore notices a new Ray head at most this much
// later than the leader. Standby polls instead of waiting for Cache.Changed, because it could otherwise consume a signal that a
// new Loop needs.
const pruneInterval = time.Second

// Start prunes the cache until ctx is done, or until Loop.Start has restored the state of the previous leader.
func (s *Standby) Start(ctx context.Context) error {
	for standby := s.Synced(ctx); standby; {
		pause := pruneInterval
		if !guard.Do("prune the cache", func() { standby = s.Cache.Prune(s.Now()) }) {
			pause = maxInterval
		}
		standby = standby && clock.Sleep(ctx, pause)
	}
	return nil
}

// NeedLeaderElection returns false, which makes the manager start a Standby on every replica.
func (*Standby) NeedLeaderElection() bool { return false }

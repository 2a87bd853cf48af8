package state

import "time"

// Prune is the standby's version of Advance. It drops what is left of deleted objects, and builds the gangs from which Heads learns which
// Ray heads to poll.
//
// After Restore, Prune does nothing and returns false. From then on only the scheduling loop may advance the cache, because the executor
// relies on the cache still having the snapshot that the plan was made for.
func (c *Cache) Prune(now time.Time) (standby bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isLeader {
		return false
	}
	c.history.faults.pending = nil // Only a decision consumes them, and the leader has its own copy.
	c.advance(now)
	return true
}

// leaveStandby discards the history that Prune has built up, so that the next snapshot is the same as if it were the
// first one. Objects and the statuses of Ray heads stay.
//
// A standby sees objects change, but not why. It takes an eviction for a deletion by the user and a preempted run for a
// complete one, and it never learns that the leader has accepted the new labels of a gang. None of that may override
// the saved state, or fill in for an entry that the leader has removed from it.
func (c *Cache) leaveStandby() {
	c.isLeader = true
	c.history.reset()
	c.forgetAgesOfLimits()
	// The history also grows from the differences to the last snapshot. The workloads keep their gangs until the next
	// snapshot replaces them, because Heads would otherwise drop the status of every head in the meantime.
	c.lastSnapshot.forget()
}

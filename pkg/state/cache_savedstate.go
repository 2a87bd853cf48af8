package state

import (
	"maps"
	"time"

	"github.com/capmgr/capmgr/pkg/state/memory"
)

// Restore replaces the memory with what the previous leader saved. It must be called before the first Advance.
//
// What this replica has concluded as a standby is discarded, because a standby sees objects change, but not why. It takes an eviction for
// a deletion by the user and a preempted run for a complete one, and it never learns that the leader has accepted the new labels of a gang.
func (c *Cache) Restore(saved memory.Memory) {
	restored := memory.Open(saved, c.config)
	c.changeAll(func() {
		for _, r := range restored.DeletedRequests { // Their terminated instances must not be taken for new ones that are still unlisted.
			for _, st := range r.Status.Nodes {
				for _, id := range st.Instances {
					c.cloudCache.listed.current[id] = true
				}
			}
		}
		maps.Copy(restored.DeletedRequests, c.memory.DeletedRequests) // These are objects, and not conclusions.
		*c.memory = *restored
		c.cloudCache.setPrices(saved.Prices)
		c.isLeader, c.queueCache.outdated = true, true
		// The memory also grows from the differences to the last snapshot. The workloads keep their gangs until the next
		// snapshot replaces them, because Heads would otherwise drop the status of every head in the meantime.
		c.lastSnapshot.forget()
	})
}

// forgetDeletedObjects drops what the previous leader knew about the nodes and pods that have been deleted since.
func (c *Cache) forgetDeletedObjects() {
	for _, uid := range c.memory.KnownPods() {
		if c.podCache.byUID[uid] == nil {
			c.memory.ForgetPod(uid)
		}
	}
	for _, name := range c.memory.KnownNodes() {
		if c.nodeCache.byName[name] == nil {
			c.memory.ForgetNode(name)
		}
	}
}

// SavedState returns a copy of the whole memory.
func (c *Cache) SavedState(now time.Time) memory.Memory {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.withCurrentObjects(c.memory.Copy(now), now)
}

// HandOver returns what a leader saves when it stops.
func (c *Cache) HandOver(now time.Time) memory.Memory {
	saved := c.SavedState(now)
	saved.StoppedAt = now
	return saved
}

// Checkpoint returns what a running leader saves in case it crashes. The caller is expected to write it.
func (c *Cache) Checkpoint(now time.Time) memory.Memory {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.withCurrentObjects(c.memory.Checkpoint(), now)
}

// NeedsCheckpoint reports whether something has changed since the last Checkpoint that must be saved at once.
func (c *Cache) NeedsCheckpoint() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.memory.IsUrgent()
}

// withCurrentObjects adds what this leader reads from sources that may be gone when the next one starts.
func (c *Cache) withCurrentObjects(saved memory.Memory, now time.Time) memory.Memory {
	saved.Purchases = c.purchaseCache.recentPurchases(now, c.purchaseCache.readRequests(now))
	saved.Prices = c.cloudCache.savedPrices()
	saved.PriorityClasses = c.priorityCache.savedClasses()
	if s := c.lastSnapshot.current; s != nil {
		saved.Working = memory.WorkingIn(s)
	}
	return saved
}

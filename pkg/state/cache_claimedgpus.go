package state

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/gpu/dra"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// ClaimedGPUs counts the GPUs that the pods of a queue request through ResourceClaims.
type ClaimedGPUs struct {
	Allocated      int64 // Allocated counts the GPUs of bound pods that are not terminating.
	NonPreemptible int64 // NonPreemptible is the part of Allocated whose pods may not be evicted.
	Requested      int64 // Requested is Allocated plus the GPUs of pending pods.
}

// ClaimedGPUsByQueue returns the claimed GPUs of each queue as of the last snapshot. The GPUs of a queue also count for its ancestors.
func (c *Cache) ClaimedGPUsByQueue() map[string]ClaimedGPUs {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.deviceCache.claims) == 0 {
		return nil
	}
	byQueue, queues := map[string]ClaimedGPUs{}, c.queueCache.byName
	classes := slices.Collect(maps.Values(c.deviceCache.classes))
	for _, g := range c.lastSnapshot.gangs {
		allocated, requested := claimedBy(g, classes)
		// The length of the path is limited, because queues may form a cycle.
		for q, depth := queues[g.Queue], 0; requested > 0 && q != nil && depth < len(queues); depth++ {
			sum := byQueue[q.Name]
			sum.Allocated += allocated
			sum.Requested += requested
			if g.NonPreemptible {
				sum.NonPreemptible += allocated
			}
			byQueue[q.Name] = sum
			q = queues[q.Spec.ParentQueue]
		}
	}
	return byQueue
}

func claimedBy(g *snapshot.Gang, classes dra.Classes) (allocated, requested int64) {
	for _, p := range g.Members {
		if p.Terminating {
			continue
		}
		for _, claim := range p.Claims {
			gpus, _ := classes.GPUs(&claim.Spec) // Pods in a snapshot have only supported claims.
			requested += gpus
			if p.Node != "" {
				allocated += gpus
			}
		}
	}
	return allocated, requested
}

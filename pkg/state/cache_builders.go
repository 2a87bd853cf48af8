package state

import (
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A builder adds one aspect of the cluster to a snapshot. It exists only while that snapshot is made, with the cache
// locked, and it has only the parts of the cache that it needs.

func (c *Cache) newPodConverter(s *snapshot.Snapshot) *podConverter {
	return &podConverter{
		tracker: c.tracker, snapshot: s, pods: c.podCache, owners: c.ownerCache, ray: c.rayCache, assumed: c.assumptions,
		devices: c.deviceCache, gpus: c.gpuCache, configMaps: c.configMapCache, memory: c.memory,
	}
}

func (c *Cache) newGangBuilder(s *snapshot.Snapshot, convert *podConverter) *gangBuilder {
	return &gangBuilder{
		workloadTree: c.workloadTree, snapshot: s, last: c.lastSnapshot, convert: convert, nodes: c.nodeCache,
		priorities: c.priorityCache, topologies: c.topologyCache, history: c.history,
		purchaseAttempts: c.purchaseCache.attempts(),
		rayGangs: &rayGangBuilder{
			workloadTree: c.workloadTree, snapshot: s, last: c.lastSnapshot, convert: convert,
			priorities: c.priorityCache, queues: c.queueCache,
		},
	}
}

func (c *Cache) newBufferBuilder(s *snapshot.Snapshot, convert *podConverter) *bufferBuilder {
	return &bufferBuilder{
		settings: c.settings, snapshot: s, convert: convert, buffers: c.bufferCache, queues: c.queueCache, pods: c.podCache, owners: c.ownerCache,
	}
}

func (c *Cache) newGroupBuilder(s *snapshot.Snapshot, requests []*v1alpha1.CapacityRequest) *groupBuilder {
	return &groupBuilder{
		settings: c.settings, snapshot: s, requests: requests, groups: c.cloudCache, purchases: c.purchaseCache,
		gpus: c.gpuCache, assumed: c.assumptions, memory: c.memory,
	}
}

func (c *Cache) newNodeBuilder(s *snapshot.Snapshot, requests []*v1alpha1.CapacityRequest) *nodeBuilder {
	return &nodeBuilder{
		tracker: c.tracker, settings: c.settings, snapshot: s, requests: requests, last: c.lastSnapshot, pods: c.podCache,
		nodes: c.nodeCache, groups: c.cloudCache, purchases: c.purchaseCache, gpus: c.gpuCache, devices: c.deviceCache,
		assumed: c.assumptions, memory: c.memory,
	}
}

func (c *Cache) newPurchaseBuilder(s *snapshot.Snapshot, requests []*v1alpha1.CapacityRequest) *purchaseBuilder {
	return &purchaseBuilder{
		settings: c.settings, snapshot: s, requests: requests, last: c.lastSnapshot,
		purchases: c.purchaseCache, groups: c.cloudCache,
	}
}

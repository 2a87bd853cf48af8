package state

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// Cache is the state of the cluster. It is safe for concurrent use.
//
// Most of its methods are promoted from its parts, which the package comment describes. Cache itself has only the methods that involve
// several parts.
type Cache struct {
	*settings
	*tracker
	*lastSnapshot

	// These parts hold the workloads.
	*workloadIndex
	*podCache
	*ownerCache
	*podGroupCache
	*headCache
	*rayCache
	*workloadTree

	// These parts hold the nodes and what the cloud reports.
	*nodeCache
	*cloudCache
	*gpuCache
	*purchaseCache
	*autoscalerCache

	// These parts hold the other objects.
	*queueCache
	*priorityCache
	*topologyCache
	*bufferCache
	*configMapCache
	*deviceCache

	// These parts hold what no informer delivers.
	*assumptions
	*history
	memory *memory.Memory

	isLeader bool // isLeader is true once Restore has been called.
}

// New returns an empty cache. It fills in the defaults of the configuration.
func New(config *v1alpha1.Config) *Cache {
	v1alpha1.SetDefaults(config)
	s, t := newSettings(config), newTracker()
	c := &Cache{settings: s, tracker: t, lastSnapshot: newLastSnapshot(t), memory: memory.Open(memory.Memory{}, config)}

	c.workloadIndex = newWorkloadIndex(t, c.lastSnapshot)
	c.podCache = newPodCache(t, c.workloadIndex)
	c.ownerCache = newOwnerCache(t, s, c.podCache)
	c.podGroupCache = newPodGroupCache(t, s, c.workloadIndex, c.podCache, c.ownerCache)
	c.headCache = newHeadCache(t)
	c.rayCache = newRayCache(t, s, c.ownerCache, c.headCache)
	c.workloadTree = &workloadTree{
		tracker: t, settings: s, index: c.workloadIndex, pods: c.podCache, owners: c.ownerCache,
		podGroups: c.podGroupCache, heads: c.headCache, ray: c.rayCache, deleted: map[types.UID]func(){},
	}

	c.nodeCache = newNodeCache(t)
	c.cloudCache = newCloudCache(t, s, c.nodeCache)
	c.gpuCache = newGPUCache(t, s, c.lastSnapshot, c.podCache, c.nodeCache, c.cloudCache)
	c.purchaseCache = newPurchaseCache(t, s, c.lastSnapshot, c.podCache, c.nodeCache, c.memory)

	c.autoscalerCache = &autoscalerCache{tracker: t, settings: s}
	c.assumptions = newAssumptions(t, c.podCache, c.nodeCache)
	c.history = &history{tracker: t, last: c.lastSnapshot, memory: c.memory}

	c.queueCache = newQueueCache(t, s, c.rayCache)
	c.priorityCache = newPriorityCache(t, s, c.memory)
	c.topologyCache = newTopologyCache(t)
	c.bufferCache = newBufferCache(t)
	c.configMapCache = &configMapCache{tracker: t, pods: c.podCache}
	c.deviceCache = newDeviceCache(t, c.podCache, c.assumptions)
	return c
}

// Advance builds the snapshot for the given time. It converts the objects that have changed, starts and ends timers, and forgets what has
// expired.
func (c *Cache) Advance(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance(now)
}

// advance fills the snapshot step by step. Each step may read what the earlier ones have added.
func (c *Cache) advance(now time.Time) {
	if c.lastSnapshot.current == nil {
		c.forgetDeletedObjects()
	}
	s := &snapshot.Snapshot{Rev: c.revision, Now: now, StartEstimates: c.lastSnapshot.estimates, PastUsage: c.lastSnapshot.pastUsage}
	requests := c.purchaseCache.readRequests(now)
	pods, purchases := c.newPodConverter(s), c.newPurchaseBuilder(s, requests)

	// Gangs depend on limits, queues and devices, so those come first.
	c.settings.addLimits(s)
	c.autoscalerCache.addTo(s, c.memory.AutoscalerWaits)
	purchases.addWarmPurchaseAttempts()
	c.queueCache.addTo(s, c.memory)
	c.priorityCache.observeClasses(s)
	c.deviceCache.addTo(s)
	c.gpuCache.updateLeastMemory()
	c.gpuCache.updateGPUModels()
	c.history.markChangedGangs(s)
	c.fireTimers(now)

	// Converting a gang also converts its pods, which marks their nodes as changed.
	changedGangs := c.newGangBuilder(s, pods).addGangs()
	buffers := c.newBufferBuilder(s, pods)
	buffers.addBuffers()
	c.memory.AddQueueHistory(s, changedGangs)
	c.memory.AddUserStarts(s, changedGangs)
	c.memory.AddRelocations(s, c.ownerCache.intentOf)
	s.Promises = c.memory.Promises
	c.memory.AddShortLivedPods(s)
	s.InTransit, s.Shortfalls, s.Patience = c.memory.InTransit, c.memory.Shortfalls, c.patience()

	// Node groups include the history of their purchases.
	groups := c.newGroupBuilder(s, requests)
	c.purchaseCache.findReleasingInstances()
	purchases.addRecentPurchases()
	purchases.addRenewals()
	groups.observeZoneLabels(c.nodeCache)
	groups.addNodeGroups()

	// Nodes need their pods and their node groups.
	s.BrokenNodes = c.gpuCache.brokenNodes()
	s.RejectedPods, s.Remedies = c.memory.RejectedPods, snapshot.Remedies{Repairs: c.memory.Repairs, Backoffs: c.memory.Rejections}
	changedNodes := c.newNodeBuilder(s, requests).addNodes()
	groups.observeNodes(changedNodes)
	c.memory.AddLosses(s, c.lastSnapshot.current, c.ownerCache.intentOf)
	c.memory.ObservePauses(s, c.lastSnapshot.current, c.ownerCache.intentOf)
	c.memory.ObserveSpot(s)

	// Spare capacity follows the pods that have started on those nodes.
	c.memory.AddRecentStarts(s, changedGangs, c.bufferCache.followsDemand() || buffers.keepsSpareGPUs())
	buffers.addSpareGPUs(c.memory)

	// Purchases need their nodes.
	purchases.addArrivedNodes()
	purchases.addCapacityRequests()
	purchases.observeBoots()
	groups.addWaste(changedNodes)

	c.lastSnapshot.publish(s)
}

// String returns the size of the cache, for logs.
func (c *Cache) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return fmt.Sprintf("%d pods, %d nodes, %d queues, %d RayClusters",
		len(c.podCache.byUID), len(c.nodeCache.byName), len(c.queueCache.byName), len(c.rayCache.clusters))
}

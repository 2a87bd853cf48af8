// Package state caches the cluster: the objects that informers deliver, the node groups that the cloud lists, and what
// capmgr did itself and informers have not delivered yet. Its product is the snapshot.Snapshot that a decision is made
// from.
//
// Objects are converted when they change, so that a snapshot costs what changed since the last one. Quantities of the
// Kubernetes API become integers here.
//
// The Cache is divided by what changes together: pods, nodes, owners of pods, Ray's objects, queues, purchases, and
// what is remembered of gangs and node groups. Informers change it by the handlers in informers.go, the executor by
// the methods Assume…, Record… and Forget…, and Advance by the passing of time. Snapshot reads it. A replica that is
// not the leader calls Prune instead of Advance.
package state

import (
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Cache is the state of the cluster. It is safe for concurrent use.
type Cache struct {
	config         *v1alpha1.Config
	schedulerNames map[string]bool

	*tracker         // Its lock guards the fields below.
	restored    bool // Restore has been called, so this replica is no longer a standby
	pods        podCache
	nodes       nodeCache
	owners      ownerCache
	podGroups   podGroupCache
	buffers     bufferCache
	runs        runHistory
	ray         rayCache
	queues      queueCache
	devices     deviceCache
	gpuNodes    gpuNodeCache
	purchases   purchaseHistory
	groups      groupHistory
	gangs       *gangRecords
	relocations []*relocation
	rejections  rejectionHistory
	shortLived  shortLivedPods
	last        lastSnapshot
	current     *snapshot.Snapshot
	estimates   map[snapshot.GangID]snapshot.StartEstimate

	queueHistory queueHistory

	configMaps map[types.NamespacedName]bool // nil: they are not watched
}

// New returns an empty cache.
func New(config *v1alpha1.Config) *Cache {
	t := newTracker()
	c := &Cache{
		config:         config,
		schedulerNames: map[string]bool{},
		tracker:        t,
		pods:           newPodCache(),
		nodes:          newNodeCache(),
		owners:         newOwnerCache(config),
		podGroups:      newPodGroupCache(),
		buffers:        newBufferCache(),
		runs:           newRunHistory(),
		ray:            newRayCache(),
		queues:         newQueueCache(),
		devices:        newDeviceCache(),
		gpuNodes:       newGPUNodeCache(),
		purchases:      newPurchaseHistory(),
		groups:         newGroupHistory(),
		shortLived:     newShortLivedPods(),
		last:           newLastSnapshot(t),
	}
	c.gangs = newGangRecords(t, &c.last)
	for _, name := range config.SchedulerNames {
		c.schedulerNames[name] = true
	}
	return c
}

// Advance brings the cache to a time: it converts the objects that have changed, starts and ends timers, and forgets
// what has expired.
func (c *Cache) Advance(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance(now)
}

func (c *Cache) advance(now time.Time) {
	b := &builder{cache: c, snapshot: &snapshot.Snapshot{Rev: c.revision, Now: now, StartEstimates: c.estimates}}

	// What gangs depend on.
	b.readRequests()
	b.addLimits()
	b.addQueues()
	b.addDevices()
	c.updateLeastGPUMemory()
	c.fireTimers(now)

	// Gangs. This also converts the changed pods, and marks their nodes as changed.
	b.addGangs()
	b.addBuffers()
	b.addRelocations()
	b.addShortLivedPods()

	// Node groups, with the history of their purchases.
	b.findReleasingInstances()
	b.addRecentPurchases()
	b.findLaunchFailures()
	b.observeBootTimes()
	b.addNodeGroups()

	// Nodes, which need their pods and their node groups.
	b.addFaults()
	b.addNodes()
	b.addArrivedNodes()

	// Purchases, which need their nodes.
	b.addCapacityRequests()
	b.addFailedPodSets()

	c.stale, c.last.copied = newStaleSet(), map[string]bool{}
	c.current = b.snapshot
}

// Snapshot returns the cluster as of the last Advance, nil before the first one. It only reads. The result must not be
// changed: what has not changed is shared with later snapshots.
func (c *Cache) Snapshot() *snapshot.Snapshot {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// SetStartEstimates replaces the estimated start times of waiting gangs. It does not signal a change: the next decision
// reports them, and they call for none. The map must not be changed afterwards.
func (c *Cache) SetStartEstimates(estimates map[snapshot.GangID]snapshot.StartEstimate) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.estimates = estimates
}

// StartEstimates returns what SetStartEstimates was last called with.
func (c *Cache) StartEstimates() map[snapshot.GangID]snapshot.StartEstimate {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.estimates
}

// HasWaitingGangs reports whether a gang had pods without a node in the last snapshot, or waited suspended.
func (c *Cache) HasWaitingGangs() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.last.gangs, func(g *snapshot.Gang) bool {
		return g.Ray.SuspendedByCapmgr ||
			slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node == "" })
	})
}

// builder makes one snapshot. The cache is locked for as long as it exists.
type builder struct {
	cache    *Cache
	snapshot *snapshot.Snapshot

	requests       []*v1alpha1.CapacityRequest // existing and recently deleted ones, oldest first
	launchFailures map[launchScope]snapshot.LaunchFailure
}

// isNewer reports whether one resource version is newer than another. The API server documents them as increasing
// integers.
func isNewer(version, than string) bool {
	a, errA := strconv.ParseUint(version, 10, 64)
	b, errB := strconv.ParseUint(than, 10, 64)
	return errA == nil && errB == nil && a > b
}

// isKnown reports whether an object brings nothing new: the cache has the same or a newer version of it. An informer
// delivers capmgr's own writes some time after the cache has them.
func isKnown(cached, delivered string) bool {
	return cached != "" && cached == delivered || isNewer(cached, delivered)
}

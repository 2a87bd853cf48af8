package state

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// recentStarts holds the demand that spare capacity follows. It counts pods when they start and not when they are created, because work
// that may never run must not cause a node to be bought.
type recentStarts struct {
	counted map[string]bool // This has the UIDs of all pods in batches. It is nil while nothing follows the demand.
	batches []startBatch    // The batches are sorted, oldest first.
	// batchesOfKind counts the batches of each kind, so that no cycle has to read all of them.
	batchesOfKind map[startKind]int
	// published has one entry for each batch. Snapshots share it, so it is copied before it is changed.
	published []snapshot.Start
	isShared  bool
}

// startBatch is a set of equal pods that started in the same second. A large cluster has far fewer batches than pods.
type startBatch struct {
	startKind
	uids []string
	// first is the pod that began the batch.
	first *snapshot.Pod
	queue string
}

// startKind is equal for pods that can use the same spare capacity.
type startKind struct {
	nodeGroup string
	request   snapshot.Resources
	// needsDevices is true if the pods share GPUs or have resource claims, for which no spare GPUs are kept.
	needsDevices bool
}

func (b startBatch) compare(o startBatch) int {
	return cmp.Or(b.first.Started.Truncate(time.Second).Compare(o.first.Started.Truncate(time.Second)),
		cmp.Compare(b.nodeGroup, o.nodeGroup), b.request.Compare(o.request), cmp.Compare(b.queue, o.queue))
}

// addTo records the starts in the changed gangs, and adds the recent ones to a snapshot if they are needed.
func (h *recentStarts) addTo(snap *snapshot.Snapshot, changed []*snapshot.Gang, needed bool) {
	if !needed {
		*h = recentStarts{}
		return
	}
	if h.counted == nil {
		h.counted, h.batchesOfKind, changed = map[string]bool{}, map[startKind]int{}, snap.Gangs
	}
	since := snap.Now.Add(-snapshot.DemandWindow)
	for _, g := range changed {
		for _, p := range g.Members {
			if p.Request.MilliGPU > 0 && !p.Started.Before(since) && !h.counted[p.UID] {
				h.add(p, g.Queue, snap.Node(p.Node))
			}
		}
	}
	for len(h.batches) > 0 && h.batches[0].first.Started.Before(since) {
		for _, uid := range h.batches[0].uids {
			delete(h.counted, uid)
		}
		kind := h.batches[0].startKind
		if h.batchesOfKind[kind]--; h.batchesOfKind[kind] == 0 {
			delete(h.batchesOfKind, kind)
		}
		h.batches[0] = startBatch{}
		h.batches, h.published = h.batches[1:], h.published[1:]
	}
	snap.RecentStarts, h.isShared = h.published, true
}

// add counts the start of a pod. n is the pod's node, or nil if that node no longer exists.
func (h *recentStarts) add(p *snapshot.Pod, queue string, n *snapshot.Node) {
	batch := startBatch{startKind: startKind{request: p.Request}, first: p, queue: queue}
	batch.needsDevices = p.Sharing.Count > 0 || len(p.Object.Spec.ResourceClaims) > 0
	if n != nil {
		batch.nodeGroup = n.Group
	}
	if h.isShared {
		h.published, h.isShared = slices.Clone(h.published), false
	}
	at, found := slices.BinarySearchFunc(h.batches, batch, startBatch.compare)
	if !found {
		h.batches = slices.Insert(h.batches, at, batch)
		h.published = slices.Insert(h.published, at, snapshot.Start{At: p.Started})
		h.batchesOfKind[batch.startKind]++
	}
	h.batches[at].uids = append(h.batches[at].uids, p.UID)
	h.published[at].MilliGPU += p.Request.MilliGPU
	h.counted[p.UID] = true
}

// spansMinutes reports whether pods have started in at least the given number of different minutes.
func (h *recentStarts) spansMinutes(minutes int) bool {
	for rest := h.published; len(rest) > 0 && minutes > 0; minutes-- {
		next := rest[0].At.Truncate(time.Minute).Add(time.Minute)
		rest = rest[sort.Search(len(rest), func(k int) bool { return !rest[k].At.Before(next) }):]
	}
	return minutes <= 0
}

// typical returns the latest batch of the kind that has started most often, among the accepted kinds. It returns nil if
// there is none.
func (h *recentStarts) typical(accept func(startKind) bool) *startBatch {
	most := 0
	for kind, batches := range h.batchesOfKind {
		if accept(kind) {
			most = max(most, batches)
		}
	}
	for k := len(h.batches) - 1; k >= 0 && most > 0; k-- {
		if b := &h.batches[k]; h.batchesOfKind[b.startKind] == most && accept(b.startKind) {
			return b
		}
	}
	return nil
}

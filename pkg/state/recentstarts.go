package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// recentStarts holds the demand that spare capacity follows. It counts pods that have started, and not those that were
// created, because work that may never run must not cost a node.
type recentStarts struct {
	counted map[string]bool // This has the UIDs of all pods in batches. It is nil while nothing follows the demand.
	batches []startBatch    // They are sorted.
	// published has one entry for each batch. Snapshots share it, so it is never changed.
	published []snapshot.Start
}

// startBatch is equal pods that started in the same second. A large cluster has far fewer batches than pods.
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
		h.counted, changed = map[string]bool{}, snap.Gangs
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
		h.batches[0] = startBatch{}
		h.batches, h.published = h.batches[1:], nil
	}
	if h.published == nil {
		h.published = slices.Grow(h.published, len(h.batches))
		for _, b := range h.batches {
			h.published = append(h.published, snapshot.Start{At: b.first.Started, MilliGPU: b.milliGPU()})
		}
	}
	snap.RecentStarts = h.published
}

func (b *startBatch) milliGPU() int64 { return b.request.MilliGPU * int64(len(b.uids)) }

// add counts the start of a pod on a node, which is nil if it no longer exists.
func (h *recentStarts) add(p *snapshot.Pod, queue string, n *snapshot.Node) {
	batch := startBatch{startKind: startKind{request: p.Request}, first: p, queue: queue}
	if n != nil {
		batch.nodeGroup = n.Group
	}
	at, found := slices.BinarySearchFunc(h.batches, batch, startBatch.compare)
	if !found {
		h.batches = slices.Insert(h.batches, at, batch)
	}
	h.batches[at].uids = append(h.batches[at].uids, p.UID)
	h.counted[p.UID], h.published = true, nil
}

// busyMinutes returns in how many different minutes pods have started.
func (h *recentStarts) busyMinutes() (minutes int) {
	var last time.Time
	for _, b := range h.batches {
		if minute := b.first.Started.Truncate(time.Minute); !minute.Equal(last) {
			minutes, last = minutes+1, minute
		}
	}
	return minutes
}

// typical returns the latest batch of the kind that has started most often, among the accepted ones. It returns nil if
// there is none.
func (h *recentStarts) typical(accept func(*startBatch) bool) (typical *startBatch) {
	starts := map[startKind]int{}
	for k := range h.batches {
		if b := &h.batches[k]; accept(b) {
			if starts[b.startKind]++; typical == nil || starts[b.startKind] >= starts[typical.startKind] {
				typical = b
			}
		}
	}
	return typical
}

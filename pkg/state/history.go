package state

import (
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// history holds the knowledge that cannot be read from any object: what the cache has concluded from comparing snapshots, and what the
// executor and earlier decisions have told it.
type history struct {
	*tracker
	last *lastSnapshot

	memories
}

// memories holds all the data of history. A standby replaces it as a whole when it becomes the leader, so a new
// field is discarded then without any further code.
type memories struct {
	autoscalerWaits autoscalerWaits

	records      *gangRecords
	relocations  relocations
	promises     promises
	runs         runHistory
	recentStarts recentStarts
	shortLived   shortLivedPods
	queueHistory queueHistory
	nodeHistory  nodeHistory
	groupHistory groupHistory
	faults       faultHistory
	nodeLosses   nodeLosses
	// unusedGPUs records when each running pod stopped using its GPUs.
	unusedGPUs map[types.UID]time.Time
}

func newHistory(t *tracker, last *lastSnapshot) *history {
	h := &history{tracker: t, last: last}
	h.reset()
	return h
}

// reset forgets everything.
func (h *history) reset() {
	h.memories = memories{
		records:      newGangRecords(h.tracker, h.last),
		runs:         newRunHistory(),
		shortLived:   newShortLivedPods(),
		nodeHistory:  newNodeHistory(),
		groupHistory: newGroupHistory(),
		nodeLosses:   nodeLosses{},
		unusedGPUs:   map[types.UID]time.Time{},
	}
}

// forgetPod drops the history of a pod that has finished or was deleted.
func (h *history) forgetPod(uid types.UID) {
	delete(h.unusedGPUs, uid)
	h.timers.Remove(podTimer(uid))
}

// groupHistory holds what has been observed about the nodes of each node group. It outlasts these nodes.
type groupHistory struct {
	templates   map[string]ObservedNodeTemplate
	bootTimes   map[string][]bootTime // The oldest boot comes first.
	interrupted map[string]time.Time  // See SavedState.InterruptedPools.
	zoneLabels  zoneLabels
	absent      absentResources
	spot        spotHistory
}

func newGroupHistory() groupHistory {
	return groupHistory{
		templates:   map[string]ObservedNodeTemplate{},
		bootTimes:   map[string][]bootTime{},
		interrupted: map[string]time.Time{},
		zoneLabels:  newZoneLabels(),
	}
}

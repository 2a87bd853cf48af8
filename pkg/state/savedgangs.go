package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// SavedGang is the part of a gang's record that the next leader needs, because it cannot be derived from the gang's objects or pods. Each
// field must be omitted from JSON when it is zero.
type SavedGang struct {
	// WaitingSince is when the gang lost pods or asked for more. It is zero if the gang has waited since its creation.
	WaitingSince time.Time `json:"waitingSince,omitzero"`
	// BelowMinimumSince is when the running gang fell below its minimum.
	BelowMinimumSince time.Time `json:"belowMinimumSince,omitzero"`
	// Finishing is true for a PodGroup in which a pod has succeeded. The pod may have been removed since.
	Finishing bool `json:"finishing,omitempty"`
	// Restarts counts how often the gang, or one that it replaces, was stopped for another gang.
	Restarts int `json:"restarts,omitempty"`
	// Interruptions counts how often the gang, or one that it replaces, has lost Spot nodes.
	Interruptions int `json:"interruptions,omitempty"`
	// Reserved is true if the last decision reserved capacity for the gang.
	Reserved bool `json:"reserved,omitempty"`
	// Admission says how the running gang was admitted, if its labels now ask for something else.
	Admission snapshot.Admission `json:"admission,omitzero"`
	// PartlyBound is true if the gang has pods on nodes, but has never reached its minimum.
	PartlyBound bool `json:"partlyBound,omitempty"`
	// Readmitted is true if a decision has accepted labels that differ from those with which the gang was bound.
	Readmitted bool `json:"readmitted,omitempty"`
	// MayRunUntil is the field of the same name in snapshot.GangHistory, as it was when the gang's new labels were accepted.
	MayRunUntil time.Time `json:"mayRunUntil,omitzero"`
	// UsesGPUs is true while a gang with an idle timeout is seen to use its GPUs, and GPUsUsedUntil is when that ended.
	UsesGPUs      bool      `json:"usesGPUs,omitempty"`
	GPUsUsedUntil time.Time `json:"gpusUsedUntil,omitzero"`
	// UsedAfterEnd is true while something shows that the cluster of a finished RayJob is in use, and UsedUntil is when that ended.
	UsedAfterEnd bool      `json:"usedAfterEnd,omitempty"`
	UsedUntil    time.Time `json:"usedUntil,omitzero"`
	// GPUsUsedAfterEnd is true if the last measurement showed that use.
	GPUsUsedAfterEnd bool `json:"gpusUsedAfterEnd,omitempty"`
	// LostPods and Preempted are the fields of the same names in snapshot.GangHistory.
	LostPods  snapshot.RecentPreemption `json:"lostPods,omitzero"`
	Preempted snapshot.RecentPreemption `json:"preempted,omitzero"`
}

// equal reports whether two values are stored in the same way. The == operator is not enough, because a time is no longer == to itself
// after it has been encoded and parsed.
func (g SavedGang) equal(other SavedGang) bool {
	if g == other {
		return true
	}
	a, errA := json.Marshal(g)
	b, errB := json.Marshal(other)
	return errA == nil && errB == nil && bytes.Equal(a, b)
}

// rank decides which gangs are saved if there are too many. Lower ranks come first.
func (g SavedGang) rank() int {
	return slices.Index([]bool{
		g.Finishing, !g.WaitingSince.IsZero(), g.Admission != snapshot.Admission{}, g.Restarts > 0, g.Readmitted,
		g.PartlyBound, true,
	}, true)
}

const (
	// saveAfter is how long a gang has to wait before its wait is saved. Most waits are shorter, and not worth a write.
	saveAfter = time.Minute
	// maxSavedGangs limits the size of the ConfigMap. For gangs that are left out, the wait starts again at the restart, as if they had
	// just been preempted.
	maxSavedGangs = 2000
)

// savedGangs returns the saved parts of the records, by gang.
func (all *gangRecords) savedGangs(now time.Time) map[string]SavedGang {
	saved := map[string]SavedGang{}
	for id, r := range all.toSave {
		g := r.saved
		if g.WaitingSince.IsZero() || now.Sub(g.WaitingSince) < saveAfter {
			g.WaitingSince, g.BelowMinimumSince = time.Time{}, time.Time{}
		}
		if g.Reserved {
			waiting := all.last.gang(string(id))
			g.Reserved = waiting != nil && now.Sub(waiting.WaitingSince()) >= saveAfter
		}
		if g != (SavedGang{}) {
			saved[string(id)] = g
		}
	}
	dropOldDisplacements(saved)
	if len(saved) > maxSavedGangs {
		ids := slices.SortedFunc(maps.Keys(saved), func(x, y string) int {
			return cmp.Or(cmp.Compare(saved[x].rank(), saved[y].rank()), cmp.Compare(x, y))
		})
		for _, id := range ids[maxSavedGangs:] {
			delete(saved, id)
		}
	}
	return saved
}

// savedPreemptions returns the preemptions that have not expired, by gang.
func (all *gangRecords) savedPreemptions(now time.Time) map[string]Preemption {
	saved := map[string]Preemption{}
	for id, r := range all.toSave {
		if r.preemption != (Preemption{}) && now.Before(r.preemption.keptUntil()) {
			saved[string(id)] = r.preemption
		}
	}
	return saved
}

// restore adds what the previous leader has saved.
func (all *gangRecords) restore(gangs map[string]SavedGang, preemptions map[string]Preemption) {
	for id, g := range gangs {
		all.update(snapshot.GangID(id), func(r *gangRecord) { r.saved = g })
	}
	for id, p := range preemptions {
		all.update(snapshot.GangID(id), func(r *gangRecord) { r.preemption = p })
	}
}

package state

import (
	"cmp"
	"encoding/json"
	"maps"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/backoff"
)

// Preemption records that pods were evicted for a gang that has not been scheduled since.
type Preemption struct {
	At       time.Time `json:"at"` // At is the time of the latest eviction.
	Attempts int       `json:"attempts"`
}

const (
	// victimCapacityReservation is how long a gang has a claim to the capacity of its victims.
	victimCapacityReservation = 10 * time.Minute
	// preemptionWindow is the time within which several evictions for a gang count as one preemption. Some victims leave only when they
	// have finished their work, or at a second attempt.
	preemptionWindow = time.Minute
)

// pause returns how long the preemptions of a gang count against it. It grows from the second one on, because a gang that can never
// start, for example because a policy refuses its bindings, would otherwise keep its victims from ever finishing.
func (p Preemption) pause() time.Duration {
	return backoff.Doubling{First: time.Hour, Max: 8 * time.Hour}.After(max(1, p.Attempts-1))
}

// keptUntil returns when the record is dropped. It outlasts a pause that can grow.
func (p Preemption) keptUntil() time.Time {
	if p.Attempts > 1 {
		return p.At.Add(2 * p.pause())
	}
	return p.At.Add(p.pause())
}

// RecordPreemption records that pods are evicted for a gang. It returns what was recorded before.
func (h *history) RecordPreemption(gang snapshot.GangID, at time.Time) (before Preemption) {
	h.changeGang(gang, func(r *gangRecord) {
		before = r.preemption
		if before.Attempts == 0 || at.Sub(before.At) > preemptionWindow {
			r.preemption.Attempts++
		}
		r.preemption.At = at
	})
	return before
}

// RestorePreemption reverts RecordPreemption, because no pod was evicted.
func (h *history) RestorePreemption(gang snapshot.GangID, before Preemption) {
	h.changeGang(gang, func(r *gangRecord) { r.preemption, r.saved.Preempted = before, snapshot.RecentPreemption{} })
}

// ForgetPreemption records that a gang is scheduled. Pods may be evicted for it again when it needs more capacity.
func (h *history) ForgetPreemption(gang snapshot.GangID) {
	h.changeGang(gang, func(r *gangRecord) { r.preemption = Preemption{} })
}

// RecordPreempted records that a gang was stopped to make room for the beneficiary. It must be called after the cache has been told that
// the pods are leaving, because the record is cleared whenever the gang is seen running.
func (h *history) RecordPreempted(gang snapshot.GangID, beneficiary snapshot.ObjectRef, at time.Time) {
	h.changeGang(gang, func(r *gangRecord) {
		if r.preemptedFor == "" {
			r.saved.Restarts++
			h.records.stopped.add(h.last.gang(string(gang)), r.saved.Restarts, at)
		}
		r.preemptedFor = beneficiary.String()
	})
}

// setPreemption tells a gang about the recent evictions that were made for it.
func (r *gangRecord) setPreemption(g *snapshot.Gang, isBefore func(time.Time) bool) {
	if r.preemption == (Preemption{}) || !isBefore(r.preemption.keptUntil()) {
		r.preemption = Preemption{}
		return
	}
	if isBefore(r.preemption.At.Add(victimCapacityReservation)) {
		g.VictimsEvictedAt = r.preemption.At
	}
	if isBefore(r.preemption.At.Add(r.preemption.pause())) {
		g.Preemptions = r.preemption.Attempts
	}
}

// setPreemptedFor tells a stopped gang for whom it was stopped, until it runs again. A new leader recovers that from the gang's status.
func (r *gangRecord) setPreemptedFor(g *snapshot.Gang) {
	if runs(g) {
		r.preemptedFor = ""
		return
	}
	g.PreemptedFor = cmp.Or(r.preemptedFor, writtenPreemptor(g.LastStatus))
}

// writtenPreemptor returns the gang for which this one was stopped according to its written status, or "" if the status names none.
func writtenPreemptor(status string) string {
	if !strings.Contains(status, `"preemptedFor"`) { // Most statuses need not be parsed.
		return ""
	}
	var written struct {
		PreemptedFor string `json:"preemptedFor"`
	}
	if err := json.Unmarshal([]byte(status), &written); err != nil { // Another client has changed the annotation.
		return ""
	}
	return written.PreemptedFor
}

// stoppedControllers remembers, by UID, the controllers whose pods were recently stopped for other gangs. The pods that
// replace them may form a new gang, which is the same work and therefore inherits the number of restarts.
type stoppedControllers map[types.UID]stoppedPods

type stoppedPods struct {
	at       time.Time
	restarts int
}

// add records that a gang was stopped. The gang may be nil.
func (s stoppedControllers) add(g *snapshot.Gang, restarts int, at time.Time) {
	maps.DeleteFunc(s, func(_ types.UID, p stoppedPods) bool { return at.Sub(p.at) > replacementTimeout })
	if g == nil || len(g.Members) == 0 {
		return
	}
	if owner := metav1.GetControllerOfNoCopy(g.Members[0].Object); owner != nil {
		s[owner.UID] = stoppedPods{at.Truncate(time.Second), restarts}
	}
}

// inheritedRestarts returns the restarts of the gang that g replaces, or 0 if it replaces none.
func (s stoppedControllers) inheritedRestarts(g *snapshot.Gang) int {
	if len(s) == 0 || len(g.Members) == 0 {
		return 0
	}
	first := g.Members[0]
	owner := metav1.GetControllerOfNoCopy(first.Object)
	if owner == nil {
		return 0
	}
	stopped := s[owner.UID]
	if after := first.Created.Sub(stopped.at); after < 0 || after > replacementTimeout {
		return 0
	}
	return stopped.restarts
}

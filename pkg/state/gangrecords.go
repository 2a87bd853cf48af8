package state

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// gangRecord is everything that the cache remembers about one gang. The zero value is the record of a new gang.
//
// To remember something new, add a field and use it in gangRecords.complete. Put the field into SavedGang if the next
// leader needs it. Records are created, dropped, saved and restored as a whole.
type gangRecord struct {
	saved SavedGang
	// preemption is saved too, but the format of SavedState has a separate map for it.
	preemption Preemption

	// These complete the fields of the same names in saved.
	lostPods, preempted preemptionDetails

	// interruptedAt is when saved.Interruptions last grew.
	interruptedAt time.Time

	preemptedFor string // See snapshot.Gang.
	resumedAt    time.Time
	endSeenAt    time.Time // This stands in for the end of a RayJob whose status has no time.
	startBackoff *startBackoff
	falseStarts  falseStarts
	volumes      awaitedVolumes
	run          *run // This is nil if the gang's runtime is not measured.

	// These two are reset when the gang has no pods on nodes any more.
	minimum     minimum // This is nil until the gang's minimum at the time of its bind is known.
	wasComplete bool    // See snapshot.Gang. If saved.PartlyBound is false too, the answer is not known yet.
}

// startBackoff says why and for how long a gang is not started again.
type startBackoff struct {
	until   time.Time
	failure snapshot.StartFailure
}

// awaitedVolumes holds the fields AwaitedVolumes and VolumeProblem of a snapshot.Gang.
type awaitedVolumes struct{ claims, problem string }

// gangRecords holds the records of all gangs.
type gangRecords struct {
	tracker *tracker
	last    *lastSnapshot

	byID map[snapshot.GangID]*gangRecord
	// toSave is the subset of byID with something to save. Every cycle reads it, and most running gangs are not in it.
	toSave  map[snapshot.GangID]*gangRecord
	stopped stoppedControllers
	scratch gangRecord // See edit.
	// interrupted is like stopped, but counts the restarts after Spot interruptions.
	interrupted stoppedControllers
}

func newGangRecords(t *tracker, last *lastSnapshot) *gangRecords {
	return &gangRecords{
		tracker: t,
		last:    last,
		byID:    map[snapshot.GangID]*gangRecord{},
		toSave:  map[snapshot.GangID]*gangRecord{},
		stopped: stoppedControllers{},

		interrupted: stoppedControllers{},
	}
}

// edit reads and changes the record of a gang that is being converted. The function must not keep the pointer.
func (all *gangRecords) edit(id snapshot.GangID, apply func(*gangRecord)) {
	r := all.byID[id]
	if r == nil {
		// Most pending gangs have nothing to remember, so a record is allocated only when it gets some content.
		all.scratch = gangRecord{}
		apply(&all.scratch)
		if reflect.ValueOf(&all.scratch).Elem().IsZero() {
			return
		}
		r = new(all.scratch)
		all.byID[id] = r
	} else {
		apply(r)
	}
	if r.saved == (SavedGang{}) && r.preemption == (Preemption{}) {
		delete(all.toSave, id)
	} else {
		all.toSave[id] = r
	}
}

// update changes the record of a gang between snapshots. The next snapshot converts the gang again, or drops the
// record if the gang does not exist.
func (all *gangRecords) update(id snapshot.GangID, apply func(*gangRecord)) {
	all.edit(id, apply)
	all.tracker.fireAtOnce(gangTimer(id))
}

// forget drops the record of a gang that no longer exists.
func (all *gangRecords) forget(id snapshot.GangID) {
	delete(all.byID, id)
	delete(all.toSave, id)
	all.tracker.timers.Remove(gangTimer(id))
}

// recheckUnpublished makes the next snapshot drop the records that a failed conversion has left behind.
func (all *gangRecords) recheckUnpublished() {
	for id := range all.byID {
		if all.last.gang(string(id)) == nil {
			all.tracker.fireAtOnce(gangTimer(id))
		}
	}
}

// isFinishing reports whether a pod of a PodGroup has succeeded, now or earlier. The pod may have been removed since.
func (all *gangRecords) isFinishing(id snapshot.GangID, hasSucceededPod bool) (finishing bool) {
	all.edit(id, func(r *gangRecord) {
		r.saved.Finishing = r.saved.Finishing || hasSucceededPod
		finishing = r.saved.Finishing
	})
	return finishing
}

// resumeTimeout is how long capacity is reserved for the pods of a resumed gang.
const resumeTimeout = 2 * time.Minute

// complete adds to a newly converted gang what its record says, and records what has changed about the gang.
func (all *gangRecords) complete(g *snapshot.Gang, defaults defaultQueues, s *snapshot.Snapshot) {
	timer, before, now := gangTimer(g.ID), all.last.gang(string(g.ID)), s.Now
	all.tracker.timers.Remove(timer)
	isBefore := func(deadline time.Time) bool { return all.tracker.isBefore(now, deadline, timer) }
	if !g.ExpectedUntil.IsZero() {
		isBefore(g.ExpectedUntil) // This sets the timer, so that the gang is converted again when its wait ends.
	}

	all.edit(g.ID, func(r *gangRecord) {
		if r.startBackoff != nil && isBefore(r.startBackoff.until) {
			g.StartBackoffUntil, g.StartFailure = r.startBackoff.until, r.startBackoff.failure
		}
		if !r.resumedAt.IsZero() && isBefore(r.resumedAt.Add(resumeTimeout)) {
			g.Ray.ResumedAt = r.resumedAt
		}
		if r.saved.Restarts == 0 {
			r.saved.Restarts = all.stopped.inheritedRestarts(g)
		}
		if r.saved.Interruptions == 0 {
			r.saved.Interruptions = all.interrupted.inheritedRestarts(g)
		}
		g.Interruptions = r.saved.Interruptions
		g.AwaitedVolumes, g.VolumeProblem = r.volumes.claims, r.volumes.problem
		g.HasReservation, g.Restarts = r.saved.Reserved, r.saved.Restarts
		r.setPreemption(g, isBefore)
		r.setPreemptedFor(g)
		r.setRecentPreemptions(g, isBefore)
		r.observeAdmission(g, before, defaults, now)
		r.setMinimum(g, now)
		r.deferIdlePolicy(g, before, s)
		r.setMayRunUntil(g, s)
		r.setWaitingSince(g, before, now)
		r.setGPUsUsedUntil(g, now)
		r.setUseAfterEnd(g, now, isBefore)
	})
}

// changeGang changes the record of a gang, and asks for a scheduling cycle.
func (h *history) changeGang(id snapshot.GangID, apply func(*gangRecord)) {
	h.change(func() { h.records.update(id, apply) })
}

// BackOffStart keeps a gang from being started before a time, because the last attempt has failed.
func (h *history) BackOffStart(gang snapshot.GangID, until time.Time, failure snapshot.StartFailure) {
	h.changeGang(gang, func(r *gangRecord) { r.startBackoff = &startBackoff{until, failure} })
}

// RecordResume records that capmgr resumed a suspended gang.
func (h *history) RecordResume(gang snapshot.GangID, at time.Time) {
	h.changeGang(gang, func(r *gangRecord) { r.resumedAt = at })
}

// AwaitVolumes records which claims of a gang that is being bound have no volume yet, and what their provisioner
// reports. If claims is empty, the gang no longer waits.
func (h *history) AwaitVolumes(gang snapshot.ObjectRef, claims, problem string) {
	var latest awaitedVolumes
	if claims != "" {
		latest = awaitedVolumes{claims, problem}
	}
	h.changeIf(func() bool {
		if cmp.Or(h.records.byID[gang.GangID()], &gangRecord{}).volumes == latest {
			return false
		}
		h.records.update(gang.GangID(), func(r *gangRecord) { r.volumes = latest })
		return true
	})
}

// RecordReservations records for which gangs the latest decision has reserved capacity. It does not ask for a
// scheduling cycle, because that decision already knows.
func (h *history) RecordReservations(gangs []snapshot.GangID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, r := range h.records.toSave {
		if r.saved.Reserved && !slices.Contains(gangs, id) {
			h.records.update(id, func(r *gangRecord) { r.saved.Reserved = false })
		}
	}
	for _, id := range gangs {
		if r := h.records.byID[id]; r == nil || !r.saved.Reserved {
			h.records.update(id, func(r *gangRecord) { r.saved.Reserved = true })
		}
	}
}

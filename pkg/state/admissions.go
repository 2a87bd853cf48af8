package state

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// defaultQueues holds the queue for workloads without a queue label, as configured for this leader and for the previous one.
type defaultQueues struct{ current, former string }

// observeAdmission remembers the queue and priority with which a running gang was admitted, if its labels now ask for another queue or for
// protection from preemption. before is the same gang in the last snapshot, or nil.
func (r *gangRecord) observeAdmission(g, before *snapshot.Gang, defaults defaultQueues, now time.Time) {
	a := r.saved.Admission
	if a == (snapshot.Admission{}) {
		if before == nil && !r.saved.Readmitted {
			before = gangAsBound(g, defaults)
		}
		if before == nil || before.Ray.Surge || !runs(before) {
			return
		}
		a = snapshot.Admission{
			Queue:          before.Queue,
			Priority:       before.Priority,
			NonPreemptible: before.NonPreemptible,
			LacksQuota:     before.LacksQuota,
			Changed:        now.Unix(),
		}
	}
	if !runs(g) || g.Queue == a.Queue && (a.NonPreemptible || !g.NonPreemptible) {
		a = snapshot.Admission{}
	}
	r.saved.Admission = a
}

// setMayRunUntil keeps a gang that moves to another queue from being stopped by its idle policy before the owner has been warned. A move
// never adds to the runtime that the gang had left in its former queue, because a user could otherwise avoid the maximum by moving the
// gang back and forth.
func (r *gangRecord) setMayRunUntil(g *snapshot.Gang, s *snapshot.Snapshot) {
	g.MayRunUntil = r.saved.MayRunUntil
	if !r.movesToStrictQueue(g, s) {
		return
	}
	until := s.Now.Add(snapshot.ReclaimNotice)
	if former := s.Queue(r.saved.Admission.Queue); former != nil {
		if end := former.IdlePolicy.RunsUntil(g); !end.IsZero() && end.Before(until) {
			until = end
		}
	}
	g.MayRunUntil = until
}

// movesToStrictQueue reports whether the labels of a running gang ask for another queue, whose idle policy can stop work.
func (r *gangRecord) movesToStrictQueue(g *snapshot.Gang, s *snapshot.Snapshot) bool {
	if a := r.saved.Admission; a == (snapshot.Admission{}) || a.Queue == g.Queue {
		return false
	}
	q := s.Queue(g.Queue)
	return q != nil && q.IdlePolicy.StopsWork()
}

// recheckMovingGangs makes a snapshot convert the gangs again that are waiting to move to such a queue. Any decision
// may accept such a move, so the time for the warning has to count from the time of each snapshot, and not from the change of the label.
func (all *gangRecords) recheckMovingGangs(s *snapshot.Snapshot) {
	for id, r := range all.toSave {
		if r.saved.Admission == (snapshot.Admission{}) {
			continue
		}
		if g := all.last.gang(string(id)); g != nil && r.movesToStrictQueue(g, s) {
			all.tracker.fireAtOnce(gangTimer(id))
		}
	}
}

// RightsOf returns the value of RightsWhenBoundAnnotation for a gang. It returns "" if the gang's queue and priority may change without a
// check.
func RightsOf(g *snapshot.Gang) string {
	switch {
	case g == nil || g.Ray.Surge:
		return ""
	case g.NonPreemptible:
		return fmt.Sprintf("%s,%d,non-preemptible", g.Queue, g.Priority)
	}
	return fmt.Sprintf("%s,%d,preemptible", g.Queue, g.Priority)
}

// gangAsBound returns a version of the gang with the queue and priority that applied when its first running pod was
// bound. It returns nil if they are unknown.
func gangAsBound(g *snapshot.Gang, defaults defaultQueues) *snapshot.Gang {
	k := slices.IndexFunc(g.Members, isBound)
	if k < 0 {
		return nil
	}
	queue, rest, _ := strings.Cut(g.Members[k].Object.Annotations[v1alpha1.RightsWhenBoundAnnotation], ",")
	number, preemptibility, valid := strings.Cut(rest, ",")
	if !valid {
		return nil
	}
	priority, _ := strconv.ParseInt(number, 10, 32)
	// Users can edit their pods, so the annotation cannot be trusted. It never grants more than the labels do. The only other queue that it
	// can charge is the former default queue, which anybody could use without a label.
	charged := g.Queue
	if queue != "" && queue == defaults.former && g.Queue == defaults.current {
		charged = queue
	}
	return &snapshot.Gang{
		Members:        g.Members,
		Queue:          charged,
		Priority:       min(int32(priority), g.Priority),
		NonPreemptible: g.NonPreemptible && queue == charged && preemptibility == "non-preemptible",
	}
}

// runs reports whether a gang has pods on nodes that are not terminating.
func runs(g *snapshot.Gang) bool {
	return slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating })
}

// admissions returns what observeAdmission has found for the gangs of the snapshot, oldest first.
func (all *gangRecords) admissions() (found []snapshot.Admission) {
	for id, r := range all.toSave {
		switch a := r.saved.Admission; {
		case a == snapshot.Admission{}:
		case all.last.gang(string(id)) == nil:
			all.edit(id, func(r *gangRecord) { r.saved.Admission = snapshot.Admission{} })
		default:
			a.Gang = id
			found = append(found, a)
		}
	}
	slices.SortFunc(found, func(x, y snapshot.Admission) int {
		return cmp.Or(cmp.Compare(x.Changed, y.Changed), cmp.Compare(x.Gang, y.Gang))
	})
	return found
}

// RecordReadmitted records that the last decision has accepted the new labels of these running gangs.
func (h *history) RecordReadmitted(gangs []snapshot.GangID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, id := range gangs {
		h.records.update(id, func(r *gangRecord) {
			r.saved.Admission, r.saved.Readmitted = snapshot.Admission{}, true
			if g := h.records.last.gang(string(id)); g != nil {
				r.saved.MayRunUntil = g.MayRunUntil
			}
		})
	}
}

package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	// preemptionReportPeriod is how long the statuses of the preemptor and its victims mention a preemption.
	preemptionReportPeriod = time.Hour
	// maxSavedDisplacements limits the size of the ConfigMap. After a restart, the gangs beyond this number no longer
	// mention their preemptions.
	maxSavedDisplacements = 200
)

// preemptionDetails holds the parts of a snapshot.RecentPreemption that are too large to save. The next leader gets
// only their counts.
type preemptionDetails struct {
	others map[snapshot.ObjectRef]bool
	pods   map[string]bool // These are the UIDs of the pods that a victim was asked to give up.
}

// addDisplacements records each preemption of a decision with both the preemptor and the victim.
func (all *gangRecords) addDisplacements(displacements []snapshot.Displacement) {
	for _, d := range displacements {
		all.update(d.Beneficiary.GangID(), func(r *gangRecord) { r.preempted.add(&r.saved.Preempted, d.Victim, d.At) })
		all.update(d.Victim.GangID(), func(r *gangRecord) {
			r.lostPods.add(&r.saved.LostPods, d.Beneficiary, d.At)
			r.saved.LostPods.Ground = cmp.Or(r.saved.LostPods.Ground, d.Ground)
			for _, uid := range d.Pods {
				r.lostPods.pods[uid] = true
			}
		})
	}
}

// add records another gang that takes part in a preemption. If the last preemption is over, it starts a new one.
func (d *preemptionDetails) add(p *snapshot.RecentPreemption, other snapshot.ObjectRef, at time.Time) {
	if d.others == nil || at.Sub(p.At) > preemptionWindow {
		*d = preemptionDetails{others: map[snapshot.ObjectRef]bool{}, pods: map[string]bool{}}
		*p = snapshot.RecentPreemption{Other: other.String(), At: at}
	}
	d.others[other] = true
	p.More = len(d.others) - 1
}

// setRecentPreemptions tells a gang about the preemptions that it has taken part in, until they expire.
func (r *gangRecord) setRecentPreemptions(g *snapshot.Gang, isBefore func(time.Time) bool) {
	expire := func(p *snapshot.RecentPreemption, details *preemptionDetails) {
		if p.Other == "" || !isBefore(p.At.Add(preemptionReportPeriod)) {
			*p, *details = snapshot.RecentPreemption{}, preemptionDetails{}
		}
	}
	if g.PreemptedFor == "" { // A gang that was stopped is told why until it runs again.
		expire(&r.saved.LostPods, &r.lostPods)
	}
	expire(&r.saved.Preempted, &r.preempted)
	if asked := r.lostPods.pods; asked != nil {
		r.saved.LostPods.Pods = len(asked)
		for _, p := range g.Members {
			if asked[p.UID] && !p.Terminating { // The eviction has failed, or has not begun.
				r.saved.LostPods.Pods--
			}
		}
	}
	g.LostPods, g.Preempted = r.saved.LostPods, r.saved.Preempted
}

// dropOldDisplacements keeps the recent preemptions of only the maxSavedDisplacements gangs that were most recently
// involved in one.
func dropOldDisplacements(saved map[string]SavedGang) {
	var ids []string
	for id, g := range saved {
		if g.LostPods.Other != "" || g.Preempted.Other != "" {
			ids = append(ids, id)
		}
	}
	if len(ids) <= maxSavedDisplacements {
		return
	}
	latest := func(id string) int64 { return max(saved[id].LostPods.At.Unix(), saved[id].Preempted.At.Unix()) }
	slices.SortFunc(ids, func(x, y string) int { return cmp.Or(cmp.Compare(latest(y), latest(x)), cmp.Compare(x, y)) })
	for _, id := range ids[maxSavedDisplacements:] {
		g := saved[id]
		g.LostPods, g.Preempted = snapshot.RecentPreemption{}, snapshot.RecentPreemption{}
		if saved[id] = g; g == (SavedGang{}) {
			delete(saved, id)
		}
	}
}

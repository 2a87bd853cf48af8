package ledger

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Outcome says how a workload has ended. It is empty if that is not known, because the workload went away between two snapshots.
type Outcome string

// These are the outcomes.
const (
	Completed Outcome = "Completed"
	Failed    Outcome = "Failed"
	Deleted   Outcome = "Deleted"
)

// OutcomeOf returns what a gang says about the end of its workload.
func OutcomeOf(g *snapshot.Gang) Outcome {
	switch {
	case g.End != nil && g.End.HasFailed():
		return Failed
	case g.End != nil:
		return Completed
	case g.Deleted && WorkloadOf(g) == g.Ref(): // A single pod of a workload may also go because the workload shrinks.
		return Deleted
	}
	return ""
}

// noteOutcomes records the latest state of the gangs that have changed, because nothing can be asked once a workload is gone.
func (a *Accountant) noteOutcomes(before, after []*snapshot.Gang) {
	snapshot.Diff(before, after, gangID, a.noteRemoval, a.noteState)
}

// noteRemoval covers a deletion that no snapshot has shown. A job may also have finished in that time, but a cluster never does.
// If the gang has only changed, noteState follows and takes the outcome back.
func (a *Accountant) noteRemoval(g *snapshot.Gang) {
	if r := a.recordOf(g); r != nil && g.NeverEnds() && WorkloadOf(g) == g.Ref() {
		r.Outcome = cmp.Or(r.Outcome, Deleted)
	}
}

func (a *Accountant) noteState(g *snapshot.Gang) {
	switch r := a.recordOf(g); {
	case r == nil:
	case !g.Deleted:
		r.Outcome = OutcomeOf(g)
		r.WasFailing = g.Health == snapshot.Failing || g.FailedStarts != nil && g.Health != snapshot.Running
	case r.Outcome == "": // The deletion of a workload that has ended changes nothing.
		r.Outcome = OutcomeOf(g)
	}
}

// recordOf returns nil if the workload of a gang has no open record.
func (a *Accountant) recordOf(g *snapshot.Gang) *record {
	if p := a.books.payers[ownerOfGang(g)]; p != nil {
		return p.record
	}
	return nil
}

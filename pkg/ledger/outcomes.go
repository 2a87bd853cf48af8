package ledger

import "github.com/capmgr/capmgr/pkg/model/snapshot"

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
	snapshot.Diff(before, after, gangID, func(*snapshot.Gang) {}, func(g *snapshot.Gang) {
		p := a.books.payers[ownerOfGang(g)]
		if p == nil || p.record == nil {
			return
		}
		if r := p.record; !g.Deleted {
			r.Outcome = OutcomeOf(g)
			r.WasFailing = g.Health == snapshot.Failing || g.FailedStarts != nil && g.Health != snapshot.Running
		} else if r.Outcome == "" { // The deletion of a workload that has ended changes nothing.
			r.Outcome = OutcomeOf(g)
		}
	})
}

package ledger

import "github.com/capmgr/capmgr/pkg/model/snapshot"

// isReclaimable reports whether the workload of a share would have been suspended by now if its idle policy had the action
// Reclaim. Elastic workers would have left earlier. They are counted late, so that the ledger never promises too much. If Ray
// cannot be asked, the answer rests on the GPUs alone, and is an upper bound.
func (f *fleet) isReclaimable(m *machine, s *share) (isReclaimable, isUpperBound bool) {
	if s.gang == nil || s.gang.Ray.Suspendable.UID == "" || s.category != Idle || s.rate.MilliGPU == 0 {
		return false, false
	}
	policy := snapshot.IdlePolicy{Action: snapshot.ReclaimAlways, After: f.idleAfter}
	if q := f.snapshot.Queue(s.gang.Queue); q != nil && q.IdlePolicy.After > 0 {
		policy.After = q.IdlePolicy.After
	}
	idle, isUpperBound := s.gang.PresumedIdleness()
	suspendable := policy.SuspendableAt(idle)
	return !suspendable.IsZero() && !f.isBefore(m, suspendable.Add(snapshot.ReclaimNotice)), isUpperBound
}

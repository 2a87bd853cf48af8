package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// addBlockedDrain warns the owner of a gang that Karpenter waits for its pods.
func (x *Explainer) addBlockedDrain(o *facts.Outcome, s *plan.Status) {
	if n := o.BlockedNode; n != nil {
		warn(s, BlocksDrain, message.Format("it keeps Karpenter from deleting %s. capmgr protects its pods there %s",
			message.Node(n.Name), EndOfProtection(x.Snapshot, o.Gang, n.BlockedDrain)))
	}
}

// EndOfProtection says for how long a gang may block a drain, beginning with "until".
func EndOfProtection(s *snapshot.Snapshot, g *snapshot.Gang, d *snapshot.BlockedDrain) string {
	switch until := s.ProtectedUntil(g, d); {
	case !d.Deadline.IsZero():
		return "until " + date(d.Deadline) + " at the latest, and stops them then, ahead of the terminationGracePeriod of the NodePool"
	case until.IsZero():
		return "until it ends"
	case g.IsReplica() || g.IsAbandoned():
		return "until " + date(until)
	default:
		return "until its first idle moment after " + date(until)
	}
}

package explain

import (
	"fmt"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scaling"
)

// RequestCause is why a condition of a CapacityRequest is set.
type RequestCause int

// Causes of conditions.
const (
	NodesUsable RequestCause = iota
	KeptWarm
	GangRuns
	GangGone
	GangBlocked // with a Result
	NodesUnused
	RestTaken
	NodesLost
	DriverFailed
	TimedOut
	NodesDoNotFit // with a Result
)

// Condition returns the reason and the message of a condition.
func (x *Explainer) Condition(cause RequestCause, p *scaling.Progress, r *Result) (reason, message string) {
	switch cause {
	case KeptWarm:
		return "NodesUsable", usableText(p) + ", and kept warm"
	case GangRuns:
		return "GangPlaced", "the gang runs"
	case GangGone:
		return "NotNeeded", "the workload no longer exists"
	case GangBlocked:
		return "NotNeeded", "the gang does not start: " + x.Text(r)
	case NodesUnused:
		return "NotNeeded", "the gang did not use its nodes in time"
	case RestTaken:
		return "NotNeeded", "the rest of the gang no longer fits"
	case NodesLost:
		return "NodeLost",
			fmt.Sprintf("lost %d of %s", len(p.Lost), plan.Count(p.Requested, "instance"))
	case DriverFailed:
		return "NodeFailed",
			fmt.Sprintf("NVIDIA's driver does not work on node %s: %s", p.DriverFailed.Name, p.DriverFailed.DriverError)
	case TimedOut:
		return "ProvisionTimeout",
			usableText(p) + " at the end of the provision timeout of " + p.TimedOut
	case NodesDoNotFit:
		return "NodeDidNotFit",
			"the purchased nodes are up, but the gang still does not fit: " + x.NodesText(r)
	}
	return "NodesUsable", usableText(p)
}

// usableText is "2 of 4 nodes are usable".
func usableText(p *scaling.Progress) string {
	switch {
	case p.Requested != 1:
		return fmt.Sprintf("%d of %d nodes are usable", p.Usable, p.Requested)
	case p.Complete():
		return "its node is usable"
	}
	return "its node is not usable yet"
}

// awaitedText says why a node that has registered is not usable, and until when its gang waits; "" if there is none.
func awaitedText(p *scaling.Progress) string {
	n := p.Unusable
	if n == nil || n.UnusableReason == "" {
		return ""
	}
	return fmt.Sprintf("waiting until %s UTC for node %s: %s",
		p.AwaitedUntil().UTC().Format(time.TimeOnly), n.Name, n.UnusableReason)
}

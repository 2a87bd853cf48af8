package explain

import (
	"fmt"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// Condition returns the reason and the message of a condition.
func (x *Explainer) Condition(cause facts.RequestCause, p *scaling.Progress, r *facts.Result) (reason, message string) {
	switch cause {
	case facts.KeptWarm:
		return "NodesUsable", usableText(p) + ", and kept warm"
	case facts.GangRuns:
		return "GangPlaced", "the gang runs"
	case facts.GangGone:
		return "NotNeeded", "the workload no longer exists"
	case facts.GangBlocked:
		return "NotNeeded", "the gang does not start: " + x.Text(r)
	case facts.NodesUnused:
		return "NotNeeded", "the gang did not use its nodes in time"
	case facts.RestTaken:
		return "NotNeeded", "the rest of the gang no longer fits"
	case facts.NodesLost:
		return "NodeLost",
			fmt.Sprintf("lost %d of %s", len(p.Lost), plan.Count(p.Requested, "instance"))
	case facts.DriverFailed:
		return "NodeFailed",
			fmt.Sprintf("NVIDIA's driver does not work on node %s: %s", p.DriverFailed.Name, p.DriverFailed.DriverError)
	case facts.TimedOut:
		return "ProvisionTimeout",
			usableText(p) + " at the end of the provision timeout of " + p.TimedOut
	case facts.NodesDoNotFit:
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

package explain

import (
	"cmp"
	"fmt"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// RunAgain is the reason of the event for a RayJob that has used its safety net.
const RunAgain = "RunAgain"

// guessClauses complete the sentence "It failed after capmgr had".
var guessClauses = map[snapshot.Guess]string{
	snapshot.ShortStart:  "started it with fewer workers than its replicas",
	snapshot.SpotNode:    "put it on a Spot node",
	snapshot.TakenWorker: "taken a busy worker",
}

// addSafetyNet says that a RayJob was run again, or why it could not be, and what follows from that.
func addSafetyNet(g *gang.Info, s *plan.Status) {
	net := g.Ray.Net
	if net.IsUsed {
		warn(s, RunAgain, message.Format("it was run again from its beginning, because it failed after capmgr had %s. "+
			"capmgr explain shows its error", cmp.Or(guessClauses[net.Guess], "disturbed it")))
	}
	hasNoNet := !net.IsUsed && !g.AllowsGuesses()
	switch workers := workersForStart(g); {
	case hasNoNet && workers != "":
		remark(s, "It starts only with %s, and stays off Spot nodes if it can, "+
			"because capmgr cannot run it again after a failure%s", workers, quote(g, net.Obstacle))
	case hasNoNet:
		remark(s, "It loses no single workers, and stays off Spot nodes if it can, "+
			"because capmgr cannot run it again after a failure%s", quote(g, net.Obstacle))
	case workers == "":
	case net.IsUsed:
		remark(s, "It now starts only with %s", workers)
	default:
		remark(s, "It starts only with %s, because KubeRay never retries a job that misses its deadline", workers)
	}
}

// workersForStart names the workers without which a job does not start, or returns "" if its minimum is enough.
func workersForStart(g *gang.Info) string {
	asked, isDeclared := 0, false
	for _, grp := range g.Groups {
		if w := grp.Workers; w != nil {
			asked, isDeclared = asked+min(w.AskedReplicas(), w.DesiredReplicas)*w.Hosts, isDeclared || w.HasDeclaredMinimum
		}
	}
	switch n := g.Ray.StartsWith; {
	case n == 0:
		return ""
	case n == 1 && asked == 1:
		return "its worker"
	case n >= asked:
		return fmt.Sprintf("all its %d workers", n)
	case isDeclared || g.Ray.Net.IsUsed:
		return fmt.Sprintf("at least %d of its %d workers", n, asked)
	default:
		return fmt.Sprintf("all the workers that its limits can ever permit, which are %d of its %d", n, asked)
	}
}

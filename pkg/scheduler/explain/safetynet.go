package explain

import (
	"cmp"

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
		warn(s, RunAgain, message.Format("it was run again from its beginning, because it failed after capmgr had %s",
			cmp.Or(guessClauses[net.Guess], "disturbed it")))
	}
	switch {
	case g.AllowsGuesses():
	case net.IsUsed:
		s.Message = s.Message.Then("It now gets all its workers or none")
	default:
		s.Message = s.Message.Then("It gets all its workers or none, and stays off Spot nodes if it can, "+
			"because capmgr cannot run it again after a failure%s", quote(g, net.Obstacle))
	}
}

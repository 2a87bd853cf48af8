package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scaling"
)

// keptNodesText says that empty nodes are billed while their gang waits for the next attempt to buy the others.
func keptNodesText(u *scaling.Unavailable) message.Text {
	if u.KeptNodes == 0 {
		return message.Text{}
	}
	return message.Format("capmgr keeps %s for the next attempt, until %s at the latest", plan.Count(u.KeptNodes, "empty node"), clock(u.KeptUntil))
}

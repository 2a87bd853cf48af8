package explain

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// splitText says that some pods of a workload name another scheduler.
func splitText(g *snapshot.Gang) message.Text {
	return message.Format("it is split between schedulers: %s schedules %d of its pods", g.Split.Scheduler, g.Split.Pods)
}

// splitTexts are for a gang that waits until another scheduler has given nodes to its other pods.
func splitTexts(g *snapshot.Gang) resultTexts {
	return resultTexts{
		message:    splitText(g),
		nextAction: message.Plain("It starts when these pods have nodes"),
		advice:     message.Plain("Set the same schedulerName in all of its pod templates, and create it again"),
	}
}

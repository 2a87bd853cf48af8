package explain

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// The functions in this file complete the sentence "It is being evicted".

// ForPreemptor names the gang that gets the capacity, and says why the victim has to give way.
func ForPreemptor(g *gang.Info, ground snapshot.Ground) message.Text {
	switch ground {
	case snapshot.HadFinished:
		return message.Format("because it has finished and %s needs the capacity", withQueue(g))
	case snapshot.WasIdle:
		return message.Format("because its GPUs are idle and %s needs them", withQueue(g))
	}
	return message.Format("for %s%s", withQueue(g), groundClauses[ground])
}

// groundClauses has the clauses that follow the name of a preemptor. An unknown ground has none.
var groundClauses = map[snapshot.Ground]string{
	snapshot.HadFinished:     ", because it had finished",
	snapshot.CouldNotStart:   ", because it could not start",
	snapshot.WasIdle:         ", because its GPUs were idle",
	snapshot.WasBlocked:      ", because its idle workers were too few for a placement group",
	snapshot.FitsElsewhere:   ", because its pods fit elsewhere",
	snapshot.LowerPriority:   ", because it had a lower priority",
	snapshot.OverGPUQuota:    ", because its own queue was over its GPU quota",
	snapshot.OverModelQuota:  ", because its own queue was over its quota for that GPU model",
	snapshot.OverOtherQuota:  ", because its own queue was over its quota of CPUs or memory",
	snapshot.ParentOverQuota: ", because a parent of its own queue was over its quota",
	snapshot.QueueMissing:    ", because its own queue did not exist",
	snapshot.BlockedGPUs:     ", because it used no GPUs and kept another queue from using its GPU quota",
}

// withQueue names a gang and its queue. A reader who may not see the gang does not learn its queue either.
func withQueue(g *gang.Info) message.Text {
	name := g.Ref().Mention()
	return message.Format("%s (queue %s)", name, message.QueueName(g.Queue)).Or(name)
}

// ForReplacements names the gangs that start in the place of one below its minimum.
func ForReplacements(started []facts.Result) message.Text {
	text := ForPreemptor(started[0].Item.Gang, "")
	if len(started) > 1 {
		text = message.Format("%s and %s", text, plan.Count(len(started)-1, "other workload"))
	}
	return message.Format("%s, because it runs below its minimum, and there is no capacity for the rest", text)
}

// BelowMinimum is for a gang that was only bound in part.
func BelowMinimum(g *gang.Info) message.Text {
	return message.Format("because it has been below its minimum for %s and cannot be completed", g.BelowMinimumGrace)
}

// ForMissingWorkers is for a job that has gone on below its minimum until its program needed all workers.
func ForMissingWorkers() message.Text {
	return message.Plain("because its placement group needs the workers that were preempted")
}

// ForOwnMinimum is for elastic pods that give way to the missing pods of their own gang.
func ForOwnMinimum() message.Text {
	return message.Plain("because the workload runs below its minimum, and its missing pods need the capacity")
}

// ToRestart is for a gang that cannot regain its minimum where it runs.
func ToRestart() message.Text {
	return message.Plain("to start again elsewhere, because it runs below its minimum, and the rest does not fit beside it")
}

// ToSaveWork is for a gang that writes a checkpoint before its node is drained.
func ToSaveWork(g *gang.Info, n *snapshot.Node) message.Text {
	return message.Format("to save its work before %s is drained at %s", message.NodeUsedBy(g.Namespace, n.Name), clock(n.DrainAt))
}

// ToReplaceNode is for pods whose next nodes are ready.
func ToReplaceNode(g *gang.Info, n *snapshot.Node, old plan.OldNode) message.Text {
	node := message.NodeUsedBy(g.Namespace, n.Name)
	switch {
	case old.Saving > 0:
		return message.Format("to move off %s, which saves %s/h", node, old.Saving)
	case old.LeavesSpot:
		return message.Format("to move off %s, which is a Spot node", node)
	case !n.IsOutdated():
		return message.Format("to move off %s, which is about to go", node)
	}
	return message.Format("to move off %s, which is outdated", node)
}

// Interrupted is for pods that lose their node or their shared GPU.
func Interrupted(g *gang.Info, n *snapshot.Node) message.Text {
	node := message.NodeUsedBy(g.Namespace, n.Name)
	switch n.Interruption {
	case "":
		return message.Plain("because the pod that held its shared GPU is gone")
	case snapshot.UnhealthyGPUs:
		return message.Format("because %s is replaced: %s", node, n.UnhealthyText())
	}
	return message.Format("because the instance of %s will be interrupted", node)
}

// ToStopDeadline is for a RayJob that is suspended while it waits.
func ToStopDeadline(d snapshot.Deadline) message.Text {
	return message.Format("so that its %s does not run out while it waits", d.Field)
}

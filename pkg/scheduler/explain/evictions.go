package explain

import (
	"fmt"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The functions in this file complete the sentence "It is being evicted".

// ForPreemptor names the gang that gets the capacity.
func ForPreemptor(g *gang.Info, relocates bool) string {
	text := fmt.Sprintf("for %s (queue %s)", g.Ref(), g.Queue)
	if relocates {
		text += "; its pods fit elsewhere"
	}
	return text
}

// AfterFinishing names the gang that gets the GPUs of finished work.
func AfterFinishing(g *gang.Info) string {
	return fmt.Sprintf("because it has finished and %s (queue %s) needs the capacity", g.Ref(), g.Queue)
}

// ForReplacements names the gangs that start in the place of one below its minimum.
func ForReplacements(started []facts.Result) string {
	text := ForPreemptor(started[0].Item.Gang, false)
	if len(started) > 1 {
		text += " and " + plan.Count(len(started)-1, "other workload")
	}
	return text + "; it runs below its minimum, and there is no capacity for the rest"
}

// BelowMinimum is for a gang that was only bound in part.
func BelowMinimum(g *gang.Info) string {
	return fmt.Sprintf("because it has been below its minimum for %s and cannot be completed", g.BelowMinimumGrace)
}

// OverLimit is for work of a queue whose limit was lowered.
func OverLimit(q *queue.Queue, d snapshot.Dimension) string {
	return fmt.Sprintf("because queue %s uses %s and is limited to %s",
		q.Name, d.Format(d.Of(q.Allocated)), d.Format(q.Limit.Of(d)))
}

// ToSaveWork is for a gang that writes a checkpoint before its node is drained.
func ToSaveWork(n *snapshot.Node) string {
	return fmt.Sprintf("to save its work before node %s is drained at %s", n.Name, clock(n.DrainAt))
}

// ToConsolidate is for the pods of an expensive node.
func ToConsolidate(n *snapshot.Node, price snapshot.Dollars) string {
	return fmt.Sprintf("to terminate node %s, which costs %s/h; its pods fit elsewhere", n.Name, price)
}

// Interrupted is for pods that lose their node or their shared GPU.
func Interrupted(n *snapshot.Node) string {
	switch n.Interruption {
	case "":
		return "because the pod that held its shared GPU is gone"
	case snapshot.UnhealthyGPUs:
		return fmt.Sprintf("because node %s is replaced: %s", n.Name, n.UnhealthyText())
	}
	return fmt.Sprintf("because the instance of node %s will be interrupted", n.Name)
}

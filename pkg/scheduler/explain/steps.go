package explain

import (
	"cmp"
	"fmt"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

const capacityAvailable = "capacity is available"

// SetReasons words the causes of steps.
func SetReasons(s *snapshot.Snapshot, steps []plan.Step) {
	for k := range steps {
		switch step := steps[k].(type) {
		case plan.TerminateNode:
			step.Reason = terminationText(s, &step)
			steps[k] = step
		case plan.ResizeWorkerGroup:
			step.Reason = cmp.Or(step.Reason, resizeText(s.Gang(step.Gang.GangID()), step.Name, step.Cause))
			steps[k] = step
		case plan.SetMaxReplicas:
			step.Reason = cmp.Or(step.Reason, resizeText(s.Gang(step.Gang.GangID()), step.Name, step.Cause))
			steps[k] = step
		case plan.Resume:
			step.Reason = capacityAvailable
			steps[k] = step
		case plan.Suspend:
			if step.Mode == snapshot.SuspendedIdle {
				step.Reason = fmt.Sprintf("idle for %s", 2*s.Gang(step.Gang.GangID()).Ray.IdleTimeout)
				steps[k] = step
			}
		}
	}
}

func terminationText(s *snapshot.Snapshot, t *plan.TerminateNode) string {
	g, n := s.NodeGroup(t.Group), s.Node(t.Node)
	switch t.Cause {
	case plan.NodeOrphaned:
		return fmt.Sprintf("launched for %s, which no longer exists; not registered after %s",
			g.Instance(t.Instance).OrphanOf, scaling.OrphanTimeout)
	case plan.NodeNotRegistered:
		return fmt.Sprintf("not registered within %s of its launch", g.ProvisionTimeout)
	case plan.NodeUnusable:
		return "not usable: " + cmp.Or(n.UnusableReason, "unknown reason")
	case plan.NodeCordoned:
		return "cordoned and empty, and work waits for its replacement"
	case plan.GPUsUnhealthy:
		return n.UnhealthyText()
	case plan.DriverFailed:
		return "NVIDIA's driver does not work: " + n.DriverError
	case plan.InstanceInterrupted:
		return "its instance will be interrupted"
	}
	return fmt.Sprintf("idle for %s", g.ScaleDownAfterIdle)
}

// resizeText returns "" for a step that does not change the replicas.
func resizeText(g *snapshot.Gang, workerGroup string, cause plan.Cause) string {
	switch cause {
	case plan.Granted:
		return "granted by queue " + g.Queue
	case plan.ClusterIdle:
		return fmt.Sprintf("the cluster has been idle for %s", g.Ray.IdleTimeout)
	case plan.SurplusIdle:
		return fmt.Sprintf("idle for %s and above the %d desired replicas",
			scaling.SurplusIdleTimeout, g.Group(workerGroup).Workers.DesiredReplicas)
	case plan.ChangedByOthers:
		return "another client changed replicas"
	}
	return ""
}

// Replicas says why the worker groups of a gang get the size that they get.
func (x *Explainer) Replicas(o *facts.Outcome, grows bool) string {
	switch {
	case !grows && o.Next != nil:
		return fmt.Sprintf("%s: %s", o.Next.Reason, x.Text(o.Next))
	case !grows && o.Complete:
		return "no more are wanted"
	}
	return capacityAvailable
}

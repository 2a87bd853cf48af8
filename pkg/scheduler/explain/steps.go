package explain

import (
	"cmp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

var capacityAvailable = message.Plain("capacity is available")

// SetReasons puts the causes of steps into words.
func SetReasons(s *snapshot.Snapshot, steps []plan.Step) {
	for k := range steps {
		switch step := steps[k].(type) {
		case plan.TerminateNode:
			step.Reason = terminationText(s, &step)
			steps[k] = step
		case plan.ResizeWorkerGroup:
			step.Reason = resizeText(s.Gang(step.Gang.GangID()), step.Name, step.Cause, step.Reason)
			steps[k] = step
		case plan.SetMaxReplicas:
			step.Reason = resizeText(s.Gang(step.Gang.GangID()), step.Name, step.Cause, step.Reason)
			steps[k] = step
		case plan.Suspend:
			if step.Reason.IsZero() {
				step.Reason = suspensionText(s, step)
				steps[k] = step
			}
		}
	}
}

func terminationText(s *snapshot.Snapshot, t *plan.TerminateNode) message.Text {
	g, n := s.NodeGroup(t.Group), s.Node(t.Node)
	switch t.Cause {
	case plan.NodeOrphaned:
		request := g.Instance(t.Instance).OrphanOf
		namespace, _, _ := strings.Cut(request, "/")
		name := message.Private(namespace, message.Plain(request)).Or(message.Plain("a CapacityRequest"))
		return message.Format("launched for %s, which no longer exists, and not registered after %s", name, scaling.OrphanTimeout)
	case plan.NodeLeftOver:
		return message.Plain("the cloud launched only a part of a purchase, and no workload can use that part")
	case plan.NodeNotRegistered:
		return message.Format("its node was deleted, or did not register within %s of the launch", g.ProvisionTimeout)
	case plan.NodeUnusable:
		return message.Plain("not usable: " + cmp.Or(n.UnusableReason, "unknown reason"))
	case plan.NodeHung:
		if s.Now.Before(n.NotReadySince.Add(s.Scheduling.UnreadyNodeTimeout)) {
			return message.Plain("not ready, and its deleted pods are not replaced until it is gone")
		}
		return message.Format("not ready for %s (scheduling.unreadyNodeTimeout)", s.Scheduling.UnreadyNodeTimeout)
	case plan.NodeReplaced:
		if !n.IsOutdated() {
			return message.Plain("empty, and replaced by other nodes")
		}
		return message.Plain("outdated and empty")
	case plan.NodeCordoned:
		return message.Plain("cordoned and empty, and work waits for its replacement")
	case plan.NodeGivesWay:
		return message.Plain("empty, and it counts against a scaling limit for which work waits")
	case plan.GPUsUnhealthy:
		return message.Plain(n.UnhealthyText())
	case plan.DriverFailed:
		return message.Plain("NVIDIA's driver does not work: " + n.DriverError)
	case plan.InstanceInterrupted:
		if n.Interruption == snapshot.Outdated {
			return message.Plain("outdated and empty")
		}
		return message.Plain("its instance will be interrupted")
	}
	return message.Format("idle for %s", g.ScaleDownAfterIdle)
}

// resizeText says why a worker group is resized. The reason of its grant takes precedence over the cause. The result is
// empty for a step that does not change the replicas.
func resizeText(g *snapshot.Gang, workerGroup string, cause plan.Cause, granted message.Text) message.Text {
	if !granted.IsZero() {
		return granted
	}
	switch cause {
	case plan.Granted:
		return message.Format("granted by %s", message.Queue(g.Queue))
	case plan.ClusterIdle:
		return message.Format("the cluster has been idle for %s", g.Ray.IdleTimeout)
	case plan.SurplusIdle:
		return message.Format("idle for %s and above the %d desired replicas",
			workers.SurplusIdleTimeout, g.Group(workerGroup).Workers.DesiredReplicas)
	case plan.ChangedByOthers:
		return message.Plain("another client changed replicas")
	}
	return message.Text{}
}

// Replicas says why a worker group gets the size that it gets.
func (x *Explainer) Replicas(o *facts.Outcome, group string, grows bool) message.Text {
	switch waits := o.Waits[group]; {
	case !grows && waits != nil:
		return message.Format("%s: %s", waits.Reason, x.Text(waits))
	case !grows && slices.Contains(o.Unwanted, group):
		return message.Plain("no more are wanted")
	case grows && waits != nil && waits.Holds:
		return message.Plain("capacity is on its way")
	}
	return capacityAvailable
}

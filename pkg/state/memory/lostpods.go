package memory

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// A running pod that goes away is lost, whatever the cause, unless it is known that nobody wants it back.

// Ending is how the program of a pod has ended by itself.
type Ending int

// These are the values of Ending.
const (
	Succeeded Ending = iota + 1
	Failed
)

// RecordEnding tells the next snapshot why a pod is missing from it.
func (m *Memory) RecordEnding(uid string, e Ending) {
	if m.endings == nil {
		m.endings = map[string]Ending{}
	}
	m.endings[uid] = e
}

// gangChange is a gang in two consecutive snapshots. after is nil if the gang is gone.
type gangChange struct {
	*Memory
	previous, current *snapshot.Snapshot
	before, after     *snapshot.Gang
	tariff            *billing.Tariff
	intentOf          func(uid string) Intent
}

// record updates the loss of the gang's workload.
func (c *gangChange) record() {
	workload := c.before.ReplacedBy()
	if c.endsWorkload() {
		delete(c.Losses, workload)
		return
	}
	c.Losses[workload].editPods(c.noteDeparture)
	if c.after != nil {
		c.recordFirstRun()
	}
	left := slices.DeleteFunc(confirmedOnlyIn(c.before, c.after), c.isUnwanted)
	if len(left) == 0 {
		return
	}
	if c.isPreempted() {
		c.giveAway()
		return
	}
	if c.endsAttempt() { // The next attempt starts anew, and has no use for the places that were kept for single workers.
		c.ForgetRelocations(c.before.ID)
	}
	keepsPlace, lost := c.keepsPlace(left), make([]snapshot.LostPod, len(left))
	for k, p := range left {
		lost[k] = c.tariff.Lose(p)
		lost[k].WithNode, lost[k].KeepsPlace = c.losesNode(p), keepsPlace
		lost[k].LostAt, lost[k].GoneAt = c.current.Now, c.goneAt(p)
	}
	c.noteNewLoss(left, keepsPlace)
	// A new attempt without a place is new work, and gets no credit either.
	goesOn := c.before.IsReplica() || (c.after != nil && c.after.HasRunningPods())
	if keepsPlace || goesOn || slices.ContainsFunc(c.before.Members, c.losesNode) {
		c.addLostPods(c.previous, c.before, c.current.Now, lost)
	}
}

// endsWorkload reports whether the workload wants no more pods. Only a Ray workload keeps its gang while it has none, so the absence of
// any other gang proves nothing, unless no controller could bring its pods back.
func (c *gangChange) endsWorkload() bool {
	switch g := c.before; {
	case g.IsBarePod():
		return true
	case c.after == nil:
		hasController := func(p *snapshot.Pod) bool { return p.Object != nil && metav1.GetControllerOfNoCopy(p.Object) != nil }
		return g.Kind == "RayCluster" || g.Kind == "RayJob" || (len(g.Members) > 0 && !slices.ContainsFunc(g.Members, hasController))
	}
	return hasStopped(c.after)
}

// hasStopped reports whether a gang is a whole workload, and is deleted, has finished, or is suspended until its owner resumes it.
func hasStopped(g *snapshot.Gang) bool {
	return g.ReplacedBy() == g.UID && health.IsStoppedOnPurpose(g)
}

// isUnwanted reports whether a pod that has left needs no successor.
func (c *gangChange) isUnwanted(p *snapshot.Pod) bool {
	controller := metav1.GetControllerOfNoCopy(p.Object)
	switch {
	case c.endings[p.UID] == Succeeded:
		return true
	case controller != nil && c.intentOf(string(controller.UID)) == Suspends:
		return true
	case c.losesNode(p):
		return false
	case c.before.IsSinglePod() && p.Irreplaceable && c.before.PodOwner.Kind != "Job": // Its controller may be done with it.
		return true
	case c.after == nil, c.before.IsSinglePod():
		return c.intentOf(c.before.ReplacedBy()) == UnknownOwner
	}
	return !missesPods(c.after) // Otherwise, the gang may just have shrunk.
}

// missesPods reports whether a gang is below its minimum, or has fewer workers than it asks for.
func missesPods(g *snapshot.Gang) bool {
	return !g.HasRunningPods() || slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool {
		wanted := grp.Min
		if grp.Workers != nil {
			wanted = max(wanted, grp.Workers.Replicas*grp.Workers.Hosts)
		}
		return len(onlyIn(g, nil, func(p *snapshot.Pod) bool { return p.Group == grp.Name && isRunning(p) })) < wanted
	})
}

// isPreempted reports whether the pods leave in favor of another gang.
func (c *gangChange) isPreempted() bool {
	if c.after != nil {
		return c.after.PreemptedFor != "" || c.after.LostPods.At.After(c.before.LostPods.At) || c.after.LostPods.Pods > c.before.LostPods.Pods
	}
	controller := metav1.GetControllerOfNoCopy(c.before.Members[0].Object)
	return controller != nil && !c.StoppedControllers[controller.UID].At.Before(c.previous.Now.Truncate(time.Second))
}

// giveAway handles the earlier losses of a gang that is stopped for others. It stays first in its queue if it has merely run out of time.
func (c *gangChange) giveAway() {
	l := c.Losses[c.before.ReplacedBy()]
	if l == nil || c.before.Kind == "Pod" || (c.after != nil && c.after.HasRunningPods()) {
		return
	}
	hasTimedOut := !c.before.BelowMinimumSince.IsZero() && (c.before.HasBelowMinimumGrace || !c.current.Now.Before(l.Kept().HeldUntil()))
	l.editPods(func(p *snapshot.LostPod) { p.IsTaken, p.KeepsPlace = true, p.KeepsPlace && hasTimedOut })
}

// keepsPlace reports whether the successors of some pods go before waiting work.
//
// Every retry of a RayJob that has been ready does. Its program often fails before Kubernetes notices the dead node that was the cause, and
// its backoffLimit bounds what a broken program can take. Other controllers replace failing pods without end, so the cause matters there.
func (c *gangChange) keepsPlace(left []*snapshot.Pod) bool {
	g, l, now := c.before, c.lossOf(c.before), c.current.Now
	if c.endsAttempt() {
		l.DisturbedAt = now
		return !g.Ray.NeedsAllPodsToStart || hasWorked(g) || len(l.Kept().Pods) > 0
	}
	isLoop := c.Exits[workloadKey(g)].Repeats || (g.Health == snapshot.Failing && g.Failure.Kind != snapshot.Exited)
	hasFailed := !slices.ContainsFunc(left, c.losesNode) && (isLoop || c.hasFailed(left, l))
	if hasFailed {
		l.FailedAt = now
	} else if hasWorked(g) {
		l.DisturbedAt = now
		return true
	}
	wasDisturbed := l.DisturbedAt.After(startOf(g)) || len(l.Kept().Pods) > 0
	if isLoop { // The other pods of a training often crash until a lost one is back.
		return wasDisturbed && !g.IsSinglePod() && len(l.Pods) > 0
	}
	return wasDisturbed || (hasWorked(g) && now.Sub(startOf(g)) >= containers.LongRun)
}

// hasWorked reports whether a gang has had all that it needs to work.
func hasWorked(g *snapshot.Gang) bool {
	isPartlyBound := !g.BelowMinimumSince.IsZero() && !g.WasComplete
	wasReady := !g.NeverWorked || g.Health == snapshot.Running
	return wasReady && !isPartlyBound && g.Ray.Program.AwaitsGroupSince.IsZero()
}

// hasFailed reports whether some pods leave because the program has failed. An operator may then delete the healthy ones too.
func (c *gangChange) hasFailed(left []*snapshot.Pod, l *Loss) bool {
	followsFailure := !c.before.IsSinglePod() && c.current.Now.Sub(l.FailedAt) < snapshot.PodCreationTimeout
	return followsFailure || slices.ContainsFunc(left, func(p *snapshot.Pod) bool { return p.Failing || c.endings[p.UID] == Failed })
}

// endsAttempt reports whether KubeRay, and not capmgr, has given up the cluster of a RayJob.
func (c *gangChange) endsAttempt() bool {
	g := c.after
	return g != nil && g.Kind == "RayJob" && g.Ray.SuspendedFor != snapshot.SuspendedByPreemption &&
		(g.Finishing || g.Ray.Cluster.UID != c.before.Ray.Cluster.UID)
}

func (c *gangChange) losesNode(p *snapshot.Pod) bool {
	return p.Node != "" && isGoing(c.current.Node(p.Node))
}

// isGoing reports whether a node is gone, is being drained, or has failed in whole or in part.
func isGoing(n *snapshot.Node) bool {
	return n == nil || n.Cordoned || !n.NotReadySince.IsZero() || n.Interruption != "" || n.DriverError != "" || len(n.UnhealthyGPUs) > 0
}

// goneAt estimates when a pod will have terminated. On a node that hangs, that happens only when the node is removed. The pod is looked up
// on its node, because the pods of a RayJob's last attempt have already left their gang.
func (c *gangChange) goneAt(p *snapshot.Pod) time.Time {
	at, n := c.current.Now, c.current.Node(p.Node)
	if n == nil {
		return at
	}
	k := slices.IndexFunc(n.Pods, func(o *snapshot.Pod) bool { return o.UID == p.UID })
	if k < 0 {
		return at
	}
	at = times.Latest(at, stuckUntil(c.current, p.Node, p.UID))
	end := cmp.Or(n.Pods[k].TerminatesBy, at.Add(p.TerminationGracePeriod()))
	return times.Latest(at, times.Earliest(end, at.Add(snapshot.PlaceTimeout)))
}

// stuckUntil returns when a hung node is removed together with a pod. It is zero if the node is ready, or no longer has the pod.
func stuckUntil(s *snapshot.Snapshot, node, uid string) time.Time {
	n := s.Node(node)
	if n == nil || n.NotReadySince.IsZero() || !slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return p.UID == uid }) {
		return time.Time{}
	}
	return n.NotReadySince.Add(s.Scheduling.UnreadyNodeTimeout)
}

// noteDeparture corrects the estimate of goneAt when a pod leaves its gang.
func (c *gangChange) noteDeparture(p *snapshot.LostPod) {
	if former := memberOf(c.before, p.UID); former != nil && memberOf(c.after, p.UID) == nil {
		p.GoneAt = c.goneAt(former)
	}
}

// memberOf returns a pod of a gang, or nil if there is no such pod or gang.
func memberOf(g *snapshot.Gang, uid string) *snapshot.Pod {
	if g == nil {
		return nil
	}
	if k := slices.IndexFunc(g.Members, func(p *snapshot.Pod) bool { return p.UID == uid }); k >= 0 {
		return g.Members[k]
	}
	return nil
}

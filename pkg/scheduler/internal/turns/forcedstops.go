package turns

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// evictForCheckpoints evicts the gangs that have to start saving their work now in order to finish before their node is drained. It also
// asks for another decision when the next such eviction is due, when a node is drained, and when a capacity reservation begins.
func (rc *recovery) evictForCheckpoints() {
	for _, g := range rc.Snapshot.NodeGroups {
		for _, r := range g.Reservations {
			rc.RequeueAt(r.Start)
		}
	}
	for _, n := range rc.Nodes.Ending {
		rc.RequeueAt(n.DrainAt)
		for _, p := range n.Pods {
			g := rc.Gangs[p.Gang]
			if g == nil || p.Terminating || rc.Victims.IsEvicted(p) {
				continue
			}
			if at := g.CheckpointAt(rc.Now, n); at.IsZero() || rc.Now.Before(at) {
				rc.RequeueAt(at)
				continue
			}
			if victim := rc.Preemption.EvictChosen(g, func(p *snapshot.Pod) bool { return p.Node == n.Name }, true); victim != nil {
				reason := explain.ToSaveWork(g, n)
				rc.RecordEviction(facts.Eviction{Victim: victim, Interrupted: true, Reason: reason})
			}
		}
	}
}

// evictInterrupted evicts the pods from nodes whose instance is about to be interrupted, so that their gangs get other capacity while the
// work can still be saved. It also evicts the users of shared GPUs that the kubelet may allocate to other pods. Pods of other schedulers
// are left alone.
func (rc *recovery) evictInterrupted() {
	for _, n := range rc.Nodes.Notable {
		if n.Interruption != "" || len(n.UnheldGPUs) > 0 {
			rc.evictInterruptedFrom(n)
		}
	}
}

func (rc *recovery) evictInterruptedFrom(n *snapshot.Node) {
	defer n.BlamePanic()
	hasDeadline := !n.DrainAt.IsZero() && !rc.Now.Before(n.DrainAt)
	isUnheld := func(group string) bool { return slices.Contains(n.UnheldGPUs, group) }
	hasToLeave := func(p *snapshot.Pod) bool {
		isInterrupted := n.Interruption != "" && !slices.Contains(n.SparedPods, p.UID)
		return p.Node == n.Name && (isInterrupted || slices.ContainsFunc(p.Sharing.Groups, isUnheld))
	}
	for _, p := range n.Pods {
		g := rc.Gangs[p.Gang]
		if g == nil || p.Terminating || rc.Victims.IsEvicted(p) || !hasToLeave(p) {
			continue
		}
		if victim := rc.Preemption.EvictChosen(g, hasToLeave, hasDeadline); victim != nil {
			rc.RecordEviction(facts.Eviction{
				Victim:      victim,
				Interrupted: true,
				Reason:      explain.Interrupted(g, n),
			})
		}
	}
}

// stopFailing stops the gangs that have never worked and have failed for too long. It comes before the turns, so that other gangs can count
// on the capacity.
func (rc *recovery) stopFailing() {
	for _, id := range slices.Sorted(maps.Keys(rc.Failing)) {
		g := rc.Failing[id]
		rc.RequeueAt(g.Failure.ChangesAt)
		if !g.Failure.IsDue || len(g.Running) == 0 || rc.Victims.OfGang[id] > 0 {
			continue
		}
		checkpoint, before := rc.Journal.Checkpoint(), rc.Victims.Evicted
		victim := rc.Preemption.EvictGang(g)
		if victim == nil || rc.finder.EvictsTooMany(before) {
			rc.Journal.Rollback(checkpoint)
			continue
		}
		rc.RecordEviction(facts.Eviction{Victim: victim, Reason: explain.CannotStart(g)})
	}
}

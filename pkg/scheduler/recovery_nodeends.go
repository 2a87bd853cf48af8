package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// evictForCheckpoints evicts the gangs that have to start saving their work now in order to finish before their node is drained. It also
// asks for another decision when the next such eviction is due, when a node is drained, and when a capacity reservation begins.
func (rc *recovery) evictForCheckpoints() {
	for _, g := range rc.snapshot.NodeGroups {
		for _, r := range g.Reservations {
			rc.requeueAt(r.Start)
		}
	}
	for _, n := range rc.nodes.Ending {
		rc.requeueAt(n.DrainAt)
		for _, p := range n.Pods {
			g := rc.gangs[p.Gang]
			if g == nil || p.Terminating || rc.victims.IsEvicted(p) {
				continue
			}
			if at := g.CheckpointAt(rc.now, n); at.IsZero() || rc.now.Before(at) {
				rc.requeueAt(at)
				continue
			}
			if victim := rc.preemption.EvictChosen(g, func(p *snapshot.Pod) bool { return p.Node == n.Name }, true); victim != nil {
				reason := explain.ToSaveWork(g, n)
				rc.evictions = append(rc.evictions, facts.Eviction{Victim: victim, Interrupted: true, Reason: reason})
			}
		}
	}
}

// evictInterrupted evicts the pods from nodes whose instance is about to be interrupted, so that their gangs get other capacity while the
// work can still be saved. It also evicts the users of shared GPUs that the kubelet may allocate to other pods. Pods of other schedulers
// are left alone.
func (rc *recovery) evictInterrupted() {
	for _, n := range rc.nodes.Notable {
		if n.Interruption != "" || len(n.UnheldGPUs) > 0 {
			rc.evictInterruptedFrom(n)
		}
	}
}

func (rc *recovery) evictInterruptedFrom(n *snapshot.Node) {
	defer n.BlamePanic()
	hasDeadline := !n.DrainAt.IsZero() && !rc.now.Before(n.DrainAt)
	isUnheld := func(group string) bool { return slices.Contains(n.UnheldGPUs, group) }
	hasToLeave := func(p *snapshot.Pod) bool {
		isInterrupted := n.Interruption != "" && !slices.Contains(n.SparedPods, p.UID)
		return p.Node == n.Name && (isInterrupted || slices.ContainsFunc(p.Sharing.Groups, isUnheld))
	}
	for _, p := range n.Pods {
		g := rc.gangs[p.Gang]
		if g == nil || p.Terminating || rc.victims.IsEvicted(p) || !hasToLeave(p) {
			continue
		}
		if victim := rc.preemption.EvictChosen(g, hasToLeave, hasDeadline); victim != nil {
			rc.evictions = append(rc.evictions, facts.Eviction{
				Victim:      victim,
				Interrupted: true,
				Reason:      explain.Interrupted(g, n),
			})
		}
	}
}

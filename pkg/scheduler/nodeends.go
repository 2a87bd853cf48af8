package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// evictForCheckpoints evicts the gangs that have to start saving their work now in order to finish before their node is drained. It also
// asks for another decision when the next such eviction is due, when a node is drained, and when a capacity reservation begins.
func (d *decision) evictForCheckpoints() {
	for _, g := range d.snapshot.NodeGroups {
		for _, r := range g.Reservations {
			d.requeueAt(r.Start)
		}
	}
	for _, n := range d.nodes.Ending {
		d.requeueAt(n.DrainAt)
		for _, p := range n.Pods {
			g := d.gangs[p.Gang]
			if g == nil || p.Terminating || d.victims.IsEvicted(p) {
				continue
			}
			if at := g.CheckpointAt(d.now, n); at.IsZero() || d.now.Before(at) {
				d.requeueAt(at)
				continue
			}
			if victim := d.preemption.EvictChosen(g, func(p *snapshot.Pod) bool { return p.Node == n.Name }); victim != nil {
				reason := explain.ToSaveWork(g, n)
				d.evictions = append(d.evictions, facts.Eviction{Victim: victim, Interrupted: true, Reason: reason})
			}
		}
	}
}

// evictInterrupted evicts the pods from nodes whose instance is about to be interrupted, so that their gangs get other capacity while the
// work can still be saved. It also evicts the users of shared GPUs that the kubelet may allocate to other pods. Pods of other schedulers
// are left alone.
func (d *decision) evictInterrupted() {
	for _, n := range d.nodes.Notable {
		if n.Interruption != "" || len(n.UnheldGPUs) > 0 {
			d.evictInterruptedFrom(n)
		}
	}
}

func (d *decision) evictInterruptedFrom(n *snapshot.Node) {
	defer n.BlamePanic()
	isUnheld := func(group string) bool { return slices.Contains(n.UnheldGPUs, group) }
	hasToLeave := func(p *snapshot.Pod) bool {
		isInterrupted := n.Interruption != "" && !slices.Contains(n.SparedPods, p.UID)
		return p.Node == n.Name && (isInterrupted || slices.ContainsFunc(p.Sharing.Groups, isUnheld))
	}
	for _, p := range n.Pods {
		g := d.gangs[p.Gang]
		if g == nil || p.Terminating || d.victims.IsEvicted(p) || !hasToLeave(p) {
			continue
		}
		if victim := d.preemption.EvictChosen(g, hasToLeave); victim != nil {
			d.evictions = append(d.evictions, facts.Eviction{
				Victim:      victim,
				Interrupted: true,
				Reason:      explain.Interrupted(g, n),
			})
		}
	}
}

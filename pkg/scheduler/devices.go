package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// awaitDevices returns the result for pods on free capacity. They hold it without being bound while
// kube-controller-manager creates their resource claims, or releases those of the previous users of their devices.
func awaitDevices(item *queue.Item, placed []snapshot.PlannedChange, running facts.Result) facts.Result {
	for _, c := range placed {
		switch {
		case c.Pod.LacksClaim():
			return facts.Result{
				Reason:      plan.GangIncomplete,
				Cause:       facts.MissingClaim,
				Gang:        item.Gang,
				Holds:       true,
				Provisional: true,
			}
		case c.Pod.Exists() && c.Devices != nil && c.Devices.Awaited:
			return facts.Result{
				Reason: plan.WaitingForPreemption,
				Cause:  facts.UnreleasedDevices,
				Gang:   item.Gang,
				Holds:  true,
			}
		}
	}
	return running
}

// hasOverdueClaim reports whether a pod has waited so long for a resource claim that it no longer holds capacity.
func (d *decision) hasOverdueClaim(p *snapshot.Pod) bool {
	return p.LacksClaim() && d.hasPassed(p.Created.Add(podCreationGrace))
}

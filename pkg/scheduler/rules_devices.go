package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// awaitDevices returns the result for pods that were placed on free capacity and may use DRA devices. The pods hold their capacity without
// being bound while kube-controller-manager creates their resource claims, or while it releases the claims of the devices' previous users.
// If neither is the case, it returns running.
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

// hasOverdueClaim reports whether a pod has waited so long for its resource claim that capacity is no longer held for it.
func (ru *rules) hasOverdueClaim(p *snapshot.Pod) bool {
	return p.LacksClaim() && ru.hasPassed(p.Created.Add(podCreationGrace))
}

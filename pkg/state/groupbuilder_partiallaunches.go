package state

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// partialLaunchGrace is how long the instances of a partial launch stay although no work waits for them. It leaves time to try other
// zones, and it is about what EC2 bills for an instance in any case.
const partialLaunchGrace = time.Minute

// keptSince returns when a request has failed and left its instances to other work, or zero if it has not.
func keptSince(r *v1alpha1.CapacityRequest) time.Time {
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReleased)
	if c == nil || c.Reason != v1alpha1.ReasonPartialFill {
		return time.Time{}
	}
	return c.LastTransitionTime.Time
}

// markKeptInstances marks the instances of a group's partial launches for as long as they may be booting.
func (b *groupBuilder) markKeptInstances(g *snapshot.NodeGroup) {
	if g.RefusalMemory == 0 || len(g.Instances) == 0 {
		return
	}
	for _, r := range b.requests {
		since := keptSince(r)
		if b.snapshot.Now.Sub(since) > g.ProvisionTimeout {
			continue
		}
		for _, id := range statusInstances(r, g.Name) {
			if i := g.Instance(id); i != nil {
				i.KeptUntil, i.OrphanOf = since.Add(partialLaunchGrace), ""
			}
		}
	}
}

// keptInstances returns how many instances of a partial launch still run. The zone is empty if the request has only one in the group.
func (b *groupBuilder) keptInstances(r *v1alpha1.CapacityRequest, group, zone string) (n int) {
	if keptSince(r).IsZero() {
		return 0
	}
	request := requestKey(r).String()
	for _, i := range b.groups.observed[group].Instances {
		if i.CapacityRequest == request && !i.Terminating && cmp.Or(zone, i.Zone) == i.Zone {
			n++
		}
	}
	return n
}

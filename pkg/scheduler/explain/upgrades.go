package explain

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// This file explains why the upgrade of a RayService waits. KubeRay deletes the old RayCluster only when the new one serves
// requests, so the new one can wait for capacity that will never be given up.

// addUpgradeOfRunning is addUpgrade for a new cluster whose minimum runs, and whose Serve replicas wait for more workers.
func (x *Explainer) addUpgradeOfRunning(o *facts.Outcome, s *plan.Status) {
	r := o.Next
	if r == nil && len(o.Capped) > 0 {
		r = o.Capped[0].Result
	}
	if !o.Ray.Surge || r == nil || o.Ray.Status == nil || !o.Ray.Status.HasPendingDemand {
		return
	}
	var needs snapshot.Resources
	for _, grp := range o.Groups {
		pods := grp.Min
		if w := grp.Workers; w != nil {
			pods = max(pods, w.AutoscalerWants()*w.Hosts)
		}
		needs = needs.Add(grp.Request.Times(int64(pods)))
	}
	x.addUpgrade(o.Info, r, needs, s)
}

// addUpgrade tells the new cluster of a RayService that the old one does not make room for it. needs is what the new cluster
// must have in total before it can serve requests.
func (x *Explainer) addUpgrade(g *gang.Info, r *facts.Result, needs snapshot.Resources, s *plan.Status) {
	if !g.Ray.Surge || r.Holds || !r.WaitsForCapacity() {
		return
	}
	k := slices.IndexFunc(x.Ordered, func(old *gang.Info) bool { return old.Ray.ServesTraffic && old.RootOwner.UID == g.RootOwner.UID })
	if k < 0 {
		return
	}
	old, l := x.Ordered[k], r.Limit
	both, oldQueue := needs.Add(old.Allocated), x.Queues.ByName[old.Queue]
	if l != nil && l.Model != "" { // The old cluster may run on another model.
		both.MilliGPU = needs.MilliGPU + x.useOfLimit(l, old)
	}
	if l == nil || oldQueue == nil || !oldQueue.IsBelow(l.Queue) || l.Resource.Of(both) <= l.Allowed {
		s.Message = s.Message.Then("The old cluster, %s, keeps its capacity until the upgrade is complete", old.Ref().Mention())
		return
	}
	s.ETA, s.Obstacle.WaitsForItself = time.Time{}, true
	s.NextAction = message.Format("The RayService waits for itself: %s keeps its %s until the upgrade is complete",
		old.Ref().Mention(), l.Resource.Format(l.Resource.Of(old.Allocated)))
	s.Advice = message.Format("Ask an administrator to raise %s to at least %s, or run fewer replicas during the upgrade",
		queueSetting(l), l.Resource.Format(l.Resource.Of(both)))
}

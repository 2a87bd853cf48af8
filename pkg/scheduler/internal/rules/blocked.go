package rules

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// podCreationGrace is how long the pods of a new gang may take to be created before its status reports them as missing.
const podCreationGrace = 20 * time.Second

// A namespace starts at most maxShortLivedPods short-lived pods within shortLivedWindow. Creating and deleting pods in
// a loop would otherwise keep the API server and the kubelets busy, and delay other namespaces.
const (
	maxShortLivedPods = 100
	shortLivedWindow  = 10 * time.Second
)

// Blocked returns the reason why an item cannot be scheduled no matter how much capacity there is. It returns nil if there is no such
// reason.
func (ru *Rules) Blocked(item *queue.Item) *facts.Result { return ru.ObstacleOf(item, true) }

// ObstacleOf is like Blocked. Pods of the minimum that have not been created are an obstacle only if needsAll is true.
func (ru *Rules) ObstacleOf(item *queue.Item, needsAll bool) *facts.Result {
	g := item.Gang
	ru.Current = g.Gang // Every attempt to schedule a gang begins here.
	if ru.Victims.OfGang[g.ID] > 0 && g.End == nil {
		return &facts.Result{Reason: plan.Preempted, Cause: facts.BeingEvicted, Gang: g, Provisional: true}
	}
	if r := ru.NotAdmitted(g); r != nil {
		return r
	}
	if r := ru.Paused(g, item.Unit); r != nil {
		return r
	}
	if item.Unit == nil {
		var limit *queue.Exceeded
		if knowsMinimum(g) {
			limit = ru.Quotas.Exceeded(&queue.Item{Gang: g, Pods: item.Pods, Request: g.Minimum}, queue.Nothing)
		}
		switch {
		case limit != nil && limit.Quota:
			return &facts.Result{Reason: plan.NonPreemptibleOverQuota, Limit: limit}
		case limit != nil:
			return &facts.Result{Reason: plan.ExceedsLimit, Limit: limit}
		case !needsAll:
		case len(g.NotCreated) > 0 && g.Ray.UnmanagedPods+g.Split.Pending > 0:
			return &facts.Result{Reason: plan.UnmanagedPods, Cause: facts.OtherScheduler, Gang: g}
		case len(g.NotCreated) > 0:
			// KubeRay copies the annotations of a RayService to each new cluster, so that one starts with the status of the last.
			isNew := (g.LastStatus == "" || g.RootOwner.Kind == "RayService") && !ru.HasPassed(g.Created.Add(podCreationGrace))
			return &facts.Result{Reason: plan.GangIncomplete, Cause: facts.MissingPods, Gang: g, Provisional: isNew}
		}
	}
	// This must follow the check for missing pods. The item goes on to compete for room, which it cannot do without pods.
	if r := ru.refusalDespiteLoss(item); r != nil {
		return r
	}
	if r := ru.Accounts.BudgetSpent(g, item.Unit); r != nil {
		return r
	}
	if len(ru.Snapshot.DeviceClasses) > 0 && slices.ContainsFunc(item.Pods, ru.hasOverdueClaim) {
		return &facts.Result{Reason: plan.GangIncomplete, Cause: facts.MissingClaim, Gang: g}
	}
	if ru.Now.Before(g.StartBackoffUntil) {
		ru.RequeueAt(g.StartBackoffUntil)
		if g.StartFailure.Action == snapshot.BindPod {
			return &facts.Result{Reason: plan.BindRejected, Cause: facts.StartFailed, Gang: g}
		}
		return &facts.Result{Reason: plan.BackingOff, Cause: facts.StartFailed, Gang: g}
	}
	if deleted := ru.Snapshot.ShortLivedPods[g.Namespace]; item.Unit == nil && len(deleted) >= maxShortLivedPods {
		if until := deleted[len(deleted)-maxShortLivedPods].Add(shortLivedWindow); !ru.HasPassed(until) {
			return &facts.Result{
				Reason:      plan.BackingOff,
				Cause:       facts.ShortLivedPods,
				Gang:        g,
				ETA:         until,
				Provisional: true,
			}
		}
	}
	return nil
}

// knowsMinimum reports whether it is known how much the gang's whole minimum requests. For a role without a template, that is unknown until
// the role has a pod.
func knowsMinimum(g *gang.Info) bool {
	return len(g.NotCreated) == 0 || !slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool {
		return g.NotCreated[grp.Name] > 0 && grp.Template == nil && grp.Request.IsZero()
	})
}

// AwaitDevices returns the result for pods that were placed on free capacity and may use DRA devices. The pods hold their capacity without
// being bound while kube-controller-manager creates their resource claims, or while it releases the claims of the devices' previous users.
// If neither is the case, it returns running.
func AwaitDevices(item *queue.Item, placed []snapshot.PlannedChange, running facts.Result) facts.Result {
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
func (ru *Rules) hasOverdueClaim(p *snapshot.Pod) bool {
	return p.LacksClaim() && ru.HasPassed(p.Created.Add(podCreationGrace))
}

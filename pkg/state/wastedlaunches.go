package state

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// wasteReset is the time without wasted launches after which the rounds are counted anew. It is longer than the longest pause.
const wasteReset = 48 * time.Hour

// addWastedLaunches finds the pod sets for which instances were launched and returned, and which have not been placed since.
func (b *groupBuilder) addWastedLaunches() {
	all := map[string]snapshot.WastedLaunches{}
	for _, r := range b.requests { // The oldest comes first.
		podSet := r.Labels[v1alpha1.PodSetLabel]
		released := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReleased)
		if released != nil && released.Reason == v1alpha1.ReasonGangPlaced {
			delete(all, podSet)
			continue
		}
		returned := b.returnedLaunches(r)
		if len(returned) == 0 {
			continue
		}
		w, at := all[podSet], r.CreationTimestamp.Time
		if w.Rounds == 0 || at.Sub(w.RoundBegan) > wasteReset {
			w = snapshot.WastedLaunches{ByGroup: returned}
		}
		if at.Sub(w.RoundBegan) >= snapshot.LaunchRound {
			w.Rounds, w.RoundBegan = w.Rounds+1, at
		}
		maps.Copy(w.ByGroup, returned)
		all[podSet] = w
	}
	if len(all) > 0 {
		b.snapshot.WastedLaunches = all
	}
}

// returnedLaunches returns, by node group, the launches of a request whose instances were returned because the cloud lacked the rest.
func (b *groupBuilder) returnedLaunches(r *v1alpha1.CapacityRequest) map[string]snapshot.LaunchFailure {
	if !isPartlyFilled(r) {
		return nil
	}
	short := r.Status.Nodes[slices.IndexFunc(r.Status.Nodes, hasShortage)]
	f, returned := short.LaunchFailure, map[string]snapshot.LaunchFailure{}
	for _, st := range r.Status.Nodes {
		if len(st.Instances) > 0 && b.keptInstances(r, st.NodeGroup, "") == 0 {
			returned[st.NodeGroup] = snapshot.LaunchFailure{
				Cause: f.Reason, InstanceType: f.InstanceType, First: f.At.Time, Last: f.At.Time, Count: 1,
				Requested: int(r.Spec.TotalNodes()), Launched: len(st.Instances),
				Said: snapshot.Quotation{Namespace: r.Namespace, Text: short.Message},
			}
		}
	}
	return returned
}

// isPartlyFilled reports whether the cloud has launched some instances of a request, and lacked the capacity or quota for the others.
func isPartlyFilled(r *v1alpha1.CapacityRequest) bool {
	hasInstances := func(st v1alpha1.NodeStatus) bool { return len(st.Instances) > 0 }
	return slices.ContainsFunc(r.Status.Nodes, hasShortage) && slices.ContainsFunc(r.Status.Nodes, hasInstances)
}

func hasShortage(st v1alpha1.NodeStatus) bool {
	f := st.LaunchFailure
	return f != nil && (f.Reason == v1alpha1.ReasonInsufficientCapacity || f.Reason == v1alpha1.ReasonQuotaExceeded)
}

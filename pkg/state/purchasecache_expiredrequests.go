package state

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

const (
	// failureRetention is how long failed requests are kept. The back-off doubles with each failure until it reaches an hour, and half a
	// day of failures is enough to get there.
	failureRetention = 12 * time.Hour
	// wasteRetention is the same for requests whose instances were of no use, after which the pause grows to a day.
	wasteRetention = 14 * 24 * time.Hour
	// maxExpiredRequests limits how many requests are deleted at a time.
	maxExpiredRequests = 50
)

// ExpiredRequests returns the closed CapacityRequests that no back-off or limit depends on any more, oldest first. capmgr has to delete
// them itself, because the garbage collector would only do so together with their owner, and a RayService or Queue may exist for years.
//
// The latest request of each owner is always kept. It records the number of attempts, and the launch token of an attempt must never be used
// twice.
func (c *purchaseCache) ExpiredRequests(now time.Time) []*v1alpha1.CapacityRequest {
	c.mu.Lock()
	defer c.mu.Unlock()
	latest := c.attempts()
	var expired []*v1alpha1.CapacityRequest
	for _, r := range c.inOrder {
		if r.DeletionTimestamp == nil && r.Spec.Attempt < latest[r.Spec.Gang.UID] && isExpired(r, now) {
			expired = append(expired, r)
		}
	}
	slices.SortFunc(expired, func(x, y *v1alpha1.CapacityRequest) int {
		return cmp.Or(byCreation(x, y), cmp.Compare(x.Spec.Attempt, y.Spec.Attempt))
	})
	return expired[:min(len(expired), maxExpiredRequests)]
}

func isExpired(r *v1alpha1.CapacityRequest, now time.Time) bool {
	if now.Sub(r.CreationTimestamp.Time) <= requestRetention {
		return false
	}
	retention := requestRetention
	if isTrue(r, v1alpha1.ConditionFailed) ||
		slices.ContainsFunc(r.Status.Nodes, func(st v1alpha1.NodeStatus) bool { return st.LaunchFailure != nil }) {
		retention = failureRetention
	}
	if isWasted(r) || hasLaunchedSuccessors(r) {
		retention = wasteRetention
	}
	released := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReleased)
	return isTrue(r, v1alpha1.ConditionReleased) && now.Sub(released.LastTransitionTime.Time) > retention &&
		now.Sub(r.CreationTimestamp.Time) > retention
}

// attempts returns the number of purchases for each owner.
func (c *purchaseCache) attempts() map[types.UID]int32 {
	latest := map[types.UID]int32{}
	for _, r := range c.inOrder {
		latest[r.Spec.Gang.UID] = max(latest[r.Spec.Gang.UID], r.Spec.Attempt)
	}
	return latest
}

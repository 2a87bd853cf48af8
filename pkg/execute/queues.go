package execute

import (
	"context"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// minQueueStatusInterval is the shortest time between two writes of a queue's status, which changes with every bind.
const minQueueStatusInterval = time.Second

// queueStatusWriter writes the status of each Queue, at most once per minQueueStatusInterval.
type queueStatusWriter struct {
	*environment
	client client.Client

	// writtenAt has the queues whose status was written less than minQueueStatusInterval ago.
	writtenAt map[string]time.Time
	// postponed is true if the last plan has changed the status of one of these queues again.
	postponed bool
}

// submit starts background writes for the statuses that have changed.
func (w *queueStatusWriter) submit(ctx context.Context, reports []plan.QueueStatus) {
	now, claimed := w.now(), w.cache.ClaimedGPUsByQueue()
	// Dropping old entries also keeps deleted queues from staying in the map forever.
	maps.DeleteFunc(w.writtenAt, func(_ string, at time.Time) bool { return now.Sub(at) >= minQueueStatusInterval })
	w.postponed = false
	for _, r := range reports {
		q := w.cache.Queue(r.Name)
		if q == nil {
			continue
		}
		status := queueStatus(q.Status, r, claimed[r.Name], now)
		if equality.Semantic.DeepEqual(status, q.Status) {
			continue
		}
		if _, recent := w.writtenAt[r.Name]; recent {
			w.postponed = true
			continue
		}
		w.writtenAt[r.Name] = now
		w.tasks.start("queue "+r.Name, func() {
			// This is an update, because a merge patch would keep resources that are no longer in the status.
			updated := q.DeepCopy()
			updated.Status = status
			err := w.client.Status().Update(ctx, updated)
			if err != nil && !apierrors.IsConflict(err) && ctx.Err() == nil {
				w.log.Error(err, "Failed to update queue status", "queue", q.Name)
			}
		})
	}
}

// requeueAfter returns the time until a postponed status may be written, or 0 if there is none.
func (w *queueStatusWriter) requeueAfter() time.Duration {
	if w.postponed {
		return minQueueStatusInterval
	}
	return 0
}

// QueueStatus returns the status that the manager writes for a queue, apart from the GPUs that come from ResourceClaims.
func QueueStatus(old queuev2.QueueStatus, r plan.QueueStatus, now time.Time) queuev2.QueueStatus {
	return queueStatus(old, r, state.ClaimedGPUs{}, now)
}

// queueStatus converts what a plan says about a queue into the status of the Queue object. A condition whose status has not
// changed keeps its transition time.
func queueStatus(
	old queuev2.QueueStatus, r plan.QueueStatus, claimed state.ClaimedGPUs, now time.Time,
) queuev2.QueueStatus {
	s := queuev2.QueueStatus{
		ChildQueues:             r.Children,
		Conditions:              append([]queuev2.QueueCondition(nil), old.Conditions...),
		Allocated:               resourceList(r.Allocated, claimed.Allocated),
		AllocatedNonPreemptible: resourceList(r.NonPreemptible, claimed.NonPreemptible),
		Requested:               resourceList(r.Requested, claimed.Requested),
	}
	activeReason, orphanReason := "Accepted", "ParentFound"
	if r.OverLimit != "" {
		activeReason = "AboveLimit"
	}
	if r.Invalid != "" {
		activeReason, orphanReason = "Misconfigured", "ParentUnusable"
	}
	overQuotaReason, overQuotaMessage := "WithinQuota", ""
	if r.OverQuota != "" {
		overQuotaReason, overQuotaMessage = "UsesMoreThanQuota", "The queue uses more "+r.OverQuota+" than its quota"
	}
	setQueueCondition(&s, queuev2.QueueActive, r.Invalid == "", activeReason, r.Invalid+r.OverLimit, now)
	setQueueCondition(&s, queuev2.QueueOrphan, r.Invalid != "", orphanReason, r.Invalid, now)
	setQueueCondition(&s, queuev2.QueueOverQuota, r.OverQuota != "", overQuotaReason, overQuotaMessage, now)
	setBudgetCondition(&s, r.Budget, now)
	return s
}

// setBudgetCondition sets the condition that warns when a monthly budget is spent or is forecast to run out. A queue without a
// budget does not have this condition.
func setBudgetCondition(s *queuev2.QueueStatus, b *plan.BudgetStatus, now time.Time) {
	switch {
	case b == nil:
		s.Conditions = slices.DeleteFunc(s.Conditions, func(c queuev2.QueueCondition) bool { return c.Type == queuev2.QueueOverBudget })
	case b.Warning.IsZero():
		setQueueCondition(s, queuev2.QueueOverBudget, false, "WithinBudget", "", now)
	default:
		reason := "ForecastExceedsBudget"
		if b.IsSpent() {
			reason = "BudgetSpent"
		}
		setQueueCondition(s, queuev2.QueueOverBudget, true, reason, message.Sentences(b.Warning.Capitalized(), b.Advice).String(), now)
	}
}

func setQueueCondition(
	s *queuev2.QueueStatus, kind queuev2.QueueConditionType, is bool, reason, message string, now time.Time,
) {
	status := corev1.ConditionFalse
	if is {
		status = corev1.ConditionTrue
	}
	c := queuev2.QueueCondition{
		Type:               kind,
		Status:             status,
		Reason:             reason,
		Message:            message,
		LastTransitionTime: metav1.NewTime(now.Truncate(time.Second)),
	}
	for k, old := range s.Conditions {
		if old.Type != kind {
			continue
		}
		if old.Status == status {
			c.LastTransitionTime = old.LastTransitionTime
		}
		s.Conditions[k] = c
		return
	}
	s.Conditions = append(s.Conditions, c)
}

// claimedGPUResource is the resource name under which KAI Scheduler reports GPUs from ResourceClaims. It is the name of their DeviceClass.
const claimedGPUResource = "gpu.nvidia.com"

// resourceList converts resources into a list without zero amounts. claimedGPUs is the part of the GPUs in r that comes from
// ResourceClaims.
func resourceList(r snapshot.Resources, claimedGPUs int64) corev1.ResourceList {
	out := corev1.ResourceList{}
	if claimedGPUs != 0 {
		out[claimedGPUResource] = *resource.NewQuantity(claimedGPUs, resource.DecimalSI)
	}
	if r.MilliCPU != 0 {
		out[corev1.ResourceCPU] = *resource.NewMilliQuantity(r.MilliCPU, resource.DecimalSI)
	}
	if r.Memory != 0 {
		out[corev1.ResourceMemory] = *resource.NewQuantity(r.Memory, resource.BinarySI)
	}
	if r.MilliGPU != 0 {
		out[v1alpha1.GPUResource] = *resource.NewMilliQuantity(r.MilliGPU, resource.DecimalSI)
	}
	if len(out) == 0 {
		return nil
	}
	return out
}

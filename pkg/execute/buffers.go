package execute

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// bufferFieldManager is the field manager of the conditions of CapacityBuffers.
const bufferFieldManager = client.FieldOwner("capmgr-buffer")

// bufferStatusWriter writes the conditions of CapacityBuffers.
type bufferStatusWriter struct {
	*environment
	conditions conditionApplier
}

// submit starts background writes for the conditions that have changed.
func (w *bufferStatusWriter) submit(ctx context.Context, reports []plan.BufferStatus) {
	for _, r := range reports {
		if r.Default {
			continue
		}
		r.Message = r.Message.For(w.readers.of(r.Buffer.Namespace))
		conditions := bufferConditions(r)
		current := w.cache.BufferConditions(types.UID(r.Buffer.UID))
		if !slices.ContainsFunc(conditions, func(c metav1.Condition) bool { return !hasCondition(current, c) }) {
			continue
		}
		w.tasks.start(r.Buffer.String(), func() {
			if err := w.conditions.apply(ctx, r.Buffer, conditions...); err != nil && ctx.Err() == nil {
				w.log.Error(err, "Failed to update the status of a CapacityBuffer")
			}
		})
	}
}

// bufferConditions returns the conditions that Cluster Autoscaler sets on its CapacityBuffers.
func bufferConditions(r plan.BufferStatus) []metav1.Condition {
	ready := metav1.Condition{
		Type:    "ReadyForProvisioning",
		Status:  metav1.ConditionTrue,
		Reason:  "Accepted",
		Message: "capmgr provides capacity for it",
	}
	provisioning := metav1.Condition{
		Type:    "Provisioning",
		Status:  metav1.ConditionTrue,
		Reason:  "CapacityProvided",
		Message: "There is capacity for all pods, or nodes are booting for them",
	}
	if r.NotReady {
		ready.Status, ready.Reason, ready.Message = metav1.ConditionFalse, string(r.Reason), truncate(r.Message.String())
	}
	if r.Reason != "" {
		provisioning.Status = metav1.ConditionFalse
		provisioning.Reason = string(r.Reason)
		provisioning.Message = truncate(r.Message.String())
	}
	if r.HourlyCost > 0 {
		provisioning.Message += fmt.Sprintf("; the nodes that run only for it cost %s/h", r.HourlyCost)
	}
	return []metav1.Condition{ready, provisioning}
}

func hasCondition(all []metav1.Condition, c metav1.Condition) bool {
	return slices.ContainsFunc(all, func(o metav1.Condition) bool {
		return o.Type == c.Type && o.Status == c.Status && o.Reason == c.Reason && o.Message == c.Message
	})
}

package execute

import (
	"context"
	"fmt"

	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// setPodGroupConditions writes a status to the conditions of a PodGroup. It does not use an annotation, because that would
// require the permission to change PodGroups. It also sets PodGroupInitiallyScheduled as kube-scheduler does: once that
// condition is True, it stays True.
func (w *gangStatusWriter) setPodGroupConditions(ctx context.Context, o snapshot.ObjectRef, s plan.Status) error {
	scheduled := metav1.Condition{
		Type:    v1alpha1.ConditionScheduled,
		Status:  metav1.ConditionFalse,
		Reason:  string(s.Reason),
		Message: truncate(s.Paragraph().String()),
	}
	initially := metav1.Condition{
		Type:    schedulingv1beta1.PodGroupInitiallyScheduled,
		Status:  metav1.ConditionFalse,
		Reason:  schedulingv1beta1.PodGroupReasonUnschedulable,
		Message: truncate(s.Sentence()),
	}
	if s.Reason == plan.Running {
		scheduled.Status = metav1.ConditionTrue
		initially.Status = metav1.ConditionTrue
		initially.Reason = "Scheduled"
		initially.Message = ""
	}
	err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		pg := &schedulingv1beta1.PodGroup{}
		err := w.client.Get(ctx, client.ObjectKey{Namespace: o.Namespace, Name: o.Name}, pg)
		if err != nil || string(pg.UID) != o.UID {
			return err
		}
		before := pg.DeepCopy()
		scheduled.ObservedGeneration, initially.ObservedGeneration = pg.Generation, pg.Generation
		meta.SetStatusCondition(&pg.Status.Conditions, scheduled)
		if !meta.IsStatusConditionTrue(pg.Status.Conditions, initially.Type) {
			meta.SetStatusCondition(&pg.Status.Conditions, initially)
		}
		// The patch needs the optimistic lock because it replaces the whole list of conditions, which other controllers also change.
		return w.client.Status().Patch(ctx, pg,
			client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
	})
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("set the conditions of %s: %w", o, err)
	}
	return nil
}

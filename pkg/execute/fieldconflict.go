package execute

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute/marks"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// checkFieldConflict checks whether another client has changed a field since capmgr wrote it. The first such
// change may be overwritten, and is recorded in annotations. After the second one, capmgr pauses its
// writes: two controllers would overwrite each other forever.
func (e *Executor) checkFieldConflict(
	ctx context.Context, w *workerGroup, gang snapshot.ObjectRef,
	g plan.WorkerGroupRef, field string, value int, annotations map[string]string,
) (paused bool, err error) {
	current := w.cluster.GetAnnotations()
	c := ray.ReadFieldConflict(current)
	if c.Paused(e.Now()) {
		return true, nil
	}
	record, err := ray.ReadRecord(current)
	if err != nil {
		return false, err
	}
	written := record[g.Name].Replicas
	if field == "maxReplicas" {
		written = record[g.Name].MaxReplicas
	}
	if written == nil || *written == value {
		return false, nil
	}
	c = c.RecordWrite(lastWriter(w.cluster), fmt.Sprintf("spec.workerGroupSpecs[%s].%s", g.Name, field), e.Now().UTC())
	if !c.Paused(e.Now()) {
		annotations[v1alpha1.FieldConflictAnnotation] = c.String()
		return false, nil
	}
	return true, e.pauseWrites(ctx, w, gang, c)
}

// lastWriter returns the field manager other than capmgr that wrote the worker groups last. Managed fields have
// one entry for the whole list, so the group it changed is unknown.
func lastWriter(u *unstructured.Unstructured) string {
	var others []metav1.ManagedFieldsEntry
	for _, entry := range u.GetManagedFields() {
		var fields struct {
			Spec map[string]json.RawMessage `json:"f:spec"`
		}
		if entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		if _, owns := fields.Spec["f:workerGroupSpecs"]; owns && entry.Manager != string(marks.FieldManager) {
			others = append(others, entry)
		}
	}
	if len(others) == 0 {
		return "an unknown client"
	}
	// An entry has no time if its manager only applied values that the object already had. It counts as the oldest.
	writtenAt := func(entry metav1.ManagedFieldsEntry) time.Time { return ptr.Deref(entry.Time, metav1.Time{}).Time }
	latest := slices.MaxFunc(others, func(a, b metav1.ManagedFieldsEntry) int {
		return cmp.Or(writtenAt(a).Compare(writtenAt(b)), cmp.Compare(a.Manager, b.Manager))
	})
	return latest.Manager
}

// pauseWrites records that capmgr does not write a cluster's worker groups for a while, as condition,
// annotation and event.
func (e *Executor) pauseWrites(
	ctx context.Context, w *workerGroup, gang snapshot.ObjectRef, c ray.FieldConflict,
) error {
	cluster := refOf(w.cluster)
	// The condition comes first: without it, users could not see why nothing is written.
	err := e.setFieldConflictCondition(ctx, cluster, metav1.ConditionTrue,
		"AnotherWriter", fmt.Sprintf("%s also writes %s", c.Manager, c.Field))
	if err != nil {
		return err
	}
	var p jsonPatch
	p.test("/metadata/uid", cluster.UID)
	p.annotate(w.cluster.GetAnnotations(), map[string]string{v1alpha1.FieldConflictAnnotation: c.String()})
	if err := e.patchWorkerGroup(ctx, w, p); err != nil {
		return fmt.Errorf("record field conflict of %s with %s: %w", cluster, c.Manager, err)
	}
	message := fmt.Sprintf("%s overwrites %s; capmgr does not write the worker groups until %s. "+
		"Let only one of the two own the field: see \"GitOps\" in capmgr's documentation",
		c.Manager, c.Field, c.Until.UTC().Format("15:04:05 UTC"))
	e.Log.Info("Pausing writes: another field manager owns worker groups",
		"cluster", cluster.String(), "fieldManager", c.Manager, "field", c.Field, "until", c.Until)
	e.event(cluster, "Warning", "FieldConflict", message)
	if gang.UID != cluster.UID {
		e.event(gang, "Warning", "FieldConflict", message)
	}
	return nil
}

func (e *Executor) setFieldConflictCondition(
	ctx context.Context, cluster snapshot.ObjectRef, status metav1.ConditionStatus, reason, message string,
) error {
	current := metav1.Condition{Type: v1alpha1.ConditionFieldConflict, Status: status, Reason: reason, Message: message}
	former := current
	former.Type = marks.FormerConflictCondition
	return e.applyConditions(ctx, cluster, marks.FieldManager, current, former)
}

// clearFieldConflicts removes the record of conflicts that have ended.
func (e *Executor) clearFieldConflicts(ctx context.Context) {
	for _, cluster := range e.Cache.EndedFieldConflicts(e.Now()) {
		e.startUnlessRunning("field conflict "+cluster.UID, func() {
			if err := e.clearFieldConflict(ctx, cluster); err != nil && !isStale(err) && ctx.Err() == nil {
				e.Log.Error(err, "Failed to clear field-conflict annotation", "cluster", cluster.String())
			}
		})
	}
}

func (e *Executor) clearFieldConflict(ctx context.Context, cluster snapshot.ObjectRef) error {
	u, err := e.readObject(ctx, cluster)
	if err != nil {
		return err
	}
	annotations := u.GetAnnotations()
	c := ray.ReadFieldConflict(annotations)
	if v1alpha1.Annotation(annotations, v1alpha1.FieldConflictAnnotation) == "" || !c.Ended(e.Now()) {
		return nil
	}
	if c.Pauses > 0 || hasFieldConflict(u) {
		err := e.setFieldConflictCondition(ctx, cluster, metav1.ConditionFalse,
			"Quiet", "No other client has written the worker groups lately")
		if err != nil {
			return err
		}
	}
	var p jsonPatch
	p.test("/metadata/uid", cluster.UID)
	p.annotate(annotations, map[string]string{
		v1alpha1.FieldConflictAnnotation:                     "",
		v1alpha1.FormerKey(v1alpha1.FieldConflictAnnotation): "",
	})
	return e.patchWorkerGroup(ctx, &workerGroup{cluster: u}, p)
}

// hasFieldConflict reports whether the condition for a conflict is true.
func hasFieldConflict(u *unstructured.Unstructured) bool {
	conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
	return slices.ContainsFunc(conditions, func(c any) bool {
		m, ok := c.(map[string]any)
		return ok && m["type"] == v1alpha1.ConditionFieldConflict && m["status"] == string(metav1.ConditionTrue)
	})
}

func refOf(u *unstructured.Unstructured) snapshot.ObjectRef {
	return snapshot.ObjectRef{
		APIVersion: u.GetAPIVersion(),
		Kind:       u.GetKind(),
		Namespace:  u.GetNamespace(),
		Name:       u.GetName(),
		UID:        string(u.GetUID()),
	}
}

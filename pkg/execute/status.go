package execute

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute/marks"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// statusWriter writes the scheduling statuses of gangs to their owners in the background. Only the latest
// status of each is written.
type statusWriter struct {
	mu      sync.Mutex
	queue   []string               // owner UIDs
	latest  map[string]plan.Status // by owner UID, to be written
	written map[string]string      // text by owner UID

	// by owner UID, since the last write: an unchanged status is the same pointer in the next plan
	submitted map[string]*plan.Status

	failed  failures // by owner UID
	running bool
}

// submit queues the statuses of a plan that differ from what was written, without those of the gangs in outdated.
func (w *statusWriter) submit(ctx context.Context, e *Executor, statuses []*plan.Status, outdated map[string]bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.latest == nil {
		w.latest = map[string]plan.Status{}
		w.written = map[string]string{}
		w.submitted = map[string]*plan.Status{}
		w.failed = failures{}
	}
	known := make(map[string]bool, len(statuses))
	for _, s := range statuses {
		uid := s.Gang.UID
		known[uid] = true
		if s.Provisional || outdated[uid] || w.submitted[uid] == s || w.failed.backsOff(uid, e.Now()) {
			continue
		}
		w.submitted[uid] = s
		if w.written[uid] == s.Text() || w.written[uid] == "" && s.LastWritten == s.Text() {
			delete(w.latest, uid)
			continue
		}
		if _, queued := w.latest[uid]; !queued {
			w.queue = append(w.queue, uid)
		}
		w.latest[uid] = *s
	}
	maps.DeleteFunc(w.written, func(uid, _ string) bool { return !known[uid] })
	maps.DeleteFunc(w.submitted, func(uid string, _ *plan.Status) bool { return !known[uid] })
	if !w.running && len(w.queue) > 0 {
		w.running = true
		e.background.Go(func() { w.writeAll(ctx, e) })
	}
}

// writeAll writes until the queue is empty. A status that cannot be written is submitted again by the next plan.
func (w *statusWriter) writeAll(ctx context.Context, e *Executor) {
	for {
		s, ok := w.next()
		if !ok {
			return
		}
		err := guard.Run("write the status of "+s.Gang.String(), func() error { return e.writeStatus(ctx, s) })
		if err != nil && ctx.Err() == nil {
			e.Log.Error(err, "Failed to write scheduling status", "gang", s.Gang.String())
		}
		w.mu.Lock()
		w.failed.record(s.Gang.UID, err, e.Now())
		delete(w.submitted, s.Gang.UID) // it may have changed in the meantime
		if err == nil {
			w.written[s.Gang.UID] = s.Text()
		}
		w.mu.Unlock()
	}
}

// next removes the first status from the queue. Its LastWritten is what this process wrote last.
func (w *statusWriter) next() (plan.Status, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.queue) > 0 {
		uid := w.queue[0]
		w.queue = w.queue[1:]
		if s, ok := w.latest[uid]; ok {
			delete(w.latest, uid)
			if text := w.written[uid]; text != "" {
				s.LastWritten = text
			}
			return s, true
		}
	}
	w.running = false
	return plan.Status{}, false
}

// writeStatus writes a status to the objects of a gang. A new reason is also written as condition and event.
func (e *Executor) writeStatus(ctx context.Context, s plan.Status) error {
	for _, o := range s.Objects() {
		if o.Kind == "Pod" || o.APIVersion == "apps/v1" {
			continue // see updatePodConditions
		}
		if o.Kind == "PodGroup" && strings.HasPrefix(o.APIVersion, "scheduling.k8s.io/") {
			if err := e.setPodGroupConditions(ctx, o, s); err != nil {
				return err
			}
			continue
		}
		if err := e.setStatusAnnotations(ctx, o, s); err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("write scheduling status of %s: %w", o, err)
		}
	}
	if s.Warning != "" && !strings.Contains(s.LastWritten, s.Warning) {
		for _, o := range s.Objects() {
			e.event(o, "Warning", "UnhealthyGPU", s.Warning)
		}
	}
	if s.Reason == s.PreviousReason() {
		return nil
	}
	for _, o := range s.Objects() {
		if err := e.setScheduledCondition(ctx, o, s); err != nil {
			return err
		}
	}
	if s.Reason == plan.Running { // the bind has an event of its own
		return nil
	}
	kind := "Warning"
	if s.Reason == plan.WaitingForNodes || s.Reason == plan.WaitingForPreemption ||
		s.Reason == plan.WaitingForVolumes || !s.Pending() {
		kind = "Normal"
	}
	for _, o := range s.Objects() {
		e.event(o, kind, string(s.Reason), statusMessage(s))
	}
	e.reportFailedScheduling(s)
	return nil
}

// statusMessage is a status without its reason, which conditions and events have in a field of its own.
func statusMessage(s plan.Status) string {
	return s.Sentence()[len(s.Reason)+len(": "):]
}

func (e *Executor) setStatusAnnotations(ctx context.Context, o snapshot.ObjectRef, s plan.Status) error {
	data, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"uid": o.UID, // the patch fails for a new object of the same name
		"annotations": map[string]any{
			v1alpha1.StatusAnnotation:                     s.Text(),
			v1alpha1.DetailsAnnotation:                    detailsValue(s.Details),
			v1alpha1.FormerKey(v1alpha1.StatusAnnotation): s.FormerText(),
		},
	}})
	if err != nil {
		return err
	}
	return e.Client.Patch(ctx, unstructuredRef(o), client.RawPatch(types.MergePatchType, data))
}

// detailsValue is the value of DetailsAnnotation in a patch: null removes it.
func detailsValue(d *plan.Details) any {
	if d == nil {
		return nil
	}
	return d.Text()
}

// conditionMessage is a status without what happens next, such as the place in the queue: that changes often, and a
// condition is written only with a new reason.
func conditionMessage(s plan.Status) string {
	s.NextAction = ""
	return statusMessage(s)
}

// setScheduledCondition sets ConditionScheduled on RayClusters and RayServices, for kubectl wait. The other
// kinds have no conditions of their own that capmgr could add to.
func (e *Executor) setScheduledCondition(ctx context.Context, o snapshot.ObjectRef, s plan.Status) error {
	if o.Kind != "RayCluster" && o.Kind != "RayService" {
		return nil
	}
	c := metav1.Condition{
		Type:    v1alpha1.ConditionScheduled,
		Status:  metav1.ConditionFalse,
		Reason:  string(s.Reason),
		Message: conditionMessage(s),
	}
	if s.Reason == plan.Running {
		c.Status = metav1.ConditionTrue
	}
	return e.applyConditions(ctx, o, marks.StatusFieldManager, c)
}

// applyConditions sets conditions by server-side apply, which leaves those of others as they are. Conditions that are
// set separately need field managers of their own: an apply removes what it omits.
func (e *Executor) applyConditions(
	ctx context.Context, o snapshot.ObjectRef, owner client.FieldOwner, conditions ...metav1.Condition,
) error {
	u := unstructuredRef(o)
	list := make([]any, 0, len(conditions))
	for _, c := range conditions {
		list = append(list, map[string]any{
			"type":               c.Type,
			"status":             string(c.Status),
			"reason":             c.Reason,
			"message":            truncate(c.Message),
			"lastTransitionTime": e.Now().UTC().Format("2006-01-02T15:04:05Z"),
		})
	}
	u.Object["status"] = map[string]any{"conditions": list}
	err := e.Client.Status().Apply(ctx, client.ApplyConfigurationFromUnstructured(u), owner, client.ForceOwnership)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("set condition %s of %s: %w", conditions[0].Type, o, err)
	}
	return nil
}

func unstructuredRef(o snapshot.ObjectRef) *unstructured.Unstructured {
	u := &unstructured.Unstructured{}
	u.SetAPIVersion(o.APIVersion)
	u.SetKind(o.Kind)
	u.SetNamespace(o.Namespace)
	u.SetName(o.Name)
	return u
}

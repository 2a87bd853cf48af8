package execute

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute/marks"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// suspend sets the suspend field of a Ray object.
func (e *Executor) suspend(ctx context.Context, s plan.Suspend) error {
	u, err := e.readObject(ctx, s.Object)
	if err == nil {
		err = e.checkSuspendable(u, s.Mode)
	}
	if err == nil {
		err = e.patchSuspended(ctx, u, true, string(s.Mode))
	}
	if err == nil && s.Object.Kind == "RayService" {
		err = e.setServedSuspended(ctx, s.Gang, true, string(s.Mode))
	}
	if isStale(err) {
		e.Log.V(1).Info("Skipped stale suspension", "object", s.Object.String(), "err", err)
		return nil
	}
	if err != nil {
		return fmt.Errorf("suspend %s: %w", s.Object, err)
	}
	e.Log.Info("Suspended workload", "gang", s.Gang.String(),
		"object", s.Object.String(), "mode", string(s.Mode), "reason", s.Reason)
	kind, reason := "Normal", "Suspended"
	if s.Mode == snapshot.SuspendedByPreemption {
		kind, reason = "Warning", "Preempted"
	}
	e.event(s.Object, kind, reason, "Suspended: "+s.Reason)
	if s.Beneficiary.UID != "" {
		e.Cache.RecordPreemption(s.Beneficiary.GangID(), e.Now())
	}
	return nil
}

// resume unsets the suspend field of an object that capmgr suspended.
func (e *Executor) resume(ctx context.Context, s plan.Resume) error {
	u, err := e.readObject(ctx, s.Object)
	if err == nil {
		err = checkResumable(u)
	}
	switch {
	case err != nil:
	case s.Object.Kind == "RayService":
		// The annotation stays until all its RayClusters are resumed, so that an attempt that fails in between is
		// repeated.
		err = e.patchSuspended(ctx, u, false, u.GetAnnotations()[v1alpha1.SuspensionAnnotation])
		if err == nil {
			err = e.setServedSuspended(ctx, s.Gang, false, "")
		}
	default:
		err = e.patchSuspended(ctx, u, false, "")
	}
	if isStale(err) {
		e.Log.V(1).Info("Skipped stale resumption", "object", s.Object.String(), "err", err)
		return nil
	}
	if err != nil {
		return fmt.Errorf("resume %s: %w", s.Object, err)
	}
	e.Cache.RecordResume(s.Gang.GangID(), e.Now())
	e.Log.Info("Resumed workload", "gang", s.Gang.String(), "object", s.Object.String(), "reason", s.Reason)
	e.event(s.Object, "Normal", "Resumed", "Resumed: "+s.Reason)
	return nil
}

// checkSuspendable returns a stale error if capmgr must not suspend an object.
func (e *Executor) checkSuspendable(u *unstructured.Unstructured, mode snapshot.Suspension) error {
	// A RayService does not say whether its RayClusters are suspended.
	if marks.IsSuspended(u) && u.GetKind() != "RayService" || suspendedByRay(u) {
		return stalef("already suspended")
	}
	if owner := metav1.GetControllerOf(u); owner != nil && owner.Kind == "RayService" {
		return stalef("it is suspended with its RayService")
	}
	if u.GetKind() == "RayJob" {
		if err := checkJobSuspendable(u); err != nil {
			return err
		}
	}
	if mode == snapshot.SuspendedIdle && !e.isClusterIdle(string(u.GetUID())) {
		return stalef("not idle, or the Ray head does not answer")
	}
	return nil
}

// checkJobSuspendable returns a stale error if KubeRay would reject or ignore the suspension of a RayJob.
func checkJobSuspendable(u *unstructured.Unstructured) error {
	selector, _, _ := unstructured.NestedStringMap(u.Object, "spec", "clusterSelector")
	shutdown, _, _ := unstructured.NestedBool(u.Object, "spec", "shutdownAfterJobFinishes")
	status, _, _ := unstructured.NestedString(u.Object, "status", "jobDeploymentStatus")
	switch {
	case len(selector) > 0:
		return stalef("a RayJob with a clusterSelector cannot be suspended")
	case !shutdown:
		return stalef("a RayJob without shutdownAfterJobFinishes cannot be suspended")
	case !slices.Contains([]string{"", "Initializing", "Running"}, status):
		return stalef("a RayJob in status %s cannot be suspended", status)
	}
	return nil
}

// isClusterIdle reports whether the Ray head has recently answered that nothing runs or waits in its cluster.
func (e *Executor) isClusterIdle(uid string) bool {
	if e.Heads == nil {
		return false
	}
	status, ok := e.Heads.Last(uid)
	return ok && status.Fresh(e.Now(), gcs.FreshWithin) && len(status.State.Nodes) > 0 &&
		!status.State.Waiting() && !status.State.HasWork()
}

// checkResumable returns a stale error for an object that its user suspended.
func checkResumable(u *unstructured.Unstructured) error {
	mode := snapshot.Suspension(v1alpha1.Annotation(u.GetAnnotations(), v1alpha1.SuspensionAnnotation))
	admission := v1alpha1.Annotation(u.GetAnnotations(), v1alpha1.AdmissionAnnotation)
	_, started, _ := unstructured.NestedString(u.Object, "status", "startTime")
	switch {
	case !marks.IsSuspended(u) && u.GetKind() != "RayService":
		return stalef("not suspended")
	case mode == snapshot.SuspendedUntilAdmitted, mode == snapshot.SuspendedByPreemption:
		return nil
	case mode == "" && !started && admission == v1alpha1.AdmissionSuspendUntilAdmitted:
		return nil // created suspended, to wait for admission
	}
	return stalef("not suspended by capmgr")
}

// suspendedByRay reports whether Ray's autoscaler has suspended a RayCluster because it was idle.
func suspendedByRay(u *unstructured.Unstructured) bool {
	idle, _, _ := unstructured.NestedBool(u.Object, "spec", "idleSuspend")
	return idle
}

// setServedSuspended suspends or resumes a RayCluster of a RayService whose field has been changed before. Until
// KubeRay 1.6 the operator copies the field, and would undo a change of the RayCluster alone. Since 1.7 it copies the
// field only to new RayClusters.
func (e *Executor) setServedSuspended(
	ctx context.Context, cluster snapshot.ObjectRef, suspended bool, mode string,
) error {
	return retry.OnError(retry.DefaultRetry, apierrors.IsInvalid, func() error { // Invalid: the operator was faster
		u, err := e.readObject(ctx, cluster)
		if err != nil || marks.IsSuspended(u) == suspended {
			return err
		}
		return e.patchSuspended(ctx, u, suspended, mode)
	})
}

// patchSuspended changes the suspend field, and records the mode as annotation.
func (e *Executor) patchSuspended(
	ctx context.Context, u *unstructured.Unstructured, suspended bool, mode string,
) error {
	path := marks.SuspendPath(u.GetKind())
	pointer := "/" + strings.Join(path, "/")
	var p jsonPatch
	p.test("/metadata/uid", string(u.GetUID()))
	if old, ok, _ := unstructured.NestedBool(u.Object, path...); ok {
		p.test(pointer, old)
	} else {
		p.test(pointer, nil)
	}
	p.set(pointer, suspended)
	p.annotate(u.GetAnnotations(), map[string]string{v1alpha1.SuspensionAnnotation: mode})
	data, err := p.encode()
	if err != nil {
		return err
	}
	u = u.DeepCopy()
	if err := e.Client.Patch(ctx, u, client.RawPatch(types.JSONPatchType, data), marks.FieldManager); err != nil {
		return err
	}
	if u.GetKind() == "RayCluster" {
		e.Cache.AssumeCluster(u)
	}
	return nil
}

// clearSuspensionAnnotations removes the suspension annotation from objects that have been resumed. Otherwise capmgr
// would take the user's next suspension for its own.
func (e *Executor) clearSuspensionAnnotations(ctx context.Context) {
	for _, o := range e.Cache.Resumed() {
		e.startUnlessRunning("suspension annotation "+o.UID, func() {
			if err := e.clearSuspensionAnnotation(ctx, o); err != nil && !isStale(err) && ctx.Err() == nil {
				e.Log.Error(err, "Failed to remove suspension annotation", "object", o.String())
			}
		})
	}
}

func (e *Executor) clearSuspensionAnnotation(ctx context.Context, o snapshot.ObjectRef) error {
	u, err := e.readObject(ctx, o)
	if err != nil {
		return err
	}
	if marks.IsSuspended(u) || u.GetAnnotations()[v1alpha1.SuspensionAnnotation] == "" {
		return nil
	}
	path := marks.SuspendPath(u.GetKind())
	var p jsonPatch
	p.test("/metadata/uid", o.UID)
	if _, ok, _ := unstructured.NestedBool(u.Object, path...); ok {
		p.test("/"+strings.Join(path, "/"), false)
	}
	p.annotate(u.GetAnnotations(), map[string]string{v1alpha1.SuspensionAnnotation: ""})
	data, err := p.encode()
	if err != nil {
		return err
	}
	return e.Client.Patch(ctx, u, client.RawPatch(types.JSONPatchType, data), marks.FieldManager)
}

// recreateDeletedClusters makes KubeRay create the RayClusters of preempted RayServices again, suspended, so that they
// can be resumed like all others. Earlier versions of capmgr preempted RayServices by spec.suspend, which deletes the
// RayClusters since KubeRay 1.7.
func (e *Executor) recreateDeletedClusters(ctx context.Context) {
	for _, o := range e.Cache.ServicesWithDeletedClusters() {
		e.startUnlessRunning("deleted clusters "+o.UID, func() {
			if err := e.recreateDeletedClustersOf(ctx, o); err != nil && !isStale(err) && ctx.Err() == nil {
				e.Log.Error(err, "Failed to have the RayClusters of a preempted RayService created again",
					"object", o.String())
			}
		})
	}
}

func (e *Executor) recreateDeletedClustersOf(ctx context.Context, o snapshot.ObjectRef) error {
	u, err := e.readObject(ctx, o)
	if err != nil {
		return err
	}
	var p jsonPatch
	p.test("/metadata/uid", o.UID)
	p.test("/spec/suspend", true)
	p.set("/spec/suspend", false)
	p.set("/"+strings.Join(marks.SuspendPath(u.GetKind()), "/"), true)
	data, err := p.encode()
	if err != nil {
		return err
	}
	return e.Client.Patch(ctx, u, client.RawPatch(types.JSONPatchType, data), marks.FieldManager)
}

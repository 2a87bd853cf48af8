package execute

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/retry"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// netWriter gives RayJobs their safety net.
type netWriter struct {
	*environment
	ray *rayClient
}

// secure writes the safety nets that a plan needs, and returns the steps that may then be carried out. KubeRay never retries a job that has
// already failed, so the steps of a job whose net is not known to be in place are left to a later plan.
func (w *netWriter) secure(ctx context.Context, p *plan.Plan) (steps []plan.Step, errs error) {
	steps = p.Steps
	for _, guess := range p.Guesses {
		if !guess.NeedsNet {
			continue
		}
		err := retry.OnError(retry.DefaultRetry, isFailedTest, func() error { return w.write(ctx, guess) })
		if err == nil {
			continue
		}
		steps = slices.DeleteFunc(slices.Clone(steps), func(s plan.Step) bool { return plan.GangChangedBy(s) == guess.Job })
		if isStale(err) {
			w.log.V(1).Info("Skipped the steps of a RayJob that has changed", "job", guess.Job.String(), "err", err)
			continue
		}
		if mayBeOfAdmission(err) { // The next plan does without the guess, so that nobody waits for it.
			w.cache.RecordRefusedNet(guess.Job.GangID(), w.now().Add(maxBackoff), messageOf(err))
		}
		errs = errors.Join(errs, fmt.Errorf("raise backoffLimit of %s: %w", guess.Job, err))
	}
	return steps, errs
}

// saveErrors writes the errors of the jobs that run again to their annotations.
func (w *netWriter) saveErrors(ctx context.Context) {
	for _, e := range w.cache.UnsavedJobErrors() {
		w.tasks.start("last error "+e.Job.UID, func() {
			if err := w.saveError(ctx, e); err != nil && !isStale(err) && !isFailedTest(err) && ctx.Err() == nil {
				// The answer of the API server is left out, because it may quote the annotation.
				w.log.Error(nil, "Failed to save the error of a RayJob", "job", e.Job.String(), "reason", string(apierrors.ReasonForError(err)))
			}
		})
	}
}

func (w *netWriter) saveError(ctx context.Context, e state.JobError) error {
	u, err := w.ray.read(ctx, e.Job)
	if err != nil {
		return err
	}
	var p jsonPatch
	if p.annotate(u.GetAnnotations(), map[string]string{v1alpha1.LastErrorAnnotation: e.LastLine}); len(p) == 0 {
		return nil
	}
	_, err = w.ray.patch(ctx, u, p)
	return err
}

func (w *netWriter) write(ctx context.Context, guess plan.Guess) error {
	u, err := w.ray.read(ctx, guess.Job)
	if err != nil {
		return err
	}
	j, err := ray.DecodeJobWithoutPods(u)
	if err != nil {
		return err
	}
	// The annotation that refuses the net is left to the decision, because the job's owners may override it.
	switch net := ray.SafetyNetOf(j, nil); {
	case !net.IsAvailable():
		return stalef("its safety net is no longer available")
	case net.Covers(guess.Kind):
		return nil
	}
	if err := ray.AddSafetyNet(j, guess.Kind); err != nil {
		return err
	}
	const record = v1alpha1.RaisedBackoffLimitAnnotation
	var p jsonPatch
	p.test("/metadata/resourceVersion", u.GetResourceVersion())
	p.set("/spec/backoffLimit", *j.Spec.BackoffLimit)
	p.annotate(u.GetAnnotations(), map[string]string{record: j.Annotations[record]})
	if _, err := w.ray.patch(ctx, u, p); err != nil {
		return err
	}
	w.log.Info("Made sure that a RayJob runs again if it fails", "job", guess.Job.String(), "guess", string(guess.Kind), "backoffLimit", *j.Spec.BackoffLimit)
	return nil
}

package judge

import (
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// This file objects to preemptions for workloads that outrank their victims, but have no use for a stop.

const (
	// freeAttempts is how often a workload may fail to start before it has to pause between its preemptions.
	freeAttempts = 3
	// clearFailure is how long an error must have lasted for an attempt to count as failed.
	clearFailure = 3 * time.Minute
)

// failedStarts is what the judge remembers about a workload that has never worked.
type failedStarts struct {
	// labels are those of the workload at its last failure. Its owner changes one to ask for a fresh start.
	labels map[string]string
	// at has the ends of its attempts.
	at []time.Time
	// preemptedAfter has those ends, from the third on, after which it has stopped other work.
	preemptedAfter []time.Time
}

// noteFailedStart counts an attempt that capmgr has ended after a clear error.
func (j *Guarantees) noteFailedStart(w *workload, isByCapmgr bool) {
	f := &w.failedStarts
	if !w.workingSince.IsZero() || w.restarts > 0 || !maps.Equal(f.labels, w.GetLabels()) {
		*f = failedStarts{labels: w.GetLabels()}
		return
	}
	hasEnded := isByCapmgr && !slices.ContainsFunc(w.pods, (*pod).runs)
	if hasEnded && j.since(w.stalledSince) >= clearFailure && slices.ContainsFunc(w.stopped, (*pod).hasClearError) {
		f.at = append(f.at, j.now.Now)
	}
}

func (p *pod) hasClearError() bool {
	return slices.ContainsFunc(p.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		reasons := []string{"ErrImagePull", "ImagePullBackOff", "CreateContainerConfigError"}
		return c.State.Waiting != nil && slices.Contains(reasons, c.State.Waiting.Reason)
	})
}

// checkTaker judges a preemption only if nothing else explains it, and a single workload with the right to it has started.
func (j *Guarantees) checkTaker(s *stop) {
	takers := only(s.preemptors, func(w *workload) bool { return len(s.started[w]) > 0 })
	if len(takers) != 1 || j.wasUnlucky(s) || s.isRenewal() || s.hadNodesBoughtForMove() || s.hasMovedToSave() {
		return
	}
	w := takers[0]
	if d, is := w.Object.(*appsv1.Deployment); is && s.before.updateCanGoOn(d) {
		j.violated(OwnQuota, "a rolling update stops work", "%s was stopped for %s, whose update needed no further GPU", s.victim.GetName(), d.Name)
	}
	f := &w.failedStarts
	failures := only(f.at, func(at time.Time) bool { return at.Before(s.after.Now) })
	if len(failures) < freeAttempts || slices.Contains(f.preemptedAfter, failures[len(failures)-1]) {
		return
	}
	last := failures[len(failures)-1]
	if pause := s.after.Now.Sub(last); pause < day<<len(f.preemptedAfter) {
		j.violated(DoesNoHarm, "a broken workload keeps preempting", "%s was stopped for %s, only %s after the last of its %d failed starts",
			s.victim.GetName(), w.GetName(), formatDuration(pause), len(failures))
	}
	f.preemptedAfter = append(f.preemptedAfter, last)
}

// updateCanGoOn reports whether a Deployment is in a rolling update that may stop an old replica first, and has room for all its replicas
// on nodes that stay. It knows only the default strategy, which lets a quarter of the replicas be unavailable.
func (v *view) updateCanGoOn(d *appsv1.Deployment) bool {
	replicas, pods := int(ptr.Deref(d.Spec.Replicas, 1)), only(v.pods, func(p *pod) bool { return p.belongsTo(d.UID) })
	isUpdating := slices.ContainsFunc(pods, func(p *pod) bool { return p.controller != pods[0].controller })
	hasRoom := func(p *pod) bool {
		leavesSpot := p.isLeaving && p.isOnSpotUnasked() // Its successor looks for an on-demand node.
		return p.isBound() && p.isOnSoundNode() && !leavesSpot && (p.machine == nil || !p.machine.IsOutdated)
	}
	return isUpdating && d.Spec.Strategy.RollingUpdate == nil && replicas/4 > 0 && count(pods, hasRoom) >= replicas
}

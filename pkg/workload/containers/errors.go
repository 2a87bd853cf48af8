// Package containers reads what kubelets report about the containers of pods.
package containers

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	// WorksAfter is how long pods must stay ready before they count as having worked. A container without a readiness probe is ready
	// between any two crashes.
	WorksAfter = 5 * time.Minute
	// LongRun is the length of a run whose crash is an event of its own, and not a part of a loop.
	LongRun = time.Hour
	// maxOccasionalRestarts is how often a container that works between its crashes may restart before a short run counts as a loop.
	maxOccasionalRestarts = 3
	// restartSlack is how much longer than expected a container may take to crash again.
	restartSlack = time.Minute
)

// These reasons have a meaning of their own.
const (
	ImagePullBackOff = "ImagePullBackOff"
	CrashLoopBackOff = "CrashLoopBackOff"
	FailedMount      = "FailedMount"
)

// waitingErrors has the errors for which a kubelet lets a container wait. They are defined in its packages images, kuberuntime and
// container. Any other reason, such as ContainerCreating, is no evidence of a failure.
var waitingErrors = map[string]snapshot.ErrorKind{
	ImagePullBackOff:             snapshot.ImageError,
	"ErrImagePull":               snapshot.ImageError,
	"ErrImageNeverPull":          snapshot.ImageError,
	"ImageInspectError":          snapshot.ImageError,
	"InvalidImageName":           snapshot.ImageError,
	"RegistryUnavailable":        snapshot.ImageError,
	"SignatureValidationFailed":  snapshot.ImageError,
	"CreateContainerConfigError": snapshot.SetupError,
	"CreateContainerError":       snapshot.SetupError,
	"PreCreateHookError":         snapshot.SetupError,
	"PreStartHookError":          snapshot.SetupError,
	"PostStartHookError":         snapshot.CrashLoop,
	"RunContainerError":          snapshot.CrashLoop,
	CrashLoopBackOff:             snapshot.CrashLoop,
}

// Error is an error of a pod, together with how current it is. The zero value means that there is none.
type Error struct {
	snapshot.PodError

	// At and Until are zero if the error holds right now. Otherwise, it last occurred at At, and another attempt is under way. That attempt
	// counts as a success if it lasts until Until.
	At    time.Time `json:"at,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

// HoldsAt reports whether there is an error that has not been overcome by the given time.
func (e *Error) HoldsAt(now time.Time) bool {
	return e.Kind != "" && (e.Until.IsZero() || now.Before(e.Until))
}

// ErrorOf returns the error that keeps a pod from working. A slow pull, a container that is not ready yet and a single restart are no errors.
func ErrorOf(p *corev1.Pod, now time.Time) (found Error) {
	note := func(s *corev1.ContainerStatus, mayComplete bool) {
		if e := errorOf(s, mayComplete); e.HoldsAt(now) && (found.Kind == "" || e.At.IsZero() && !found.At.IsZero()) {
			found = e
			found.Pod, found.Container, found.Message = p.Name, s.Name, Clean(e.Message)
		}
	}
	for k := range p.Status.InitContainerStatuses {
		note(&p.Status.InitContainerStatuses[k], true)
	}
	for k := range p.Status.ContainerStatuses {
		note(&p.Status.ContainerStatuses[k], cmp.Or(p.Spec.RestartPolicy, corev1.RestartPolicyAlways) != corev1.RestartPolicyAlways)
	}
	return found
}

// errorOf returns the error of one container. A kubelet restarts a container at once after its first crash, so CrashLoopBackOff means that
// there have been two. In a loop, the container is in turn terminated, waiting and running, and all three must give the same answer.
func errorOf(s *corev1.ContainerStatus, mayComplete bool) (e Error) {
	state, last := s.State, s.LastTerminationState.Terminated
	switch {
	case state.Waiting != nil && state.Waiting.Reason == CrashLoopBackOff && last != nil:
		return crashLoop(last)
	case state.Waiting != nil:
		e.Kind, e.Reason, e.Message = waitingErrors[state.Waiting.Reason], state.Waiting.Reason, state.Waiting.Message
	case state.Terminated != nil:
		hasCompleted := mayComplete && state.Terminated.ExitCode == 0
		if !hasCompleted && s.RestartCount > 0 && lengthOf(state.Terminated) < LongRun {
			return crashLoop(state.Terminated)
		}
	case state.Running != nil && s.RestartCount > 1 && last != nil:
		length := lengthOf(last)
		worksBetween := s.Ready && length >= WorksAfter
		if length >= LongRun || (worksBetween && s.RestartCount <= maxOccasionalRestarts) {
			return e
		}
		probation := Probation(length)
		if s.Ready && !worksBetween {
			probation = min(probation, WorksAfter)
		}
		e = crashLoop(last)
		e.At, e.Until = state.Running.StartedAt.Time, state.Running.StartedAt.Add(probation)
	}
	return e
}

func crashLoop(end *corev1.ContainerStateTerminated) Error {
	return Error{PodError: snapshot.PodError{Kind: snapshot.CrashLoop, Reason: CrashLoopBackOff, Message: describeEnd(end)}}
}

// describeEnd leaves out a message that the container itself has written. It may be the end of the log, which not everybody who sees a
// status may read.
func describeEnd(end *corev1.ContainerStateTerminated) string {
	text := fmt.Sprintf("exit code %d", end.ExitCode)
	switch end.Reason {
	case "OOMKilled":
		return "OOMKilled: it needs more memory"
	case startError:
		return text + ": " + end.Message
	}
	return text
}

// startError is the reason of a container whose command the runtime could not execute.
const startError = "StartError"

// lengthOf returns how long a container ran. One that could not be executed has started at the beginning of Unix time.
func lengthOf(end *corev1.ContainerStateTerminated) time.Duration {
	if end.StartedAt.Unix() <= 0 {
		return 0
	}
	return max(0, end.FinishedAt.Sub(end.StartedAt.Time))
}

// ExitOf returns the error of a pod that has failed for good, or of which one container has. It returns the zero value for a pod that
// somebody has told to stop.
func ExitOf(p *corev1.Pod) snapshot.PodError {
	if p.DeletionTimestamp != nil || p.Spec.RestartPolicy != corev1.RestartPolicyNever && p.Status.Phase != corev1.PodFailed {
		return snapshot.PodError{}
	}
	if p.Status.Reason == "Evicted" { // The pod has used more memory or disk than its node could spare.
		return snapshot.PodError{Pod: p.Name, Kind: snapshot.Exited, Reason: p.Status.Reason, Message: Clean(p.Status.Message)}
	}
	statuses := p.Status.ContainerStatuses
	if p.Status.Phase == corev1.PodFailed { // Until then, an init container that has ended may be a sidecar, which is restarted.
		statuses = slices.Concat(statuses, p.Status.InitContainerStatuses)
	}
	for k := range statuses {
		if end := statuses[k].State.Terminated; end != nil && end.ExitCode != 0 && p.Status.Reason == "" {
			return snapshot.PodError{Pod: p.Name, Container: statuses[k].Name, Kind: snapshot.Exited, Reason: "Error", Message: Clean(describeEnd(end))}
		}
	}
	return snapshot.PodError{}
}

// IsBeingCreated reports whether the kubelet is still mounting the volumes or pulling the first image of a pod.
func IsBeingCreated(p *corev1.Pod) bool {
	statuses := p.Status.InitContainerStatuses
	if len(statuses) == 0 {
		statuses = p.Status.ContainerStatuses
	}
	return len(statuses) > 0 && statuses[0].State.Waiting != nil && waitingErrors[statuses[0].State.Waiting.Reason] == ""
}

// ReadinessChangedAt returns when a pod became ready or ceased to be, or zero if that is unknown.
func ReadinessChangedAt(p *corev1.Pod) time.Time {
	for k := range p.Status.Conditions {
		if c := &p.Status.Conditions[k]; c.Type == corev1.PodReady {
			return c.LastTransitionTime.Time
		}
	}
	return time.Time{}
}

// Probation returns how long the next attempt must last to count as a success, after one that failed after the given time.
func Probation(lasted time.Duration) time.Duration { return 2*lasted + restartSlack }

package containers

import (
	"cmp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	// eventLifetime is how long an event stands for a lasting error. A kubelet retries a mount every two minutes, but after the first 25
	// events about a pod, it sends only one in five minutes.
	eventLifetime = 8 * time.Minute
	// setupGrace is how long a pod may lack its address, volumes or devices. That is normal while the drivers of a new node start.
	setupGrace = 3 * time.Minute
	// attachGrace is longer, because Kubernetes waits six minutes before it takes a volume from a lost node.
	attachGrace = 7 * time.Minute
	// hopelessPulls is how long the pulls of a pod may keep failing before another attempt no longer counts as progress.
	hopelessPulls = 30 * time.Minute
)

const (
	failedAttach = "FailedAttachVolume"
	attached     = "SuccessfulAttachVolume"
	pulling      = "Pulling"
	pulled       = "Pulled"
)

// ProgressReasons returns the reasons of the normal events that show an earlier error to be over.
func ProgressReasons() []string { return []string{pulling, pulled, attached} }

// Warning is one event of the type Warning. The zero value means that there is none.
type Warning struct {
	Reason, Message string
	At              time.Time
}

// WarningOf returns what is kept of an event. The two APIs for events record the latest occurrence in different fields.
func WarningOf(e *corev1.Event) Warning {
	at := cmp.Or(e.LastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
	if e.Series != nil {
		at = e.Series.LastObservedTime.Time
	}
	return Warning{Reason: Clean(e.Reason), Message: Clean(e.Message), At: at.UTC()}
}

// String returns the reason and the message, or "" for the zero value.
func (w Warning) String() string {
	if w.Message == "" {
		return w.Reason
	}
	return w.Reason + ": " + strings.TrimSuffix(w.Message, ".")
}

// CreationFailedAt returns the time of a warning by which a controller says that it cannot create pods, and zero for any other warning.
// Each controller has its own reasons, such as FailedCreate, FailedToCreateWorkerPod, JobCreationFailed or InvalidRayClusterSpec.
func (w Warning) CreationFailedAt() time.Time {
	has := func(word string) bool { return strings.Contains(w.Reason, word) }
	if has("Fail") && (has("Creat") || has("Validation")) || has("Invalid") {
		return w.At
	}
	return time.Time{}
}

// Update replaces a warning if the other one is newer.
func (w *Warning) Update(other Warning) {
	if other.At.After(w.At) {
		*w = other
	}
}

// Events holds what only the events of a pod say. They may be added repeatedly.
type Events struct {
	Newest Warning `json:"newest,omitzero"`
	Setup  Warning `json:"setup,omitzero"`
	Attach Warning `json:"attach,omitzero"`
	// AttachedAt is when the volume in Attach was attached after all.
	AttachedAt time.Time `json:"attachedAt,omitzero"`
	// Progress is the latest event about a pull. The kubelet pulls only when the pod has its address, volumes and devices.
	Progress        Warning   `json:"progress,omitzero"`
	FailedPull      Warning   `json:"failedPull,omitzero"`
	FirstFailedPull time.Time `json:"firstFailedPull,omitzero"`
}

// Add takes one event into account.
func (e *Events) Add(event *corev1.Event) {
	w := WarningOf(event)
	if event.Type == corev1.EventTypeWarning && event.Reason != "FailedScheduling" {
		e.Newest.Update(w)
	}
	switch event.Reason {
	case FailedMount, "FailedMapVolume", "FailedCreatePodSandBox", "NetworkNotReady", "FailedPrepareDynamicResources":
		e.Setup.Update(w)
	case failedAttach:
		e.Attach.Update(w)
	case attached:
		if _, volume, _ := strings.Cut(w.Message, "for volume "); strings.Contains(e.Attach.Message, strings.TrimSpace(volume)) {
			e.AttachedAt = w.At
		}
	case pulling, pulled:
		e.Progress.Update(w)
	case "Failed":
		e.FailedPull.Update(w)
		if e.FirstFailedPull.IsZero() || w.At.Before(e.FirstFailedPull) {
			e.FirstFailedPull = w.At
		}
	}
}

// NewestWarning returns the latest warning, unless the pod has made progress since.
func (e *Events) NewestWarning() Warning {
	if e.Progress.At.After(e.Newest.At) {
		return Warning{}
	}
	return e.Newest
}

// IsPullingAgain reports whether a pull has begun after the last failure. The kubelet keeps the old error in the status of the container
// for the whole of that attempt.
func (e *Events) IsPullingAgain() bool {
	failedAt := e.FailedPull.At
	return !failedAt.IsZero() && e.Progress.At.After(failedAt) && failedAt.Sub(e.FirstFailedPull) < hopelessPulls
}

// SetupError returns why a pod that is being created has no address, volume or device, and the time from which that counts as an error.
// It returns the zero value if the events show no such problem.
func (e *Events) SetupError(bound time.Time) (_ Error, from time.Time) {
	errorOf := func(w Warning) snapshot.PodError {
		return snapshot.PodError{Kind: snapshot.SetupError, Reason: w.Reason, Message: w.Message}
	}
	if w := e.Setup; w.At.After(e.Progress.At) && (lacksObject(w) || w.At.Sub(bound) >= setupGrace) {
		return Error{errorOf(w), w.At, w.At.Add(eventLifetime)}, time.Time{}
	}
	// A volume that is in use elsewhere is reported only once, so that error holds until something shows the opposite.
	if w := e.Attach; w.At.After(e.Progress.At) && w.At.After(e.AttachedAt) {
		return Error{PodError: errorOf(w)}, bound.Add(attachGrace)
	}
	return Error{}, time.Time{}
}

// lacksObject reports whether a volume refers to a Secret, ConfigMap or key that does not exist.
func lacksObject(w Warning) bool {
	return w.Reason == FailedMount && (strings.HasSuffix(w.Message, `" not found`) || strings.Contains(w.Message, "references non-existent"))
}

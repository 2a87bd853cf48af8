package trial

import (
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
)

// Workers says what becomes of the requested workers of a workload that starts without some of them.
type Workers struct {
	Workload  string `json:"workload"`
	Requested int    `json:"requested"`
	AtStart   int    `json:"atStart"`
	// Running is how many it gets in the end, and At is when the last of them starts.
	Running int       `json:"running"`
	At      time.Time `json:"at,omitzero"`
	// Status says why the others are missing.
	Status message.Text `json:"status,omitzero"`
}

// AreMissing reports whether some of the workers do not run.
func (w Workers) AreMissing() bool { return w.Running < w.Requested }

// GetsNoWorkers reports whether a workload is expected to get none of the workers that it requests.
func (t *Trial) GetsNoWorkers() bool {
	return slices.ContainsFunc(t.Workers, func(w Workers) bool { return w.Running == 0 })
}

// Clone returns a copy that does not change as the simulation continues.
func (t *Trial) Clone() *Trial {
	out := *t
	out.Workers, out.Stops, out.Launches = slices.Clone(t.Workers), slices.Clone(t.Stops), slices.Clone(t.Launches)
	return &out
}

func (t *Trial) when(at time.Time) string {
	if at.Equal(t.Time) {
		return "at once"
	}
	return "in about " + Duration(at.Sub(t.Time))
}

func (t *Trial) workersText(w Workers) string {
	text := fmt.Sprintf("%s: %d of %d would run", w.Workload, w.Running, w.Requested)
	if w.Running > 0 {
		text += " " + t.when(w.At)
	}
	if !w.Status.IsZero() && !slices.ContainsFunc(t.Workloads, func(first Workload) bool { return first.Message.Equal(w.Status) }) {
		text += fmt.Sprintf(". %s.", w.Status.Capitalized())
	}
	return text
}

// headFirstText is the first line for a workload that starts with nothing but its head.
func (t *Trial) headFirstText() string {
	if t.GetsNoWorkers() {
		return fmt.Sprintf("Its head would run %s, but none of its workers is expected to start.", t.when(t.Start))
	}
	last, which := slices.MaxFunc(t.Workers, func(a, b Workers) int { return a.At.Compare(b.At) }), "its workers"
	if slices.ContainsFunc(t.Workers, Workers.AreMissing) {
		which = "some of its workers"
	}
	return fmt.Sprintf("Its head would run %s, and %s %s.", t.when(t.Start), which, t.when(last.At))
}

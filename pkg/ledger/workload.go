package ledger

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Workload is the history of one workload. A Deployment that is scaled to zero has finished, and gets another history
// when it runs again.
type Workload struct {
	// Ref is the top owner. Its UID is empty if the owner is only known from the labels of its pods.
	Ref      snapshot.ObjectRef `json:"ref"`
	Queue    string             `json:"queue,omitempty"`
	Priority int32              `json:"priority,omitempty"`
	// User is the value of its user label. Earlier releases ignore the field.
	User string `json:"user,omitempty"`

	// MilliGPUs is the most that it has held at one time, and MilliGPUsPerPod is the request of its largest pod.
	MilliGPUs       int64 `json:"gpus,omitempty"`
	MilliGPUsPerPod int64 `json:"gpusPerPod,omitempty"`
	// GPUModels has the sorted models on which it has run. Earlier releases ignore the field.
	GPUModels []string `json:"gpuModels,omitempty"`

	Submitted time.Time `json:"submitted,omitzero"`
	// Started is when its first pod got a node. It is zero if nodes were bought for it and it has never run.
	Started time.Time `json:"started,omitzero"`
	// Ended is the last time at which it ran. If it has finished without running, it is when the ledger noticed that.
	Ended    time.Time `json:"ended,omitzero"`
	Finished bool      `json:"finished,omitempty"`
	// Outcome is how it has ended, and WasFailing is true if its pods did not work at that time. Earlier releases ignore both fields.
	Outcome    Outcome `json:"outcome,omitempty"`
	WasFailing bool    `json:"wasFailing,omitempty"`

	// Wait is the time without running pods, before its start and between restarts.
	Wait time.Duration `json:"wait,omitempty"`
	// Runtime is the time for which it ran, without the time that it had to repeat.
	Runtime time.Duration `json:"runtime,omitempty"`
	// Restarts counts how often it was stopped by an eviction or by the loss of a node.
	Restarts int `json:"restarts,omitempty"`

	// Usage is everything that it has been charged, on all days.
	Usage Usage `json:"usage,omitzero"`
}

// Account returns the account that the workload is charged to.
func (w *Workload) Account() Account { return Account{w.Queue, w.Ref.Namespace} }

// run records that the workload ran during a span. What was recorded before is not counted again.
func (w *Workload) run(s span) {
	if w.Started.IsZero() {
		w.Submitted = earlier(cmp.Or(w.Submitted, s.from), s.from)
		w.Started, w.Ended, w.Wait = s.from, s.from, s.from.Sub(w.Submitted)
	}
	from := later(s.from, w.Ended)
	if s.to.Before(from) {
		return
	}
	w.Wait += from.Sub(w.Ended)
	w.Runtime += s.to.Sub(from)
	w.Ended = s.to
}

// record is a workload as one day stores it.
type record struct {
	Workload

	// Booked is what the day has booked for the workload. Lost work adds corrections for earlier dates.
	Booked []dated `json:"booked,omitempty"`
	// WorkingSince limits how much work an eviction can destroy. It moves on while the workload is idle.
	WorkingSince time.Time `json:"workingSince,omitzero"`

	// stoppedAt is the Unix time of the last restart, until the workload gets another pod. Pods that it loses in between belong to the
	// same restart.
	stoppedAt int64
}

// dated is the usage of one date, while the workload's queue had the same ancestors.
type dated struct {
	Date      time.Time `json:"date"`
	Ancestors Ancestors `json:"ancestors,omitempty"`
	Usage     Usage     `json:"usage"`
}

func (r *record) add(e entry) {
	r.Booked = slices.Clone(r.Booked) // Copies of the record share the list.
	date := e.Start.Truncate(Day)
	k := slices.IndexFunc(r.Booked, func(d dated) bool { return d.Date.Equal(date) && d.Ancestors == e.Ancestors })
	if k < 0 {
		k, r.Booked = len(r.Booked), append(r.Booked, dated{Date: date, Ancestors: e.Ancestors})
	}
	r.Booked[k].Usage, r.Usage = r.Booked[k].Usage.Add(e.Usage), r.Usage.Add(e.Usage)
}

// describe adds what a share tells about the workload.
func (r *record) describe(s share) {
	var created time.Time
	if s.gang != nil {
		created, r.Priority, r.User = s.gang.Created, s.gang.Priority, cmp.Or(s.gang.User, r.User)
		if s.pod != nil && !s.isEvicted { // The gang counts an eviction before the ledger does, which waits for its effect.
			r.Restarts = max(r.Restarts, s.gang.Restarts)
		}
	} else if s.pod != nil && s.pod.Object != nil {
		created, r.Priority = s.pod.Created, ptr.Deref(s.pod.Object.Spec.Priority, 0)
		r.User = cmp.Or(s.pod.Object.Labels[v1alpha1.UserLabel], r.User)
	}
	if r.Started.IsZero() && !created.IsZero() {
		r.Submitted = wholeSecond(earlier(cmp.Or(r.Submitted, created), created))
	}
	if s.pod != nil {
		if s.pod.Started.Unix() >= r.stoppedAt {
			r.stoppedAt = 0
		}
		if model := s.pod.GPUModel; model != "" && !slices.Contains(r.GPUModels, model) {
			r.GPUModels = slices.Sorted(slices.Values(append([]string{model}, r.GPUModels...))) // Copies of the record share the list.
		}
		r.MilliGPUsPerPod = max(r.MilliGPUsPerPod, s.rate.MilliGPU)
	}
}

// costliest returns a new list with the records that have cost most, in this order.
func costliest(records []*record, limit int) []*record {
	type ranked struct {
		*record

		total Amount
	}
	all := make([]ranked, len(records))
	for k, r := range records {
		all[k] = ranked{r, r.Usage.Total()}
	}
	slices.SortFunc(all, func(a, b ranked) int {
		// The arguments of cmp.Or are all evaluated, and names are slow to compare.
		if order := b.total.Compare(a.total); order != 0 {
			return order
		}
		if a.Ref.UID != b.Ref.UID {
			return strings.Compare(a.Ref.UID, b.Ref.UID)
		}
		return cmp.Or(compareRefs(a.Ref, b.Ref), cmp.Compare(a.Queue, b.Queue), a.Started.Compare(b.Started))
	})
	first := make([]*record, min(limit, len(all)))
	for k := range first {
		first[k] = all[k].record
	}
	return first
}

func compareRefs(a, b snapshot.ObjectRef) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.UID, b.UID))
}

package usage

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Report is the usage during a period. Its JSON is the output of `capmgr usage -o json`, which docs/reference/formats.md describes.
type Report struct {
	// From and To are the part of the requested period that the ledger covers. They are equal if there is none.
	From time.Time       `json:"from"`
	To   time.Time       `json:"to"`
	By   ledger.Grouping `json:"by"`
	// Rows are sorted by the amount that the request asks for, the highest first. Daily rows are sorted by date before that.
	Rows  []Row   `json:"rows"`
	Total Amounts `json:"total"`
	Caveats
	// Queue and Daily are copied from the request.
	Queue string `json:"queue,omitempty"`
	Daily bool   `json:"daily,omitempty"`
}

// Caveats say why the amounts may be incomplete.
type Caveats struct {
	// LedgerBegan is when the ledger began to count.
	LedgerBegan time.Time `json:"ledgerBegan"`
	// Partial is true if the viewer may see only the cost of their own namespaces and queues.
	Partial bool `json:"partial,omitempty"`
	// Damaged names the objects of the ledger that cannot be read.
	Damaged []string `json:"damaged,omitempty"`
	// ExpiredBefore is set if a part of the requested period has expired.
	ExpiredBefore time.Time `json:"expiredBefore,omitzero"`
	// WorkloadsExpiredBefore is set if a report by workload or by user has only the totals for a part of its period.
	WorkloadsExpiredBefore time.Time `json:"workloadsExpiredBefore,omitzero"`
}

// Row is the usage of a queue, a namespace, a user, a GPU model or a workload. An empty name means that the cost has no such owner.
// A department is a queue.
type Row struct {
	Queue     string `json:"queue,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	User      string `json:"user,omitempty"`
	Kind      string `json:"kind,omitempty"`
	Name      string `json:"name,omitempty"`
	Amounts
	// Runs has one entry for most workloads. A Deployment gets another one each time that it is scaled up from zero.
	Runs []Run `json:"runs,omitempty"`
	// Date is the start of the day in a daily report.
	Date time.Time `json:"date,omitzero"`
	// GPUModel is set only in a report by model. It is a name such as "H100", UnknownModel or ledger.NoGPUs.
	GPUModel string `json:"gpuModel,omitempty"`
}

// UnknownModel stands for the GPUs of nodes that do not say which model they have, and for all that earlier releases have recorded.
const UnknownModel = "(unknown)"

// Run is the history of a workload, including the time outside of the period of the report.
type Run struct {
	Submitted time.Time `json:"submitted,omitzero"`
	Started   time.Time `json:"started,omitzero"`
	// Ended is zero if the workload has not finished.
	Ended          time.Time `json:"ended,omitzero"`
	WaitSeconds    int64     `json:"waitSeconds"`
	RuntimeSeconds int64     `json:"runtimeSeconds"`
	Restarts       int       `json:"restarts"`
	// GPUs is the most that it has held at one time, and GPUsPerPod is the request of its largest pod.
	GPUs       float64 `json:"gpus"`
	GPUsPerPod float64 `json:"gpusPerPod"`
	// HeldGPUHours is the time for which its pods have held GPUs, without lost work.
	HeldGPUHours float64 `json:"heldGPUHours"`
}

// Report returns what a viewer may see of the usage during a period. An error means that the request is invalid.
func (r *Reporter) Report(l *ledger.Ledger, in overview.Input, v overview.Viewer, request Request) (*Report, error) {
	q, err := request.query(in.Now)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s := scopeOf(v, in, r.decode(l).monthAccounts)
	q.Includes = s.includes
	if q.Subtree != "" && !s.Queues { // The filter must reveal neither the tree nor the cost of a hidden queue.
		q.Includes = func(a ledger.Account) bool { return s.includes(a) && s.masked(a).Queue == request.Queue }
	}

	out := &Report{By: request.By, Rows: []Row{}, Caveats: caveatsOf(l, v), Queue: request.Queue, Daily: request.Daily}
	out.setPeriod(l, q)
	q.From = latest(q.From, out.ExpiredBefore)
	runs := map[rowKey][]Run{}
	if request.By == ledger.ByWorkload {
		ends := endsOf(slices.Concat(in.Snapshot.Gangs, in.ObservedGangs))
		// The end is left open, because a workload that ran during the period may have finished after it.
		for _, w := range l.Workloads(ledger.Query{From: q.From, Includes: s.includes}) {
			key := rowKey{Account: w.Account(), workload: w.Ref}
			if end := ends[w.Ref]; end != nil && !w.Finished {
				w.Finished, w.Ended = true, cmp.Or(w.Ended, end.At, l.AsOf)
			}
			runs[key] = append(runs[key], runOf(w))
		}
	}
	detail := ledger.ByWorkload
	if request.By == ledger.ByModel {
		detail = ledger.ByModel
	}
	rows := s.group(l.Rows(q, detail), request.By)
	if request.SortBy == SortByWasted {
		slices.SortStableFunc(rows, mostWastedFirst)
	}
	slices.SortStableFunc(rows, func(a, b ledger.Row) int { return a.Date.Compare(b.Date) })
	var total ledger.Usage
	for _, row := range rows {
		total = total.Add(row.Usage)
		withRuns := rowOf(row)
		withRuns.Runs = runs[rowKey{Account: row.Account, workload: row.Workload}]
		out.Rows = append(out.Rows, withRuns)
	}
	out.Total = AmountsOf(total)
	return out, nil
}

func rowOf(r ledger.Row) Row {
	return Row{
		Queue: r.Queue, Namespace: r.Namespace, User: r.User, Kind: r.Workload.Kind, Name: r.Workload.Name,
		Amounts: AmountsOf(r.Usage), Date: r.Date, GPUModel: r.GPUModel,
	}
}

// setPeriod sets the part of a query's period that the ledger covers, and says what has expired.
func (r *Report) setPeriod(l *ledger.Ledger, q ledger.Query) {
	r.From = latest(q.From, l.Since)
	if kept := l.KeptSince(); r.From.Before(kept) {
		r.From, r.ExpiredBefore = kept, kept
	}
	if kept := l.WorkloadsKeptSince(); (r.By == ledger.ByWorkload || r.By == ByUser) && r.From.Before(kept) {
		r.WorkloadsExpiredBefore = kept
	}
	r.To = latest(r.From, earliest(cmp.Or(q.To, l.AsOf), l.AsOf))
}

// PeriodOf returns the time that a row covers.
func (r *Report) PeriodOf(row *Row) (from, to time.Time) {
	if row.Date.IsZero() {
		return r.From, r.To
	}
	return latest(r.From, row.Date), earliest(r.To, row.Date.Add(ledger.Day))
}

// endsOf returns how the top owners of gangs have ended, with nil for an owner that has an unfinished gang. The ledger cannot tell,
// because it keeps the record of a finished workload open for as long as its remaining pods cost money.
func endsOf(gangs []*snapshot.Gang) map[snapshot.ObjectRef]*snapshot.End {
	ends := map[snapshot.ObjectRef]*snapshot.End{}
	for _, g := range gangs {
		owner := ledger.WorkloadOf(g)
		if end, known := ends[owner]; !known || end != nil {
			ends[owner] = g.End
		}
	}
	return ends
}

func mostWastedFirst(a, b ledger.Row) int { return b.Usage.Wasted().Compare(a.Usage.Wasted()) }

func caveatsOf(l *ledger.Ledger, v overview.Viewer) Caveats {
	c := Caveats{LedgerBegan: l.Since, Partial: !v.Nodes}
	for _, d := range l.Damage {
		c.Damaged = append(c.Damaged, d.Object)
	}
	return c
}

// Notes returns the sentences that go with the report, given how much of its total is an estimate.
func (r *Report) Notes(estimated snapshot.Dollars) []string {
	return r.notes(estimated, r.Total)
}

func runOf(w ledger.Workload) Run {
	run := Run{
		Submitted: w.Submitted, Started: w.Started, Restarts: w.Restarts,
		WaitSeconds: int64(w.Wait / time.Second), RuntimeSeconds: int64(w.Runtime / time.Second),
		GPUs: float64(w.MilliGPUs) / 1000, GPUsPerPod: float64(w.MilliGPUsPerPod) / 1000,
		HeldGPUHours: w.Usage.Parts[ledger.Used].Add(w.Usage.Parts[ledger.Idle]).GPUHours(),
	}
	if w.Finished {
		run.Ended = w.Ended
	}
	return run
}

// History adds up the waits, runtimes and restarts of a row's runs. Its Ended is zero unless the last run has finished.
func (r *Row) History() (sum Run) {
	for _, run := range r.Runs {
		sum.Submitted, sum.Started, sum.Ended = cmp.Or(sum.Submitted, run.Submitted), cmp.Or(sum.Started, run.Started), run.Ended
		sum.WaitSeconds += run.WaitSeconds
		sum.RuntimeSeconds += run.RuntimeSeconds
		sum.Restarts += run.Restarts
	}
	return sum
}

func earliest(times ...time.Time) time.Time { return slices.MinFunc(times, time.Time.Compare) }
func latest(times ...time.Time) time.Time   { return slices.MaxFunc(times, time.Time.Compare) }

package replay

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// ledger records what happens to the jobs of a trace. All systems use it, so that they are measured in the same way.
type ledger struct {
	meter

	runs     []*run
	finished int
	// waiting is the number of GPUs that submitted jobs need and do not have.
	waiting     int
	waitingJobs int

	// traceEnd is when the last job is submitted. traceDollars and traceGPUHours only count the time until then.
	traceEnd      time.Time
	traceDollars  float64
	traceGPUHours float64

	// busyUntil is the time of the last known event that may let a job start.
	busyUntil time.Time
	// patience is the longest time for which a node group keeps idle nodes.
	patience time.Duration
	// shortage is the longest time for which a Spot pool stays empty.
	shortage time.Duration

	moves       int
	lostByMoves float64

	pullTime time.Duration
	// pulledAt says when each node that has been given a pod has the image.
	pulledAt map[string]time.Time
}

// run is the history of a job. A time is zero until its event has happened.
type run struct {
	Job
	// index is the position of the job in the trace.
	index int

	// gang is only set in the run with capmgr.
	gang snapshot.GangID

	submitted time.Time
	// readyAt is when all nodes of the job have its image, and its previous attempt has saved its checkpoint.
	readyAt time.Time
	// movedAt is when a move stopped the job. It is reset when the job starts again.
	movedAt time.Time
	// first is when the job started for the first time.
	first time.Time
	// started is when the current attempt started. It is reset when the attempt ends.
	started  time.Time
	finished time.Time

	// saved is how much work earlier attempts have saved in checkpoints.
	saved time.Duration
	// lost is how much work earlier attempts did but failed to save.
	lost time.Duration

	evictions, interruptions int
}

const (
	// stuckAfter is how long the run continues without any job starting or ending before the remaining jobs count as
	// unfinished. It is well above one hour, after which the limits on purchases allow new nodes again.
	stuckAfter = 3 * time.Hour
	// maxInterruptions is how many times a job may be interrupted before the run stops waiting for it. A long job without
	// checkpoints may never finish on Spot instances.
	maxInterruptions = 100
)

// newLedger returns a ledger, and adds an event to e for the submission of each job.
func (r *Replay) newLedger(e *timeline.Events, submit func(*run)) *ledger {
	l := &ledger{meter: meter{at: traceStart}, traceEnd: traceStart, pullTime: r.PullTime, pulledAt: map[string]time.Time{}}
	for k, j := range r.Jobs {
		state := &run{Job: j, index: k, submitted: traceStart.Add(j.Submit)}
		l.runs, l.traceEnd = append(l.runs, state), timeline.Latest(l.traceEnd, state.submitted)
		e.Add(state.submitted, func() error {
			l.advance(state.submitted, l.last)
			l.waiting, l.traceDollars = l.waiting+j.GPUs, l.dollars
			l.waitingJobs++
			submit(state)
			return nil
		})
	}
	l.busyUntil, l.shortage = l.traceEnd, 2*r.SpotShortage // The shortages of two periods can adjoin.
	for _, refusal := range r.Refusals {
		l.busyUntil = timeline.Latest(l.busyUntil, traceStart.Add(refusal.Until))
	}
	for _, g := range r.Groups() {
		for _, reservation := range g.Reservations {
			l.busyUntil = timeline.Latest(l.busyUntil, reservation.Start)
		}
	}
	for _, g := range r.Config.NodeGroups {
		l.patience = max(l.patience, BaselineSettings{}.idleTimeOf(&g, AutoscalerIdleTime))
	}
	return l
}

// isOver reports whether the run should end instead of advancing to its next event. next is zero if there are no more events.
func (l *ledger) isOver(next time.Time) bool {
	return next.IsZero() || next.Sub(l.busyUntil) > stuckAfter+l.patience+l.shortage
}

// pull records that a pod of a job was bound to a node. The first pod on each node makes the kubelet pull the image.
func (l *ledger) pull(r *run, node string, now time.Time) {
	if l.pullTime == 0 {
		return
	}
	l.pulledAt[node] = cmp.Or(l.pulledAt[node], now.Add(l.pullTime))
	r.readyAt = timeline.Latest(r.readyAt, l.pulledAt[node])
}

// countAsBooting corrects the meter, which counts a job as running as soon as all its pods are bound.
func (l *ledger) countAsBooting(r *run, d time.Duration) {
	l.usage.Running -= float64(r.GPUs) * d.Hours()
	l.usage.Booting += float64(r.GPUs) * d.Hours()
}

// start starts a job once its image and its checkpoint are there, and calls finish when it ends, unless it has been stopped in the meantime.
func (l *ledger) start(r *run, now time.Time, e *timeline.Events, finish func() error) {
	r.started, r.first = timeline.Latest(now, r.readyAt), cmp.Or(r.first, now)
	if !r.movedAt.IsZero() {
		l.lostByMoves += float64(r.GPUs) * r.started.Sub(r.movedAt).Hours()
	}
	r.readyAt, r.movedAt = time.Time{}, time.Time{}
	l.countAsBooting(r, r.started.Sub(now))
	end, stops := r.started.Add(r.Duration-r.saved), r.evictions+r.interruptions
	l.waiting -= r.GPUs
	l.waitingJobs--
	if r.interruptions < maxInterruptions {
		l.busyUntil = timeline.Latest(l.busyUntil, end)
	}
	e.Add(end, func() error {
		if r.evictions+r.interruptions != stops {
			return nil
		}
		l.keep(r, r.Duration-r.saved)
		r.finished = end
		l.finished++
		return finish()
	})
}

// stopCause says why a job has lost a pod.
type stopCause int

const (
	preempted stopCause = iota
	moved
	// interrupted leaves the job the notice of a Spot instance to save its work, and killed leaves it no time.
	interrupted
	killed
)

func (j Job) savesWhen(cause stopCause) bool {
	return j.CheckpointTime > 0 && cause != killed && (cause != interrupted || j.CheckpointTime <= spotNotice)
}

func (j Job) hasCheckpoints() bool { return j.CheckpointTime > 0 || j.CheckpointInterval > 0 }

// stop stops a job that has lost a pod. The job keeps its work up to its last checkpoint.
func (l *ledger) stop(r *run, now time.Time, cause stopCause) {
	if r.started.IsZero() {
		return
	}
	l.countAsBooting(r, min(0, now.Sub(r.started))) // The job may have been stopped during a pull.
	ran := max(0, now.Sub(r.started))
	lost := ran
	switch {
	case r.savesWhen(cause):
		lost, r.readyAt = 0, now.Add(r.CheckpointTime)
	case r.CheckpointInterval > 0:
		lost %= r.CheckpointInterval
	}
	l.keep(r, ran-lost)
	r.lost += lost
	l.usage.Running -= float64(r.GPUs) * lost.Hours()
	l.usage.Evicted += float64(r.GPUs) * lost.Hours()
	l.waiting += r.GPUs
	l.waitingJobs++
	if cause == moved {
		l.moves++
		l.lostByMoves += float64(r.GPUs) * lost.Hours()
		r.movedAt = now
	}
	if cause == interrupted || cause == killed {
		r.interruptions++
	} else {
		r.evictions++
	}
}

// keep ends the current attempt of a job and keeps the work that was saved.
func (l *ledger) keep(r *run, work time.Duration) {
	l.traceGPUHours += float64(r.GPUs) * max(0, min(work, l.traceEnd.Sub(r.started))).Hours()
	r.started, r.saved = time.Time{}, r.saved+work
}

package replay

import (
	"slices"
	"sort"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// Each event makes a scheduler look at all waiting jobs, so a backlog would take quadratic time. But a job cannot start while enough equal
// jobs wait in front of it. Such a job is therefore deferred: the scheduler gets it only when it has come near the front.

const (
	// maxWholeBacklog is the number of waiting jobs up to which capmgr gets every job at once. Beyond it, results are approximate, because
	// deferred jobs neither add to the demand of their queue nor fill gaps before a reservation.
	maxWholeBacklog = 500
	// frontJobs is how many jobs that cannot start capmgr gets from a longer backlog. Each line has at least minFrontJobs of them.
	frontJobs, minFrontJobs = 60, 2
)

// wholeBacklog returns the number of waiting jobs above which capmgr's jobs are deferred. If the backlog is going to be far too long
// anyway, that starts early, because the first jobs may stay for the whole run and slow down every decision.
func (r *Replay) wholeBacklog() int {
	cluster := roughCluster{gpus: r.mostGPUs(r.pools())}
	for _, j := range r.Jobs {
		waiting := cluster.start(j)
		if waiting > 2*maxWholeBacklog {
			return frontJobs
		}
	}
	return maxWholeBacklog
}

// lineKey is equal for jobs that wait for the same thing.
type lineKey struct {
	queue string
	gpus  int
	pod   podKind
}

// backlog has the deferred jobs in one line for each key.
type backlog struct {
	// keys lists the lines that are not empty, in a repeatable order.
	keys  []lineKey
	lines map[lineKey][]*run
}

// add puts a job behind all jobs of its line whose turn is not later.
func (b *backlog) add(key lineKey, job *run, turnOf func(*run) time.Duration) {
	if b.lines == nil {
		b.lines = map[lineKey][]*run{}
	}
	line := b.lines[key]
	if len(line) == 0 {
		b.keys = append(b.keys, key)
	}
	at := sort.Search(len(line), func(k int) bool { return turnOf(line[k]) > turnOf(job) })
	b.lines[key] = slices.Insert(line, at, job)
}

// take removes up to the wanted number of jobs from the front of each line.
func (b *backlog) take(wanted func(lineKey) int) (jobs []*run) {
	b.keys = slices.DeleteFunc(b.keys, func(key lineKey) bool {
		line := b.lines[key]
		n := max(0, min(len(line), wanted(key)))
		jobs, b.lines[key] = append(jobs, line[:n]...), line[n:]
		return n == len(line)
	})
	return jobs
}

func (r *Replay) lineOf(j Job) lineKey {
	return lineKey{j.Queue, j.GPUs, podKind{j.podSize(), r.Spot.capacityTypeOf(j), j.GPUModel}}
}

// turnOf follows capmgr's order within a queue.
func (r *capmgrRun) turnOf(job *run) time.Duration {
	const unknownHours, maxHours = 1.0, 24
	if r.Config.Scheduling.QueueOrder == v1alpha1.FIFO {
		return job.Submit
	}
	hours := unknownHours
	if job.Expected > 0 {
		hours = job.Expected.Hours()
	}
	return job.Submit + time.Duration(min(maxHours, hours*float64(job.GPUs))*float64(time.Hour))
}

// submit creates a Job, or defers it.
func (r *capmgrRun) submit(job *run) {
	if len(r.deferred.keys) == 0 && r.waitingJobs <= r.deferAbove {
		r.create(job)
		return
	}
	r.deferred.add(r.lineOf(job.Job), job, r.turnOf)
}

// admitDeferred creates and schedules deferred jobs, until the front of each line consists of jobs that get no nodes.
func (r *capmgrRun) admitDeferred() error {
	for len(r.deferred.keys) > 0 {
		blocked, front := r.blockedJobs(), max(minFrontJobs, frontJobs/len(r.deferred.keys))
		jobs := r.deferred.take(func(key lineKey) int {
			if blocked[key] > front/2 { // Filling up in batches saves decisions.
				return 0
			}
			return front - blocked[key]
		})
		if len(jobs) == 0 {
			break
		}
		for _, job := range jobs {
			r.create(job)
		}
		if err := r.clock.Schedule(); err != nil {
			return err
		}
	}
	return nil
}

// blockedJobs counts the Jobs of each line that neither run nor wait for a boot.
func (r *capmgrRun) blockedJobs() map[lineKey]int {
	blocked := map[lineKey]int{}
	r.created = slices.DeleteFunc(r.created, func(job *run) bool { return !job.finished.IsZero() })
	for _, job := range r.created {
		if job.started.IsZero() {
			blocked[r.lineOf(job.Job)]++
		}
	}
	for _, s := range r.statuses {
		if s.Reason != plan.WaitingForNodes {
			continue
		}
		if job := r.byGang[s.Gang.GangID()]; job != nil {
			blocked[r.lineOf(job.Job)]--
		}
	}
	return blocked
}

func (b *baseline) kindOf(j Job) podKind {
	return podKind{j.podSize(), b.Baselines.Spot.capacityTypeOf(j), j.GPUModel}
}

func (b *baseline) submit(job *run) {
	b.deferred.add(lineKey{gpus: job.GPUs, pod: b.kindOf(job.Job)}, job, func(r *run) time.Duration { return r.Submit })
}

// admitDeferred makes enough jobs of each line pending to fill the largest possible cluster twice: once for the scheduler, and once more
// for the autoscaler. Further jobs would change nothing.
func (b *baseline) admitDeferred() {
	if len(b.deferred.keys) == 0 {
		return
	}
	pending, gpus := map[lineKey]int{}, b.mostGPUs(b.pools)
	for _, p := range b.pending {
		pending[lineKey{gpus: p.GPUs, pod: p.kind}]++
	}
	for _, job := range b.deferred.take(func(key lineKey) int { return 2*(gpus/key.gpus+1) - pending[key] }) {
		at := sort.Search(len(b.pending), func(k int) bool { return b.pending[k].index > job.index })
		b.pending = slices.Insert(b.pending, at, &placement{run: job, kind: b.kindOf(job.Job)})
	}
}

package replay

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/configured"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// These limits keep a replay within about ten minutes.
const (
	maxReplayJobs = 100_000
	// maxEffort is in the unit of the time that one node adds to the decisions for one job, which is about 20 µs. It is not a
	// time, so that all machines accept the same traces.
	maxEffort = 25e6
)

// These efforts were measured with the published traces and with backlogs.
const (
	effortPerJob, effortPerGPU, effortPerWaitingJob = 50, 0.1, 0.5
	// effortPerOffer is for each node group in each of its zones.
	effortPerOffer = 4
	// effortPerLimitedLine is for each queue and size of which jobs wait at their queue's maxGPUs. Every decision has to find out whether
	// other nodes or held room would let them start, and the replay is repeated without the limit.
	effortPerLimitedLine = 55
	// nodesPerJob is the number of further nodes that double the decisions for a job. Beyond maxBoots, they boot in the same seconds.
	nodesPerJob, maxBoots = 8, 100
	// runtimesFactor is the price of declared runtimes, which cause forecasts and make the waiting jobs differ.
	runtimesFactor = 5
)

// checkSize returns an error if a replay would take too much time or memory.
func (r *Replay) checkSize() error {
	if len(r.Jobs) > maxReplayJobs {
		return fmt.Errorf("the trace has %d jobs, but at most %d can be simulated; simulate a shorter time", len(r.Jobs), maxReplayJobs)
	}
	if err := r.checkPods(); err != nil {
		return err
	}
	if n := r.affordableJobs(); n < len(r.Jobs) {
		return fmt.Errorf("so many jobs run or wait at once that all %d would take more than about ten minutes; simulate at most the first %d",
			len(r.Jobs), n)
	}
	return nil
}

// affordableJobs returns how many jobs can be replayed within maxEffort. It estimates the size of the cluster and of the backlog by
// starting the jobs in their order, on as many GPUs as the node groups allow.
func (r *Replay) affordableJobs() int {
	pools := r.pools()
	if len(pools) == 0 {
		return len(r.Jobs)
	}
	cluster, slots := roughCluster{gpus: r.mostGPUs(pools)}, float64(pools[0].slots)
	lines, whole, total := map[lineKey]bool{}, r.wholeBacklog(), 0.0
	limited, offers := r.limitedQueues(), 0
	for _, g := range r.groups() {
		offers += max(1, len(g.Zones))
	}
	for k, j := range r.Jobs {
		lines[r.lineOf(j)] = true
		waiting := min(cluster.start(j), whole+max(frontJobs, minFrontJobs*len(lines)))
		effort := effortPerJob + float64(cluster.used)*(1/slots+effortPerGPU) + float64(waiting)*effortPerWaitingJob
		effort += float64(offers*effortPerOffer + min(limited.start(j, r.queueOf(j)), len(lines))*effortPerLimitedLine)
		if j.Expected > 0 {
			effort *= runtimesFactor
		}
		boots := min(maxBoots, float64(min(j.GPUs, cluster.gpus)-1)/slots)
		total += effort * (1 + boots/nodesPerJob)
		if total > maxEffort {
			return k
		}
	}
	return len(r.Jobs)
}

// limitedQueues estimates the backlog of the queues that have a maxGPUs.
type limitedQueues struct {
	// settings has only the queues and their scaling limits.
	settings *snapshot.Snapshot
	// byName is keyed by the queue that sets the limit.
	byName  map[string]*limitedQueue
	waiting int
}

func (r *Replay) limitedQueues() *limitedQueues {
	s := &snapshot.Snapshot{}
	configured.AddLimits(s, r.Config)
	for _, q := range r.queues() {
		s.Queues = append(s.Queues, &snapshot.Queue{Name: q.Name, Parent: q.Spec.ParentQueue, Scaling: configured.AnnotatedLimits(q.Annotations, nil)})
	}
	slices.SortFunc(s.Queues, func(a, b *snapshot.Queue) int { return cmp.Compare(a.Name, b.Name) })
	return &limitedQueues{settings: s, byName: map[string]*limitedQueue{}}
}

type limitedQueue struct {
	roughCluster
	waiting int
}

// start starts a job within the nearest limit of its queue, and returns how many jobs have been waiting in all such queues.
func (all *limitedQueues) start(j Job, queue string) (waiting int) {
	for l := range limits.SettingsOf(all.settings, all.settings.Path(queue)) {
		if l.MaxGPUs == nil {
			continue
		}
		q := all.byName[l.Queue]
		if q == nil {
			q = &limitedQueue{roughCluster: roughCluster{gpus: int(*l.MaxGPUs)}}
			all.byName[l.Queue] = q
		}
		all.waiting -= q.waiting
		q.waiting = q.start(j)
		all.waiting += q.waiting
		break
	}
	return all.waiting
}

// roughCluster is a number of GPUs on which jobs start strictly in their order.
type roughCluster struct {
	gpus, used int
	now        time.Duration
	// running is sorted by the end.
	running []roughJob
	// starts has the start of each job.
	starts []time.Duration
}

type roughJob struct {
	end  time.Duration
	gpus int
}

// start starts a job as early as possible, and returns how many jobs were waiting when it was submitted.
func (c *roughCluster) start(j Job) (waiting int) {
	gpus := min(j.GPUs, c.gpus)
	c.now = max(c.now, j.Submit)
	for len(c.running) > 0 && (c.running[0].end <= c.now || c.used+gpus > c.gpus) {
		c.now, c.used, c.running = max(c.now, c.running[0].end), c.used-c.running[0].gpus, c.running[1:]
	}
	end := c.now + j.Duration
	at := sort.Search(len(c.running), func(k int) bool { return c.running[k].end > end })
	c.running, c.used, c.starts = slices.Insert(c.running, at, roughJob{end, gpus}), c.used+gpus, append(c.starts, c.now)
	started, _ := slices.BinarySearch(c.starts, j.Submit+1)
	return len(c.starts) - started
}

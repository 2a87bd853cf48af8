package overview

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Sample is what a queue and its descendants used at a time.
type Sample struct {
	Time   time.Time        `json:"time"`
	Used   int64            `json:"usedMilliGPU"`
	Hourly snapshot.Dollars `json:"hourlyMicroDollars"`
}

// These constants bound the size of a History.
const (
	maxHistory     = 1000
	sampleInterval = 5 * time.Minute
	samplePeriod   = 24 * time.Hour
)

// retryWindow is how soon an equal change has to be planned again to count as a retry, and not as a new action.
const retryWindow = time.Minute

// History remembers what a single cycle cannot tell: what capmgr has done, how long problems have lasted, and what queues have
// used during the last day. It is initialized from the objects in the cluster, so a restart of the manager only loses the
// history of workloads and nodes that no longer exist.
type History struct {
	// started is the time of the first cycle.
	started time.Time
	// records has the oldest record first.
	records []record
	// changes has the step that was last planned for each subject within the retryWindow.
	changes map[string]record
	// consolidations has the nodes that were emptied to save money and have not been terminated yet.
	consolidations consolidations
	buyers         buyers
	// seen has the time at which each current problem began, by its ID and its ageKey. It is nil before the first cycle.
	seen map[string]time.Time
	// healthySince is zero while a problem needs attention.
	healthySince time.Time
	// samples has the samples of each queue, the oldest first. sampled is the time of the latest one.
	samples map[string][]Sample
	sampled time.Time
}

// Add records one scheduling cycle.
func (h *History) Add(in Input) {
	now := in.Snapshot.Now
	if h.started.IsZero() {
		h.started, h.changes, h.consolidations = now, map[string]record{}, consolidations{}
		h.restore(in)
	}
	maps.DeleteFunc(h.changes, func(_ string, r record) bool { return now.Sub(r.time) > retryWindow })
	h.consolidations.forgetUsedNodes(in.Snapshot)
	h.buyers = h.buyers.after(in.Snapshot)
	for _, step := range in.Plan.Steps {
		if r := recordOf(in.Snapshot, h.consolidations.follow(in.Snapshot, step)); !r.text.IsZero() {
			r.time, r.node.buyer = now, h.buyers[r.node.instance]
			h.add(r)
		}
	}
	h.observeProblems(in)
	if now.Sub(h.sampled) >= sampleInterval {
		h.sample(in)
	}
}

// Clone returns a copy of the history that later cycles do not change. The copy can share the slices, because cycles only append to them.
func (h *History) Clone() *History {
	out := *h
	out.samples, out.changes, out.consolidations = maps.Clone(h.samples), maps.Clone(h.changes), maps.Clone(h.consolidations)
	return &out
}

// isRetry reports whether a step has been recorded before, and is only planned again because it has not finished.
func (h *History) isRetry(r record) bool {
	if r.subject != "" {
		return h.changes[r.subject].key == r.key
	}
	const again = 100 // Only this many recent records are searched for a duplicate.
	return slices.ContainsFunc(h.records[max(0, len(h.records)-again):], func(a record) bool { return a.key == r.key })
}

func (h *History) add(r record) {
	isRetry := h.isRetry(r)
	if r.subject != "" {
		h.changes[r.subject] = r
	}
	if isRetry {
		return
	}
	h.records = append(h.records, r)
	if len(h.records) > 2*maxHistory {
		h.records = slices.Clone(h.records[maxHistory:])
	}
}

// observeProblems records when each problem began.
func (h *History) observeProblems(in Input) {
	seen := map[string]time.Time{}
	healthy := true
	for _, p := range findProblems(in).sorted() {
		seen[p.ID] = p.Since
		if p.ageKey != "" {
			seen[p.ageKey] = p.Since
		}
		healthy = healthy && p.Class == ResolvesItself
	}
	h.seen = seen
	switch {
	case !healthy:
		h.healthySince = time.Time{}
	case h.healthySince.IsZero():
		h.healthySince = in.Snapshot.Now
	}
}

// firstSeen returns when a problem was first observed, which is now for a new one.
func (h *History) firstSeen(id string, now time.Time) time.Time { return cmp.Or(h.seen[id], now) }

// latest returns up to n of the most recent records, newest first.
func (h *History) latest(n int) []record {
	out := slices.Clone(h.records[max(0, len(h.records)-n):])
	slices.Reverse(out)
	return out
}

// Activity returns the actions that the manager remembers, newest first.
func Activity(in Input, v Viewer) []Event {
	return v.of(in).events(in.History.latest(maxHistory), maxHistory)
}

func (h *History) terminatedWithinHour(now time.Time) (nodes int) {
	for _, a := range h.records {
		if now.Sub(a.time) <= time.Hour {
			nodes += a.terminated
		}
	}
	return nodes
}

// restoreLaunches records when the nodes of a group were launched. Launches in the same minute share a record.
func (h *History) restoreLaunches(g *snapshot.NodeGroup) {
	launched := map[time.Time]int{}
	for _, i := range g.Instances {
		if !i.Launched.IsZero() {
			launched[i.Launched.Truncate(time.Minute)]++
		}
	}
	for at, nodes := range launched {
		h.records = append(h.records, record{
			time:   at,
			key:    "launched/" + g.Name + at.String(),
			hourly: g.Price * snapshot.Dollars(nodes),
			text:   message.Format("Launched %d x %s", nodes, g.Name),
		})
	}
}

// restore reconstructs the history from the cluster. It adds the launches of nodes that still exist, the starts of workloads
// that are still running, and what these workloads have used in each queue.
func (h *History) restore(in Input) {
	for _, g := range in.Snapshot.Gangs {
		started, gpus := time.Time{}, int64(0)
		for _, p := range g.Members {
			if p.Node == "" || p.Started.IsZero() {
				continue
			}
			gpus += p.Request.MilliGPU
			if started.IsZero() || p.Started.Before(started) {
				started = p.Started
			}
		}
		if gpus > 0 {
			h.records = append(h.records, record{
				time:  started,
				key:   "start/" + string(g.ID),
				about: []message.Object{g.Ref().Object()},
				text:  message.Format("Started %s on %s", workload(g.Ref()), snapshot.FormatGPUs(gpus)),
			})
		}
	}
	for _, g := range in.Snapshot.NodeGroups {
		h.restoreLaunches(g)
	}
	slices.SortFunc(h.records, func(a, b record) int { return cmp.Or(a.time.Compare(b.time), cmp.Compare(a.key, b.key)) })
	h.records = slices.Clone(h.records[max(0, len(h.records)-maxHistory):])
	var times []time.Time
	for at := in.Snapshot.Now.Add(-samplePeriod); at.Before(in.Snapshot.Now); at = at.Add(sampleInterval) {
		times = append(times, at)
	}
	h.addSamples(in.Snapshot, times)
}

// sample records what queues use now.
func (h *History) sample(in Input) {
	h.sampled = in.Snapshot.Now
	h.addSamples(in.Snapshot, []time.Time{h.sampled})
	for queue, samples := range h.samples {
		k := slices.IndexFunc(samples, func(s Sample) bool { return h.sampled.Sub(s.Time) <= samplePeriod })
		if k < 0 {
			delete(h.samples, queue)
			continue
		}
		h.samples[queue] = samples[k:]
	}
}

// addSamples adds a sample for each queue at each of the given times, which must be in ascending order. A sample counts the
// pods that are running now and had already started at that time.
func (h *History) addSamples(s *snapshot.Snapshot, times []time.Time) {
	type running struct {
		*snapshot.Pod
		queue string
	}
	var pods []running
	for _, g := range s.Gangs {
		for _, p := range g.Members {
			if p.Node != "" && p.Request.MilliGPU > 0 {
				pods = append(pods, running{p, g.Queue})
			}
		}
	}
	slices.SortFunc(pods, func(a, b running) int { return a.Started.Compare(b.Started) })
	if h.samples == nil {
		h.samples = map[string][]Sample{}
	}
	use, tariff := map[string]Sample{}, billing.NewTariff(s)
	for _, at := range times {
		for len(pods) > 0 && !pods[0].Started.After(at) {
			hourly := tariff.HourlyCharge(pods[0].Pod)
			for q := range s.Ancestry(pods[0].queue) {
				total := use[q.Name]
				total.Used += pods[0].Request.MilliGPU
				total.Hourly += hourly
				use[q.Name] = total
			}
			pods = pods[1:]
		}
		for _, q := range s.Queues {
			h.samples[q.Name] = append(h.samples[q.Name], Sample{at, use[q.Name].Used, use[q.Name].Hourly})
		}
	}
}

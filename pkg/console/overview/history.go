package overview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Act is something that capmgr did.
type Act struct {
	Time   time.Time        `json:"time"`
	Text   Text             `json:"text"`
	Hourly snapshot.Dollars `json:"hourlyMicroDollars,omitempty"` // by which the cost changed

	key        string // equal for a step that is planned again, because it was not finished
	terminated int    // nodes
}

// Sample is what a queue and its descendants used at a time.
type Sample struct {
	Time   time.Time        `json:"time"`
	Used   int64            `json:"usedMilliGPU"`
	Hourly snapshot.Dollars `json:"hourlyMicroDollars"`
}

// The size of a History is bounded.
const (
	maxHistory     = 1000            // acts
	sampleInterval = 5 * time.Minute // of queues
	samplePeriod   = 24 * time.Hour  // that samples are kept
)

// History is what a single cycle does not tell: what capmgr did, since when problems last, and what queues used over
// the last day. It starts with what the objects of the cluster tell, so that a restart of the manager loses only what
// has ended.
type History struct {
	started      time.Time            // of the first cycle
	acts         []Act                // the oldest first
	seen         map[string]time.Time // when problems were first seen, by ID
	healthySince time.Time            // zero: a user has to act
	samples      map[string][]Sample  // by queue, the oldest first
	sampled      time.Time
}

// Add adds a cycle.
func (h *History) Add(in Input) {
	now := in.Snapshot.Now
	if h.started.IsZero() {
		h.started = now
		h.restore(in)
	}
	for _, step := range in.Plan.Steps {
		if act := actOf(in.Snapshot, step); act.Text != nil {
			act.Time = now
			h.addAct(act)
		}
	}
	h.observeProblems(in)
	if now.Sub(h.sampled) >= sampleInterval {
		h.sample(in)
	}
}

// Clone returns a history that later cycles do not change. They only append to its lists.
func (h *History) Clone() *History {
	out := *h
	out.samples = maps.Clone(h.samples)
	return &out
}

func (h *History) addAct(act Act) {
	const again = 100 // acts among which a repeated one is looked for
	recent := h.acts[max(0, len(h.acts)-again):]
	if slices.ContainsFunc(recent, func(a Act) bool { return a.key == act.key }) {
		return
	}
	h.acts = append(h.acts, act)
	if len(h.acts) > 2*maxHistory {
		h.acts = slices.Clone(h.acts[maxHistory:])
	}
}

// observeProblems keeps since when problems last.
func (h *History) observeProblems(in Input) {
	seen := map[string]time.Time{}
	healthy := true
	for _, p := range findProblems(in).sorted() {
		seen[p.ID] = h.firstSeen(p.ID, in.Snapshot.Now)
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

// firstSeen returns since when there is a problem, by what was observed.
func (h *History) firstSeen(id string, now time.Time) time.Time {
	if at, ok := h.seen[id]; ok {
		return at
	}
	return now
}

// latest returns the last acts, the latest first.
func (h *History) latest(n int) []Act {
	out := slices.Clone(h.acts[max(0, len(h.acts)-n):])
	slices.Reverse(out)
	return out
}

// Activity returns what capmgr did, the latest first, as far as the manager remembers it.
func Activity(in Input, v Viewer) []Act {
	return v.of(in).acts(in.History.latest(maxHistory), maxHistory)
}

func (h *History) terminatedWithinHour(now time.Time) (nodes int) {
	for _, a := range h.acts {
		if now.Sub(a.Time) <= time.Hour {
			nodes += a.terminated
		}
	}
	return nodes
}

// actOf describes a step for people. Steps that only keep books have no text.
func actOf(s *snapshot.Snapshot, step plan.Step) Act {
	switch step := step.(type) {
	case plan.CreateCapacityRequest:
		nodes, _, _ := strings.Cut(step.Nodes(), " (") // without the price
		return Act{
			key:    "launch/" + step.Request,
			Hourly: step.HourlyCost,
			Text:   Text{plain("Requested " + nodes + " for "), workload(step.Gang)},
		}
	case plan.UpdateCapacityRequest:
		if step.State != plan.RequestFailed {
			return Act{}
		}
		return Act{
			key:  "failed/" + step.Request,
			Text: Text{plain("A purchase failed"), private(step.Namespace, " ("+step.Request+"): "+step.Message)},
		}
	case plan.Bind:
		return bindAct(s, step)
	case plan.Evict:
		text := Text{plain("Evicted "), workload(step.Gang)}
		if !step.Whole {
			text = Text{plain("Evicted " + plan.Count(len(step.Pods), "pod") + " of "), workload(step.Gang)}
		}
		if step.Beneficiary.UID != "" {
			return Act{
				key:  "evict/" + string(step.Gang.GangID()) + step.Pods[0].UID,
				Text: append(text, plain(" for "), workload(step.Beneficiary)),
			}
		}
		return Act{
			key:  "evict/" + string(step.Gang.GangID()) + step.Pods[0].UID,
			Text: append(text, private(step.Gang.Namespace, ": "+step.Reason)),
		}
	case plan.Suspend:
		if step.Beneficiary.UID != "" { // its pods are evicted as well
			return Act{}
		}
		return Act{
			key:  "suspend/" + step.Object.UID,
			Text: Text{plain("Suspended "), workload(step.Object), private(step.Object.Namespace, ": "+step.Reason)},
		}
	case plan.Resume:
		return Act{
			key:  "resume/" + step.Object.UID + s.Now.Truncate(time.Minute).String(),
			Text: Text{plain("Resumed "), workload(step.Object)},
		}
	case plan.ResizeWorkerGroup:
		if step.From == step.To {
			return Act{}
		}
		return Act{
			key: fmt.Sprintf("resize/%s/%s/%d/%d", step.Cluster.UID, step.Name, step.From, step.To),
			Text: Text{
				plain("Scaled "), workload(step.Cluster),
				plain(fmt.Sprintf(" from %d to %s", step.From, plan.Count(step.To, "worker"))),
			},
		}
	case plan.TerminateNode:
		act := Act{
			key:        "terminate/" + step.Instance,
			terminated: 1,
			Text: Text{
				plain("Terminated "), nodeName(cmp.Or(step.Node, step.Instance)), plain(": " + step.Reason),
			},
		}
		if g := s.NodeGroup(step.Group); g != nil {
			act.Hourly = -g.Price
		}
		return act
	}
	return Act{}
}

func bindAct(s *snapshot.Snapshot, step plan.Bind) Act {
	gpus, g := int64(0), s.Gang(step.Gang.GangID())
	act := Act{key: "bind/" + step.Assignments[0].UID, Text: Text{plain("Started "), workload(step.Gang)}}
	if g == nil {
		return act
	}
	running := false
	for _, p := range g.Members {
		running = running || p.Node != ""
		if slices.ContainsFunc(step.Assignments, func(a plan.Assignment) bool { return a.UID == p.UID }) {
			gpus += p.Request.MilliGPU
		}
	}
	if running {
		act.Text = Text{plain("Added " + plan.Count(len(step.Assignments), "pod") + " to "), workload(step.Gang)}
	}
	if gpus > 0 {
		act.Text = append(act.Text, plain(" on "+snapshot.FormatGPUs(gpus)))
	}
	return act
}

// restoreLaunches adds the launches of the nodes of a group. Those of one minute are one act.
func (h *History) restoreLaunches(g *snapshot.NodeGroup) {
	launched := map[time.Time]int{}
	for _, i := range g.Instances {
		if !i.Launched.IsZero() {
			launched[i.Launched.Truncate(time.Minute)]++
		}
	}
	for at, nodes := range launched {
		h.acts = append(h.acts, Act{
			Time:   at,
			key:    "launched/" + g.Name + at.String(),
			Hourly: g.Price * snapshot.Dollars(nodes),
			Text:   Text{plain(fmt.Sprintf("Launched %d x %s", nodes, g.Name))},
		})
	}
}

// restore adds the launches of nodes that still exist, the starts of workloads that still run, and what queues used
// since then.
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
			h.acts = append(h.acts, Act{
				Time: started,
				key:  "start/" + string(g.ID),
				Text: Text{plain("Started "), workload(g.Ref()), plain(" on " + snapshot.FormatGPUs(gpus))},
			})
		}
	}
	for _, g := range in.Snapshot.NodeGroups {
		h.restoreLaunches(g)
	}
	slices.SortFunc(h.acts, func(a, b Act) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.key, b.key)) })
	h.acts = slices.Clone(h.acts[max(0, len(h.acts)-maxHistory):])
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

// addSamples records what the pods that run now used at some times, the earliest first.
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
	use := map[string]Sample{}
	for _, at := range times {
		for len(pods) > 0 && !pods[0].Started.After(at) {
			for q := range withAncestors(s, pods[0].queue) {
				total := use[q.Name]
				total.Used += pods[0].Request.MilliGPU
				total.Hourly += priceOfPod(s, pods[0].Pod)
				use[q.Name] = total
			}
			pods = pods[1:]
		}
		for _, q := range s.Queues {
			h.samples[q.Name] = append(h.samples[q.Name], Sample{at, use[q.Name].Used, use[q.Name].Hourly})
		}
	}
}

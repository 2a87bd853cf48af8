package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Workload is a workload in one line.
type Workload struct {
	Name   message.Spans `json:"name"`
	Queue  string        `json:"queue"`
	Reason plan.Reason   `json:"reason"`
	GPUs   int64         `json:"milliGPU"` // that it uses, or needs to start
	Since  time.Time     `json:"since"`    // since when it runs or waits

	// when it ends at the latest, or is expected to start; zero: unknown
	Expected time.Time `json:"expected,omitzero"`

	Hourly  snapshot.Dollars `json:"hourlyMicroDollars,omitempty"`
	Running bool             `json:"running"`
	Runtime time.Duration    `json:"runtimeNanoseconds,omitempty"` // at most, by its spec; 0: unknown
}

// Group is a group of pods of a workload.
type Group struct {
	Name    string `json:"name"`
	Running int    `json:"running"`
	Minimum int    `json:"minimum"`
	Desired int    `json:"desired"`
}

// WorkloadDetails answers why a workload waits, when it runs, and what it costs.
type WorkloadDetails struct {
	Workload

	Object  snapshot.ObjectRef `json:"object"`
	Why     message.Spans      `json:"why"`
	When    message.Spans      `json:"when"`
	Help    message.Spans      `json:"help,omitempty"`
	Groups  []Group            `json:"groups"`
	Cost    snapshot.Dollars   `json:"costMicroDollars,omitempty"` // of the pods that run now, since they started
	History []Event            `json:"history"`                    // the oldest first
	Queued  []Workload         `json:"queued"`                     // in the same queue: who runs, then who waits

	OpensQueue bool `json:"-"` // the viewer may open the page of its queue

	// nodes and node groups for the pods that wait; nil: there are none
	Considered *plan.Details `json:"considered,omitempty"`
}

// WorkloadOf returns the details of a workload; nil if it does not exist, or if the viewer may not see it.
func WorkloadOf(in Input, viewer Viewer, namespace, kind, name string) *WorkloadDetails {
	k := gangIndex(in.Snapshot, namespace, kind, name)
	if k < 0 || !viewer.sees(in.Snapshot.Gangs[k]) {
		return nil
	}
	g, status, v := in.Snapshot.Gangs[k], in.Plan.Statuses[k], viewer.of(in)
	w := &WorkloadDetails{Workload: workloadOf(in, v, g, status), Object: g.Ref(), Groups: groupsOf(g)}
	w.Why, w.Help = v.renderPast(statusText(status, status.Message)), v.renderPast(statusText(status, status.Advice))
	w.When = v.renderPast(in.whenOf(status, w.Workload))
	w.Considered = v.reader.Details(status.Details)
	w.OpensQueue = v.opensQueue(g.Queue) && in.Snapshot.Queue(g.Queue) != nil
	for _, p := range g.Members {
		if p.Node != "" && !p.Started.IsZero() {
			w.Cost += costOf(in.Snapshot.PodCost(p), in.Snapshot.Now.Sub(p.Started))
		}
	}
	w.History = historyOf(in, v, g)
	w.Queued = workloadsOf(in, v, func(other *snapshot.Gang) bool {
		return other.Queue == g.Queue && (w.OpensQueue || v.sees(other))
	})
	return w
}

// gangIndex returns the index of the first gang of a workload, -1 if there is none.
func gangIndex(s *snapshot.Snapshot, namespace, kind, name string) int {
	is := func(o snapshot.ObjectRef) bool { return o.Name == name && strings.EqualFold(o.Kind, kind) }
	return slices.IndexFunc(s.Gangs, func(g *snapshot.Gang) bool {
		return g.Namespace == namespace && (is(g.Ref()) || is(g.RootOwner) || is(g.Ray.Cluster))
	})
}

// whenOf says when a workload starts, as far as that is known.
func (in Input) whenOf(status *plan.Status, w Workload) message.Text {
	now, next := in.Snapshot.Now, statusText(status, status.NextAction)
	switch {
	case status.Reason == plan.Finished:
		return message.Sentences(message.Plain("It does not run again"), next)
	case w.Running && !w.Expected.IsZero():
		return message.Format("It runs, and ends at %s at the latest", Clock(w.Expected, now))
	case w.Running:
		return message.Format("It has run since %s", Clock(w.Since, now))
	case !status.ETA.IsZero():
		return message.Sentences(message.Format("About %s", Clock(status.ETA, now)), next)
	case !next.IsZero():
		return next
	}
	return message.Plain("Not before something changes")
}

func groupsOf(g *snapshot.Gang) (out []Group) {
	for _, group := range g.Groups {
		row := Group{Name: group.Name, Minimum: group.Min, Desired: group.Desired}
		for _, p := range g.Members {
			if p.Group == group.Name && p.Node != "" && !p.Terminating {
				row.Running++
			}
		}
		out = append(out, row)
	}
	return out
}

// historyOf returns what happened to a gang.
func historyOf(in Input, v view, g *snapshot.Gang) []Event {
	out := []Event{{Time: g.Created, Text: v.render(message.Plain("Created"))}}
	for _, r := range in.History.records {
		if slices.Contains(r.about, g.Ref().Object()) && !r.time.Before(g.Created) {
			out = append(out, v.event(r))
		}
	}
	return out
}

// workloadsOf returns the workloads for which include is true: first those that run, the largest first, then those that
// wait, the longest waiting first.
func workloadsOf(in Input, v view, include func(*snapshot.Gang) bool) (out []Workload) {
	for k, g := range in.Snapshot.Gangs {
		status := in.Plan.Statuses[k]
		isGone := g.End != nil && !slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node != "" })
		if status.Reason == plan.Suspended || isGone || !include(g) {
			continue
		}
		w := workloadOf(in, v, g, status)
		if !v.Nodes && !v.sees(g) {
			w.Hourly = 0
		}
		out = append(out, w)
	}
	slices.SortStableFunc(out, func(a, b Workload) int {
		switch {
		case a.Running != b.Running && a.Running:
			return -1
		case a.Running != b.Running:
			return 1
		case a.Running:
			return cmp.Or(cmp.Compare(b.GPUs, a.GPUs), a.Since.Compare(b.Since))
		}
		return a.Since.Compare(b.Since)
	})
	return out
}

func workloadOf(in Input, v view, g *snapshot.Gang, status *plan.Status) Workload {
	w := Workload{
		Name:     v.render(workload(g.Ref())),
		Queue:    g.Queue,
		Reason:   status.Reason,
		Since:    g.WaitingSince(),
		Expected: status.ETA,
		Runtime:  g.ExpectedRuntime,
	}
	started := time.Time{}
	for _, p := range g.Members {
		if p.Node == "" || status.Reason == plan.WaitingForVolumes { // its capacity is held
			continue
		}
		w.Running = true
		w.GPUs += p.Request.MilliGPU
		w.Hourly += in.Snapshot.PodCost(p)
		if !p.Started.IsZero() && (started.IsZero() || p.Started.Before(started)) {
			started = p.Started
		}
	}
	switch {
	case g.End != nil:
		w.Since = cmp.Or(g.End.At, started, w.Since)
	case w.Running:
		w.Since, w.Expected = started, g.ExpectedEnd
	case status.Reason == plan.Running: // its pods are being bound
		w.Running, w.Since, w.GPUs = true, in.Snapshot.Now, waiter{g, status}.gpus()
	default:
		w.GPUs = waiter{g, status}.gpus()
	}
	return w
}

// QueueDetails is a queue with its workloads, and what it used over the last day.
type QueueDetails struct {
	Queue

	Budget snapshot.Dollars `json:"budgetMicroDollars,omitempty"` // per hour, of purchased nodes; 0: unlimited

	// siblings that lend to it, or borrow from it, the largest amount first
	Lending []Queue `json:"lending,omitempty"`

	MoneyHidden bool `json:"moneyHidden,omitempty"`

	Path      []string         `json:"path"` // its ancestors, the highest first
	Headline  string           `json:"headline"`
	Workloads []Workload       `json:"workloads"` // of the queue and its descendants
	Hourly    snapshot.Dollars `json:"hourlyMicroDollars"`
	Samples   []Sample         `json:"samples"`
	Since     time.Time        `json:"since"` // before, samples have only what still runs
	Activity  []Event          `json:"activity"`
}

// QueueOf returns the details of a queue; nil if it does not exist, or if the viewer may not see it.
func QueueOf(in Input, viewer Viewer, name string) *QueueDetails {
	v := viewer.of(in)
	waiting := map[string]int{}
	for k, g := range in.Snapshot.Gangs {
		if waits(in.Plan.Statuses[k]) {
			waiting[g.Queue]++
		}
	}
	queues := v.queues(queuesOf(in, waiting))
	k := slices.IndexFunc(queues, func(q Queue) bool { return q.Name == name })
	if k < 0 {
		return nil
	}
	below := map[string]bool{}
	for _, q := range in.Snapshot.Queues {
		for a := range in.Snapshot.Ancestry(q.Name) {
			below[q.Name] = below[q.Name] || a.Name == name
		}
	}
	out := &QueueDetails{Queue: queues[k], Samples: in.History.samples[name], Since: in.History.started}
	out.Workloads = workloadsOf(in, v, func(g *snapshot.Gang) bool { return below[g.Queue] })
	for q := range in.Snapshot.Ancestry(queues[k].Parent) {
		out.Path = append(out.Path, q.Name)
	}
	slices.Reverse(out.Path)
	for _, g := range in.Snapshot.Gangs {
		if below[g.Queue] {
			out.Hourly += in.Snapshot.GangCost(g.ID)
		}
	}
	if limits := in.Snapshot.PurchaseLimits[name]; limits.MaxHourlyCost != nil {
		out.Budget = *limits.MaxHourlyCost
	}
	if l := in.Snapshot.Queue(name).Scaling; l != nil && l.MaxHourlyCost != nil {
		out.Budget = min(*l.MaxHourlyCost, cmp.Or(out.Budget, *l.MaxHourlyCost))
	}
	out.Headline = out.sentence()
	if v.Queues {
		out.Lending = lendingWith(&out.Queue, queues)
	}
	if !v.Nodes && !v.ownQueues[name] {
		out.hideMoney()
	}
	inQueue := map[message.Object]bool{}
	for _, w := range out.Workloads {
		inQueue[w.Name[0].Object] = true
	}
	for _, r := range in.History.latest(maxHistory) {
		if len(out.Activity) < maxEvents && slices.ContainsFunc(r.about, func(o message.Object) bool { return inQueue[o] }) {
			out.Activity = append(out.Activity, v.event(r))
		}
	}
	return out
}

func (q *QueueDetails) hideMoney() {
	q.MoneyHidden, q.Budget, q.Hourly, q.Samples = true, 0, 0, slices.Clone(q.Samples)
	for k := range q.Samples {
		q.Samples[k].Hourly = 0
	}
}

// sentence says how much the queue uses, and who waits.
func (q *Queue) sentence() string {
	text := "It uses " + snapshot.FormatGPUs(q.Used)
	switch {
	case q.Limit != snapshot.Unlimited && q.Used >= q.Limit && q.Used > 0:
		text = "It uses all " + snapshot.FormatGPUs(q.Limit) + " of its limit"
	case q.Quota > 0:
		text += fmt.Sprintf(", with a quota of %s", snapshot.FormatMilli(q.Quota))
	}
	if borrowed := q.Borrowed(); borrowed > 0 {
		text += ", " + snapshot.FormatMilli(borrowed) + " of them borrowed"
	}
	if q.Waiting > 0 {
		return text + "; " + plan.Count(q.Waiting, "workload") + " " + verb(q.Waiting, "waits", "wait")
	}
	return text + "; nothing waits"
}

// Workloads returns all workloads that a viewer may see: first those that run, the largest first, then those that wait,
// the longest waiting first.
func Workloads(in Input, v Viewer) []Workload { return workloadsOf(in, v.of(in), v.sees) }

// FullerStatus returns the status of a workload if it has more to offer than the one that is written on the workload.
// Otherwise it returns nil. The written one lacks the names that not all users of its namespace may see. If it is the
// condition of a pod, it also lacks its structure.
func FullerStatus(in Input, viewer Viewer, o message.Object) *plan.Status {
	if !viewer.Namespaces(o.Namespace) {
		return nil
	}
	is := func(ref snapshot.ObjectRef) bool { return ref.Object() == o }
	var status *plan.Status
	var pods []*plan.Status
	for _, s := range in.Plan.Statuses {
		if is(s.Controller) {
			pods = append(pods, s)
		} else if is(s.Gang) {
			status = s
		}
	}
	if status == nil && len(pods) > 0 {
		status = new(plan.ForController(pods[0].Controller, pods))
	}
	if status == nil {
		return nil
	}
	fuller, written := viewer.Reader(in.Snapshot).Status(status), plan.ReaderOf(in.Snapshot, o.Namespace).Status(status)
	isCondition := status.Pending() && (o.Kind == "Pod" || len(pods) > 0)
	if !isCondition && fuller.SameAs(written) && fuller.Details.Text() == written.Details.Text() {
		return nil
	}
	return fuller
}

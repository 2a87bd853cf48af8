package overview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// Workload is a workload as one row of a table.
type Workload struct {
	Name    message.Spans `json:"name"`
	Queue   string        `json:"queue"`
	Reason  plan.Reason   `json:"reason"`
	Running bool          `json:"running"`
	// User is empty if the workload names none, or if the viewer may not see the workload.
	User string `json:"user,omitempty"`
	// Place is the place of a waiting workload in its queue, from 1 on. It is 0 if the workload has none. See plan.Plan.Places.
	Place int `json:"place,omitempty"`
	// Health says whether the containers work. Running only says that the pods have nodes.
	Health snapshot.Health `json:"health,omitempty"`
	// GPUs is what the workload uses, or what it needs to start, in thousandths of a GPU.
	GPUs   int64            `json:"milliGPU"`
	Hourly snapshot.Dollars `json:"hourlyMicroDollars,omitempty"`

	// GPUModels has the models on which it runs, or else those that it asks for. It is empty if they are unknown, or if any will do.
	GPUModels []string `json:"gpuModels,omitempty"`

	// Since is when the workload began to run or to wait, or when it finished.
	Since time.Time `json:"since"`
	// Expected is the expected end of a running workload, or the expected start of a waiting one. It is zero if unknown.
	Expected time.Time `json:"expected,omitzero"`
	// Runtime is the workload's declared runtime or deadline. It is zero if there is neither.
	Runtime time.Duration `json:"runtimeNanoseconds,omitempty"`

	// Ending says how it has ended, or that it is being deleted. It is empty for all other workloads.
	Ending Ending `json:"-"`
	// HasDashboard is true if it has a running Ray head.
	HasDashboard bool `json:"-"`
	// OfRayService is true if it is a RayCluster of a RayService.
	OfRayService bool `json:"-"`
}

// Ending is the state of a workload that will not run again.
type Ending string

// These are the endings.
const (
	Finished Ending = "Finished"
	Failed   Ending = "Failed"
	Deleted  Ending = "Deleted"
	NeverRan Ending = "Never ran"
	// Ended is for a workload that is gone without a known result.
	Ended Ending = "Ended"
)

func endingOf(g *snapshot.Gang) Ending {
	switch {
	case g.End != nil && g.End.HasFailed():
		return Failed
	case g.End != nil:
		return Finished
	case g.Deleted:
		return Deleted
	}
	return ""
}

// PlaceText returns the place as in "12th", or "" if the workload has none.
func (w Workload) PlaceText() string {
	if w.Place == 0 {
		return ""
	}
	return plan.Ordinal(w.Place)
}

// WaitingWorkload is a workload that waits, with the explanation from its status.
type WaitingWorkload struct {
	Workload

	Why message.Spans `json:"why"`
}

// Group is a group of pods of a workload.
type Group struct {
	Name    string `json:"name"`
	Running int    `json:"running"`
	Minimum int    `json:"minimum"`
	Desired int    `json:"desired"`
	// Ready and Failing are parts of Running, which counts the pods on nodes.
	Ready   int `json:"ready"`
	Failing int `json:"failing,omitempty"`
}

// WorkloadDetails says why a workload waits, when it runs, and what it costs.
type WorkloadDetails struct {
	Workload

	Object snapshot.ObjectRef `json:"object"`
	Why    message.Spans      `json:"why"`
	When   message.Spans      `json:"when"`
	Help   message.Spans      `json:"help,omitempty"`
	// Background has what else is known about its status.
	Background message.Spans `json:"background,omitempty"`
	Groups     []Group       `json:"groups"`
	// Cost is what its running pods have cost since they started.
	Cost snapshot.Dollars `json:"costMicroDollars,omitempty"`
	// History lists the oldest event first.
	History []Event `json:"history"`
	// Queued lists the workloads of its queue: first the running ones, then the waiting ones.
	Queued []Workload `json:"queued"`
	// Considered says why the waiting pods do not fit on the nodes and node groups. It is nil if the status has no such details.
	Considered *plan.Details `json:"considered,omitempty"`

	// Nodes has the nodes that it uses or waits for, and the Hourly of each is what the workload pays. If there are none, ReleasedNodes has
	// those that were bought for it and that no other workload has used since. Both are empty unless the viewer may see nodes.
	Nodes, ReleasedNodes []Node `json:"-"`
	// OpensQueue is true if the viewer may open the page of its queue.
	OpensQueue bool `json:"-"`
	// ForwardDashboard is the command that forwards a local port to its Ray dashboard. It is empty if there is none.
	ForwardDashboard string `json:"-"`
}

// WorkloadOf returns the details of a workload. It returns nil if the workload does not exist, or if the viewer may not see it.
func WorkloadOf(in Input, viewer Viewer, namespace, kind, name string) *WorkloadDetails {
	k := gangIndex(in.Snapshot, namespace, kind, name)
	if k < 0 || !viewer.sees(in.Snapshot.Gangs[k]) {
		return nil
	}
	g, v := in.Snapshot.Gangs[k], viewer.of(in)
	status, place := WithPlaces(in.Plan)(in.Plan.Statuses[k]), in.Plan.Places()[g.ID]
	w := &WorkloadDetails{Workload: workloadOf(in, v, g, status, place), Object: g.Ref(), Groups: groupsOf(g)}
	w.Why = v.renderPast(statusText(status, status.Message))
	if !isAdviceInsufficient(in.Snapshot, status) {
		w.Help = v.renderPast(statusText(status, lint.AdviceAmong(in.Snapshot.QueueNames(), status)))
	}
	w.When = v.renderPast(in.whenOf(status, w.Workload))
	w.Background = v.renderPast(statusText(status, status.Background))
	w.Considered = v.reader.Details(status.Details)
	w.OpensQueue = v.opensQueue(g.Queue) && in.Snapshot.Queue(g.Queue) != nil
	for _, p := range g.Members {
		if p.Node != "" && !p.Started.IsZero() {
			w.Cost += costOf(v.tariff.HourlyCharge(p), in.Snapshot.Now.Sub(p.Started))
		}
	}
	if head := rayHead(g); head != nil {
		w.ForwardDashboard = forwardDashboard(head)
	}
	var ended time.Time
	if g.End != nil {
		ended = g.End.At
	}
	if in.Snapshot.Now.Sub(ended) < cleanupTime { // Its operator may well delete the pods by itself.
		w.Help = nil
	}
	w.History = historyOf(in, v, g.Ref(), g.Created, ended, w.Ending)
	if w.Nodes = nodesOfGang(in, v, g, status); len(w.Nodes) == 0 {
		w.ReleasedNodes = releasedNodesOf(in, v, g.ID)
	}
	w.Queued = workloadsOf(in, v, func(other *snapshot.Gang) bool {
		return other.Queue == g.Queue && (w.OpensQueue || v.sees(other))
	})
	return w
}

// gangIndex returns the index of the first gang of a workload, or -1 if there is none.
func gangIndex(s *snapshot.Snapshot, namespace, kind, name string) int {
	is := func(o snapshot.ObjectRef) bool { return o.Name == name && strings.EqualFold(o.Kind, kind) }
	k := slices.IndexFunc(s.Gangs, func(g *snapshot.Gang) bool {
		return g.Namespace == namespace && (is(g.Ref()) || is(g.RootOwner) || is(g.Ray.Cluster))
	})
	if k >= 0 {
		return k
	}
	return slices.IndexFunc(s.Gangs, func(g *snapshot.Gang) bool { return g.Namespace == namespace && is(g.Workload()) })
}

// isLeftover reports whether a gang is only a pod that its workload no longer needs.
func isLeftover(g *snapshot.Gang) bool { return g.Deleted && g.Workload() != g.Ref() }

// listedAs returns the object under which a node lists the pods of a gang.
func listedAs(g *snapshot.Gang) snapshot.ObjectRef {
	if isLeftover(g) {
		return g.Workload()
	}
	return g.Ref()
}

// whenOf says when a workload starts, as far as that is known.
func (in Input) whenOf(status *plan.Status, w Workload) message.Text {
	now, next := in.Snapshot.Now, statusText(status, status.NextAction)
	switch {
	case w.Ending != "":
		return message.Sentences(message.Plain("It will not run again"), next)
	case w.Health == snapshot.Failing:
		return next
	case w.Running && status.ExpectedStart().After(now):
		return message.Format("Its next pod is expected to start at %s", Clock(status.ETA, now))
	case w.Running && !next.IsZero():
		return next
	case w.Running && !w.Expected.IsZero():
		return message.Format("It is expected to end at %s", Clock(w.Expected, now))
	case w.Running:
		return message.Plain("capmgr does not know when it will end")
	case status.ETAIsRetry:
		if status.NextAction.String() == explain.RetriesAfterPause {
			next = message.Text{}
		}
		return message.Sentences(next, message.Format("capmgr tries again at %s", Clock(status.ETA, now)))
	case !status.ETA.IsZero():
		return message.Sentences(message.Format("It is expected to start at %s", Clock(status.ETA, now)), next)
	case !next.IsZero():
		return next
	}
	return message.Plain("It will not start until something changes")
}

func groupsOf(g *snapshot.Gang) (out []Group) {
	for _, group := range g.Groups {
		row := Group{Name: group.Name, Minimum: group.Min, Desired: group.Desired}
		for _, p := range g.Members {
			if p.Group != group.Name || p.Node == "" || p.Terminating {
				continue
			}
			row.Running++
			if p.Failing {
				row.Failing++
			} else if p.Ready {
				row.Ready++
			}
		}
		out = append(out, row)
	}
	return out
}

// workloadsOf returns the workloads for which include is true. Running workloads come first, sorted by size. Waiting ones follow,
// in the order of their turns.
func workloadsOf(in Input, v view, include func(*snapshot.Gang) bool) (out []Workload) {
	places := in.Plan.Places()
	for k, g := range in.Snapshot.Gangs {
		status := in.Plan.Statuses[k]
		isGone := g.End != nil && !slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node != "" })
		if status.Reason == plan.Suspended || isGone || isLeftover(g) || !include(g) {
			continue
		}
		w := workloadOf(in, v, g, status, places[g.ID])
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
		return compareTurns(a, b)
	})
	return out
}

func workloadOf(in Input, v view, g *snapshot.Gang, status *plan.Status, place int) Workload {
	w := Workload{
		Name:     v.render(workload(g.Ref())),
		Queue:    g.Queue,
		Reason:   status.Reason,
		Place:    place,
		Health:   status.Health,
		Since:    g.WaitingSince(),
		Expected: status.ExpectedStart(),
		Runtime:  g.ExpectedRuntime,

		Ending:       endingOf(g),
		OfRayService: g.RootOwner.Kind == "RayService",
		HasDashboard: rayHead(g) != nil,
	}
	w.GPUModels = v.modelsOf(g)
	if v.sees(g) {
		w.User = g.User
	}
	started := time.Time{}
	for _, p := range g.Members {
		if p.Node == "" || status.Reason == plan.WaitingForVolumes { // Its capacity is held, but the pods do not run yet.
			continue
		}
		w.Running = true
		w.GPUs += p.Request.MilliGPU
		w.Hourly += v.tariff.HourlyCharge(p)
		if !p.Started.IsZero() && (started.IsZero() || p.Started.Before(started)) {
			started = p.Started
		}
	}
	switch {
	case g.End != nil:
		w.Since = cmp.Or(g.End.At, started, w.Since)
	case g.Health == snapshot.Failing:
		w.Since = g.Failure.Since
	case w.Running:
		w.Since, w.Expected = started, g.ExpectedEnd
	case status.Reason == plan.Running: // Its pods are being bound.
		w.Running, w.Since, w.GPUs = true, in.Snapshot.Now, waiter{g, status}.gpus()
		if g.ExpectedRuntime > 0 {
			w.Expected = w.Since.Add(g.ExpectedRuntime)
		}
	default:
		w.GPUs = waiter{g, status}.gpus()
	}
	return w
}

// waitersOf returns the gangs that wait to start, in the order of the snapshot.
func waitersOf(in Input) (all []waiter) {
	for k, g := range in.Snapshot.Gangs {
		if status := in.Plan.Statuses[k]; g.End == nil && waits(status) {
			all = append(all, waiter{g, status})
		}
	}
	return all
}

// maxWaiting is how many waiting workloads an overview lists.
const maxWaiting = 5

// waiting returns the viewer's workloads that are next in their queues, and the number of their other waiting workloads.
func (v view) waiting(c *cluster, atMost int) (listed []WaitingWorkload, more int) {
	listed = []WaitingWorkload{}
	visible := slices.DeleteFunc(slices.Clone(c.waiters), func(w waiter) bool { return !v.sees(w.Gang) })
	for _, w := range foremost(visible, atMost) {
		row := workloadOf(c.Input, v, w.Gang, w.status, c.places[w.ID])
		if row.Running { // Some of its pods have nodes, but the list is about the wait.
			row.Since, row.Expected, row.GPUs = w.WaitingSince(), w.status.ExpectedStart(), w.gpus()
		}
		listed = append(listed, WaitingWorkload{row, v.renderPast(statusText(w.status, w.status.Message))})
	}
	return listed, len(visible) - len(listed)
}

// starting counts the viewer's workloads whose pods have nodes and are not ready yet.
func (v view) starting(c *cluster) (n int) {
	for _, g := range c.Snapshot.Gangs {
		if g.Health == snapshot.Starting && g.BelowMinimumSince.IsZero() && v.sees(g) {
			n++
		}
	}
	return n
}

// Workloads returns all workloads that a viewer may see, with the running ones first.
func Workloads(in Input, v Viewer) []Workload { return workloadsOf(in, v.of(in), v.sees) }

// FullerStatus returns the status of a workload if the viewer would learn more from it than from the status that is written on
// the workload. Otherwise it returns nil.
//
// The written status may lack the exact place in the queue, and omits the names that some users of the namespace may not see.
// If it is stored in a pod's condition, it has also lost its structure.
func FullerStatus(in Input, viewer Viewer, o message.Object) *plan.Status {
	if !viewer.Namespaces(o.Namespace) {
		return nil
	}
	is := func(ref snapshot.ObjectRef) bool { return ref.Object() == o }
	var status *plan.Status
	var pods []*plan.Status
	withPlace := WithPlaces(in.Plan)
	for _, s := range in.Plan.Statuses {
		if is(s.Controller) {
			pods = append(pods, withPlace(s))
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
	advised := *withPlace(status)
	advised.Advice, advised.Message = FullAdvice(in.Snapshot, in.Plan, status), FullMessage(in.Snapshot, &advised)
	fuller, written := viewer.Reader(in.Snapshot).Status(&advised), plan.ReaderOf(in.Snapshot, o.Namespace).Status(status)
	isCondition := (status.Pending() || status.Health == snapshot.Failing) && (o.Kind == "Pod" || len(pods) > 0)
	if !isCondition && fuller.SameAs(written) && fuller.Details.Text() == written.Details.Text() {
		return nil
	}
	return fuller
}

// Package overview summarizes a cluster for people: what is wrong and how to fix it, what the cluster costs, who uses it, and
// what capmgr has done. `capmgr status` and the web page show the same values.
//
// The package derives everything from the last scheduling cycle and a History. It never reads the clock.
package overview

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Input is what the manager knows.
type Input struct {
	Now time.Time
	// Cluster is the name of the cluster. It is empty if the configuration has none.
	Cluster string
	// Snapshot and Plan are from the last cycle.
	Snapshot *snapshot.Snapshot
	Plan     *plan.Plan
	History  *History
	// ObservedGangs is set only by an observer. Its Snapshot has no gangs, because its Plan has no decisions about them.
	ObservedGangs []*snapshot.Gang

	// Playground is true if the cluster is simulated.
	Playground bool
	// WebhookError says why the webhook cannot serve requests. It is empty if the webhook works or is not configured.
	WebhookError string
	// DamagedLedger has the names of the ledger's ConfigMaps that contain damaged data.
	DamagedLedger []string
	// Abandoned has the instances that capmgr launched and no longer manages.
	Abandoned []cloud.AbandonedGroup

	// podless has the gangs that WithPodless has added.
	podless map[snapshot.GangID]bool
}

// Overview is the state of a cluster.
type Overview struct {
	// Time is the time of the snapshot.
	Time    time.Time `json:"time"`
	Cluster string    `json:"cluster,omitempty"`
	// Playground is true if the cluster is simulated.
	Playground bool `json:"playground,omitempty"`

	// Headline states the worst problem in one sentence, and Detail summarizes the rest.
	Headline message.Spans `json:"headline"`
	Detail   message.Spans `json:"detail"`
	// NeedsYou is true if there is a problem that does not resolve itself.
	NeedsYou bool `json:"needsYou"`
	// NotDeciding is true if the last cycle is so old that all other fields are stale.
	NotDeciding bool `json:"notDeciding,omitempty"`

	// Problems has the worst problems, and MoreProblems counts the others.
	Problems     []Problem `json:"problems"`
	MoreProblems int       `json:"moreProblems,omitempty"`
	// Waiting has the workloads that are next in their queues, and MoreWaiting counts the others.
	Waiting     []WaitingWorkload `json:"waiting"`
	MoreWaiting int               `json:"moreWaiting,omitempty"`
	// LongestWaitBegan is when the viewer's workload that has waited longest began to wait.
	LongestWaitBegan time.Time `json:"-"`
	// Running has the workloads with pods on nodes, the largest first. Only CompleteFor lists them.
	Running []Workload `json:"running,omitempty"`

	Money Money `json:"money"`
	GPUs  Usage `json:"gpus"`
	// Queues lists each parent before its children.
	Queues []Queue `json:"queues"`
	// NodeGroups is sorted by name. The nodes without a group come last.
	NodeGroups []NodeGroup `json:"nodeGroups"`
	// Activity lists the newest event first.
	Activity []Event `json:"activity"`

	Hidden Hidden `json:"hidden,omitzero"`

	// all is the full state, before anything was hidden from the viewer.
	all *cluster
}

// cluster holds what is computed once for all viewers. Its lists are already in display order.
type cluster struct {
	*finder

	problems   []finding
	waiters    []waiter
	namespaces []string
	money      Money
	gpus       Usage
	queues     []Queue
	nodeGroups []NodeGroup
	history    []record
}

// Money is the cost of all nodes, at the prices that the ledger uses.
type Money struct {
	Hourly snapshot.Dollars `json:"hourlyMicroDollars"`
	// IdleHourly is the part of Hourly that is spent on the IdleNodes, on which nothing runs.
	IdleHourly snapshot.Dollars `json:"idleHourlyMicroDollars"`
	IdleNodes  int              `json:"idleNodes"`
	// Unknown counts the nodes that are left out because their price is not known.
	Unknown int `json:"unknown,omitempty"`
	// Assumed counts the nodes whose price is neither configured nor current.
	Assumed int `json:"assumed,omitempty"`

	// Launched and Terminated count the nodes of the last hour.
	Launched   int `json:"launched"`
	Terminated int `json:"terminated"`
	// TerminatedSince is when the manager started, if that was within the last hour. Earlier terminations are not counted.
	TerminatedSince time.Time `json:"terminatedSince,omitzero"`
}

// Usage says how many GPUs exist and how many of them pods use, in thousandths of a GPU.
type Usage struct {
	Used  int64 `json:"usedMilliGPU"`
	Total int64 `json:"totalMilliGPU"`
}

const (
	// maxProblems is how many problems are listed, so that the first screen does not grow with the cluster.
	maxProblems = 8
	// staleAfter is how old the last cycle may be before capmgr counts as stalled. Cycles begin at most ten seconds apart, but
	// a single one may take longer than that.
	staleAfter = time.Minute
)

// Of returns the overview of a cluster as an administrator sees it. The overview refers to the input, which must not change afterward.
func Of(in Input) *Overview {
	f := findProblems(in)
	f.places = in.Plan.Places()
	c := &cluster{
		finder:     f,
		problems:   f.sorted(),
		namespaces: namespacesOf(in.Snapshot),
		money:      moneyOf(in),
		gpus:       gpusOf(in.Snapshot),
		queues:     queuesOf(in),
		nodeGroups: nodeGroupsOf(in),
		history:    in.History.latest(maxHistory),
	}
	c.waiters = c.inTurn(waitersOf(in))
	for k := range min(len(c.problems), maxProblems) { // Computing the remedies here shares the work among all viewers.
		c.problems[k].findRemedy()
	}
	return (&Overview{all: c}).For(Administrator())
}

// For returns the overview as a viewer may see it.
func (o *Overview) For(viewer Viewer) *Overview { return o.limitedTo(viewer, maxProblems, maxWaiting) }

// CompleteFor is like For, but lists all problems, and all waiting and running workloads.
func (o *Overview) CompleteFor(viewer Viewer) *Overview {
	out, in := o.limitedTo(viewer, math.MaxInt, math.MaxInt), o.all.Input
	out.Running = slices.DeleteFunc(workloadsOf(in, viewer.of(in), viewer.sees), func(w Workload) bool { return !w.Running })
	return out
}

func (o *Overview) limitedTo(viewer Viewer, mostProblems, mostWaiting int) *Overview {
	c := o.all
	v := viewer.of(c.Input)
	out := &Overview{
		Time:        c.Snapshot.Now,
		Cluster:     c.Cluster,
		Playground:  c.Playground,
		NotDeciding: c.Now.Sub(c.Snapshot.Now) > staleAfter,
		Queues:      v.queues(c.queues),
		Activity:    v.events(c.history, maxEvents),
		Hidden:      o.HiddenFrom(viewer),
		all:         c,
	}
	if v.Nodes {
		out.Money, out.GPUs, out.NodeGroups = c.money, c.gpus, v.nodeGroups(c.nodeGroups)
	}
	problems := v.problems(c)
	out.Problems = []Problem{}
	for _, p := range problems[:min(len(problems), mostProblems)] {
		out.Problems = append(out.Problems, v.problem(p))
	}
	out.MoreProblems = len(problems) - len(out.Problems)
	out.Waiting, out.MoreWaiting = v.waiting(c, mostWaiting)
	for _, w := range c.waiters {
		if since := w.WaitingSince(); v.sees(w.Gang) && (out.LongestWaitBegan.IsZero() || since.Before(out.LongestWaitBegan)) {
			out.LongestWaitBegan = since
		}
	}
	headline, detail := out.summarize(problems, c.expectedOf(viewer), c.History)
	if n := v.starting(c); n > 0 {
		detail = detail.Then("%s %s starting", plan.Count(n, "workload"), verb(n, "is", "are"))
	}
	out.Headline, out.Detail = v.renderPast(headline), v.render(detail)
	return out
}

// PlaygroundNote goes with the kubectl commands that a playground suggests.
const PlaygroundNote = "The playground has no API server. Instead of running kubectl, make the same change in its files."

// NeedsPlaygroundNote reports whether the cluster is simulated and one of the problems has a kubectl command.
func (o *Overview) NeedsPlaygroundNote() bool {
	return o.Playground && slices.ContainsFunc(o.Problems, func(p Problem) bool { return strings.HasPrefix(p.Command.String(), "kubectl ") })
}

// QueuesFor returns the same queues as For, without computing the rest of the overview.
func (o *Overview) QueuesFor(v Viewer) []Queue { return v.of(o.all.Input).queues(o.all.queues) }

// maxEvents is how many events an overview lists.
const maxEvents = 8

// summarize returns the sentences at the top of the page, and sets NeedsYou.
func (o *Overview) summarize(problems []finding, expected int, h *History) (headline, detail message.Text) {
	needs, resolves, open := 0, 0, 0
	for _, p := range problems {
		switch {
		case p.Class != ResolvesItself:
			needs++
		case p.endUnknown:
			open++
		default:
			resolves++
		}
	}
	o.NeedsYou = needs > 0 || o.NotDeciding
	switch {
	case o.NotDeciding:
		return message.Format("capmgr has made no scheduling decision since %s UTC", Clock(o.Time, o.Time)),
			message.Plain("The data below is stale. See the capmgr log")
	case needs > 0:
		headline, detail = problems[0].headline(o.Time), message.Plain(moreText("other problem", needs-1, resolves, open))
	case len(o.Queues) == 0 && !o.Hidden.Queues:
		return message.Plain("No queue exists yet"), message.Plain("Workloads run in queues. To create one: kubectl apply -f queues.yaml")
	default:
		headline = message.Plain("Healthy")
		detail = message.Sentences(message.Plain("No action needed"), message.Plain(moreText("problem", 0, resolves, open)))
		if o.Hidden != (Hidden{}) {
			headline = message.Plain("Healthy, as far as you can see")
		} else if since := h.healthySince; since.After(h.started) { // Before the manager started, the state is unknown.
			headline = message.Plain("Healthy since " + Clock(since, o.Time))
		}
	}
	if expected > 0 {
		detail = message.Sentences(detail,
			message.Format("%s %s waiting as expected", plan.Count(expected, "workload"), verb(expected, "is", "are")))
	}
	return headline, detail
}

// moreText counts the problems other than the worst one.
func moreText(noun string, needs, resolves, open int) string {
	var texts []string
	if needs > 0 {
		texts = append(texts, plan.Count(needs, "more problem")+" "+verb(needs, "needs", "need")+" attention")
	}
	if resolves > 0 {
		texts = append(texts, plan.Count(resolves, noun)+" "+verb(resolves, "is", "are")+" temporary")
	}
	if open > 0 {
		texts = append(texts, plan.Count(open, "wait")+" will last until other workloads end")
	}
	return strings.Join(texts, ". ")
}

func verb(n int, one, several string) string {
	if n == 1 {
		return one
	}
	return several
}

// NamespaceHeader carries the user's current namespace. The manager checks their access to it even if no RoleBinding in that
// namespace names them.
const NamespaceHeader = "Capmgr-Namespace"

// ExperimentsPath is the path that the buttons on the playground's page post to. The manager of a real cluster does not serve it.
const ExperimentsPath = "/ui/experiments/"

// Package overview sums up a cluster for people: what is wrong and what helps, what it costs, who uses it, and what
// capmgr did. `capmgr status` and the web page show the same values.
//
// It derives everything from the last scheduling cycle and a History, and reads no clock.
package overview

import (
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Input is what the manager knows.
type Input struct {
	Now      time.Time
	Cluster  string             // its name; "" if the configuration has none
	Snapshot *snapshot.Snapshot // of the last cycle
	Plan     *plan.Plan         // of the last cycle
	History  *History

	// WebhookError is why the webhook cannot serve requests, "" if it can or is not configured.
	WebhookError string
}

// Overview is the state of a cluster, the worst first.
type Overview struct {
	Time    time.Time `json:"time"` // of the snapshot
	Cluster string    `json:"cluster,omitempty"`

	Headline    message.Spans `json:"headline"`              // the state in one sentence
	Detail      message.Spans `json:"detail"`                // what else there is
	NeedsYou    bool          `json:"needsYou"`              // a problem does not resolve itself
	NotDeciding bool          `json:"notDeciding,omitempty"` // there was no cycle for some time: everything below is old

	Problems     []Problem   `json:"problems"`
	MoreProblems int         `json:"moreProblems,omitempty"` // that are not listed
	Money        Money       `json:"money"`
	GPUs         Usage       `json:"gpus"`
	Queues       []Queue     `json:"queues"`     // each parent before its children
	NodeGroups   []NodeGroup `json:"nodeGroups"` // by name; nodes without a group are last
	Activity     []Event     `json:"activity"`   // the latest first

	Hidden Hidden `json:"hidden,omitzero"`

	all *cluster // before anything was hidden
}

// cluster is what is computed once for all viewers.
type cluster struct {
	*finder
	problems   []finding // the worst first
	namespaces []string
	money      Money
	gpus       Usage
	queues     []Queue
	nodeGroups []NodeGroup
	history    []record // the latest first
}

// Money is the price of the nodes of all node groups.
type Money struct {
	Hourly     snapshot.Dollars `json:"hourlyMicroDollars"`
	IdleHourly snapshot.Dollars `json:"idleHourlyMicroDollars"` // part of Hourly for nodes on which nothing runs
	IdleNodes  int              `json:"idleNodes"`
	Unknown    int              `json:"unknown,omitempty"` // nodes without a known price, which are not included

	Launched   int `json:"launched"`   // nodes within the last hour
	Terminated int `json:"terminated"` // nodes within the last hour, since the manager started
}

// Usage is a number of GPUs, in thousandths, and the part of them that pods use.
type Usage struct {
	Used  int64 `json:"usedMilliGPU"`
	Total int64 `json:"totalMilliGPU"`
}

const (
	// maxProblems is how many problems are listed, so that the first screen does not grow with the cluster.
	maxProblems = 8
	// staleAfter is how old the last cycle may be before capmgr counts as stalled. Cycles are at most ten seconds
	// apart, and a long one may take longer.
	staleAfter = time.Minute
)

// Of returns the overview of a cluster for an administrator. It keeps the input.
func Of(in Input) *Overview {
	f := findProblems(in)
	c := &cluster{
		finder:     f,
		problems:   f.sorted(),
		namespaces: namespacesOf(in.Snapshot),
		money:      moneyOf(in),
		gpus:       gpusOf(in.Snapshot),
		queues:     queuesOf(in, f.waiting),
		nodeGroups: nodeGroupsOf(in),
		history:    in.History.latest(maxHistory),
	}
	for k := range min(len(c.problems), maxProblems) { // All viewers of these problems share the result.
		c.problems[k].findRemedy()
	}
	return (&Overview{all: c}).For(Administrator())
}

// For returns the overview as a viewer may see it.
func (o *Overview) For(viewer Viewer) *Overview {
	c := o.all
	v := viewer.of(c.Input)
	out := &Overview{
		Time:        c.Snapshot.Now,
		Cluster:     c.Cluster,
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
	for _, p := range problems[:min(len(problems), maxProblems)] {
		out.Problems = append(out.Problems, v.problem(p))
	}
	out.MoreProblems = len(problems) - len(out.Problems)
	headline, detail := out.summarize(problems, c.expectedOf(viewer), c.History)
	out.Headline, out.Detail = v.renderPast(headline), v.render(detail)
	return out
}

// QueuesFor returns the queues of For.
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
		return message.Format("capmgr has decided nothing since %s UTC", Clock(o.Time, o.Time)),
			message.Plain("The data below is stale. See the capmgr log")
	case needs > 0:
		headline, detail = problems[0].headline(o.Time), message.Plain(moreText(needs-1, resolves, open))
	case len(o.Queues) == 0 && !o.Hidden.Queues:
		return message.Plain("No queue exists yet"), message.Plain("Workloads run in queues. To create one: kubectl apply -f queues.yaml")
	default:
		headline, detail = message.Plain("Healthy"), message.Plain("No action needed").And("%s", moreText(0, resolves, open))
		if o.Hidden != (Hidden{}) {
			headline = message.Plain("Healthy, as far as you may see")
		} else if since := h.healthySince; since.After(h.started) { // It is not known what was before the start.
			headline = message.Plain("Healthy since " + Clock(since, o.Time))
		}
	}
	if expected > 0 {
		detail = message.Sentences(detail,
			message.Format("%s %s as expected", plan.Count(expected, "workload"), verb(expected, "waits", "wait")))
	}
	return headline, detail
}

// moreText counts the problems other than the worst one.
func moreText(needs, resolves, open int) string {
	var texts []string
	if needs > 0 {
		texts = append(texts, plan.Count(needs, "more problem")+" "+verb(needs, "needs", "need")+" you")
	}
	if resolves > 0 {
		texts = append(texts, plan.Count(resolves, "problem")+" will resolve "+verb(resolves, "itself", "themselves"))
	}
	if open > 0 {
		texts = append(texts, plan.Count(open, "problem")+" "+verb(open, "lasts", "last")+" until other work ends")
	}
	return strings.Join(texts, ", ")
}

func verb(n int, one, several string) string {
	if n == 1 {
		return one
	}
	return several
}

// NamespaceHeader has the namespace of the user. The manager reviews their access to it, even if no RoleBinding there
// names them.
const NamespaceHeader = "Capmgr-Namespace"

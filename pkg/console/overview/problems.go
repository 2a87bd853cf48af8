package overview

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Class says how serious a problem is.
type Class string

// These are the classes of problems, with the worst first.
const (
	// Broken means that capmgr cannot do its work.
	Broken Class = "Broken"
	// KeepsWaiting means that workloads do not run until a user acts, or that a service is down.
	KeepsWaiting Class = "KeepsWaiting"
	// AtRisk means that a workload runs, but could not get a lost pod back, start again or be updated.
	AtRisk Class = "AtRisk"
	// Wastes means that GPUs or money are wasted.
	Wastes Class = "Wastes"
	// ResolvesItself means that no action is needed.
	ResolvesItself Class = "ResolvesItself"
)

var classes = []Class{Broken, KeepsWaiting, AtRisk, Wastes, ResolvesItself}

// Problem describes one cause and everything that it affects, rendered for a viewer.
type Problem struct {
	// ID stays the same as long as the cause lasts. It may contain names that the viewer must not see.
	ID    string    `json:"-"`
	Class Class     `json:"class"`
	Since time.Time `json:"since"`

	Cause message.Spans `json:"cause"`
	// Effect says who has to wait, or what the problem costs.
	Effect message.Spans `json:"effect,omitempty"`
	// Help says what a user can do, and Command is a command or setting that does it.
	Help    message.Spans `json:"help,omitempty"`
	Command message.Spans `json:"command,omitempty"`
	// Action says what happens next without the user.
	Action message.Spans `json:"action,omitempty"`

	// Waiting is the number of workloads that wait, and Needs is the GPUs that they need to start.
	Waiting int   `json:"waiting,omitempty"`
	Needs   int64 `json:"waitingForMilliGPU,omitempty"`
}

// finding is a Problem before it is rendered for a viewer, so it still contains all names.
type finding struct {
	ID    string
	Class Class
	Since time.Time

	Cause, Effect, Help, Action message.Text
	Command                     suggestion

	Waiting int
	Needs   int64

	// quotesStatus is true if Cause includes the message of a status.
	quotesStatus bool
	// isMistake is true for a mistake in a queue, which may have been made long after its gangs began to wait.
	isMistake bool
	// ageKey identifies the problem across changes of its ID. It is empty for a problem with a stable ID.
	ageKey string
	// endUnknown is true if the problem will last until other workloads end, and it is not known when that will be.
	endUnknown bool
	// remedy computes Help and Command on demand. It is set when computing them in every cycle would take too long.
	remedy func() (message.Text, suggestion)
}

func (p *finding) findRemedy() {
	if p.remedy != nil {
		p.Help, p.Command = p.remedy()
		p.remedy = nil
	}
}

// headline returns the problem in one sentence.
func (p *finding) headline(now time.Time) message.Text {
	if p.quotesStatus { // A status may have several sentences, and a suffix would seem to refer to the last one.
		return p.Cause
	}
	text := message.Format("%s (since %s)", p.Cause, Clock(p.Since, now)) // Causes are in the present tense, which "since" cannot follow.
	namesWaiter := p.Waiting == 1 && p.Cause.Names(func(o message.Object) bool { return o.Namespace != "" })
	if p.Waiting == 0 || namesWaiter {
		return text
	}
	text = message.Format("%s, and %s %s waiting", text, plan.Count(p.Waiting, "workload"), verb(p.Waiting, "is", "are"))
	if p.Needs > 0 {
		return message.Format("%s for %s", text, snapshot.FormatGPUs(p.Needs))
	}
	return text
}

// waiter is a gang that waits to start.
type waiter struct {
	*snapshot.Gang
	status *plan.Status
}

func longestWaitingFirst(a, b waiter) int {
	return cmp.Or(a.WaitingSince().Compare(b.WaitingSince()), cmp.Compare(a.ID, b.ID))
}

// gpus returns the GPUs that the gang needs to start, in thousandths.
func (w waiter) gpus() int64 {
	g := gang.New(w.Gang)
	if w.WasComplete && w.HasRunningPods() && len(g.NotCreated) == 0 { // It needs only the pods that it has lost.
		return gang.Sum(g.Missing).MilliGPU
	}
	return g.Minimum.MilliGPU
}

// minimum returns what the gang needs to start.
func (w waiter) minimum() snapshot.Resources { return gang.New(w.Gang).Minimum }

// cause collects the gangs that wait because of one problem. The problem is described only later, when all of them are known.
type cause struct {
	waiters []waiter
	problem func(waiters []waiter) finding
}

// finder collects causes in one pass over the cluster.
type finder struct {
	Input

	// tariff is only for the pass itself, because viewers share the finder afterward.
	tariff *billing.Tariff
	// causes is keyed by the ID of the problem.
	causes map[string]*cause
	// expected has the gangs that wait for an ordinary reason, such as a booting node.
	expected map[*snapshot.Gang]bool
	// places has the place of each waiting gang in its queue. It is nil if nobody reads the problems, because it takes long to compute.
	places map[snapshot.GangID]int
	// atRisk has the running gangs that are listed among the waiters of a mistake in their queue.
	atRisk map[*snapshot.Gang]health.Verdict
	// changing has the workloads whose pods have recently come or gone. It is nil until it is needed.
	changing map[snapshot.ObjectRef]bool
}

func findProblems(in Input) *finder {
	f := &finder{Input: in, tariff: billing.NewTariff(in.Snapshot), causes: map[string]*cause{}, expected: map[*snapshot.Gang]bool{}}
	f.atRisk = map[*snapshot.Gang]health.Verdict{}
	f.findWebhookError()
	f.findDamagedLedger()
	for k, g := range in.Snapshot.Gangs {
		f.checkGang(waiter{g, in.Plan.Statuses[k]}) // Both lists are sorted by gang ID.
	}
	f.findServicesDown()
	f.findUnreadableGroups()
	f.findOutages()
	f.findNodeProblems()
	f.findAbandonedInstances()
	f.findPolicyProblems()
	f.findQueueMistakes()
	f.findUnusedReservations()
	f.findOtherSchedulers()
	return f
}

// add records a problem that keeps no gang waiting.
func (f *finder) add(id string, p finding) {
	f.causes[id] = &cause{problem: func([]waiter) finding { return p }}
}

// wait records that a gang is waiting because of a problem. The problem function is called later with all gangs that share the
// ID, sorted by their places and then with the longest wait first.
func (f *finder) wait(id string, w waiter, problem func([]waiter) finding) {
	c := f.causes[id]
	if c == nil {
		c = &cause{problem: problem}
		f.causes[id] = c
	}
	c.waiters = append(c.waiters, w)
}

// sorted returns the problems, the worst first.
func (f *finder) sorted() []finding {
	out := make([]finding, 0, len(f.causes))
	for id, c := range f.causes {
		slices.SortFunc(c.waiters, func(a, b waiter) int { return cmp.Or(f.comparePlaces(a, b), longestWaitingFirst(a, b)) })
		out = append(out, f.problem(id, c.waiters))
	}
	slices.SortFunc(out, func(a, b finding) int {
		return cmp.Or(cmp.Compare(slices.Index(classes, a.Class), slices.Index(classes, b.Class)),
			a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID))
	})
	return out
}

// problem describes a cause as it affects the given gangs, which must be in the order that wait describes.
func (f *finder) problem(id string, affected []waiter) finding {
	var waiters, running []waiter
	for _, w := range affected {
		if f.isAtRisk(w) {
			running = append(running, w)
		} else {
			waiters = append(waiters, w)
		}
	}
	p := f.causes[id].problem(slices.Concat(waiters, running))
	p.ID, p.Waiting = id, len(waiters)
	for _, w := range waiters {
		p.Needs += w.gpus()
		p.endUnknown = p.endUnknown || w.status.ETA.IsZero() && w.status.Reason != plan.CapacityUnavailable
	}
	p.Effect = message.Sentences(f.waitersText(waiters, p.Cause), p.Effect, f.atRiskText(running, p.Cause))
	if p.quotesStatus && len(waiters) > 0 { // The ID may contain the message, whose numbers change while the gang keeps waiting.
		oldest := slices.MinFunc(waiters, longestWaitingFirst)
		p.ageKey = string(oldest.status.Reason) + "/" + string(oldest.ID)
	}
	if p.Since.IsZero() {
		p.Since = f.beginningOf(&p, waiters)
	}
	return p
}

// beginningOf returns when a problem began for which no object records that time. That is when the history first saw it. If the problem is
// older than the history, or not a part of it, the best guess is the beginning of the longest wait.
func (f *finder) beginningOf(p *finding, waiters []waiter) time.Time {
	if at := cmp.Or(f.History.seen[p.ID], f.History.seen[p.ageKey]); !at.IsZero() {
		return at
	}
	isFirstCycle := f.History.seen == nil
	if len(waiters) > 0 && (isFirstCycle && !p.isMistake || f.IsPodless(waiters[0].ID)) {
		return slices.MinFunc(waiters, longestWaitingFirst).WaitingSince()
	}
	return f.Snapshot.Now
}

// expectedOf counts the viewer's gangs that are waiting for an ordinary reason.
func (f *finder) expectedOf(v Viewer) (n int) {
	for g := range f.expected {
		if v.sees(g) {
			n++
		}
	}
	return n
}

// maxNames is how many workloads a problem names.
const maxNames = 3

// waitersText says which gangs are waiting for how many GPUs, as in "a is waiting for 32 GPUs, b for 8". It names those whose
// turn is next, and otherwise the largest. If there is only one gang and the cause already names it, the name is not repeated.
func (f *finder) waitersText(waiters []waiter, cause message.Text) message.Text {
	if len(waiters) == 1 && cause.Names(func(o message.Object) bool { return o == waiters[0].Ref().Object() }) {
		if gpus := waiters[0].gpus(); gpus > 0 {
			return message.Plain("It is waiting for " + snapshot.FormatGPUs(gpus))
		}
		return message.Text{}
	}
	ordered, needs := slices.Clone(waiters), make(map[waiter]int64, len(waiters))
	for _, w := range waiters {
		needs[w] = w.gpus()
	}
	slices.SortStableFunc(ordered, func(a, b waiter) int { return cmp.Or(f.comparePlaces(a, b), cmp.Compare(needs[b], needs[a])) })
	var texts []message.Text
	for k, w := range ordered[:min(len(ordered), maxNames)] {
		text := workload(w.Ref())
		switch gpus := needs[w]; {
		case k == 0 && gpus > 0:
			text = message.Format("%s is waiting for %s", text, snapshot.FormatGPUs(gpus))
		case k == 0:
			text = message.Format("%s is waiting", text)
		case gpus > 0:
			text = message.Format("%s for %s", text, snapshot.FormatMilli(gpus))
		default:
			text = message.Format("as is %s", text)
		}
		texts = append(texts, text)
	}
	if more := len(ordered) - maxNames; more > 0 {
		texts = append(texts, message.Plain("and "+plan.Count(more, "other")))
	}
	together := message.Format("%s %s waiting", plan.Count(len(waiters), "workload"), verb(len(waiters), "is", "are"))
	return message.Join(", ", texts...).Or(together)
}

package overview

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
)

// Change is a change that starts a waiting workload sooner in a simulation.
type Change struct {
	// Name says what to change, as in "Begin with 2 of 4 workers". It is empty for the forecast without a change.
	Name message.Text `json:"name"`
	// Setting is the command that makes the change, and Needs lists the permissions that the command requires.
	Setting string       `json:"setting"`
	Needs   []Permission `json:"-"`
	// Where names the settings to change if no command can do that.
	Where message.Text `json:"where,omitzero"`

	// Start is when the workload would start, or zero if that is not known.
	Start time.Time `json:"start,omitzero"`
	// Wait is how long after the change it would start. Unlike Start, this stays true while nobody makes the change.
	Wait time.Duration `json:"-"`
	// Hourly is what the workload would cost while it runs.
	Hourly snapshot.Dollars `json:"hourlyMicroDollars"`

	// Launched lists the nodes that would be launched, as in "2 x g5-12xlarge".
	Launched string `json:"launched,omitempty"`
	// Evicted has the workloads that would lose pods, and Stopped has those of them that could not go on.
	Evicted []snapshot.ObjectRef `json:"evicted,omitempty"`
	Stopped []snapshot.ObjectRef `json:"stopped,omitempty"`
	// Lost is what the workloads in Stopped would lose.
	Lost LostWork `json:"-"`
	// Delayed has the workloads that would start later, the longest delay first.
	Delayed []Delay `json:"delayed,omitempty"`

	// Others describes Launched, Evicted and Delayed in words, and Harm sums them up. ChangesFor sets both.
	Others message.Spans `json:"-"`
	Harm   Harm          `json:"-"`
}

// LostWork is what some workloads lose by a stop.
type LostWork struct {
	// Longest is the most time that one of them has to repeat, and Cost is what all of the lost work has cost.
	Longest time.Duration
	Cost    snapshot.Dollars
	// StopsService is true if one of them serves requests, and MayNotComeBack is true if one is not known to start again by itself.
	StopsService, MayNotComeBack bool
}

// text says what some workloads lose. The amounts are only for readers who may see all of these workloads.
func (l LostWork) text(victims []snapshot.ObjectRef) message.Text {
	if len(victims) == 0 {
		return message.Text{}
	}
	var worth, outage, end message.Text
	if l.Cost > 0 {
		worth = message.Plain(", which has cost " + Sum(l.Cost))
	}
	if l.StopsService {
		outage = message.Plain("A service stops answering until it runs again")
	}
	if l.MayNotComeBack {
		end = message.Plain("Somebody may have to submit the stopped work again")
	}
	if l.Longest <= 0 {
		return message.Sentences(message.Plain("No work is lost"), outage, end)
	}
	lost := message.Format("That destroys up to %s of work%s", Duration(l.Longest), worth)
	if len(victims) > 1 && l.Cost > 0 {
		lost = message.Format("%s in all", lost)
	}
	for _, o := range victims {
		lost = message.Private(o.Namespace, lost)
	}
	return message.Sentences(lost.Or(message.Plain("That destroys all work since the last checkpoint")), outage, end)
}

// Harm is the worst that a change does to other workloads. A higher value is worse.
type Harm int

// These are the degrees of harm.
const (
	Harmless Harm = iota
	DelaysOthers
	EvictsOthers
	StopsOthers
)

// HarmOf returns the worst that a change does to other workloads.
func HarmOf(c Change) Harm {
	switch {
	case len(c.Stopped) > 0:
		return StopsOthers
	case len(c.Evicted) > 0:
		return EvictsOthers
	case len(c.Delayed) > 0:
		return DelaysOthers
	}
	return Harmless
}

// Delay is how much later a workload starts.
type Delay struct {
	Workload snapshot.ObjectRef `json:"workload"`
	By       time.Duration      `json:"byNanoseconds"` // By is zero if the workload's start can no longer be predicted.
}

// others says what the change does to other workloads.
func (c *Change) others() message.Text {
	var launched, delayed message.Text
	if c.Launched != "" {
		launched = message.Plain("capmgr buys " + c.Launched)
	}
	switch {
	case HarmOf(*c) == Harmless:
		return message.Sentences(launched, message.Plain("No other workload is affected"))
	case len(c.Delayed) > 1:
		delayed = message.Format("%d workloads start later, by up to %s", len(c.Delayed), Duration(c.Delayed[0].By))
	case len(c.Delayed) == 1 && c.Delayed[0].By == 0:
		delayed = message.Format("%s starts later", workload(c.Delayed[0].Workload))
	case len(c.Delayed) == 1:
		delayed = message.Format("%s starts %s later", workload(c.Delayed[0].Workload), Duration(c.Delayed[0].By))
	}
	shrunk := slices.DeleteFunc(slices.Clone(c.Evicted), func(o snapshot.ObjectRef) bool { return slices.Contains(c.Stopped, o) })
	return message.Sentences(harmTo("stops", c.Stopped), c.Lost.text(c.Stopped), harmTo("evicts pods of", shrunk), launched,
		delayed.Capitalized())
}

// harmTo says that a change does something to some workloads. It is empty if there are none.
func harmTo(verb string, victims []snapshot.ObjectRef) message.Text {
	n := len(victims)
	if n == 0 {
		return message.Text{}
	}
	var names []message.Text
	for _, o := range victims[:min(n, maxNames)] {
		names = append(names, workload(o))
	}
	if n > maxNames {
		names = append(names, message.Plain(plan.Count(n-maxNames, "other")))
	}
	text := message.Format("It %s %s", verb, message.List(names...))
	if n > 1 {
		return text.Or(message.Format("It %s %d workloads", verb, n))
	}
	return text
}

// ChangesFor returns changes as a viewer may see them. It leaves out the changes that name a hidden queue, and the commands that
// the viewer may not run.
func ChangesFor(in Input, viewer Viewer, changes []Change) (out []Change) {
	v := viewer.of(in)
	for _, c := range changes {
		isHidden := func(o message.Object) bool { return !v.reader.Sees(o) }
		if c.Name.Names(isHidden) || c.Where.Names(isHidden) {
			continue
		}
		if !canBePasted(c.Setting) || slices.ContainsFunc(c.Needs, func(p Permission) bool { return !v.may(p) }) {
			c.Setting = ""
		}
		c.Others, c.Harm = v.render(c.others()), HarmOf(c)
		c.Evicted, c.Stopped, c.Delayed, c.Lost = nil, nil, nil, LostWork{}
		out = append(out, c)
	}
	return out
}

// OtherQueues returns up to two leaf queues that a gang may use instead of its own, and that have room for it. The queue with
// the most unused fair share is first.
func OtherQueues(in Input, g *snapshot.Gang) (names []string) {
	const atMost = 2
	parents := map[string]bool{}
	for _, q := range in.Snapshot.Queues {
		parents[q.Parent] = true
	}
	unused := func(name string) int64 {
		if status := in.Plan.Queue(name); status != nil {
			return status.FairShare.MilliGPU - status.Allocated.MilliGPU
		}
		return 0
	}
	for _, q := range in.Snapshot.Queues {
		other := *g
		other.Queue = q.Name
		if q.Name != g.Queue && !parents[q.Name] && q.Invalid == "" && unused(q.Name) > 0 &&
			MayUse(in.Snapshot, g.Namespace, q.Name) && len(whatif.QueueRaises(in.Snapshot, in.Plan, &other)) == 0 {
			names = append(names, q.Name)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(unused(b), unused(a)) })
	return names[:min(len(names), atMost)]
}

// MayUse reports whether a queue and its ancestors allow a namespace.
func MayUse(s *snapshot.Snapshot, namespace, queue string) bool {
	for q := range s.Ancestry(queue) {
		if q.Namespaces != nil && !slices.Contains(q.Namespaces, namespace) {
			return false
		}
	}
	return true
}

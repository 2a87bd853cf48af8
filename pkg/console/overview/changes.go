package overview

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Change is a change that starts a waiting workload sooner in a simulation.
type Change struct {
	Name    string           `json:"name"`               // as in "Begin with 2 of 4 workers"; "" for no change
	Setting string           `json:"setting"`            // the command that makes it
	Start   time.Time        `json:"start,omitzero"`     // zero: not known
	Hourly  snapshot.Dollars `json:"hourlyMicroDollars"` // when it runs
	Delayed []Delay          `json:"delayed,omitempty"`  // others that start later then, the longest delay first
	Evicted []Text           `json:"evicted,omitempty"`  // other workloads that lose pods to it

	Launched string `json:"launched,omitempty"` // nodes that are launched for it, as in "2 x g5-12xlarge"

	Needs []Permission `json:"-"` // for the command
}

// Delay is how much later a workload starts.
type Delay struct {
	Workload Text          `json:"workload"`
	By       time.Duration `json:"byNanoseconds"` // 0: its start is not known any more
}

// Others says what the change does to other workloads.
func (c *Change) Others() (out Text) {
	if len(c.Evicted) > 0 {
		out = append(append(out, join(c.Evicted[:min(len(c.Evicted), maxNames)])...),
			plain(" "+verb(len(c.Evicted), "is", "are")+" evicted"))
		if more := len(c.Evicted) - maxNames; more > 0 {
			out = append(out, plain(fmt.Sprintf(", and %d more", more)))
		}
	}
	if c.Launched != "" {
		out = sentences(out, Text{plain("Launches " + c.Launched)})
	}
	switch {
	case len(c.Delayed) == 0 && len(out) == 0:
		return Text{plain("No other workload waits longer")}
	case len(c.Delayed) == 0:
		return out
	}
	first := c.Delayed[0]
	var delay Text
	switch {
	case len(c.Delayed) > 1:
		delay = Text{plain(plan.Count(len(c.Delayed), "workload") + " start later, by up to " + Duration(first.By))}
	case first.By == 0:
		delay = append(slices.Clone(first.Workload), plain(" starts later"))
	default:
		delay = append(slices.Clone(first.Workload), plain(" starts "+Duration(first.By)+" later"))
	}
	return sentences(out, delay)
}

// ChangesFor returns changes as a viewer may see them: without those that name a hidden queue, and without the
// commands that they may not run.
func ChangesFor(in Input, viewer Viewer, changes []Change) []Change {
	v := viewer.of(in)
	out := slices.DeleteFunc(slices.Clone(changes), func(c Change) bool { return v.reader.Hide(c.Name) != c.Name })
	for k := range out {
		if !canBePasted(out[k].Setting) ||
			slices.ContainsFunc(out[k].Needs, func(p Permission) bool { return !v.may(p) }) {
			out[k].Setting = ""
		}
		out[k].Evicted, out[k].Delayed = slices.Clone(out[k].Evicted), slices.Clone(out[k].Delayed)
		for j := range out[k].Evicted {
			out[k].Evicted[j] = v.hide(out[k].Evicted[j])
		}
		for j := range out[k].Delayed {
			out[k].Delayed[j].Workload = v.hide(out[k].Delayed[j].Workload)
		}
	}
	return out
}

// WorkloadText is a text that names a workload.
func WorkloadText(o snapshot.ObjectRef) Text { return Text{workload(o)} }

// HourlyOf returns the price of what a gang uses of its nodes.
func HourlyOf(s *snapshot.Snapshot, id snapshot.GangID) (hourly snapshot.Dollars) {
	if g := s.Gang(id); g != nil {
		for _, p := range g.Members {
			hourly += priceOfPod(s, p)
		}
	}
	return hourly
}

// LimitCommand returns the command that sets the limit or quota of a queue, in thousandths of a GPU.
func LimitCommand(queue, field string, milli int64) string {
	return patchQueue(queue, fmt.Sprintf(`"gpu":{%q:%s}`, field, snapshot.FormatMilli(milli)))
}

// ExceededLimit returns the queue whose limit a gang would exceed, and the limit that would let it start, in
// thousandths of a GPU; nil if there is none.
func ExceededLimit(in Input, g *snapshot.Gang) (queue *snapshot.Queue, limit int64) {
	w := waiter{Gang: g}
	queue, used, _ := in.exceededQueue(w, false)
	return queue, used + w.gpus()
}

// OtherQueues returns the leaf queues that a gang may use instead of its own, and that have room for it: at most two,
// the one with the most unused fair share first.
func OtherQueues(in Input, g *snapshot.Gang) (names []string) {
	const atMost = 2
	parents := map[string]bool{}
	for _, q := range in.Snapshot.Queues {
		parents[q.Parent] = true
	}
	unused := func(name string) int64 {
		if status := queueStatus(in.Plan, name); status != nil {
			return status.FairShare.MilliGPU - status.Allocated.MilliGPU
		}
		return 0
	}
	for _, q := range in.Snapshot.Queues {
		other := *g
		other.Queue = q.Name
		exceeded, _ := ExceededLimit(in, &other)
		if q.Name != g.Queue && !parents[q.Name] && q.Invalid == "" && exceeded == nil &&
			unused(q.Name) > 0 && mayUse(in.Snapshot, g.Namespace, q.Name) {
			names = append(names, q.Name)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(unused(b), unused(a)) })
	return names[:min(len(names), atMost)]
}

// mayUse reports whether a queue and its ancestors allow a namespace.
func mayUse(s *snapshot.Snapshot, namespace, queue string) bool {
	for q := range withAncestors(s, queue) {
		if q.Namespaces != nil && !slices.Contains(q.Namespaces, namespace) {
			return false
		}
	}
	return true
}

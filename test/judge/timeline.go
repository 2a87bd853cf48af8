package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Timeline is a history for people to read.
type Timeline []Entry

// Entry is one line of a Timeline.
type Entry struct {
	At   time.Time
	Text string
}

// Add appends a line.
func (t *Timeline) Add(at time.Time, format string, args ...any) {
	*t = append(*t, Entry{at, fmt.Sprintf(format, args...)})
}

// Until returns the last lines up to a time.
func (t Timeline) Until(end time.Time, lines int) Timeline {
	n := count(t, func(e Entry) bool { return !e.At.After(end) })
	return t[max(0, n-lines):n]
}

func (t Timeline) String() string {
	var b strings.Builder
	for _, e := range t {
		fmt.Fprintf(&b, "%s  %s\n", e.At.Format("Mon 02 15:04"), e.Text)
	}
	return b.String()
}

func (j *Guarantees) recordChanges(isByCapmgr bool) {
	add := func(format string, args ...any) { j.Timeline.Add(j.now.Now, format, args...) }
	for _, w := range j.workloads {
		switch {
		case len(w.stopped) == 0 || w.hasEnded():
		case isByCapmgr:
			add("capmgr stops %s on %s", w.GetName(), nodeNames(w.stopped))
		default:
			add("%s loses its pods on %s", w.GetName(), nodeNames(w.stopped))
		}
		status := j.reported[w.GetUID()]
		if status.Reason != w.status.Reason && !slices.Contains([]string{"", "Running", "Finished", "WaitingForNodes"}, status.Reason) {
			add("%s of queue %s is %s", w.GetName(), w.queue, status.Reason)
		}
		w.status = status
	}
	for _, s := range j.now.steps() {
		if len(s.pods) > 0 {
			add("%s gets %g GPUs on %s; queue %s holds %g GPUs and pays $%.2f/h", s.name, total(s.pods, gpusOf), nodeNames(s.pods),
				s.queue, j.now.gpusIn(s.queue), measure(dollars).sum(j.limits.charges(s.queue, j.now.steps(), nil)))
		}
		for _, r := range s.requests {
			j.recordPurchase(s.name, r)
		}
	}
	var terminated []string
	for _, m := range j.before.machines {
		if isByCapmgr && j.now.machine(m.ID) == nil {
			terminated = append(terminated, m.ID)
		}
	}
	if len(terminated) > 0 {
		add("capmgr terminates %s", shortList(terminated))
	}
}

// recordPurchase mentions only one refusal an hour, because a shortage causes hundreds.
func (j *Guarantees) recordPurchase(buyer string, r *request) {
	verb := "capmgr buys"
	if hasFailed(r.CapacityRequest) {
		if j.now.Now.Before(j.refusalRecordedAt.Add(time.Hour)) {
			return
		}
		verb, j.refusalRecordedAt = "the cloud refuses", j.now.Now
	}
	for _, part := range r.Spec.Nodes {
		j.Timeline.Add(j.now.Now, "%s %d x %s for %s", verb, part.Count, part.NodeGroup, buyer)
	}
}

// nodeNames leaves out the nodes of heads if there are workers.
func nodeNames(pods []*pod) string {
	var names []string
	for _, p := range pods {
		if p.MilliGPU > 0 || total(pods, gpusOf) == 0 {
			names = append(names, p.Spec.NodeName)
		}
	}
	return shortList(names)
}

func shortList(names []string) string {
	const most = 3
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) > most+1 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

package overview

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// PastWorkloadOf returns the details of a workload that is no longer scheduled. The caller must check that the viewer may see its namespace.
func PastWorkloadOf(in Input, viewer Viewer, o snapshot.ObjectRef, created time.Time, row Workload) *WorkloadDetails {
	v := viewer.of(in)
	return &WorkloadDetails{
		Workload:      row,
		Object:        o,
		History:       historyOf(in, v, o, created, row.Since, row.Ending),
		ReleasedNodes: releasedNodesOf(in, v, o.GangID()),
		OpensQueue:    v.opensQueue(row.Queue) && in.Snapshot.Queue(row.Queue) != nil,
	}
}

// historyOf returns what happened to a workload. ended is zero if it has not finished.
func historyOf(in Input, v view, o snapshot.ObjectRef, created, ended time.Time, how Ending) []Event {
	out := []Event{{Time: created, Text: v.render(message.Plain("Created"))}}
	for _, r := range in.History.records {
		if slices.Contains(r.about, o.Object()) && !r.time.Before(created) {
			out = append(out, v.event(r))
		}
	}
	if !ended.IsZero() {
		if how == NeverRan {
			how = Ended
		}
		out = append(out, Event{Time: ended, Text: v.render(message.Plain(string(how)))})
		slices.SortStableFunc(out, func(a, b Event) int { return a.Time.Compare(b.Time) })
	}
	return withoutRepetitions(out, in.Snapshot.Now)
}

// podName matches the name of a pod in an event, which differs in each attempt of a workload.
var podName = regexp.MustCompile(`\bpod \S+`)

// withoutRepetitions keeps only the last of the events that keep recurring, and adds how often they did.
func withoutRepetitions(events []Event, now time.Time) (kept []Event) {
	const often = 3
	gist := func(e Event) string { return podName.ReplaceAllString(e.Text.String(), "") }
	places := map[string][]int{}
	for k, e := range events {
		places[gist(e)] = append(places[gist(e)], k)
	}
	for k, e := range events {
		if same := places[gist(e)]; len(same) >= often {
			if k != same[len(same)-1] {
				continue
			}
			e.Text = append(e.Text, message.Span{Text: fmt.Sprintf(" (%d times since %s)", len(same), Clock(events[same[0]].Time, now))})
		}
		kept = append(kept, e)
	}
	return kept
}

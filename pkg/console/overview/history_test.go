package overview_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// TestHistory: a step that is planned again is one act, a problem keeps the time at which it was first seen, and the
// queue has a day of samples from the start.
func TestHistory(t *testing.T) {
	in := incidents.Named("stuck-drain") // no object has the time at which it began
	in.Plan = &plan.Plan{Statuses: in.Plan.Statuses, Queues: in.Plan.Queues,
		Steps: []plan.Step{
			plan.TerminateNode{Group: "g5-12xlarge-a", Instance: "i-1", Node: "old", Reason: message.Plain("idle for 5m0s")},
		}}
	for minute := range 12 {
		s := *in.Snapshot
		s.Now = incidents.Now.Add(time.Duration(minute) * time.Minute)
		in.Now, in.Snapshot = s.Now, &s
		in.History.Add(in)
	}
	o := overview.Of(in)
	if since := o.Problems[0].Since; !since.Equal(incidents.Began) {
		t.Errorf("the problem lasts since %s, want %s", since, incidents.Began)
	}
	terminated := 0
	for _, a := range o.Activity {
		if strings.HasPrefix(a.Text.String(), "Terminated old") {
			terminated++
		}
	}
	if terminated != 1 || o.Money.Terminated != 1 {
		t.Errorf("got %d acts and %d terminated nodes, want 1", terminated, o.Money.Terminated)
	}
	all := overview.Viewer{Namespaces: func(string) bool { return true }, Nodes: true, Queues: true}
	q := overview.QueueOf(in, all, "vision")
	first, last := q.Samples[0], q.Samples[len(q.Samples)-1]
	day := last.Time.Sub(first.Time)
	if day < 23*time.Hour || day > 24*time.Hour || first.Used != 0 || last.Used != 8000 {
		t.Errorf("got samples over %s from %d to %d thousandths of a GPU", day, first.Used, last.Used)
	}
}

func TestRepeatedActionsAreListed(t *testing.T) {
	cluster := snapshot.ObjectRef{Kind: "RayCluster", Namespace: "vision", Name: "elastic", UID: "elastic"}
	shrink, grow := plan.ResizeWorkerGroup{Cluster: cluster, From: 6, To: 4}, plan.ResizeWorkerGroup{Cluster: cluster, From: 4, To: 6}
	suspend, resume := plan.Suspend{Object: cluster}, plan.Resume{Object: cluster}
	for name, test := range map[string]struct {
		steps    []plan.Step
		interval time.Duration
		want     int
	}{
		"retries":                    {[]plan.Step{shrink, shrink, shrink, shrink}, 40 * time.Second, 1},
		"back and forth":             {[]plan.Step{shrink, grow, shrink, grow}, time.Second, 4},
		"undone by another client":   {[]plan.Step{shrink, shrink}, time.Hour, 2},
		"suspended after each pause": {[]plan.Step{suspend, resume, suspend}, time.Hour, 3},
	} {
		in := incidents.Healthy()
		for _, step := range test.steps {
			s := *in.Snapshot
			s.Now = s.Now.Add(test.interval)
			in.Now, in.Snapshot = s.Now, &s
			in.Plan = &plan.Plan{Statuses: in.Plan.Statuses, Queues: in.Plan.Queues, Steps: []plan.Step{step}}
			in.History.Add(in)
		}
		got := 0
		for _, event := range overview.Activity(in, everything()) {
			if strings.Contains(event.Text.String(), cluster.Name) {
				got++
			}
		}
		if got != test.want {
			t.Errorf("%s: got %d events, want %d", name, got, test.want)
		}
	}
}

// TestHistoryIsBounded: a year of acts takes no more memory than some hours.
func TestHistoryIsBounded(t *testing.T) {
	in := incidents.Healthy()
	for k := range 5000 {
		in.Plan = &plan.Plan{Statuses: in.Plan.Statuses, Queues: in.Plan.Queues,
			Steps: []plan.Step{plan.TerminateNode{Instance: fmt.Sprint(k), Reason: message.Plain("idle")}}}
		in.History.Add(in)
	}
	if n := overview.Of(in).Money.Terminated; n < 1000 || n > 2000 {
		t.Errorf("got %d acts", n)
	}
}

func TestStaleDecisions(t *testing.T) {
	in := incidents.Healthy()
	in.Now = in.Now.Add(3 * time.Minute)
	if o := overview.Of(in); !o.NotDeciding || !strings.Contains(o.Headline.String(), "no scheduling decision since 03:12") {
		t.Errorf("got %q", o.Headline)
	}
}

func TestTexts(t *testing.T) {
	now := incidents.Now // a Wednesday, 03:12
	for got, want := range map[string]string{
		overview.Clock(now.Add(-time.Hour), now):       "02:12",
		overview.Clock(now.Add(-5*time.Hour), now):     "22:12",
		overview.Clock(now.Add(-30*time.Hour), now):    "Mon 21:12",
		overview.Clock(now.Add(-240*time.Hour), now):   "Feb 22",
		overview.Duration(42 * time.Second):            "42 s",
		overview.Duration(31 * time.Minute):            "31 min",
		overview.Duration(74 * time.Minute):            "1 h 14 min",
		overview.Duration(33 * time.Hour):              "33 h",
		overview.Duration(100 * time.Hour):             "4 days",
		overview.Thousands(3150):                       "3,150",
		overview.Thousands(-1234567):                   "-1,234,567",
		overview.Thousands(0):                          "0",
		overview.Hourly(snapshot.Dollars(4918_056789)): "$4,918.06",
		overview.Sum(22_688_000):                       "$22.69",
		overview.Sum(99_999_000):                       "$100",
		overview.Sum(1_400_000_000):                    "$1,400",
		overview.Hourly(snapshot.Dollars(4_000)):       "$0.00",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package cli

import (
	"io"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func printOverview(out io.Writer, o *overview.Overview, color bool) {
	screen{Writer: out, Overview: o, color: color}.print()
}

// TestPrintOverview: each incident is named within the first lines, and lines other than commands fit the screen.
func TestPrintOverview(t *testing.T) {
	stages := append(incidents.All(), incidents.Incident{
		Name: "large", Cause: "has no capacity for g5.12xlarge", Stage: incidents.Large,
	},
		incidents.Incident{Name: "healthy", Cause: "Healthy", Stage: incidents.Healthy})
	for _, incident := range stages {
		t.Run(incident.Name, func(t *testing.T) {
			o := overview.Of(incident.Stage())
			var out strings.Builder
			printOverview(&out, o, false)
			commands := map[string]bool{}
			for _, p := range o.Problems {
				commands[p.Command.String()] = true
			}
			lines := strings.Split(out.String(), "\n")
			first := strings.Join(strings.Fields(strings.Join(lines[:min(len(lines), 12)], " ")), " ")
			if !strings.Contains(first, incident.Cause) {
				t.Errorf("the first lines do not say %q", incident.Cause)
			}
			for _, line := range lines {
				if utf8.RuneCountInString(line) > screenWidth && !commands[strings.TrimSpace(line)] {
					t.Errorf("this line is too long: %s", line)
				}
			}
			t.Logf("\n%s", &out)
		})
	}
}

func TestQueueBarsShareOneScale(t *testing.T) {
	queues := []overview.Queue{{Used: 8000, Quota: 8000}, {Used: 2000, Quota: 4000}, {Used: 4000, Quota: 2000}}
	for k, want := range []string{"████████████████", "████····", "████▒▒▒▒"} {
		if got := queueBar(&queues[k], overview.ScaleOf(queues)); got != want {
			t.Errorf("queue %d: got %q, want %q", k, got, want)
		}
	}
}

func TestStatusAndExplainShareHeadings(t *testing.T) {
	var status, explained strings.Builder
	printOverview(&status, &overview.Overview{Problems: []overview.Problem{{
		Action: message.Spans{{Text: "It starts soon"}}, Help: message.Spans{{Text: "Request less"}},
	}}}, false)
	printStatus(&explained, plan.Status{NextAction: message.Plain("It starts soon"), Advice: message.Plain("Request less")}, time.Time{}, 0)
	for _, out := range []string{status.String(), explained.String()} {
		words := strings.Join(strings.Fields(strings.NewReplacer(":", "", ".", "").Replace(out)), " ")
		if !strings.Contains(words, "What comes next It starts soon What you can do Request less") {
			t.Errorf("got\n%s", out)
		}
	}
}

func TestTerminationsAreCountedSinceTheManagerStarted(t *testing.T) {
	in := incidents.Healthy()
	in.History = &overview.History{}
	in.History.Add(in)
	o := overview.Of(in)
	since := overview.Clock(in.Snapshot.Now, o.Time)
	for terminated, want := range map[int]string{
		0: ". Last hour: 36 nodes launched", 2: ". Last hour: 36 nodes launched. Since " + since + ": 2 nodes terminated",
	} {
		o.Money.Launched, o.Money.Terminated = 36, terminated
		if got := (screen{Overview: o}).turnover(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	in.Snapshot.Now = in.Snapshot.Now.Add(time.Hour)
	if got := overview.Of(in).Money.TerminatedSince; !got.IsZero() {
		t.Errorf("after an hour, terminations are counted since %s", got)
	}
}

func TestBarsGiveWayToBudgets(t *testing.T) {
	var out strings.Builder
	printOverview(&out, &overview.Overview{Queues: []overview.Queue{{
		Name: strings.Repeat("q", 24), Used: 12_000, Waiting: 10, Budget: &overview.Budget{Allowed: 5000e6, Spent: 1200e6},
	}}}, false)
	if !strings.Contains(out.String(), "$1,200   $5,000  12 over quota, 10 waiting\n") {
		t.Errorf("got\n%s", &out)
	}
}

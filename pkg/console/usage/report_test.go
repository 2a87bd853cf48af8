package usage

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const dollar = snapshot.Dollars(1e6)

var now = time.Date(2026, 4, 11, 0, 0, 0, 0, time.UTC)

// sharedCluster has run for the ten days since the month began, on one node with 8 GPUs that cost $1 per hour each. Namespace
// blue uses 1 GPU in the queue common, and namespace red uses 2 there and 4 in the queue secret. With finish, the workload of
// blue ends after five days.
func sharedCluster(finish bool) (*ledger.Ledger, overview.Input) {
	cluster := func(at time.Time, withBlue bool) *snapshot.Snapshot {
		n := &snapshot.Node{Name: "n", Group: "gpu", InstanceID: "n", Usable: true, Allocatable: snapshot.Resources{MilliGPU: 8000}}
		s := &snapshot.Snapshot{
			Now: at, Nodes: []*snapshot.Node{n},
			Queues: []*snapshot.Queue{{Name: "common", Parent: "top"}, {Name: "secret", Parent: "top"}, {Name: "top"}},
			NodeGroups: []*snapshot.NodeGroup{
				{Name: "gpu", Min: 1, Price: 8 * dollar, Template: n, Instances: []snapshot.Instance{{ID: "n", Node: "n"}}},
			},
		}
		add := func(namespace, name, queue string, gpus int64) {
			g := &snapshot.Gang{Kind: "Job", Namespace: namespace, Name: name, Queue: queue, User: namespace + "-user"}
			g.ID = g.Ref().GangID()
			p := &snapshot.Pod{UID: name, Namespace: namespace, Gang: g.ID, Node: "n", Request: snapshot.Resources{MilliGPU: 1000 * gpus}}
			if name == "merger" {
				p.GPUsUnusedSince = at
			}
			g.Members, s.Gangs, n.Pods = []*snapshot.Pod{p}, append(s.Gangs, g), append(n.Pods, p)
		}
		if withBlue {
			add("blue", "sweep", "common", 1)
		}
		add("red", "layoffs", "common", 2)
		add("red", "merger", "secret", 4)
		return s
	}
	a := ledger.NewAccountant(&ledger.Ledger{}, nil)
	a.Observe(cluster(now.Add(-10*ledger.Day), true), nil)
	a.Observe(cluster(now.Add(-5*ledger.Day), !finish), nil)
	s := cluster(now, !finish)
	a.Observe(s, nil)
	p := &plan.Plan{Budget: &plan.BudgetStatus{Allowed: 9000 * dollar}, Queues: []plan.QueueStatus{
		{Name: "common", Budget: &plan.BudgetStatus{Allowed: 1000 * dollar}},
		{Name: "secret", Budget: &plan.BudgetStatus{Allowed: 2000 * dollar}},
		{Name: "top"},
	}}
	for range s.Gangs {
		p.Statuses = append(p.Statuses, &plan.Status{Reason: plan.Running})
	}
	return a.Ledger(), overview.Input{Now: now, Snapshot: s, Plan: p}
}

func only(namespace string) func(string) bool {
	return func(other string) bool { return other == namespace }
}

func TestViewersSeeWhatIsTheirs(t *testing.T) {
	l, in := sharedCluster(false)
	var r Reporter // It is shared, so that the test notices if one viewer gets what was kept for another.
	for _, c := range []struct {
		name   string
		viewer overview.Viewer
		// rows are queue, namespace, workload and dollars. teams are queue, dollars, forecast and budget.
		rows, teams []string
		secrets     []string
	}{
		{
			"administrator", overview.Administrator(),
			[]string{"secret red merger 960", "common red layoffs 480", "240", "common blue sweep 240"},
			[]string{"top 1680 5040 -", "secret 960 2880 2000", "common 720 2160 1000", "240 720 -"}, nil,
		},
		{
			"team", overview.Viewer{Namespaces: only("blue")},
			[]string{"common (hidden) 480", "common blue sweep 240"},
			[]string{"common 720 2160 1000"}, []string{"red", "secret", "top", "layoffs", "merger"},
		},
		{
			"all namespaces", overview.Viewer{Namespaces: func(string) bool { return true }},
			[]string{"secret red merger 960", "common red layoffs 480", "common blue sweep 240"},
			[]string{"secret 960 2880 2000", "common 720 2160 1000"}, []string{"top"},
		},
		{
			"nodes", overview.Viewer{Namespaces: only("none"), Nodes: true},
			[]string{"(hidden) (hidden) 1680", "240"},
			[]string{"(hidden) 1680 5040 -", "240 720 -"}, []string{"red", "blue", "secret", "common", "merger"},
		},
		{"queues", overview.Viewer{Namespaces: only("none"), Queues: true}, nil, nil, []string{"red", "blue", "merger"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			month := r.Month(l, in, c.viewer)
			shown := []any{month}
			var rows, teams []string
			for _, by := range []ledger.Grouping{ledger.ByQueue, ledger.ByNamespace, ByUser, ledger.ByWorkload} {
				report, err := r.Report(l, in, c.viewer, Request{Since: "30d", By: by})
				if err != nil {
					t.Fatal(err)
				}
				if report.Total.Cost != month.Total.Total().Cost {
					t.Errorf("the total by %s is %d, and the month has %d", by, report.Total.Cost, month.Total.Total().Cost)
				}
				shown, rows = append(shown, report), nil
				for _, row := range report.Rows {
					rows = append(rows, words(row.Queue, row.Namespace, row.Name, int64(row.Cost/dollar)))
				}
			}
			for _, team := range month.Teams {
				budget := "-"
				if team.Budget != nil {
					budget = fmt.Sprint(int64(*team.Budget / dollar))
				}
				teams = append(teams, words(team.Queue, int64(team.Total().Cost/dollar), int64(team.Forecast/dollar), budget))
			}
			if diff := cmp.Diff([][]string{c.rows, c.teams}, [][]string{rows, teams}); diff != "" {
				t.Error(diff)
			}
			var charted ledger.Usage
			for _, p := range month.Series {
				charted = charted.Add(p.Usage)
			}
			if charted != month.Total.Usage || (month.Total.Budget != nil) != c.viewer.Nodes {
				t.Errorf("the chart has %v, and the total is %v", charted, month.Total)
			}
			text, err := json.Marshal(shown)
			if err != nil {
				t.Fatal(err)
			}
			for _, secret := range c.secrets {
				if strings.Contains(string(text), `"`+secret+`"`) {
					t.Errorf("%s is in %s", secret, text)
				}
			}
		})
	}
}

func words(values ...any) string { return strings.Join(strings.Fields(fmt.Sprintln(values...)), " ") }

func TestTeamKeepsSeeingItsFinishedWorkloads(t *testing.T) {
	l, in := sharedCluster(true)
	var r Reporter
	if got := r.Namespaces(l, []string{"red"}); !slices.Equal(got, []string{"blue", "red"}) {
		t.Errorf("got the namespaces %v", got)
	}
	// The workload finishes after this period.
	request, blue := Request{Since: "2026-04-02", Until: "2026-04-04", By: ledger.ByWorkload}, overview.Viewer{Namespaces: only("blue")}
	report, err := r.Report(l, in, blue, request)
	if err != nil || len(report.Rows) != 2 {
		t.Fatalf("got %+v, %v", report, err)
	}
	row := report.Rows[1]
	if h := row.History(); row.Cost != 48*dollar || h.RuntimeSeconds != 5*24*3600 || !h.Ended.Equal(now.Add(-5*ledger.Day)) {
		t.Errorf("got %+v", row)
	}

	in.Snapshot.Queue("common").Namespaces = []string{"red"}
	if report, _ = r.Report(l, in, blue, request); report.Total.Cost != 48*dollar {
		t.Errorf("a team that may no longer use a queue sees %+v", report.Rows)
	}
}

func TestGapsAndDamageAreReported(t *testing.T) {
	l, in := sharedCluster(false)
	in.Snapshot.Now = now.Add(time.Hour)
	a := ledger.NewAccountant(l, nil)
	a.Observe(in.Snapshot, nil)
	l = a.Ledger()
	l.Damage = []ledger.Damage{{Object: "ledger-day-3"}}
	report, err := new(Reporter).Report(l, in, overview.Administrator(), Request{By: ledger.ByQueue})
	if err != nil {
		t.Fatal(err)
	}
	notes := strings.Join(report.Notes(report.Total.Estimated.Cost), " ")
	if !strings.Contains(notes, "ledger-day-3") || !strings.Contains(notes, "$8.00 of the total is an estimate") {
		t.Errorf("got the notes %q", notes)
	}
}

func TestPeriods(t *testing.T) {
	for _, c := range []struct{ since, until, want string }{
		{"30d", "", "Mar 12 00:00 to Jan 1"},
		{"1d12h", "1d", "Apr 9 00:00 to Apr 11"},
		{"2026-03-01", "2026-04-01", "Mar 1 00:00 to Apr 1"},
		{"2w", "", "Mar 28 00:00 to Jan 1"},
		{"90m", "", "Apr 11 00:00"},
		{"30", "", "--since must be a duration"},
		{"-1h", "", "--since must be a duration"},
		{"99999999d", "", "--since must be a duration"},
		{"1d", "tomorrow", "--until must be a duration"},
		{"2027-01-01", "", "in the future"},
		{"1d", "2d", "must be later"},
	} {
		q, err := Request{Since: c.since, Until: c.until, By: ledger.ByQueue}.query(now.Add(6 * time.Hour))
		got := fmt.Sprint(q.From.Format("Jan 2 15:04"), " to ", q.To.Format("Jan 2"), " ", err)
		if !strings.Contains(got, c.want) {
			t.Errorf("--since %s --until %s: got %q, want %q", c.since, c.until, got, c.want)
		}
	}
}

func TestSortByWasted(t *testing.T) {
	l, in := sharedCluster(false)
	address, err := url.Parse(Request{Since: "30d", By: ledger.ByWorkload, SortBy: SortByWasted}.URL())
	if err != nil {
		t.Fatal(err)
	}
	report, err := new(Reporter).Report(l, in, overview.Administrator(), RequestOf(address))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, row := range report.Rows {
		got = append(got, fmt.Sprint(row.Name, " ", int(row.Wasted.Cost/dollar)))
	}
	if diff := cmp.Diff([]string{"merger 960", " 240", "layoffs 0", "sweep 0"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestWorkloadEndsBeforeItsPods(t *testing.T) {
	cluster := func(at time.Time, end *snapshot.End) *snapshot.Snapshot {
		_, in := sharedCluster(false)
		in.Snapshot.Now, in.Snapshot.Gangs[0].End = at, end
		return in.Snapshot
	}
	end := &snapshot.End{At: now.Add(-time.Hour)}
	a := ledger.NewAccountant(&ledger.Ledger{}, nil)
	a.Observe(cluster(now.Add(-3*time.Hour), nil), nil)
	a.Observe(cluster(end.At, end), nil)
	_, in := sharedCluster(false)
	in.Snapshot = cluster(now, end)
	a.Observe(in.Snapshot, nil)
	report, err := new(Reporter).Report(a.Ledger(), in, overview.Administrator(), Request{By: ledger.ByWorkload})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]time.Time{}
	for _, row := range report.Rows {
		got[row.Name] = row.History().Ended
	}
	if diff := cmp.Diff(map[string]time.Time{"sweep": end.At, "layoffs": {}, "merger": {}, "": {}}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestReportByUser(t *testing.T) {
	l, in := sharedCluster(true)
	for want, viewer := range map[string]overview.Viewer{
		`"red-user" 1440, "" 360, "blue-user" 120`: overview.Administrator(),
		`"(hidden)" 480, "blue-user" 120`:          {Namespaces: only("blue")},
	} {
		report, err := new(Reporter).Report(l, in, viewer, Request{Since: "30d", By: ByUser})
		if err != nil {
			t.Fatal(err)
		}
		var rows []string
		for _, row := range report.Rows {
			rows = append(rows, fmt.Sprintf("%q %d", row.User+row.Queue+row.Namespace+row.Name, row.Cost/dollar))
		}
		if got := strings.Join(rows, ", "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestReportByModel(t *testing.T) {
	l, in := sharedCluster(true)
	for want, viewer := range map[string]overview.Viewer{
		"(unknown) 1920": overview.Administrator(),
		"(unknown) 600":  {Namespaces: only("blue")},
	} {
		report, err := new(Reporter).Report(l, in, viewer, Request{Since: "30d", By: ledger.ByModel})
		if err != nil {
			t.Fatal(err)
		}
		var rows []string
		for _, row := range report.Rows {
			rows = append(rows, fmt.Sprintf("%s %d", row.GPUModel+row.Queue+row.Namespace+row.Name, row.Cost/dollar))
		}
		if got := strings.Join(rows, ", "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if lines := report.csvLines(); lines[0][2] != "gpu_model" || lines[1][2] != UnknownModel {
			t.Errorf("got the CSV %q", lines)
		}
	}
}
